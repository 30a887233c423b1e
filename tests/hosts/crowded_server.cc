// A server for crowd_test. Each question has an answer of 1 MiB. For each line of its input, it
// makes a call of 100 KB or takes the lead, and prints "ok" or what has failed.
//
//   crowded_server service|host DIRECTORY HTTP NAME SERVER...
#include <iostream>

#include "quorate/host.h"
#include "service/common/names.h"

namespace {

using namespace paxos;
using namespace paxos::service;

struct Loud final : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    return {"ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    std::string answer(std::size_t{1} << 20, 'a');
    return answer;
  }
  [[nodiscard]] std::string Snapshot() const override { return "none"; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
};

int Obey(const Result<std::unique_ptr<Service>>& service, const std::string& name) {
  if (!service) return std::cerr << service.error().message() << "\n", 1;
  std::cout << ClusterIdOf("crowded").value() << std::endl;
  for (std::string order; std::cin >> order;) {
    const Result<std::string> done = order == "lead"
                                         ? (*service)->HandOver(name).get()
                                         : (*service)->Call(std::string(100'000, 'c')).get();
    std::cout << (done ? "ok" : done.error().message()) << std::endl;
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) try {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const std::string& name = words.at(3);
  const std::vector<std::string> servers(words.begin() + 4, words.end());
  ServiceOptions options{.call_timeout = std::chrono::seconds{60}};
  if (words[0] == "service") {
    options.directory = words[1];
    options.http = words[2];
    static_cast<void>(Service::Init(options, {"crowded", name, servers}));  // unless it restarts
    return Obey(Service::Start(options, std::make_unique<Loud>()), name);
  }
  HostOptions of_host{.directory = words[1], .groups_max = 1, .clients_max = 128, .http = words[2]};
  for (const std::string& server : servers)
    if (server.starts_with(name + "=")) of_host.self = server;
  const std::unique_ptr<Host> host = *Host::Open(of_host);
  static_cast<void>(host->Init("crowded", servers));
  return Obey(host->Start("crowded", std::make_unique<Loud>(), options), name);
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 1;
}
