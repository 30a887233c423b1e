#include "service/fleet/plans.h"

#include <algorithm>
#include <optional>
#include <set>

#include "service/common/names.h"
#include "service/fleet/mismatches.h"
#include "service/fleet/placement.h"

namespace paxos::service::detail {
namespace {

using HostNames = AdminClient::Names;
using PlannedMoves = AdminClient::Moves;

// No group that is seen lists the host. If it does not answer itself, that is all there is to go
// by.
Status CheckIsDrained(const FleetSurvey& survey, const std::string& name) {
  const HostInfo* const source = survey.FindHost(name);
  const bool answers = source != nullptr && source->trouble.ok();
  for (const HostInfo& host : survey.hosts) {
    if (host.hidden > 0 && (!answers || &host == source))
      return {ErrorCode::kNotPermitted,
              "host " + name + " may still have groups that the certificate does not name"};
  }
  if (answers) return Status::Ok();
  const auto unknown = std::ranges::find_if(
      survey.groups, [](const auto& each) { return each.second.members.members.empty(); });
  if (unknown == survey.groups.end()) return CheckNoGroupIsMissed(survey);
  return {ErrorCode::kUnavailable, "no replica of " + unknown->first + " runs, so host " + name +
                                       " may have its only good copy"};
}

bool WasEverKnown(const FleetSurvey& survey, const std::string& name) {
  if (survey.known.retired_hosts().contains(name)) return true;
  for (const HostInfo& host : survey.hosts)
    if (host.self.name == name ||
        std::ranges::count(host.replicas, name, &ReplicaInfo::replaces) > 0)
      return true;
  return std::ranges::any_of(survey.groups, [&](const auto& each) {
    const MembersStatus& members = each.second.members;
    return MemberNamed(members, name) != nullptr ||
           std::ranges::count(members.founders, FounderIdOf(each.first, name)) > 0;
  });
}

// Until it runs, nobody may know who the members are.
Status CheckHasStarted(const HostInfo& host, const ReplicaInfo* replica, const GroupInfo& group) {
  if (replica == nullptr || !group.members.members.empty() || !IsUnsettled(*replica))
    return Status::Ok();
  return {ErrorCode::kUnavailable, replica->group + " is starting on host " + host.self.name};
}

// The lightest host that lacks the group and has room. Empty if all have the group.
Result<std::string> TargetFor(const std::string& name, const GroupInfo& group, const Loads& loads,
                              const Rooms& rooms) {
  Status room;
  for (const std::string& target : LightestFirst(loads)) {
    if (MemberNamed(group.members, target) != nullptr) continue;
    if (room = rooms.Check(target, name); room.ok()) return target;
  }
  if (room.ok()) return std::string();
  return room.Annotate(name + " cannot move");
}

std::optional<ReplicaMove> FindEvenerMove(const FleetSurvey& survey, const Loads& loads,
                                          const Rooms& rooms,
                                          const std::set<std::string>& movable) {
  const HostNames hosts = LightestFirst(loads);
  const auto lightest =
      std::ranges::find_if(hosts, [&](const std::string& host) { return rooms.Check(host).ok(); });
  if (lightest == hosts.end()) return std::nullopt;
  const std::string& to = *lightest;
  for (auto from = hosts.rbegin();
       loads.at(*from) > loads.at(to) + 1 && loads.at(*from) == loads.at(hosts.back()); ++from) {
    for (const std::string& name : movable) {
      const MembersStatus& members = survey.groups.at(name).members;
      const MemberInfo* const old = MemberNamed(members, *from);
      if (old != nullptr && old->role == MemberRole::kVoter && MemberNamed(members, to) == nullptr)
        return ReplicaMove{name, *from, to};
    }
  }
  return std::nullopt;
}

}  // namespace

Status CheckAllAnswer(const FleetSurvey& survey, const std::string& advice) {
  for (const HostInfo& host : survey.hosts)
    if (!host.trouble.ok() && !host.is_gone && !host.is_retired)
      return {ErrorCode::kUnavailable, SilenceOf(host).message() + advice};
  return Status::Ok();
}

Status SilenceOf(const HostInfo& host) {
  return {ErrorCode::kUnavailable, "host " + (host.self.name.empty() ? "" : host.self.name + " ") +
                                       "at " + host.address + " does not answer (" +
                                       host.trouble.message() + ")"};
}

bool IsUnsettled(const ReplicaInfo& replica) {
  if (replica.members) return MemberWithId(*replica.members, replica.node) == nullptr;
  return replica.verdict.state == ServerState::kWaiting ||
         replica.verdict.state == ServerState::kCatchingUp;
}

Status CheckKnown(const FleetSurvey& survey, const std::string& name) {
  if (!name.empty() && WasEverKnown(survey, name)) return Status::Ok();
  return {ErrorCode::kNotFound, "no group knows a host of the name \"" + name + "\""};
}

Status CheckTakesOrders(const FleetSurvey& survey, const std::string& host) {
  const HostInfo* const found = host.empty() ? nullptr : survey.FindHost(host);
  if (found == nullptr) {
    if (const HostInfo* nameless = survey.FindHost("");
        nameless != nullptr && !nameless->trouble.ok())
      return SilenceOf(*nameless).Annotate("no host has the name \"" + host + "\" so far");
    return {ErrorCode::kNotFound, "no host has the name \"" + host +
                                      "\". The address of a host without groups must be given"};
  }
  if (!found->trouble.ok()) return SilenceOf(*found);
  for (const HostInfo& other : survey.hosts) {
    if (&other != found && other.trouble.ok() && other.self.name == host)
      return {ErrorCode::kConflict, "the hosts at " + other.address + " and " + found->address +
                                        " both have the name " + host};
  }
  if (found->is_retired) return {ErrorCode::kConflict, "host " + host + " is retired"};
  if (found->has_factory) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          host + " is no host with a factory (HostOptions::make_machine)"};
}

bool AreAddressesUnstored(const FleetSurvey& survey, const std::string& name, NodeId member) {
  return std::ranges::any_of(survey.hosts, [&](const HostInfo& host) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    return replica != nullptr && replica->members &&
           replica->members->version == survey.groups.at(name).members.version &&
           replica->moved.contains(member) && !replica->moved.at(member);
  });
}

Result<PlannedMoves> PlanMove(const FleetSurvey& survey, const ReplicaMove& move) {
  if (Status takes = CheckTakesOrders(survey, move.to); !takes.ok()) return takes;
  if (survey.FindHost(move.to)->is_draining)
    return Status(ErrorCode::kUnavailable, "host " + move.to + " is being drained");
  if (Status known = move.from.empty() ? Status::Ok() : CheckKnown(survey, move.from); !known.ok())
    return known;
  return PlannedMoves{move};
}

Result<PlannedMoves> PlanDrain(const FleetSurvey& survey, const std::string& host,
                               const HostNames& to) {
  if (std::ranges::count(to, host) > 0)
    return Status(ErrorCode::kInvalidArgument,
                  "host " + host + " cannot take its own replicas: repair it instead");
  Result<Loads> loads = LoadsOf(survey, to);
  if (!loads) return loads.error();
  loads->erase(host);
  const HostInfo* const source = survey.FindHost(host);
  PlannedMoves plan;
  Rooms rooms(survey);
  Status lack_of_room;
  for (const auto& [name, group] : survey.groups) {
    const MemberInfo* const member = MemberNamed(group.members, host);
    const bool has_directory = source != nullptr && !source->is_retired &&
                               source->ReplicaOf(name) != nullptr &&
                               (source->has_factory || group.leader.empty());
    if (member == nullptr && !has_directory) continue;
    if (member == nullptr) {
      if (Status runs = CheckHasStarted(*source, source->ReplicaOf(name), group); !runs.ok())
        return runs;
    }
    ReplicaMove& move = plan.emplace_back(ReplicaMove{name, host});
    if (member == nullptr) continue;
    if (member->role == MemberRole::kLearner) {
      // One that runs is left to finish: a removal could meet it as a voter, and shrink the group.
      const ReplicaInfo* const joiner = survey.FindReplica(name, member->node);
      if (joiner != nullptr && (joiner->members || IsUnsettled(*joiner)))
        move = MoveUnderWay(survey, name).value_or(move);
      continue;
    }
    if (const auto begun = MoveUnderWay(survey, name); begun && begun->to != host) {
      move = *begun;
      continue;
    }
    const Result<std::string> target = TargetFor(name, group, *loads, rooms);
    if (!target) {
      lack_of_room = target.error();
      plan.pop_back();
      continue;
    }
    move.to = *target;
    if (!move.to.empty()) ++loads->at(move.to);
    rooms.Take(move.to, name);
  }
  if (plan.empty() && !lack_of_room.ok()) return lack_of_room;
  if (const Status drained = CheckIsDrained(survey, host); plan.empty() && !drained.ok())
    return drained;
  return plan;
}

Result<PlannedMoves> PlanBalance(const FleetSurvey& survey, const HostNames& hosts) {
  if (Status single = CheckHasNoTwins(survey); !single.ok()) return single;
  if (Status all = CheckAllAnswer(survey, ": start it, or name the hosts to use");
      hosts.empty() && !all.ok())
    return all;
  Result<Loads> loads = LoadsOf(survey, hosts);
  if (!loads) return loads.error();
  PlannedMoves plan;
  std::set<std::string> movable;
  std::string leaderless;
  for (const auto& [name, group] : survey.groups) {
    if (const auto begun = MoveUnderWay(survey, name))
      plan.push_back(*begun);
    else if (group.leader.empty())
      leaderless = name;
    else
      movable.insert(name);
  }
  Rooms rooms(survey);
  while (const auto move = FindEvenerMove(survey, *loads, rooms, movable)) {
    rooms.Take(move->to, move->group);
    movable.erase(move->group);
    --loads->at(move->from);
    ++loads->at(move->to);
    plan.push_back(*move);
  }
  if (plan.empty() && !leaderless.empty())
    return Status(ErrorCode::kUnavailable, leaderless + " has no leader");
  return plan;
}

Result<PlannedMoves> PlanRepair(const FleetSurvey& survey, const std::string& host) {
  if (Status takes = CheckTakesOrders(survey, host); !takes.ok()) return takes;
  const HostInfo& found = *survey.FindHost(host);
  PlannedMoves plan;
  for (const auto& [name, group] : survey.groups) {
    const MemberInfo* const member = MemberNamed(group.members, host);
    const ReplicaInfo* const replica = found.ReplicaOf(name);
    if (Status runs = CheckHasStarted(found, replica, group); !runs.ok()) return runs;
    if (member == nullptr) {
      if (replica == nullptr) continue;
      // A new read replica is not listed between the removal of the lost one and its own addition.
      const bool rejoins = replica->replaces == host && IsUnsettled(*replica);
      plan.push_back({name, host, rejoins ? host : ""});
    } else if (replica == nullptr || replica->node != member->node || IsBroken(*replica) ||
               !replica->members || IsUnsettled(*replica) || member->role == MemberRole::kLearner ||
               !HaveSameAddresses(*member, found.self) ||
               AreAddressesUnstored(survey, name, member->node)) {
      plan.push_back(member->role == MemberRole::kLearner ? *MoveUnderWay(survey, name)
                                                          : ReplicaMove{name, host, host});
    }
  }
  return plan;
}

}  // namespace paxos::service::detail
