#include "service/host/group_metrics.h"

#include <sstream>

#include "net/service/survey.h"

namespace paxos::service::detail {
namespace {

using MeasuredGroups = std::map<std::string, ServerMetrics>;

long CountGroups(const MeasuredGroups& groups, const auto& is_so) {
  return std::ranges::count_if(groups, [&](const auto& each) { return is_so(each.second.facts); });
}

bool AwaitsFounders(const NodeFacts& facts) {
  return facts.status.verdict.state == ServerState::kWaiting &&
         facts.member_role == MemberRole::kVoter && !IsFounded(facts.members) &&
         facts.status.applied_index == CommandIndex{};
}

bool ShouldServe(const NodeFacts& facts) {
  if (facts.status.verdict.state == ServerState::kRemoved || AwaitsFounders(facts)) return false;
  return facts.member_role == MemberRole::kVoter || facts.member_role == MemberRole::kReadReplica;
}

void AddGroupStates(MetricsText& out, const MeasuredGroups& groups) {
  const auto add = [&](const char* name, long most, const char* help) {
    out.Family(name, "gauge", help);
    for (std::uint8_t number = 0; IsKnown(ServerState{number}); ++number) {
      const long count = CountGroups(groups, [number](const NodeFacts& f) {
        return f.status.verdict.state == ServerState{number};
      });
      out.Sample("{" + Label("state", ShortText(ServerState{number})) + "}", std::min(count, most));
    }
  };
  add("groups", std::ssize(groups), "Groups whose server on this host is in this state.");
  add("verdict", 1, "1 for each state that some server on this host is in.");
  const long warning = CountGroups(groups, [](const NodeFacts& f) {
    return f.status.verdict.state == ServerState::kServing && !f.status.verdict.reason.empty();
  });
  out.Gauge("verdict_warns", std::min(warning, 1L),
            "1 if some server serves, but its verdict has a reason.");
}

void AddGroupLeads(MetricsText& out, const MeasuredGroups& groups) {
  const auto is_led = [](const NodeFacts& f) { return f.is_leader(); };
  // A server that does not run cannot tell.
  const auto lacks_leader = [](const NodeFacts& f) {
    return ShouldServe(f) && !f.status.leader && f.status.verdict.state == ServerState::kWaiting;
  };
  const auto lacks_spare = [](const NodeFacts& f) {
    const auto votes = [](const MemberStatus& each) {
      return each.member.role == MemberRole::kVoter;
    };
    return f.is_leader() && SpareVoters(f.members) <= 0 &&
           std::ranges::count_if(f.members.members, votes) > 1;
  };
  const auto is_changing = [](const NodeFacts& f) {
    return f.is_leader() && IsChanging(f.members);
  };
  const auto is_behind = [](const NodeFacts& f) {
    return ShouldServe(f) && f.status.verdict.state == ServerState::kCatchingUp;
  };
  out.Gauge("groups_behind", CountGroups(groups, is_behind),
            "Groups whose server on this host catches up, and is not joining.");
  out.Gauge("groups_led", CountGroups(groups, is_led), "Groups that this host leads.");
  out.Gauge("groups_without_leader", CountGroups(groups, lacks_leader),
            "Groups whose server on this host waits for a leader.");
  out.Gauge("groups_without_redundancy", CountGroups(groups, lacks_spare),
            "Groups that this host leads, and that one more failure would stop.");
  out.Gauge("groups_changing", CountGroups(groups, is_changing),
            "Groups that this host leads, and whose members are changing.");
}

void AddGroupsWith(MetricsText& out, const MeasuredGroups& groups, Likeness likeness) {
  std::map<std::string, int> by_member;
  for (const auto& [name, group] : groups) {
    for (const ComparedMember& member : group.facts.status.comparison.members)
      by_member[member.name] += member.likeness == likeness ? 1 : 0;
  }
  for (const auto& [member, count] : by_member)
    out.Sample("{" + Label("member", member) + "}", count);
}

double FillOf(const NodeStatus& status) {
  const std::uint64_t limit = status.health.log_bytes_max;
  return limit == 0 ? 0 : static_cast<double>(status.log_bytes) / static_cast<double>(limit);
}

void AddGauges(NodeStatus& sum, const NodeStatus& more) {
  sum.backlog.commands += more.backlog.commands;
  sum.backlog.bytes += more.backlog.bytes;
  sum.backlog.wait = std::max(sum.backlog.wait, more.backlog.wait);
  if (more.certificate_left)
    sum.certificate_left =
        std::min(*more.certificate_left, sum.certificate_left.value_or(Duration::max()));
  if (FillOf(more) < FillOf(sum)) return;
  sum.log_bytes = more.log_bytes;
  sum.health.log_bytes_max = more.health.log_bytes_max;
}

// The other figures mean something only for a single group.
void AddSummedFigures(MetricsText& out, const NodeStatus& sum) {
  out.Gauge("log_bytes", sum.log_bytes, "Size of the fullest log.");
  out.Gauge("log_limit_bytes", sum.health.log_bytes_max, "Size at which the fullest log is full.");
  for (const paxos::detail::Figure& figure : paxos::detail::FiguresOf(sum)) {
    const std::string_view name = figure.name;
    if (name.starts_with("backlog_") || name == "disk_damage_total" ||
        name == "certificate_left_seconds")
      out.Add(figure);
  }
}

}  // namespace

void AddCounters(ServerMetrics& sum, const ServerMetrics& more) {
  sum.facts.status.damage.found += more.facts.status.damage.found;
  sum.measures.syncs.Add(more.measures.syncs);
  sum.measures.commits.Add(more.measures.commits);
  sum.measures.leader_changes += more.measures.leader_changes;
  if (!sum.requests || !more.requests) return;
  sum.requests->calls += more.requests->calls;
  sum.requests->reads += more.requests->reads;
  sum.requests->failures += more.requests->failures;
  sum.requests->call_times.Add(more.requests->call_times);
}

std::string SummaryOfGroups(const HostMetrics& host, const std::string& directory) {
  ServerMetrics sum = host.past;
  sum.measures.directory = directory;
  for (const auto& [name, group] : host.groups) {
    AddCounters(sum, group);
    AddGauges(sum.facts.status, group.facts.status);
    sum.facts.members.version += group.facts.members.version;
    sum.sessions += group.sessions;
  }
  MetricsText out("quorate_");
  AddGroupStates(out, host.groups);
  out.Gauge("ready", host.obstacle.empty() ? 1 : 0, "1 if this host can serve all its groups.");
  AddGroupLeads(out, host.groups);
  out.Gauge("groups_versions", sum.facts.members.version,
            "Changes with each step of a change of members in any group.");
  out.Counter("groups_failures_total", host.failures,
              "Times that a running group has failed on this host.");
  AddSummedFigures(out, sum.facts.status);
  out.Family("member_forked", "gauge", "Groups in which a member has another log than this host.");
  AddGroupsWith(out, host.groups, Likeness::kForked);
  out.Family("member_state_differs", "gauge",
             "Groups in which a member's state differed at the last comparison.");
  AddGroupsWith(out, host.groups, Likeness::kDiffers);
  sum.AddMeasuresTo(out);
  return out.text();
}

std::string ObstacleOfGroups(const MeasuredGroups& groups) {
  if (CountGroups(groups, ShouldServe) == 0 && CountGroups(groups, AwaitsFounders) > 0)
    return "its groups wait for their founders";
  const auto is_missed = [](const NodeFacts& f) {
    return ShouldServe(f) && !f.status.verdict.is_ready;
  };
  for (const auto& [name, group] : groups) {
    if (!is_missed(group.facts)) continue;
    return std::to_string(CountGroups(groups, is_missed)) + " of " + std::to_string(groups.size()) +
           " groups cannot be served here. " + name + " is " +
           Describe(paxos::detail::WithoutDetails(group.facts.status.verdict));
  }
  return {};
}

std::string MetricsOfGroups(const std::map<std::string, ServerMetrics>& groups) {
  std::map<std::string, std::string> families;  // the samples, by the lines HELP and TYPE
  for (const auto& [name, metrics] : groups) {
    const std::string label = "{" + Label("group", name);
    std::istringstream lines(metrics.Text());
    std::string head;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("# HELP ")) head.clear();
      line += '\n';
      if (line.starts_with('#')) {
        head += line;
      } else {
        const std::size_t end = line.find_first_of("{ ");
        families[head] += line.replace(end, 1, label + (line[end] == '{' ? "," : "} "));
      }
    }
  }
  std::string text;
  for (const auto& [head, samples] : families) text.append(head).append(samples);
  return text;
}

}  // namespace paxos::service::detail
