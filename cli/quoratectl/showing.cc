// status, groups and members: three views of one survey.
#include <algorithm>
#include <map>
#include <set>

#include "cli/quoratectl/quoratectl.h"
#include "service/fleet/mismatches.h"
#include "service/monitor/metrics.h"

namespace paxos::cli {
namespace {

constexpr const char* kShowingCodes =
    R"(0 every group has a leader; 65 a group is lost, or two have one name; 66 no such group; 69 no
server answers; 75 some group has no leader, or a member's host is gone; 77 no permission)";

constexpr CommandHelp kStatusHelp = {
    .name = "status",
    .summary = "Show each host and its verdict",
    .usage = "[GROUP]",
    .text =
        R"(Asks every host or server, and shows how many groups it has and leads, and in which states they
are. Below follow the machine levels, the reasons and next steps of the first few replicas in
trouble, and the groups that are lost or exist twice. JSON has all. It needs no leader.)",
    .examples = R"(quoratectl status
quoratectl status shard-7 -o json)",
    .exit_codes = kShowingCodes,
};

constexpr CommandHelp kGroupsHelp = {
    .name = "groups",
    .summary = "List the groups, their leaders and their hosts",
    .usage = "[GROUP]",
    .text = R"(READY counts the voters that can serve. A group needs more than half of them.)",
    .examples = R"(quoratectl groups)",
    .exit_codes = kShowingCodes,
};

constexpr CommandHelp kMembersHelp = {
    .name = "members",
    .summary = "List the members of a group, or of all",
    .usage = "[GROUP]",
    .text =
        R"(Shows the role, verdict and addresses of each member. LAG is how many slots of the log it lacks.)",
    .examples = R"(quoratectl members shard-7)",
    .exit_codes = kShowingCodes,
};

using service::GroupInfo;
using service::HostInfo;
using service::ReplicaInfo;
using Rows = std::vector<std::vector<std::string>>;
namespace json = boost::json;

constexpr std::size_t kTroublesOfAHostMax = 5;
constexpr std::size_t kMismatchesShownMax = 10;

std::string Cell(const std::string& text) { return text.empty() ? "-" : Printable(text); }

// What `status` says of one host.
struct HostView {
  std::size_t leads = 0;
  std::map<std::string, std::size_t> states{};
  std::vector<std::string> troubles{};
  std::map<std::string, std::size_t> levels{};  // how many groups have each
  bool has_levels = false;                      // worth showing
  json::array replicas{};
  std::string fields{};
};

HostView ViewOf(const Survey& survey, const HostInfo& host, bool is_long) {
  HostView view;
  const std::string name = host.self.name.empty() ? host.address : host.self.name;
  if (!host.trouble.ok())
    view.troubles.push_back(name + " does not answer: " + host.trouble.message());
  for (const auto& [group, info] : survey.groups) {
    const ReplicaInfo* const replica = host.ReplicaOf(group);
    const std::string title = group.empty() ? name : std::string(group).append(" on ").append(name);
    if (replica == nullptr) {
      if (!host.trouble.ok() || service::detail::MemberNamed(info.members, name) == nullptr)
        continue;
      ++view.states["missing"];
      view.troubles.push_back(title + " is missing. If its disk is lost, use `quoratectl repair`" +
                              (info.leader.empty()
                                   ? ", or if most of its voters have lost it, `quoratectl restore`"
                                   : ""));
      continue;
    }
    const bool leads = replica->members && replica->members->leader == replica->node;
    if (leads) ++view.leads;
    ++view.states[ShortText(replica->verdict.state)];
    if (!replica->verdict.reason.empty())
      view.troubles.push_back(title + " is " + Describe(replica->verdict));
    view.replicas.push_back(json::object{
        {"group", AsUtf8(group)}, {"leads", leads}, {"verdict", VerdictToJson(replica->verdict)}});
    if (!replica->status) continue;
    if (const NodeStatus& status = *replica->status; !status.unknown.contains("machine_level")) {
      view.replicas.back().as_object()["machine_level"] =
          json::object{{"in_force", status.machine_level},
                       {"supported", status.supported_machine_level},
                       {"is_held", status.is_level_held}};
      ++view.levels[DescribeLevel(status)];
      view.has_levels =
          view.has_levels || status.supported_machine_level > 1 || status.is_level_held;
    }
    if (!is_long) continue;
    view.replicas.back().as_object()["fields"] = FieldsToJson(*replica->status);
    view.fields += "\n# " + Printable(title) + "\n" + StatusToText(*replica->status);
  }
  return view;
}

std::string VerdictCell(const HostInfo& host, const HostView& view) {
  if (host.is_retired) return "retired";
  if (!host.trouble.ok()) return host.is_gone ? "gone" : "no answer";
  if (view.states.empty()) return host.IsDrained() ? "drained" : "empty";
  if (view.states.size() == 1) return view.states.begin()->first;
  std::vector<std::string> parts;
  for (const auto& [state, count] : view.states)
    parts.push_back(std::to_string(count) + " " + state);
  return Joined(parts, ", ");
}

json::array MismatchesToJson(const Survey& survey) {
  json::array all;
  for (const auto& [name, mismatch] : survey.mismatches)
    all.push_back(json::object{{"group", name},
                               {"kind", ShortText(mismatch.kind)},
                               {"reason", AsUtf8(mismatch.status.message())}});
  return all;
}

std::string MismatchesToText(const Survey& survey) {
  std::string lines;
  std::size_t count = 0;
  for (const auto& [name, mismatch] : survey.mismatches) {
    if (++count <= kMismatchesShownMax) lines += WithoutControls(mismatch.status.message()) + "\n";
  }
  if (count <= kMismatchesShownMax) return lines;
  return lines + "... and " + std::to_string(count - kMismatchesShownMax) +
         " more: `quoratectl groups` lists all\n";
}

json::array NamesToJson(const std::set<std::string>& names) {
  json::array all;
  for (const std::string& name : names) all.emplace_back(AsUtf8(name));
  return all;
}

void ShowStatus(const Words& words, const Survey& survey) {
  Rows rows{{"HOST", "ADDRESS", "GROUPS", "LEADS", "SET ASIDE", "VERDICT"}};
  json::array hosts;
  std::string troubles;
  std::string levels;
  bool has_levels = false;
  std::string fields;
  for (const HostInfo& host : survey.hosts) {
    const HostView view = ViewOf(survey, host, words.is_long);
    fields += view.fields;
    has_levels = has_levels || view.has_levels;
    for (const auto& [level, groups] : view.levels)
      levels += Cell(host.self.name) + ": " + level +
                (host.is_lone ? "" : ", in " + Counted(groups, "group")) + "\n";
    const auto count = [&](std::size_t number) {
      return host.trouble.ok() ? std::to_string(number) : "-";
    };
    rows.push_back({Cell(host.self.name), Cell(host.address), count(view.replicas.size()),
                    count(view.leads), count(host.set_aside.size()), VerdictCell(host, view)});
    for (std::size_t i = 0; i < std::min(view.troubles.size(), kTroublesOfAHostMax); ++i)
      troubles += WithoutControls(view.troubles[i]) + "\n";
    if (view.troubles.size() > kTroublesOfAHostMax)
      troubles += "... and " + std::to_string(view.troubles.size() - kTroublesOfAHostMax) +
                  " more on this host\n";
    json::object object{{"name", AsUtf8(host.self.name)},
                        {"address", AsUtf8(host.address)},
                        {"answers", host.trouble.ok()},
                        {"has_factory", host.has_factory},
                        {"leads", view.leads},
                        {"set_aside", host.set_aside.size()},
                        {"replicas", view.replicas}};
    object["states"] = json::object(view.states.begin(), view.states.end());
    if (!host.trouble.ok()) AddText(object, "trouble", host.trouble.message());
    hosts.push_back(std::move(object));
  }
  troubles += MismatchesToText(survey);
  Print(words,
        json::object{{"hosts", hosts},
                     {"mismatches", MismatchesToJson(survey)},
                     {"retired_hosts", NamesToJson(survey.retired_hosts)},
                     {"retired_users", NamesToJson(survey.retired_users)}},
        Table(rows) + (has_levels ? "\n" + levels : "") + (troubles.empty() ? "" : "\n") +
            troubles + fields);
}

std::optional<std::uint64_t> LagOf(const GroupInfo& group, const MemberStatus& member) {
  return service::detail::FollowingOf(group.members, member)
      .value_or(service::detail::Following{})
      .lag;
}

json::object GroupsToJson(const Survey& survey) {
  json::array groups;
  for (const auto& [name, group] : survey.groups) {
    json::array members;
    for (const MemberStatus& each : group.members.members) {
      const MemberInfo& member = each.member;
      json::object object{{"name", AsUtf8(member.name)},
                          {"role", ShortText(member.role)},
                          {"priority", member.priority},
                          {"peer_address", AsUtf8(member.peer_address)},
                          {"client_address", AsUtf8(member.client_address)},
                          {"lag", nullptr},
                          {"verdict", nullptr}};
      AddId(object, "node", member.node.value());
      if (const auto lag = LagOf(group, each)) object["lag"] = *lag;
      if (const ReplicaInfo* replica = survey.FindReplica(name, member.node))
        object["verdict"] = VerdictToJson(replica->verdict);
      members.push_back(std::move(object));
    }
    json::object object{{"name", AsUtf8(name)},
                        {"leader", nullptr},
                        {"voters", group.voters},
                        {"ready_voters", group.ready_voters},
                        {"members", members}};
    if (!group.leader.empty()) AddText(object, "leader", group.leader);
    groups.push_back(std::move(object));
  }
  return {{"groups", groups}, {"mismatches", MismatchesToJson(survey)}};
}

void ShowGroups(const Words& words, const Survey& survey) {
  Rows rows{{"GROUP", "LEADER", "READY", "MEMBERS"}};
  for (const auto& [name, group] : survey.groups) {
    std::vector<std::string> members;
    for (const MemberStatus& each : group.members.members)
      members.push_back(each.member.name + (each.member.role == MemberRole::kVoter
                                                ? ""
                                                : "(" + ShortText(each.member.role) + ")"));
    std::ranges::sort(members);
    rows.push_back({Cell(name), Cell(group.leader),
                    std::to_string(group.ready_voters) + "/" + std::to_string(group.voters),
                    Cell(Joined(members, ","))});
    if (survey.mismatches.contains(name))
      rows.back().back() += " (" + ShortText(survey.mismatches.at(name).kind) + ")";
  }
  for (const auto& [name, mismatch] : survey.mismatches) {
    if (!survey.groups.contains(name))
      rows.push_back({name, "-", "-", "(" + ShortText(mismatch.kind) + ")"});
  }
  std::sort(rows.begin() + 1, rows.end());
  Print(words, GroupsToJson(survey), Table(rows));
}

void ShowMembers(const Words& words, const Survey& survey) {
  Rows rows{{"GROUP", "NAME", "ROLE", "VERDICT", "LAG", "FOR SERVERS", "FOR CLIENTS"}};
  for (const auto& [name, group] : survey.groups) {
    for (const MemberStatus& each : group.members.members) {
      const MemberInfo& member = each.member;
      const ReplicaInfo* const replica = survey.FindReplica(name, member.node);
      const bool leads = !group.leader.empty() && group.members.leader == member.node;
      const auto lag = LagOf(group, each);
      rows.push_back({Cell(name), Cell(member.name), leads ? "leader" : ShortText(member.role),
                      replica != nullptr ? ShortText(replica->verdict.state) : "no answer",
                      lag ? std::to_string(*lag) : "-", Cell(member.peer_address),
                      Cell(member.client_address)});
    }
  }
  std::sort(rows.begin() + 1, rows.end());
  Print(words, GroupsToJson(survey), Table(rows));
}

// Empty if every group has a leader.
std::string WhereLeadersLack(const Survey& survey) {
  const auto lacks_leader = [](const auto& each) { return each.second.leader.empty(); };
  const auto first = std::ranges::find_if(survey.groups, lacks_leader);
  if (first == survey.groups.end()) return "";
  const MembersStatus& members = first->second.members;
  const std::string lack =
      members.leader == members.node ? "there is no leader that is ready" : "there is no leader";
  if (survey.groups.size() == 1) return lack;
  return lack + " in " + std::to_string(std::ranges::count_if(survey.groups, lacks_leader)) +
         " of " + Counted(survey.groups.size(), "group") + ", such as " + first->first;
}

// Until a majority is back, no member can be repaired, drained or replaced.
Status CheckHasMajority(const Survey& survey, const std::string& name, const GroupInfo& group) {
  std::size_t running = 0;
  for (const MemberStatus& each : group.members.members) {
    const ReplicaInfo* const replica = survey.FindReplica(name, each.member.node);
    if (each.member.role == MemberRole::kVoter && replica != nullptr &&
        replica->verdict.state != ServerState::kFailed)
      ++running;
  }
  if (!group.leader.empty() || 2 * running > group.voters ||
      !service::detail::IsFounded(group.members))
    return Status::Ok();
  const bool is_on_hosts = std::ranges::any_of(survey.hosts, [&](const HostInfo& host) {
    return host.has_factory && host.ReplicaOf(name) != nullptr;
  });
  return {ErrorCode::kUnavailable,
          "no majority" + (name.empty() ? "" : " of " + name) + " runs, only " +
              std::to_string(running) + " of " + Counted(group.voters, "voter") +
              ". Start the others. If their disks are lost for good, " +
              (is_on_hosts ? "`quoratectl restore` takes the newest backup or replica that is left"
                           : "stop the rest, and let your program Salvage the directories and "
                             "backups that are left, and Restore the result")};
}

int ExitCodeOfSurvey(const Words& words, const Survey& survey) {
  if (!survey.one_fleet.ok()) Say(survey.one_fleet.message());
  if (const Status same = service::detail::CheckMatchesRegister(survey); !same.ok())
    return FailWith(same);
  Status majorities;
  for (const auto& [name, group] : survey.groups)
    if (majorities.ok()) majorities = CheckHasMajority(survey, name, group);
  if (!majorities.ok()) return FailWith(majorities.Annotate(WhereLeadersLack(survey)));
  for (const auto& [name, group] : survey.groups) {
    for (const HostInfo& host : survey.hosts) {
      if (!host.is_gone || service::detail::MemberNamed(group.members, host.self.name) == nullptr)
        continue;
      return FailWith(
          {ErrorCode::kUnavailable,
           "host " + host.self.name + " is gone, and is still a member. Drain or replace it"});
    }
    if (words.needs_all_ready && group.ready_voters < group.voters)
      return FailWith({ErrorCode::kUnavailable,
                       "not all voters are ready" + (name.empty() ? "" : " in " + name)});
  }
  const std::string lack = WhereLeadersLack(survey);
  return lack.empty() ? 0 : FailWith({ErrorCode::kUnavailable, lack});
}

}  // namespace

void AddShowingCommands(AdminCommands& commands, Words& words) {
  const auto add = [&](const CommandHelp& help, auto* show) {
    AdminCommand& command = AddCommand(commands, help, [&words, show](AdminClient& admin) {
      const Result<Survey> survey = SurveyOfGroups(admin, words);
      if (!survey) return FailWith(survey.error());
      show(words, *survey);
      if (const int code = ExitCodeOfSurvey(words, *survey); code != 0 || !words.group.empty())
        return code;
      const Status whole = service::detail::CheckNoGroupIsMissed(*survey);
      return whole.ok() ? 0 : FailWith(whole);
    });
    command.options().AddFlag("--all-ready",
                              "Exit with 75 unless all voters are ready, as before you stop a host",
                              [&words] { words.needs_all_ready = true; });
    if (show == ShowStatus)
      command.options().AddFlag("--long", "Also show all fields of each replica's status",
                                [&words] { words.is_long = true; });
    command.AddOptionalOperand("GROUP", "Only this group", NameInto(words.group));
  };
  add(kStatusHelp, ShowStatus);
  add(kGroupsHelp, ShowGroups);
  add(kMembersHelp, ShowMembers);
}

}  // namespace paxos::cli
