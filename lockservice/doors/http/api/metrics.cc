// The metrics, in Prometheus' text format. No label has a name of a lock or of a user.
#include "service/monitor/metrics.h"

#include <array>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/objects/options.h"

namespace lockservice::doors::http {
namespace {

using paxos::service::detail::Label;
using paxos::service::detail::MetricsText;

// Native clients do not pass the gateway, which counts.
constexpr std::array kCountedDoors{Door::kRedis, Door::kHttp, Door::kEtcd, Door::kConsul,
                                   Door::kZooKeeper};

void AddServerMetrics(MetricsText& out, const ServerFacts& facts) {
  const StatusResult& status = facts.status;
  out.Family("build_info", "gauge", "Always 1. The label has the version of lockd.");
  out.Sample("{" + Label("version", facts.version) + "}", 1);
  out.Counter("leader_changes_total", facts.leader_changes,
              "New leaders that this server has seen.");
  out.Gauge("native_connections", status.connections, "Connections at the native port.");
  if (facts.has_current_rules) {
    out.Gauge("rules_last_reload_successful", *facts.has_current_rules ? 1 : 0,
              "0 if the access file is wrong, so that older rules are in use.");
  }
}

// For an Overview of the program's own, whose facts lack the whole status.
paxos::NodeStatus StatusOfParts(const ServerFacts& facts) {
  const StatusResult& status = facts.status;
  return {.role = status.role == "leader" ? paxos::NodeRole::kLeader : paxos::NodeRole::kFollower,
          .leader = status.leader,
          .log_bytes = status.log_bytes,
          .health = {.name = status.name, .log_bytes_max = status.log_bytes_max},
          .read_lease = facts.read_lease,
          .damage = facts.damage,
          .comparison = facts.comparison,
          .verdict = facts.verdict(),
          .applied_index = status.applied,
          .state_age = facts.age,
          .certificate_left = facts.certificate_left};
}

paxos::service::detail::NodeFacts NodeFactsOf(const ServerFacts& facts, const Overview& overview) {
  paxos::NodeStatus status = facts.status.whole.value_or(StatusOfParts(facts));
  status.health.name = facts.status.name;  // also while its log does not list it
  return {std::move(status), facts.cluster, facts.member_role, overview.membership()};
}

void AddStateMetrics(MetricsText& out, const ServerFacts& facts) {
  out.Gauge("locks_held", facts.totals.locks_held, "Locks that are held.");
  out.Gauge("waiters", facts.totals.waiting,
            "Requests and contenders of known recipes that wait for a lock.");
  out.Gauge("sessions", facts.totals.sessions, "Open sessions, with those of the servers' doors.");
  out.Gauge("leases", facts.leases, "Leases, which hold the locks that were taken at a door.");
  out.Gauge("values", facts.values, "Stored values.");
  out.Gauge("value_bytes", facts.value_bytes, "Size of all values and keys, with their names.");
  const LockTableOptions limits;  // lockd has no others
  out.Gauge("values_limit", limits.values_max, "Values and keys that can be stored.");
  out.Gauge("value_limit_bytes", limits.value_bytes_max, "Room for all values and keys.");
  out.Counter("tokens_total", facts.totals.last_token - facts.first_token,
              "Tokens and revisions of the whole cluster: its grants, and its writes of keys.");
}

void AddDoorMetrics(MetricsText& out, const Overview& overview, const Disputes& disputes) {
  const auto add = [&](std::string_view name, std::uint64_t DoorCounts::*count, const char* help) {
    out.Family(name, "counter", help);
    for (const Door door : kCountedDoors)
      out.Sample("{" + Label("door", Name(door)) + "}", overview.counts(door).*count);
  };
  add("calls_total", &DoorCounts::calls, "Requests at this server that may change something.");
  add("reads_total", &DoorCounts::reads, "Linearizable reads at this server.");
  add("grants_total", &DoorCounts::grants,
      "Locks granted at this server, and places taken in a recipe.");
  add("busy_total", &DoorCounts::busy, "Requests for a lock that were denied or waited in vain.");
  add("forbidden_total", &DoorCounts::forbidden, "Wrong credentials, and refusals by the rules.");
  add("failures_total", &DoorCounts::failures,
      "Requests that met no leader, a bound or a timeout.");
  out.Family("disputes_total", "counter",
             "Requests that met a disputed lock without proof of holding it.");
  for (const Door door : kCountedDoors)
    out.Sample("{" + Label("door", Name(door)) + "}", disputes.CountOf(door));
}

void AddBudgetMetrics(MetricsText& out, Gateway& gateway) {
  const auto label = [](const Budget* budget) {
    return "{" + Label("budget", budget->name()) + "}";
  };
  const auto add = [&](std::string_view name, std::size_t (Budget::*amount)() const,
                       const char* help) {
    out.Family(name, "gauge", help);
    for (const Budget* budget : gateway.budgets().all())
      if (budget->limit() > 0) out.Sample(label(budget), (budget->*amount)());
  };
  add("budget_used", &Budget::used, "What the clients at the doors hold of a shared budget.");
  add("budget_limit", &Budget::limit, "The size of that budget, without its reserve.");
  out.Family("budget_refusals_total", "counter",
             "Requests and watches that a budget had no room for.");
  for (const Budget* budget : gateway.budgets().all())
    out.Sample(label(budget), budget->refusals());
  out.Gauge("key_history_events", gateway.feed().history.ForWatchers({}).size(),
            "Changes of keys from which a watch can resume at this server.");
}

void AddWaitMetrics(MetricsText& out, const Overview& overview) {
  out.Family("wait_seconds", "histogram",
             "Time from the request for a lock to its grant, or to its place in a recipe.");
  for (const Door door : kCountedDoors) {
    const DoorCounts& counts = overview.counts(door);
    out.Histogram(Label("door", Name(door)), kWaitBucketSeconds, counts.waits, counts.wait_seconds);
  }
}

void AddMeasures(MetricsText& out, const Measures& measures) {
  AddNodeMeasures(out, measures.node);
  out.Counter("table_refusals_total", measures.table_refusals,
              "Calls that found no room for a key or a lock, native ones included.");
  out.Counter("expiries_total", measures.expiries,
              "Holds that have ended because their session or lease expired.");
  out.Counter("breaks_total", measures.breaks, "Holds that were broken, also by their max-hold.");
  out.Gauge("oldest_wait_seconds", std::chrono::duration<double>(measures.oldest_wait).count(),
            "For how long the oldest request has waited for a lock; 0 if none waits.");
}

void ReplyWithMetrics(Exchange& exchange) {
  const Overview& overview = exchange.context().overview;
  const ServerFacts facts = overview.facts();
  MetricsText out("quorate_");
  AddServerMetrics(out, facts);
  AddNodeFacts(out, NodeFactsOf(facts, overview));
  AddStateMetrics(out, facts);
  AddDoorMetrics(out, overview, exchange.context().gateway.disputes());
  AddBudgetMetrics(out, exchange.context().gateway);
  AddWaitMetrics(out, overview);
  MetricsText process("process_");
  if (exchange.context().measure) {
    AddMeasures(out, exchange.context().measure());
    AddProcessMetrics(process);
  }
  exchange.Reply({200, out.text() + process.text(), "text/plain; version=0.0.4; charset=utf-8"});
}

}  // namespace

// The oldest wait is found by going through all waits.
void ServeMetrics(Exchange& exchange, Parameters& /*given*/) {
  if (const paxos::Status may = PermitOverview(exchange); !may.ok()) return Fail(exchange, may);
  exchange.Yield(Work::kLong, [&exchange] { ReplyWithMetrics(exchange); });
}

}  // namespace lockservice::doors::http
