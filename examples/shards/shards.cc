// A store of counters in shards: its hosts and its client. docs/embed/groups.md explains it.
#include <iostream>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "quorate/typed.h"

using namespace paxos;
using namespace quorate;

struct Counters {
  using Call = std::string;  // a key, whose counter grows by one
  using Question = std::string;
  long Apply(const std::string& key) { return ++values[key]; }
  long Answer(const std::string& key) const { return values.contains(key) ? values.at(key) : 0; }
  std::map<std::string, long> values;
  void serialize(auto& archive, unsigned /*version*/) { archive& values; }
};

std::string Env(const char* name) { return std::getenv(name) != nullptr ? std::getenv(name) : ""; }
auto Must(auto result) {
  if (!result) throw std::runtime_error(result.error().message());
  return *std::move(result);
}

int main(int argc, char** argv) try {
  const std::vector<std::string> w(argv + 1, argv + argc);
  const auto shards = Env("SHARDS").empty() ? 12 : std::max(std::stoul(Env("SHARDS")), 1UL);
  const auto shard = [&](unsigned number) { return "shard-" + std::to_string(number % shards); };
  const auto is = [&](const char* name, std::size_t n) { return w.size() == n && w[0] == name; };
  if (const bool runs = is("run", 3) || is("run", 6); runs || (w.size() > 3 && w[0] == "init")) {
    HostOptions options{.directory = w[1], .self = w[2], .tls = Env("TLS"), .http = Env("HTTP")};
    options.stops_at_signals = true;
    if (runs) options.make_machine = [](auto&) { return std::make_unique<Typed<Counters>>(); };
    const auto host = Must(Host::Open(options));
    if (is("run", 6))  // as quoratectl move, without TLS
      Must(Must(AdminClient::Make({w[4] + w[2].substr(w[2].find(','))}))
               ->Move({w[3], w[5], w[2].substr(0, w[2].find('='))}));
    Status status = runs ? host->Wait() : Status::Ok();
    for (unsigned i = 0; !runs && status.ok() && i < shards; ++i)  // as quoratectl create
      status = host->Init(shard(i), {w.begin() + 3, w.end()});
    if (!status.ok()) throw std::runtime_error(status.message());
  } else if (is("add", 4) || is("get", 3)) {
    unsigned hash = 0;  // the same in every program, which std::hash is not
    for (const char byte : w[2]) hash = 31 * hash + static_cast<unsigned char>(byte);
    const auto groups = Must(GroupsClient::Make({.servers = w[1], .tls = Env("TLS")}));
    const TypedClient<Counters> counters(*Must(groups->Of(shard(hash))));
    for (long n = w[0] == "add" ? std::stol(w[3]) : 0; n > 0; --n) Must(counters.Call(w[2]).get());
    std::cout << Must(counters.Ask(w[2]).get()) << " in " << shard(hash) << "\n";
  } else {
    std::cout << "usage: [SHARDS=12] [TLS=DIR] [HTTP=ADDRESS] shards run DIR HOST [SHARD TO FROM]\n"
                 "         | init DIR HOST FOUNDER... | add TO KEY TIMES | get TO KEY\n";
    return is("--help", 1) ? 0 : 64;
  }
} catch (const std::exception& error) {
  std::cerr << "shards: " << error.what() << "\n";
  return 1;
}
