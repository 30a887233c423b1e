// The least that runs the job queue. `first_jobs DIR NAME SERVER...` makes the directory of a
// server, once. `first_jobs DIR` runs that server until Ctrl-C, and puts a job.
#include <iostream>

#include "jobs.h"
#include "quorate/service.h"
#include "quorate/typed.h"

using namespace quorate;

quorate::Status Run(int argc, char** argv) {
  const ServiceOptions options{.directory = argc > 1 ? argv[1] : "", .stops_at_signals = true};
  if (argc > 2) return Service::Init(options, {"jobs", argv[2], {argv + 3, argv + argc}});
  const auto service = Service::Start(options, std::make_unique<quorate::Typed<Jobs>>());
  if (!service) return service.error();
  const auto id = TypedClient<Jobs>(**service).Call(Put{"mail", "hello"}).get();
  std::cout << (id ? "job " + std::to_string(*id) : id.error().message()) << std::endl;
  return (*service)->Wait();
}

int main(int argc, char** argv) {
  const quorate::Status status = Run(argc, argv);
  return status.ok() ? 0 : (std::cerr << status.message() << "\n", 1);
}
