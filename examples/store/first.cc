// The least that runs the store. `first DIR NAME SERVER...` makes the directory of a server, once.
// `first DIR` runs that server until Ctrl-C, and tries to be the first to write a key.
#include <iostream>

#include "quorate/service.h"
#include "quorate/typed.h"
#include "store.h"

using namespace quorate;

quorate::Status Run(int argc, char** argv) {
  const ServiceOptions options{.directory = argc > 1 ? argv[1] : "", .stops_at_signals = true};
  if (argc > 2) return Service::Init(options, {"store", argv[2], {argv + 3, argv + argc}});
  const auto service = Service::Start(options, std::make_unique<quorate::Typed<Store>>());
  if (!service) return service.error();
  const auto won = TypedClient<Store>(**service).Call(Write{"first", argv[1], ""}).get();
  std::cout << (!won ? won.error().message() : *won ? "first" : "not first") << std::endl;
  return (*service)->Wait();
}

int main(int argc, char** argv) {
  const quorate::Status status = Run(argc, argv);
  return status.ok() ? 0 : (std::cerr << status.message() << "\n", 1);
}
