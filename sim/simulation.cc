#include "sim/simulation.h"

#include <algorithm>
#include <exception>
#include <optional>
#include <string>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/comparisons.h"
#include "sim/judges/violation.h"
#include "sim/judges/wakeups.h"

namespace paxos::sim {
namespace {

void RunUntil(Cluster& cluster, Time end) {
  while (cluster.RunNext(end)) {
  }
}

// Of the newest leader; none if nobody leads, or will much longer.
std::optional<Ballot> BallotOfLeader(Cluster& cluster) {
  const Host* leader = cluster.Leader();
  if (leader == nullptr || cluster.MustResign()) return std::nullopt;
  return leader->program()->node().replica().proposer().leading()->ballot;
}

// A node whose disk may have fewer batches under way than the leader has slots in flight drops the
// rest of a burst of Accepts. So it gets a full window only over several retransmissions.
Duration TimeForDroppedAccepts(const Swarm& swarm) {
  const ReplicaOptions& options = swarm.replica;
  const auto repeats = static_cast<std::int64_t>((options.alpha - 1) / options.disk_batches_max);
  return repeats * (TimeToRepeat(options) + RestMax(swarm));
}

Duration TimeToFetch(const Cluster& cluster, std::uint64_t requests) {
  const LinkOptions& link = cluster.swarm().network.link;
  const Duration fetch = 2 * (link.latency_min + link.latency_mean) + cluster.swarm().disk.sync_min;
  return 2 * static_cast<std::int64_t>(requests) * fetch;
}

Duration TimeToFetchTheLog(const Cluster& cluster) {
  return TimeToFetch(cluster, cluster.members().prefix().value());
}

// A change is several windows of slots, and the node that joins may fetch the whole log entry by
// entry. A leader that could not hand over waits for ten time-outs before it tries again.
Duration TimeForChanges(const Cluster& cluster) {
  if (!cluster.HasChanges()) return Duration{};
  const Swarm& swarm = cluster.swarm();
  return 2 * swarm.healing_max + 12 * TimeForDroppedAccepts(swarm) + TimeToFetchTheLog(cluster);
}

// [INV-28] `who` names nobody within `time`.
void AwaitDisks(Cluster& cluster, NodeId (Cluster::*who)() const, Duration time, const char* why) {
  for (const Time end = cluster.now() + time; (cluster.*who)() != NodeId{};) {
    PAXOS_CHECK("INV-28", cluster.now() < end, (cluster.*who)(), Verbatim{why});
    RunUntil(cluster, cluster.now() + milliseconds{100});
  }
}

// [H1] Each node may have to ask all others in turn, once, at its slowest pace. A damaged slot
// costs only a round trip to each peer. Then a node may fetch the whole log entry by entry.
Duration TimeToHeal(const Cluster& cluster) {
  const Swarm& swarm = cluster.swarm();
  const std::vector<NodeId> nodes = cluster.Present();
  const auto unanswered = static_cast<std::int64_t>(nodes.size() * (nodes.size() + 2));
  std::size_t refused = 0;
  for (const NodeId node : nodes)
    refused += nodes.size() * cluster.host(node).disk().damaged_slots().size();
  // [N2] The longest pause between two attempts to recover.
  const bool is_any_in_doubt = std::ranges::any_of(
      nodes, [&](NodeId node) { return cluster.host(node).disk().IsInDoubt(); });
  const Duration pause = (is_any_in_doubt ? 128 : 0) * swarm.replica.election_timeout_max;
  return pause + swarm.healing_max + 4 * unanswered * swarm.replica.retransmit_interval +
         TimeToFetch(cluster, refused) + TimeToFetchTheLog(cluster);
}

// [N2] After an unclean stop a node waits for the voters that stay down, and six times as long for
// those whose links have not ended.
Duration TimeToWaitForAbsent(const Cluster& cluster) {
  const bool waits = std::ranges::any_of(cluster.Present(), [&](NodeId node) {
    return cluster.host(node).IsUp() && cluster.host(node).disk().WasInterrupted();
  });
  const Duration wait =
      std::max<Duration>(seconds{5}, 10 * cluster.swarm().replica.election_timeout_max);
  return (waits ? 6 : 0) * wait;
}

// [INV-22] A leader that lasts within `healing_max`; all that lag behind, and the workload's
// answers, within its SettleTime more. Then nobody has a reason to depose it. With the class
// `pings`, the election and each retransmission may take a second longer.
void AwaitSettlement(Cluster& cluster, const Swarm& swarm, Workload& workload) {
  const Time must_be_led_by = cluster.now() + swarm.healing_max + TimeToWaitForAbsent(cluster);
  const Duration step = swarm.healing_max / 20;
  const Duration for_consensus = TimeForDroppedAccepts(swarm) + TimeForChanges(cluster);
  std::optional<Ballot> led;
  bool was_led = false;
  bool has_worked = false;
  int looks = 0;
  for (std::string why = "no time has passed"; !why.empty();) {
    // At even intervals, each look could meet a read that a node makes at the same pace.
    RunUntil(cluster, cluster.now() + step - step * (looks++ % 4) / 16);
    const std::optional<Ballot> before = std::exchange(led, BallotOfLeader(cluster));
    const bool is_led = led && led == before;
    was_led = was_led || is_led;
    PAXOS_CHECK("INV-22", was_led || cluster.now() < must_be_led_by, Verbatim{"no leader lasts"});
    why = is_led ? cluster.WhyNotSettled() : "no leader lasts";
    if (why.empty() && !std::exchange(has_worked, true)) workload.OnConsensus();
    if (why.empty()) why = workload.WhyNotSettled();
    const Duration allowed = workload.SettleTime() + for_consensus;
    const bool has_time = cluster.now() < must_be_led_by + allowed;
    PAXOS_CHECK("INV-22", why.empty() || has_time, Verbatim{why});
  }
  RunUntil(cluster, cluster.now() + 3 * step);
  PAXOS_CHECK("INV-22", BallotOfLeader(cluster) == led, *led);
}

// [INV-22] A node that comes back catches up with a cluster that may have nothing to do.
void AwaitReturn(Cluster& cluster, const Swarm& swarm, Workload& workload) {
  if (cluster.Return()) AwaitSettlement(cluster, swarm, workload);
}

// Too many disks are unfit. Whoever has one finds out and abstains, and the others cannot lead.
void AwaitStandstill(Cluster& cluster, const Swarm& swarm) {
  RunUntil(cluster, cluster.now() + swarm.healing_max);
  PAXOS_CHECK("INV-24", cluster.Leader() == nullptr || !cluster.MustStandStill());
}

// What the audit and the workload could not trace to a function.
Violation ViolationOfStray(const std::exception& error) {
  return {
      "EXCEPTION",
      std::string("an exception ends the run: ") + error.what() +
          "\n  It may come from the state machine, the workload or Quorate. To see which, run the"
          "\n  replay command in gdb, after `catch throw`.",
      {}};
}

}  // namespace

RunReport Simulate(const Swarm& swarm, Workload& workload,
                   const std::vector<Spectator*>& spectators) {
  const ThrowingChecks throwing;
  RunReport report;
  report.swarm = swarm;
  detail::Wakeups wakeups;
  Trace trace;
  trace.AddListener(wakeups);
  Cluster cluster(swarm, workload, trace);
  detail::ComparisonJudge comparisons(cluster, workload);
  cluster.AddObserver(comparisons);
  for (Spectator* each : spectators) {
    trace.AddListener(*each);
    cluster.AddObserver(*each);
    each->OnBegin(cluster);
  }
  try {
    cluster.Begin();
    comparisons.Begin();
    RunUntil(cluster, Time{swarm.noise});
    cluster.Heal();
    if (cluster.IsBeyondRepair()) {
      AwaitStandstill(cluster, swarm);
    } else {
      // A snapshot that was lost is tried again after half a minute.
      constexpr Duration kPauseMax = seconds{31};
      if (cluster.swarm().classes.Has(FaultClass::kFullLog))
        RunUntil(cluster, cluster.now() + kPauseMax);
      // A slot that survives only as a vote needs a leader, and so the end of those waits.
      AwaitDisks(cluster, &Cluster::WhoHeals,
                 TimeToHeal(cluster) + TimeToWaitForAbsent(cluster) + kPauseMax,
                 "does not get what it has lost");
      AwaitSettlement(cluster, swarm, workload);
      AwaitDisks(cluster, &Cluster::WhoIsDamaged, 2 * Disk::kCheckTimeMax + kPauseMax,
                 "keeps its damage");
      AwaitReturn(cluster, swarm, workload);
      if (cluster.Repair()) {
        const Levels before = cluster.invariants().log().levels();
        AwaitSettlement(cluster, swarm, workload);
        // [U1] The removal of a dead, old member lets the level rise, and clients that needed the
        // new level begin only then.
        if (cluster.invariants().log().levels() != before)
          AwaitSettlement(cluster, swarm, workload);
      }
      workload.Conclude();
      cluster.Conclude();
    }
  } catch (Violation& violation) {
    report.violation = std::move(violation);
  } catch (const std::exception& error) {
    if (!workload.audited().make) throw;
    report.violation = ViolationOfStray(error);
  }
  if (report.violation) report.violation->at = cluster.now();
  report.hash = trace.hash();
  report.events = cluster.queue().events_run();
  report.end = cluster.now();
  report.cluster = cluster.totals();
  const GlobalLog& log = cluster.invariants().log();
  report.commands = log.CountUpTo(log.last_index());
  report.void_entries = cluster.invariants().log().void_entries();
  report.network = cluster.network_totals();
  report.faults = cluster.faults();
  return report;
}

}  // namespace paxos::sim
