// One of the three hosts of bench/groups, which describes its arguments and its orders.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <atomic>
#include <deque>
#include <future>
#include <iostream>
#include <stdexcept>
#include <thread>

#include "bench/embedded_bench/tally.h"
#include "net/loop/clock.h"
#include "net/service/certificates.h"
#include "quorate/host.h"

namespace {

using paxos::service::Host;
using paxos::service::Service;

constexpr std::size_t kCommandBytes = 104;
constexpr std::string_view kSlowCall = "slow";

template <class T>
T Must(paxos::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message());
  return *std::move(result);
}

class Counter final : public paxos::ServiceMachine {
 public:
  [[nodiscard]] const std::atomic<std::uint64_t>& count() const { return count_; }
  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view call) override {
    if (call == kSlowCall) std::this_thread::sleep_for(std::chrono::seconds{3});
    count_.store(count_.load() + 1, std::memory_order_relaxed);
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
  std::atomic<std::uint64_t> count_ = 0;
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

  long number = 0;
  std::atomic<bool> is_loaded = false;
  std::atomic<long> lanes = 0, answered = 0, errors = 0, elections = 0;
  std::atomic<double> slowest_s = 0;
  const std::atomic<std::uint64_t>* applied = nullptr;
  std::unique_ptr<Service> service;
};

double Obey(const std::string& order, long lanes, Group& group) {
  if (order == "leads") return group.Leads() ? 1 : 0;
  if (order == "answered") return static_cast<double>(group.answered);
  if (order == "slowest") return group.slowest_s.exchange(0);
  if (order == "applied") return std::stod(Must(group.service->Ask("").get()));
  if (order == "applied-here") return static_cast<double>(*group.applied);
  if (order == "elections") return static_cast<double>(group.elections.exchange(0));
  if (order == "call-slow") {
    if (group.number >= lanes) return 0;
    ++group.lanes;
    group.service->Call(std::string(kSlowCall), [&group](const paxos::Result<std::string>& reply) {
      ++(reply ? group.answered : group.errors);
      --group.lanes;
    });
    return 1;
  }
  if (order == "stop") {
    while (group.lanes > 0) std::this_thread::sleep_for(std::chrono::milliseconds{1});
    return static_cast<double>(group.errors);
  }
  if (order == "load-led" && !group.Leads()) return 0;
  group.is_loaded = order != "call-all";
  group.lanes += lanes;
  for (long i = 0; i < lanes; ++i) group.Call(paxos::net::Now(), static_cast<std::uint64_t>(i));
  return 1;
}

void ForEachOnSomeThreads(std::size_t count, const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  std::vector<std::future<void>> threads(4);
  for (std::future<void>& thread : threads)
    thread = std::async(std::launch::async, [&] {
      for (std::size_t i = next++; i < count; i = next++) work(i);
    });
  for (std::future<void>& thread : threads) thread.get();
}

void Certify(const std::string& folder) {
  for (const char* name : {"h1", "h2", "h3"}) {
    const paxos::Status issued =
        paxos::service::IssueCertificate({.authority = folder + "/authority",
                                          .holder = paxos::service::Holder::kHost,
                                          .name = name,
                                          .folder = folder + "/" + name,
                                          .groups = {"*"}});
    if (!issued.ok()) throw std::runtime_error(issued.message());
  }
}

void Serve(const std::vector<std::string>& words) {
  std::vector<std::string> servers;
  for (std::size_t i = 0; i < 3; ++i)
    servers.push_back(
        fmt::format("h{}=127.0.0.1:{},127.0.0.1:{}", i + 1, words[3 + i], words[6 + i]));
  paxos::service::HostOptions options{.directory = words[1],
                                      .self = servers.at(std::stoul(words[0]) - 1)};
  if (words.size() > 9) options.tls = words[9] + "/h" + words[0];
  options.log = [](paxos::service::Severity severity, const std::string& line) {
    if (severity == paxos::service::Severity::kError) paxos::service::LogToStderr(severity, line);
  };
  const std::unique_ptr<Host> host = Must(Host::Open(options));
  const paxos::service::ServiceOptions each{.call_timeout = std::chrono::minutes{1}};
  std::deque<Group> groups(std::stoul(words[2]));
  ForEachOnSomeThreads(groups.size(), [&](std::size_t i) {
    const std::string name = std::to_string(i);
    const paxos::Status made = host->Init(name, servers);
    if (!made.ok() && made.reason() != paxos::ErrorReason::kExists)
      throw std::runtime_error(made.message());
    auto counter = std::make_unique<Counter>();
    groups[i].applied = &counter->count();
    groups[i].number = static_cast<long>(i);
    paxos::service::ServiceOptions own = each;
    own.on_lead = [&group = groups[i]](std::optional<std::uint64_t> fence) {
      if (fence) ++group.elections;
    };
    groups[i].service = Must(host->Start(name, std::move(counter), own));
  });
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
  if (argc == 3 && argv[1] == std::string("certify")) return Certify(argv[2]), 0;
  if (argc != 10 && argc != 11)
    throw std::runtime_error("usage: NUMBER DIR GROUPS and six ports; see bench/groups");
  Serve({argv + 1, argv + argc});
  return 0;
} catch (const std::exception& error) {
  std::cerr << "groups_bench: " << error.what() << "\n";
  return 1;
}
