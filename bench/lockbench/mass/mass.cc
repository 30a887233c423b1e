#include "bench/lockbench/mass/mass.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "bench/lockbench/measurement.h"
#include "paxos/base/random.h"
#include "tests/rig/load/watch.h"

namespace bench {
namespace {

using paxos::Instant;
using paxos::Status;
using paxos::net::Now;

constexpr std::chrono::seconds kMassPatience{60};
constexpr std::uint32_t kSessionsPerWave = 1000;
constexpr std::uint32_t kBystanders = 64;
constexpr std::chrono::duration<double> kOneSecond{1};

// Takes a lock, counts it, and from then on only keeps its session alive.
class KeepScript final : public rig::Script {
 public:
  KeepScript(std::uint32_t number, std::uint32_t& held) : number_(number), held_(held) {}

  void Begin(Instant now, lockservice::Client& client) override {
    client.Acquire(now,
                   {.name = "mass/" + std::to_string(number_), .owner = lockservice::OwnerId{1}});
  }
  rig::Next OnCompletion(Instant /*now*/, lockservice::Client& /*client*/,
                         const lockservice::Completion& completion) override {
    if (!std::holds_alternative<lockservice::Granted>(completion.result))
      return {rig::Next::Kind::kFailed};
    ++held_;
    return {rig::Next::Kind::kGoOn};
  }

 private:
  std::uint32_t number_;
  std::uint32_t& held_;
};

// Its three measurements return their fields of the result line.
class Mass {
 public:
  Mass(paxos::net::Runtime& runtime, const rig::Cluster& cluster, MassOptions options,
       std::size_t leader)
      : runtime_(runtime), cluster_(cluster), options_(std::move(options)), leader_(leader) {
    std::swap(options_.load.endpoints[0], options_.load.endpoints[leader]);
  }

  paxos::Result<std::string> KeepSessions();
  paxos::Result<std::string> ExpireSessions();
  paxos::Result<std::string> HoldLocks();

 private:
  Status AbandonSessions(Instant deadline);
  Status WaitUntilHeld(std::uint32_t count, rig::Load& load);
  rig::Load::MakeScript Keepers() {
    return [this](rig::UserNumber number) {
      return std::make_unique<KeepScript>(held_ + number, held_);
    };
  }
  void RunFor(paxos::Duration time) { runtime_.RunUntil(options_.is_interrupted, time); }
  static Status Failure(const std::string& why) { return {paxos::ErrorCode::kUnavailable, why}; }

  paxos::net::Runtime& runtime_;
  const rig::Cluster& cluster_;
  MassOptions options_;
  const std::size_t leader_;
  std::uint32_t held_ = 0;
};

Status Mass::WaitUntilHeld(std::uint32_t count, rig::Load& load) {
  load.Run();
  if (runtime_.RunUntil([&] { return held_ >= count; }, options_.load.ttl + kMassPatience))
    return Status::Ok();
  return Failure(fmt::format("only {} sessions got their lock: {}", held_, load.last_trouble()));
}

// The sessions open evenly over one period of their keep-alives, so these arrive one by one, as
// those of independent clients do. In bursts they would cost the leader less.
paxos::Result<std::string> Mass::KeepSessions() {
  rig::LoadOptions keepers = options_.load;
  keepers.clients = options_.count;
  keepers.rate = 3.0 * options_.count / (keepers.ttl / kOneSecond);
  rig::Load load(runtime_, keepers, Keepers());
  if (Status status = WaitUntilHeld(options_.count, load); !status.ok()) return status;
  const double before = cluster_.cpu_seconds(leader_);
  RunFor(options_.measured);
  const double share = (cluster_.cpu_seconds(leader_) - before) / (options_.measured / kOneSecond);
  rig::ClusterWatch watch(runtime_, cluster_.endpoints());
  if (watch.WaitForLeader(kMassPatience) != leader_) return Failure("the leader has changed");
  return fmt::format(R"("conns":{},"alive":{},"leader_cpu_percent":{:.1f},"rss_mb":[{:.1f}])",
                     load.conns(), watch.status(leader_).sessions, 100 * share,
                     fmt::join(cluster_.resident_megabytes(), ","));
}

// Each wave asks for the TTL that is left until the deadline, and goes away without a word.
Status Mass::AbandonSessions(Instant deadline) {
  rig::LoadOptions wave = options_.load;
  wave.rate = 0;
  while (held_ < options_.count) {
    wave.clients = std::min(kSessionsPerWave, options_.count - held_);
    wave.seed = paxos::Mix(wave.seed, options_.count);
    wave.ttl = std::chrono::ceil<std::chrono::milliseconds>(deadline - Now());
    if (wave.ttl < std::chrono::seconds{1})
      return Failure("the sessions would expire before all are open; raise --ttl-ms");
    rig::Load load(runtime_, wave, Keepers());
    if (Status status = WaitUntilHeld(held_ + wave.clients, load); !status.ok()) return status;
  }
  return Status::Ok();
}

paxos::Result<std::string> Mass::ExpireSessions() {
  rig::LoadOptions bystanders = options_.load;
  bystanders.clients = kBystanders;
  rig::Load others(runtime_, bystanders, [](rig::UserNumber number) {
    return rig::MakeLockScript("bench/" + std::to_string(number));
  });
  if (!others.OpenSessions(kMassPatience)) return Failure("no sessions: " + others.last_trouble());
  const Instant deadline = Now() + options_.load.ttl;
  if (Status status = AbandonSessions(deadline); !status.ok()) return status;
  const rig::ClusterWatch watch(runtime_, cluster_.endpoints());
  others.Run();
  RunFor((deadline - Now()) / 3);
  others.StartMeasuring();
  RunFor(deadline - Now());
  const rig::LatencyHistogram before = others.figures().latency;
  others.StartMeasuring();
  if (!runtime_.RunUntil([&] { return watch.status(leader_).sessions == kBystanders; },
                         kMassPatience))
    return Failure("the sessions do not expire");
  const rig::LatencyHistogram& during = others.figures().latency;
  constexpr std::chrono::microseconds kUs{1};
  return fmt::format(
      R"("rate":{},"expiry_s":{:.2f},"p50_before_us":{},"p99_before_us":{},"p50_us":{},"p99_us":{},)"
      R"("errors":{})",
      bystanders.rate, (Now() - deadline) / kOneSecond, before.Percentile(0.5) / kUs,
      before.Percentile(0.99) / kUs, during.Percentile(0.5) / kUs, during.Percentile(0.99) / kUs,
      others.figures().errors);
}

paxos::Result<std::string> Mass::HoldLocks() {
  const std::vector<double> before = cluster_.resident_megabytes();
  HeldLocks held(runtime_, options_.load, options_.count);
  if (Status status = held.Take(options_.is_interrupted); !status.ok()) return status;
  rig::ClusterWatch watch(runtime_, cluster_.endpoints());
  if (!watch.WaitUntilEqual(kMassPatience) ||
      !runtime_.RunUntil([&] { return !cluster_.is_saving(); }, kMassPatience))
    return Failure("the servers do not come to rest");
  const std::vector<double> after = cluster_.resident_megabytes();
  std::vector<double> bytes(after.size());
  for (std::size_t node = 0; node < after.size(); ++node)
    bytes[node] = (after[node] - before[node]) * 1024 * 1024 / options_.count;
  return fmt::format(R"("bytes_per_lock":[{:.0f}],"rss_mb":[{:.1f}])", fmt::join(bytes, ","),
                     fmt::join(after, ","));
}

}  // namespace

paxos::Result<std::string> MeasureMass(paxos::net::Runtime& runtime, rig::Cluster& cluster,
                                       const MassOptions& options) {
  const auto leader = rig::ClusterWatch(runtime, cluster.endpoints()).WaitForLeader(kMassPatience);
  if (!leader) return Status(paxos::ErrorCode::kTimeout, "nobody leads\n" + cluster.Logs());
  Mass mass(runtime, cluster, options, *leader);
  const auto fields = options.what == "sessions" ? mass.KeepSessions()
                      : options.what == "expiry" ? mass.ExpireSessions()
                      : options.what == "locks"  ? mass.HoldLocks()
                                                 : MeasureReplacements(runtime, cluster, options);
  if (!fields) return fields.error();
  return fmt::format(R"({{"system":"quorate","workload":"mass-{}","count":{},{}}})", options.what,
                     options.count, *fields);
}

}  // namespace bench
