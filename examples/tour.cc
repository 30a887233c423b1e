// What the guide (docs/embed/guide.md) shows beyond the store: certificates, callbacks, a status,
// an upgrade and changes of members. Here all servers share a process; yours each have their own.
//
//   tour FOLDER PORT PORT PORT PORT PORT PORT      an empty folder, and six free ports
#include <boost/asio/io_context.hpp>
#include <cstdlib>
#include <future>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "quorate/admin.h"
#include "quorate/machine.h"
#include "quorate/service.h"

namespace {

using quorate::Client;
using quorate::Holder;
using quorate::Result;
using quorate::Service;
using quorate::ServiceOptions;
using quorate::Status;

void OrExit(const Status& status) {
  if (status.ok()) return;
  std::cerr << "tour: " << status.message() << "\n";
  std::_Exit(1);
}

template <class T>
T OrExit(Result<T> result) {
  if (!result) OrExit(result.error());
  return *std::move(result);
}

class Counter : public quorate::ServiceMachine {
 public:
  quorate::CallOutcome Apply(const quorate::CallContext& context, std::string_view call) override {
    if (call == "add") return {std::to_string(++sum_)};
    if (call == "double" && context.levels.machine >= 2) return {std::to_string(sum_ *= 2)};
    return {"unknown call"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return std::to_string(sum_);
  }
  [[nodiscard]] std::string Snapshot() const override { return quorate::Encode(sum_); }
  Status Restore(std::string_view snapshot) override {
    const Result<std::uint64_t> sum = quorate::Decode<std::uint64_t>(snapshot);
    if (!sum) return sum.error();
    sum_ = *sum;
    return Status::Ok();
  }

 private:
  std::uint64_t sum_ = 0;
};

std::string Certify(const std::string& folder, Holder holder, const std::string& name) {
  std::string tls = folder + "/tls/" + name;
  OrExit(quorate::IssueCertificate({.authority = folder + "/authority",
                                    .cluster = "counter",
                                    .holder = holder,
                                    .name = name,
                                    .folder = tls}));
  return tls;
}

void CallWithACallback(Client& client) {
  std::promise<void> answered;
  client.Call("add", [&](const Result<std::string>& reply) {
    std::cout << (reply ? *reply : reply.error().message()) << "\n";
    answered.set_value();
  });
  answered.get_future().wait();
}

void AskOnAnIoContext(const std::string& servers, const std::string& tls) {
  boost::asio::io_context io;
  auto client = OrExit(Client::Make({.servers = servers, .tls = tls, .io = &io}));
  client->Ask("", [&](const Result<std::string>& answer) {
    std::cout << "on the io_context: " << OrExit(answer) << "\n";
    io.stop();
  });
  io.run();
}

void Tour(const std::string& folder, const std::vector<std::string>& ports) {
  const auto server = [&](const std::string& name, std::size_t place) {
    return name + "=127.0.0.1:" + ports[2 * place] + ",127.0.0.1:" + ports[2 * place + 1];
  };
  const std::vector<std::string> founders{server("a", 0), server("b", 1), server("c", 2)};
  const std::string addresses = "127.0.0.1:" + ports[1] + ",127.0.0.1:" + ports[3];
  std::map<std::string, ServiceOptions> options;
  for (const std::string name : {"a", "b", "c"}) {
    options[name] = {.directory = folder + "/" + name,
                     .tls = Certify(folder, Holder::kFounder, name),
                     .machine_level = 2};
    OrExit(Service::Init(options[name], {"counter", name, founders}));
  }
  std::map<std::string, std::unique_ptr<Service>> services;
  for (const auto& [name, its] : options)
    services[name] = OrExit(Service::Start(its, std::make_unique<Counter>()));

  const auto client = OrExit(Client::Make({.servers = addresses,
                                           .tls = Certify(folder, Holder::kUser, "admin"),
                                           .cluster = "counter"}));
  CallWithACallback(*client);
  AskOnAnIoContext(addresses, Certify(folder, Holder::kUser, "reader"));
  while (OrExit(client->Call("double").get()) == "unknown call") {
    // The log reaches level 2 once the leader has met all servers.
  }
  std::cout << Describe(services["a"]->status());
  std::cout << services["a"]->metrics();
  std::cout << OrExit(client->HandOver("b").get()) << "\n";

  services.erase("c");  // its disk has died
  const ServiceOptions fresh{
      .directory = folder + "/d", .tls = Certify(folder, Holder::kJoiner, "d"), .machine_level = 2};
  const quorate::Joining joining{.self = server("d", 2), .servers = addresses, .replaces = "c"};
  services["d"] = OrExit(Service::Join(fresh, joining, std::make_unique<Counter>()));

  std::cout << OrExit(client->Remove("a").get()) << "\n";
  std::cout << "the counter is " << OrExit(services["d"]->Ask("sum").get()) << "\n";
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 8) {
    std::cerr << "usage: tour FOLDER PORT PORT PORT PORT PORT PORT\n";
    return 64;
  }
  Tour(argv[1], {argv + 2, argv + argc});
}
