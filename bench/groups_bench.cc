// One of the three hosts of bench/groups, which describes its arguments and its orders.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <atomic>
#include <deque>
#include <iostream>
#include <stdexcept>
#include <thread>

#include "bench/embedded_bench/tally.h"
#include "net/clock.h"
#include "net/service/host.h"

namespace {

using paxos::service::Host;
using paxos::service::Service;

constexpr std::size_t kCommandBytes = 104;

template <class T>
T Must(paxos::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message());
  return *std::move(result);
}

class Counter final : public paxos::ServiceMachine {
 public:
  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/,
                           std::string_view /*call*/) override {
    ++count_;
    return {.reply = "ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return Snapshot();
  }
  [[nodiscard]] std::string Snapshot() const override { return std::to_string(count_); }
  paxos::Status Restore(std::string_view snapshot) override {
    count_ = std::stoull(std::string(snapshot));
    return paxos::Status::Ok();
  }

 private:
  std::uint64_t count_ = 0;
};

// A lane has one call in flight. The callbacks of a group come one at a time.
struct Group {
  void Call(paxos::Instant now, std::uint64_t filler) {
    std::string command = bench::CommandOf(bench::Phase::kMeasured, kCommandBytes, filler);
    service->Call(std::move(command), [this, now, filler](const paxos::Result<std::string>& reply) {
      const paxos::Instant end = paxos::net::Now();
      slowest_s = std::max(slowest_s.load(), std::chrono::duration<double>(end - now).count());
      ++(reply ? answered : errors);
      if (reply && is_loaded) return Call(end, filler);
      --lanes;
    });
  }
  [[nodiscard]] bool Leads() const { return service->status().role == paxos::NodeRole::kLeader; }

  std::atomic<bool> is_loaded = false;
  std::atomic<long> lanes = 0, answered = 0, errors = 0;
  std::atomic<double> slowest_s = 0;
  std::unique_ptr<Service> service;
};

double Obey(const std::string& order, long lanes, Group& group) {
  if (order == "leads") return group.Leads() ? 1 : 0;
  if (order == "answered") return static_cast<double>(group.answered);
  if (order == "slowest") return group.slowest_s.exchange(0);
  if (order == "applied") return std::stod(Must(group.service->Ask("").get()));
  if (order == "stop") {
    while (group.lanes > 0) std::this_thread::sleep_for(std::chrono::milliseconds{1});
    return static_cast<double>(group.errors);
  }
  if (order != "load-all" && !group.Leads()) return 0;
  group.is_loaded = true;
  group.lanes = lanes;
  for (long i = 0; i < lanes; ++i) group.Call(paxos::net::Now(), static_cast<std::uint64_t>(i));
  return 1;
}

void Serve(const std::vector<std::string>& words) {
  std::vector<std::string> servers;
  for (std::size_t i = 0; i < 3; ++i)
    servers.push_back(
        fmt::format("h{}=127.0.0.1:{},127.0.0.1:{}", i + 1, words[3 + i], words[6 + i]));
  paxos::service::HostOptions options{.directory = words[1],
                                      .self = servers.at(std::stoul(words[0]) - 1)};
  options.groups_max = std::stoul(words[2]);
  options.has_journal = true;
  options.log = [](paxos::service::Severity severity, const std::string& line) {
    if (severity == paxos::service::Severity::kError) paxos::service::LogToStderr(severity, line);
  };
  const std::unique_ptr<Host> host = Must(Host::Open(options));
  std::deque<Group> groups;
  while (groups.size() < options.groups_max) {
    const std::string name = std::to_string(groups.size());
    if (const paxos::Status made = host->Init(name, servers); !made.ok())
      throw std::runtime_error(made.message());
    groups.emplace_back().service = Must(
        host->Start(name, std::make_unique<Counter>(), {.call_timeout = std::chrono::minutes{1}}));
  }
  std::string order;
  for (long lanes = 0; std::cin >> order >> lanes;) {
    std::vector<double> numbers;
    for (Group& group : groups) group.is_loaded = group.is_loaded && order != "stop";
    for (Group& group : groups) numbers.push_back(Obey(order, lanes, group));
    std::cout << fmt::format("{}", fmt::join(numbers, " ")) << std::endl;
  }
  for (Group& group : groups) group.is_loaded = false;
  host->Stop();
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 10)
    throw std::runtime_error("usage: NUMBER DIR GROUPS and six ports; see bench/groups");
  Serve({argv + 1, argv + argc});
  return 0;
} catch (const std::exception& error) {
  std::cerr << "groups_bench: " << error.what() << "\n";
  return 1;
}
