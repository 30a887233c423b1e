// The metrics, in Prometheus' text format. No label has a name of a lock or of a user.
#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "lockservice/doors/http/api/calls.h"

namespace lockservice::doors::http {
namespace {

// Native clients do not pass the gateway, which counts.
constexpr std::array kCountedDoors{Door::kRedis, Door::kHttp, Door::kEtcd, Door::kConsul};

template <class Number>
std::string Digits(Number number) {
  std::array<char, 32> digits{};
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr};
}

std::string Label(std::string_view name, std::string_view value) {
  std::string label = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') label += '\\';
    label += c == '\n' ? 'n' : c;
  }
  return label + '"';
}

class MetricsText {
 public:
  explicit MetricsText(std::string_view prefix) : prefix_(prefix) {}

  void Family(std::string_view name, std::string_view type, std::string_view help) {
    name_ = prefix_ + std::string(name);
    text_.append("# HELP ").append(name_).append(" ").append(help);
    text_.append("\n# TYPE ").append(name_).append(" ").append(type).append("\n");
  }
  // Of the last family. `rest` follows its name.
  template <class Number>
  void Sample(std::string_view rest, Number value) {
    text_.append(name_).append(rest).append(" ").append(Digits(value)).append("\n");
  }
  template <class Number>
  void Gauge(std::string_view name, Number value, std::string_view help) {
    Family(name, "gauge", help);
    Sample("", value);
  }
  template <class Number>
  void Counter(std::string_view name, Number value, std::string_view help) {
    Family(name, "counter", help);
    Sample("", value);
  }
  // Of the last family. `label` may be empty, and `counts` has one more bucket, without a bound.
  void Histogram(const std::string& label, std::span<const double> bounds,
                 std::span<const std::uint64_t> counts, double sum) {
    const std::string bucket = "_bucket{" + (label.empty() ? "" : label + ",");
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < counts.size(); ++i) {
      count += counts[i];
      Sample(bucket + Label("le", i < bounds.size() ? Digits(bounds[i]) : "+Inf") + "}", count);
    }
    const std::string labels = label.empty() ? "" : "{" + label + "}";
    Sample("_sum" + labels, sum);
    Sample("_count" + labels, count);
  }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string prefix_;
  std::string name_;
  std::string text_;
};

void AddServerMetrics(MetricsText& out, const ServerFacts& facts) {
  const StatusResult& status = facts.status;
  out.Family("build_info", "gauge", "Always 1. The label has the version of lockd.");
  out.Sample("{" + Label("version", facts.version) + "}", 1);
  out.Family("server_info", "gauge", "Always 1. The labels name this server and its cluster.");
  out.Sample("{" + Label("cluster_id", std::to_string(facts.cluster.value())) + "," +
                 Label("server", status.name) + "}",
             1);
  out.Gauge("ready", WhyNotReady(facts) ? 0 : 1, "1 if this server can serve locks.");
  out.Gauge("is_leader", status.role == "leader" ? 1 : 0, "1 if this server leads.");
  out.Gauge("has_leader", status.leader ? 1 : 0, "1 if this server knows a leader.");
  out.Counter("leader_changes_total", facts.leader_changes,
              "New leaders that this server has seen.");
  out.Gauge("native_connections", status.connections, "Connections at the native port.");
  out.Gauge("read_lease_held", facts.read_lease.is_held ? 1 : 0,
            "1 if this server leads, and answers reads without asking the others.");
  out.Counter("read_lease_reads_total", facts.read_lease.reads,
              "Reads that this server has answered by its read lease, for others too.");
  if (facts.certificate_left) {
    out.Gauge("certificate_left_seconds", facts.certificate_left->count(),
              "Time until this server's certificate expires.");
  }
  if (facts.has_current_rules) {
    out.Gauge("rules_last_reload_successful", *facts.has_current_rules ? 1 : 0,
              "0 if the access file is wrong, so that older rules are in use.");
  }
}

void AddMemberMetrics(MetricsText& out, const ServerFacts& facts, const paxos::MembersStatus& all) {
  using enum paxos::MemberRole;
  const auto count = [&all](paxos::MemberRole role) {
    return std::ranges::count_if(all.members,
                                 [role](const auto& one) { return one.member.role == role; });
  };
  out.Gauge("members", all.members.size(), "Members of the cluster, in any role.");
  out.Gauge("voters", count(kVoter), "Members that vote.");
  out.Gauge("learners", count(kLearner), "Members that are catching up, and do not vote yet.");
  out.Gauge("configuration_version", all.version, "Grows with each step of a change of members.");
  out.Gauge("members_changing", IsChanging(all) ? 1 : 0,
            "1 while a change of members is under way.");
  out.Family("member_role", "gauge", "1 for the role of this server, if it is a member.");
  for (const paxos::MemberRole role : {kVoter, kLearner, kLeaving})
    out.Sample("{" + Label("role", ShortText(role)) + "}", facts.member_role == role ? 1 : 0);
}

// A member may have the name of the one that it replaces.
std::string LabelsOf(const paxos::MemberInfo& member) {
  return "{" + Label("member", member.name) + "," +
         Label("member_id", std::to_string(member.node.value())) + "}";
}

void AddLeaderMetrics(MetricsText& out, const paxos::MembersStatus& all) {
  int voters = 0;
  int keeping_up = 0;
  out.Family("member_keeps_up", "gauge", "1 if a member answers the leader and is close behind.");
  for (const paxos::MemberStatus& one : all.members) {
    const int keeps_up = FollowingOf(all, one).value_or(Following{}).keeps_up ? 1 : 0;
    out.Sample(LabelsOf(one.member), keeps_up);
    if (one.member.role != paxos::MemberRole::kVoter) continue;
    ++voters;
    keeping_up += keeps_up;
  }
  out.Family("member_lag_slots", "gauge", "Slots of the leader's log that a member lacks.");
  for (const paxos::MemberStatus& one : all.members) {
    if (const auto lag = FollowingOf(all, one).value_or(Following{}).lag)
      out.Sample(LabelsOf(one.member), *lag);
  }
  out.Gauge("spare_voters", keeping_up - (voters / 2 + 1),
            "Voters that keep up, beyond the majority that is needed.");
}

void AddStateMetrics(MetricsText& out, const ServerFacts& facts) {
  const StatusResult& status = facts.status;
  out.Gauge("applied_index", status.applied.value(), "The last command that was applied.");
  if (facts.age) {
    out.Gauge("state_age_seconds", std::chrono::duration<double>(*facts.age).count(),
              "Time since a quorum confirmed this server's state.");
  }
  out.Gauge("log_bytes", status.log_bytes, "Size of the log.");
  out.Gauge("log_limit_bytes", status.log_bytes_max, "Size at which the log is full.");
  out.Gauge("locks_held", facts.totals.locks_held, "Locks that are held.");
  out.Gauge("waiters", facts.totals.waiting, "Requests that wait for a lock.");
  out.Gauge("sessions", facts.totals.sessions, "Open sessions, with those of the servers' doors.");
  out.Gauge("leases", facts.leases, "Leases, which hold the locks that were taken at a door.");
  out.Gauge("values", facts.values, "Stored values.");
  out.Counter("tokens_total", facts.totals.last_token.value() % kTokensPerEpoch,
              "Grants of the whole cluster, native ones included.");
}

void AddDoorMetrics(MetricsText& out, const Overview& overview) {
  const auto add = [&](std::string_view name, std::uint64_t DoorCounts::*count, const char* help) {
    out.Family(name, "counter", help);
    for (const Door door : kCountedDoors)
      out.Sample("{" + Label("door", Name(door)) + "}", overview.counts(door).*count);
  };
  add("calls_total", &DoorCounts::calls, "Requests at this server that may change something.");
  add("reads_total", &DoorCounts::reads, "Linearizable reads at this server.");
  add("grants_total", &DoorCounts::grants, "Locks granted at this server.");
  add("busy_total", &DoorCounts::busy, "Requests for a lock that were denied or waited in vain.");
  add("forbidden_total", &DoorCounts::forbidden, "Wrong credentials, and refusals by the rules.");
  add("failures_total", &DoorCounts::failures,
      "Requests that met no leader, a bound or a timeout.");
}

void AddWaitMetrics(MetricsText& out, const Overview& overview) {
  out.Family("wait_seconds", "histogram", "Time from the request for a lock to its grant.");
  for (const Door door : kCountedDoors) {
    const DoorCounts& counts = overview.counts(door);
    out.Histogram(Label("door", Name(door)), kWaitBucketSeconds, counts.waits, counts.wait_seconds);
  }
}

void AddMeasures(MetricsText& out, const Measures& measures) {
  out.Family("sync_seconds", "histogram", "Time that a write to the log takes, with its sync.");
  out.Histogram("", kStepBucketSeconds, measures.syncs.counts, measures.syncs.seconds);
  out.Family("commit_seconds", "histogram",
             "Time from this server's proposal of a slot until it is chosen and applied.");
  out.Histogram("", kStepBucketSeconds, measures.commits.counts, measures.commits.seconds);
  out.Counter("expiries_total", measures.expiries,
              "Holds that have ended because their session or lease expired.");
  out.Counter("breaks_total", measures.breaks, "Holds that were broken, also by their max-hold.");
  out.Gauge("oldest_wait_seconds", std::chrono::duration<double>(measures.oldest_wait).count(),
            "For how long the oldest request has waited for a lock; 0 if none waits.");
  out.Counter("refused_connections_total", measures.refused_connections,
              "Connections that were turned away because a port of this server was full.");
  if (measures.disk_free_bytes)
    out.Gauge("disk_free_bytes", *measures.disk_free_bytes, "Free space for the data directory.");
  if (measures.disk_bytes)
    out.Gauge("disk_size_bytes", *measures.disk_bytes, "Size of the data directory's file system.");
}

// Under the names that Prometheus' client libraries give them.
void AddProcessMetrics(MetricsText& out, const Measures& measures) {
  if (measures.resident_bytes)
    out.Gauge("resident_memory_bytes", *measures.resident_bytes, "Resident memory.");
  if (measures.open_files) out.Gauge("open_fds", *measures.open_files, "Open file descriptors.");
  if (measures.open_files_max)
    out.Gauge("max_fds", *measures.open_files_max, "The limit on open file descriptors.");
  out.Counter("cpu_seconds_total", measures.processor_seconds, "User and system processor time.");
}

}  // namespace

void ServeMetrics(Exchange& exchange, Parameters& /*given*/) {
  if (const paxos::Status may = PermitOverview(exchange); !may.ok()) return Fail(exchange, may);
  const Overview& overview = exchange.context().overview;
  const ServerFacts facts = overview.facts();
  MetricsText out("quorate_");
  AddServerMetrics(out, facts);
  const paxos::MembersStatus members = overview.membership();
  AddMemberMetrics(out, facts, members);
  if (members.leader == members.node) AddLeaderMetrics(out, members);
  AddStateMetrics(out, facts);
  AddDoorMetrics(out, overview);
  AddWaitMetrics(out, overview);
  MetricsText process("process_");
  if (exchange.context().measure) {
    const Measures measures = exchange.context().measure();
    AddMeasures(out, measures);
    AddProcessMetrics(process, measures);
  }
  exchange.Reply({200, out.text() + process.text(), "text/plain; version=0.0.4; charset=utf-8"});
}

}  // namespace lockservice::doors::http
