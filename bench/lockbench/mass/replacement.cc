// What it costs to replace a server that holds very many locks.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "bench/lockbench/mass/mass.h"
#include "bench/lockbench/measurement.h"
#include "tests/rig/nemesis/members/changer.h"

namespace bench {
namespace {

using paxos::Status;

constexpr std::uint32_t kOthers = 64;
constexpr std::chrono::seconds kOthersPatience{60};

std::string OthersKeys(const rig::LatencyHistogram& latency) {
  constexpr std::chrono::microseconds kUs{1};
  return fmt::format(R"({{"ops":{},"p50_us":{},"p99_us":{},"max_us":{}}})", latency.count(),
                     latency.Percentile(0.5) / kUs, latency.Percentile(0.99) / kUs,
                     latency.max() / kUs);
}

double RatioOfP99(const rig::LatencyHistogram& during, const rig::LatencyHistogram& before) {
  return static_cast<double>(during.Percentile(0.99).count()) /
         static_cast<double>(std::max<std::int64_t>(before.Percentile(0.99).count(), 1));
}

rig::LoadOptions OthersOf(rig::LoadOptions load) {
  load.clients = kOthers;
  return load;
}

// Stretches without a replacement and replacements take turns, so that both meet the same machine.
// The other clients only commit: with 1,000,000 locks the table has no room for another one.
class Replacements {
 public:
  Replacements(paxos::net::Runtime& runtime, rig::Cluster& cluster, const MassOptions& options)
      : runtime_(runtime),
        cluster_(cluster),
        options_(options),
        watch_(runtime, cluster.endpoints()),
        striker_(runtime, cluster, watch_),
        changer_(runtime, cluster, watch_, striker_, options.load.seed),
        others_(runtime, OthersOf(options.load),
                [](rig::UserNumber /*number*/) { return rig::MakeCommitScript(); }) {}

  paxos::Result<std::string> Run() {
    if (Status status = changer_.WaitUntilMembersCanChange(); !status.ok()) return status;
    if (!others_.OpenSessions(kOthersPatience))
      return Status(paxos::ErrorCode::kUnavailable, "no sessions: " + others_.last_trouble());
    others_.Run();
    for (std::uint32_t round = 0; round < options_.repeat; ++round)
      if (Status status = RunARound(); !status.ok()) return status;
    return fmt::format(R"("rate":{},"replacement_s":[{:.2f}],"without":{},"during":{},)"
                       R"("p99_ratio":{:.2f},"p99_ratios":[{:.2f}],"errors":{})",
                       options_.load.rate, fmt::join(seconds_, ","), OthersKeys(without_),
                       OthersKeys(during_), RatioOfP99(during_, without_), fmt::join(ratios_, ","),
                       errors_);
  }

 private:
  Status RunARound() {
    runtime_.RunUntil(options_.is_interrupted, options_.measured / 4);  // the servers come to rest
    others_.StartMeasuring();
    runtime_.RunUntil(options_.is_interrupted, options_.measured);
    const rig::LatencyHistogram without = TakeLatencies();
    if (without.count() == 0)
      return {paxos::ErrorCode::kUnavailable, "no commit was answered: " + others_.last_trouble()};
    const auto took = Replace();
    if (!took) return took.error();
    const rig::LatencyHistogram during = TakeLatencies();
    seconds_.push_back(std::chrono::duration<double>(*took).count());
    ratios_.push_back(RatioOfP99(during, without));
    without_.Add(without);
    during_.Add(during);
    return Status::Ok();
  }

  paxos::Result<paxos::Duration> Replace() {
    const std::size_t joiner = cluster_.size();
    if (Status status = changer_.Begin(rig::Change::kWipeFollower); !status.ok()) return status;
    if (!options_.has_idle_joiner) return changer_.Finish(options_.is_interrupted);
    if (!runtime_.RunUntil([&] { return cluster_.size() > joiner; }, kOthersPatience))
      return Status(paxos::ErrorCode::kTimeout, "no new server was started");
    if (Status status = cluster_.process(joiner).SetIdle(true); !status.ok()) return status;
    auto took = changer_.Finish(options_.is_interrupted);
    if (Status status = cluster_.process(joiner).SetIdle(false); !status.ok()) return status;
    return took;
  }

  rig::LatencyHistogram TakeLatencies() {
    const rig::LoadFigures figures = others_.figures();
    errors_ += figures.errors;
    others_.StartMeasuring();
    return figures.latency;
  }

  paxos::net::Runtime& runtime_;
  rig::Cluster& cluster_;
  const MassOptions& options_;
  rig::ClusterWatch watch_;
  rig::Striker striker_;
  rig::Changer changer_;
  rig::Load others_;
  std::vector<double> seconds_;
  std::vector<double> ratios_;
  rig::LatencyHistogram without_;
  rig::LatencyHistogram during_;
  std::uint64_t errors_ = 0;
};

}  // namespace

paxos::Result<std::string> MeasureReplacements(paxos::net::Runtime& runtime, rig::Cluster& cluster,
                                               const MassOptions& options) {
  HeldLocks held(runtime, options.load, options.count);
  if (Status status = held.Take(options.is_interrupted); !status.ok()) return status;
  return Replacements(runtime, cluster, options).Run();
}

}  // namespace bench
