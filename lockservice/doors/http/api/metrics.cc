// The metrics, in Prometheus' text format. No label has a name of a lock or of a user.
#include <algorithm>
#include <array>
#include <charconv>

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
  void Family(std::string_view name, std::string_view type, std::string_view help) {
    name_ = "quorate_" + std::string(name);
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

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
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
  out.Family("leader_changes_total", "counter", "New leaders that this server has seen.");
  out.Sample("", facts.leader_changes);
  out.Gauge("native_connections", status.connections, "Connections at the native port.");
  out.Gauge("read_lease_held", facts.read_lease.is_held ? 1 : 0,
            "1 if this server leads, and answers reads without asking the others.");
  out.Family("read_lease_reads_total", "counter",
             "Reads that this server has answered by its read lease, for others too.");
  out.Sample("", facts.read_lease.reads);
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
  out.Family("tokens_total", "counter", "Grants of the whole cluster, native ones included.");
  out.Sample("", facts.totals.last_token.value() % kTokensPerEpoch);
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
    const std::string label = Label("door", Name(door));
    std::uint64_t waits = 0;
    for (std::size_t i = 0; i < counts.waits.size(); ++i) {
      waits += counts.waits.at(i);
      const bool is_last = i == kWaitBucketSeconds.size();
      const std::string bound = is_last ? "+Inf" : Digits(kWaitBucketSeconds.at(i));
      out.Sample("_bucket{" + label + "," + Label("le", bound) + "}", waits);
    }
    out.Sample("_sum{" + label + "}", counts.wait_seconds);
    out.Sample("_count{" + label + "}", waits);
  }
}

}  // namespace

void ServeMetrics(Exchange& exchange, Parameters& /*given*/) {
  if (const paxos::Status may = PermitOverview(exchange); !may.ok()) return Fail(exchange, may);
  const Overview& overview = exchange.context().overview;
  const ServerFacts facts = overview.facts();
  MetricsText out;
  AddServerMetrics(out, facts);
  const paxos::MembersStatus members = overview.membership();
  AddMemberMetrics(out, facts, members);
  if (members.leader == members.node) AddLeaderMetrics(out, members);
  AddStateMetrics(out, facts);
  AddDoorMetrics(out, overview);
  AddWaitMetrics(out, overview);
  exchange.Reply({200, out.text(), "text/plain; version=0.0.4; charset=utf-8"});
}

}  // namespace lockservice::doors::http
