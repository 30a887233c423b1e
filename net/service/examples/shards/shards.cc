// A store of counters in 12 shards: its hosts and its client. docs/embed/groups.md explains it.
#include <iostream>
#include <map>

#include "net/service/groups_client.h"
#include "net/service/host.h"
#include "net/service/typed_client.h"
#include "paxos/typed/machine.h"

using namespace paxos;
using namespace paxos::service;
using Words = std::vector<std::string>;

struct Counters {
  using Call = std::string;  // a key, whose counter grows by one
  using Question = std::string;
  long Apply(const std::string& key) { return ++values[key]; }
  long Answer(const std::string& key) const { return values.contains(key) ? values.at(key) : 0; }
  std::map<std::string, long> values;
  void serialize(auto& archive, unsigned /*version*/) { archive& values; }
};

constexpr unsigned kShards = 12;
std::string Shard(unsigned number) { return "shard-" + std::to_string(number % kShards); }
void Must(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.message());
}
auto Must(auto result) {
  if (!result) Must(result.error());
  return *std::move(result);
}

void Init(const Words& w) {
  const auto host = Must(Host::Open({.directory = w[1], .self = w[2]}));
  for (unsigned i = 0; i < kShards; ++i) Must(host->Init(Shard(i), {w.begin() + 3, w.end()}));
}

void Run(const Words& w) {
  const auto host = Must(
      Host::Open({.directory = w[1], .self = w[2], .stops_at_signals = true, .has_journal = true}));
  const auto machine = [] { return std::make_unique<Typed<Counters>>(); };
  const std::string joined = w.size() > 3 ? w[3] : "";
  std::map<std::string, std::unique_ptr<Service>> shards;
  const auto keep = [&](const std::string& name, Result<std::unique_ptr<Service>> shard) {
    if (!shard) return LogToStderr(Severity::kError, shard.error().message());  // the others go on
    shards[name] = *std::move(shard);
  };
  for (const std::string& name : Must(host->ListGroups()))
    if (name != joined) keep(name, host->Start(name, machine()));
  if (!joined.empty())
    keep(joined, host->Join(joined, {.servers = w[4], .replaces = w[5]}, machine()));
  if (shards.empty()) throw std::runtime_error("no shard runs in " + w[1]);
  Must(host->Wait());
  for (auto& [name, shard] : shards) {
    const bool was_removed = shard->Wait().code() == ErrorCode::kNotFound;
    shard.reset();
    if (was_removed) Must(host->Delete(name));
  }
}

void Use(const Words& w) {
  unsigned hash = 0;  // the same in every program, which std::hash is not
  for (const char byte : w[2]) hash = 31 * hash + static_cast<unsigned char>(byte);
  const auto groups = Must(GroupsClient::Make({.servers = w[1]}));
  const TypedClient<Counters> counters(*Must(groups->Of(Shard(hash))));
  for (long n = w[0] == "add" ? std::stol(w[3]) : 0; n > 0; --n) Must(counters.Call(w[2]).get());
  std::cout << Must(counters.Ask(w[2]).get()) << " in " << Shard(hash) << "\n";
}

int main(int argc, char** argv) try {
  const Words w(argv + 1, argv + argc);
  const auto is = [&](const char* name, std::size_t n) { return w.size() == n && w[0] == name; };
  if (w.size() > 3 && w[0] == "init") return Init(w), 0;
  if (is("run", 3) || is("run", 6)) return Run(w), 0;
  if (is("add", 4) || is("get", 3)) return Use(w), 0;
  std::cout << "usage: shards init DIR HOST FOUNDER... | run DIR HOST [SHARD TO REPLACED]\n"
               "            | add TO KEY TIMES | get TO KEY\n";
  return is("--help", 1) ? 0 : 64;
} catch (const std::exception& error) {
  std::cerr << "shards: " << error.what() << "\n";
  return 1;
}
