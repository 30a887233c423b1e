#include "net/service/fleet/plans.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "net/service/host/directory.h"
#include "net/service/names.h"

namespace paxos::service::detail {
namespace {

using HostNames = AdminClient::Names;
using PlannedMoves = AdminClient::Moves;
// How many replicas each host will have.
using Loads = std::map<std::string, std::size_t>;

Status SilenceOf(const HostInfo& host) {
  return {ErrorCode::kUnavailable, "host " + (host.self.name.empty() ? "" : host.self.name + " ") +
                                       "at " + host.address + " does not answer (" +
                                       host.trouble.message() + ")"};
}

Status CheckAllAnswer(const Survey& survey, const std::string& advice) {
  for (const HostInfo& host : survey.hosts)
    if (!host.trouble.ok()) return {ErrorCode::kUnavailable, SilenceOf(host).message() + advice};
  return Status::Ok();
}

// No group that is seen lists the host. If it does not answer itself, that is all there is to go
// by.
Status CheckIsDrained(const Survey& survey, const std::string& name) {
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

std::optional<ReplicaMove> MoveUnderWay(const Survey& survey, const std::string& name) {
  const MembersStatus& members = survey.groups.at(name).members;
  for (const MemberStatus& each : members.members) {
    if (each.member.role != MemberRole::kLearner) continue;
    const MemberInfo* const old = MemberWithId(members, each.member.replaces);
    return ReplicaMove{name, old != nullptr ? old->name : "", each.member.name};
  }
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    const MemberInfo* const old = replica != nullptr && !replica->replaces.empty()
                                      ? MemberNamed(members, replica->replaces)
                                      : nullptr;
    if (old != nullptr && IsUnsettled(*replica) && MemberWithId(members, replica->node) == nullptr)
      return ReplicaMove{name, old->name, host.self.name};
  }
  for (const MemberStatus& each : members.members)
    if (each.member.role == MemberRole::kLeaving) return ReplicaMove{name, each.member.name, ""};
  return std::nullopt;
}

// Such a replica does not tell yet what it is for.
Status CheckNoneIsBeingMade(const Survey& survey) {
  for (const HostInfo& host : survey.hosts) {
    for (const ReplicaInfo& replica : host.replicas) {
      if (replica.node == NodeId{} && IsUnsettled(replica))
        return {ErrorCode::kUnavailable,
                "host " + host.self.name + " is making the directory of " + replica.group};
    }
  }
  return Status::Ok();
}

Result<Loads> LoadsOf(const Survey& survey, HostNames hosts) {
  if (Status rests = CheckNoneIsBeingMade(survey); !rests.ok()) return rests;
  if (hosts.empty()) {
    for (const HostInfo& host : survey.hosts)
      if (host.has_factory && !host.IsDrained()) hosts.push_back(host.self.name);
  }
  if (hosts.empty())
    return Status(ErrorCode::kInvalidArgument,
                  "this takes hosts with a factory (HostOptions::make_machine)");
  Loads loads;
  for (const std::string& host : hosts) {
    if (Status takes = CheckTakesOrders(survey, host); !takes.ok()) return takes;
    loads[host] = 0;
  }
  for (const auto& [name, group] : survey.groups) {
    std::set<std::string> at;
    for (const MemberStatus& each : group.members.members) at.insert(each.member.name);
    if (const auto move = MoveUnderWay(survey, name)) {
      at.erase(move->from);
      at.insert(move->to);
    }
    for (const std::string& host : at)
      if (loads.contains(host)) ++loads[host];
  }
  return loads;
}

HostNames LightestFirst(const Loads& loads) {
  HostNames hosts;
  for (const auto& [host, load] : loads) hosts.push_back(host);
  std::ranges::stable_sort(hosts, {}, [&](const std::string& host) { return loads.at(host); });
  return hosts;
}

bool WasEverKnown(const Survey& survey, const std::string& name) {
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

// [N1] Every replica that is there must run, and so be able to say that the founding is not over.
Result<NewGroup> PlanRestOfFounding(const Survey& survey, const std::string& name) {
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr && !replica->members)
      return Status(ErrorCode::kUnavailable,
                    name + " on host " + host.self.name + " is " + Describe(replica->verdict));
  }
  NewGroup group{name};
  for (const MemberStatus& each : survey.groups.at(name).members.members) {
    if (Status takes = CheckTakesOrders(survey, each.member.name); !takes.ok())
      return takes.Annotate("a founder of " + name);
    group.founders.push_back(each.member);
  }
  return group;
}

// Two groups of one name would each take a part of its calls.
Status CheckIsNew(const Survey& survey, const std::string& name) {
  for (const HostInfo& host : survey.hosts) {
    if (std::ranges::binary_search(host.given_up, name))
      return {ErrorCode::kConflict,
              "host " + host.self.name + " has had a group " + name +
                  ". List the hosts that have it today, or choose another name"};
  }
  return CheckAllAnswer(survey, ", and may have " + name +
                                    " already. Start it, or drain it and leave its address out");
}

std::optional<ReplicaMove> FindEvenerMove(const Survey& survey, const Loads& loads,
                                          const std::set<std::string>& movable) {
  const HostNames hosts = LightestFirst(loads);
  const std::string& to = hosts.front();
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

bool IsUnsettled(const ReplicaInfo& replica) {
  if (replica.members) return MemberWithId(*replica.members, replica.node) == nullptr;
  return replica.verdict.state == ServerState::kWaiting ||
         replica.verdict.state == ServerState::kCatchingUp;
}

Status CheckKnown(const Survey& survey, const std::string& name) {
  if (!name.empty() && WasEverKnown(survey, name)) return Status::Ok();
  return {ErrorCode::kNotFound, "no group knows a host of the name \"" + name + "\""};
}

Status CheckTakesOrders(const Survey& survey, const std::string& host) {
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
  if (found->has_factory) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          host + " is no host with a factory (HostOptions::make_machine)"};
}

Result<std::vector<NewGroup>> PlanCreation(const Survey& survey, const HostNames& groups,
                                           const Placement& placement) {
  if (placement.replicas == 0)
    return Status(ErrorCode::kInvalidArgument, "a group needs a replica");
  Result<Loads> loads = LoadsOf(survey, placement.hosts);
  if (!loads) return loads.error();
  std::vector<NewGroup> plan;
  for (const std::string& name : std::set(groups.begin(), groups.end())) {
    if (Status named = CheckGroupName(name); !named.ok()) return named.Annotate("group " + name);
    if (survey.groups.contains(name)) {
      if (IsFounded(survey.groups.at(name).members)) continue;
      const Result<NewGroup> rest = PlanRestOfFounding(survey, name);
      if (!rest) return rest.error();
      plan.push_back(*rest);
      continue;
    }
    if (Status is_new = CheckIsNew(survey, name); !is_new.ok()) return is_new;
    HostNames hosts = LightestFirst(*loads);
    if (hosts.size() < placement.replicas) {
      return Status(ErrorCode::kConflict,
                    std::to_string(placement.replicas) +
                        " replicas need as many hosts, and there are " +
                        std::to_string(hosts.size()) +
                        ": give the addresses of more, or ask for fewer replicas");
    }
    hosts.resize(placement.replicas);
    plan.push_back({name});
    for (const std::string& host : hosts) {
      plan.back().founders.push_back(survey.FindHost(host)->self);
      ++loads->at(host);
    }
  }
  return plan;
}

Status CheckHasNeverServed(const Survey& survey, const std::string& name) {
  std::size_t witnesses = 0;
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr &&
        (!replica->members || IsFounded(*replica->members) || replica->members->chosen > Slot{}))
      return {ErrorCode::kConflict,
              name + " may have served, by what host " + host.self.name + " has of it"};
    if (host.trouble.ok() && MemberNamed(survey.groups.at(name).members, host.self.name) != nullptr)
      ++witnesses;
  }
  if (2 * witnesses >= survey.groups.at(name).voters) return Status::Ok();
  return {ErrorCode::kUnavailable,
          "a majority of the founders of " + name + " does not answer, and may have served"};
}

Result<PlannedMoves> PlanMove(const Survey& survey, const ReplicaMove& move) {
  if (Status takes = CheckTakesOrders(survey, move.to); !takes.ok()) return takes;
  if (Status known = move.from.empty() ? Status::Ok() : CheckKnown(survey, move.from); !known.ok())
    return known;
  return PlannedMoves{move};
}

Result<PlannedMoves> PlanDrain(const Survey& survey, const std::string& host, const HostNames& to) {
  if (std::ranges::count(to, host) > 0)
    return Status(ErrorCode::kInvalidArgument,
                  "host " + host + " cannot take its own replicas: repair it instead");
  Result<Loads> loads = LoadsOf(survey, to);
  if (!loads) return loads.error();
  loads->erase(host);
  const HostInfo* const source = survey.FindHost(host);
  PlannedMoves plan;
  for (const auto& [name, group] : survey.groups) {
    const MemberInfo* const member = MemberNamed(group.members, host);
    const bool has_directory = source != nullptr && source->ReplicaOf(name) != nullptr &&
                               (source->has_factory || group.leader.empty());
    if (member == nullptr && !has_directory) continue;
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
    for (const std::string& target : LightestFirst(*loads))
      if (move.to.empty() && MemberNamed(group.members, target) == nullptr) move.to = target;
    if (!move.to.empty()) ++loads->at(move.to);
  }
  if (const Status drained = CheckIsDrained(survey, host); plan.empty() && !drained.ok())
    return drained;
  return plan;
}

Result<PlannedMoves> PlanBalance(const Survey& survey, const HostNames& hosts) {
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
  while (const auto move = FindEvenerMove(survey, *loads, movable)) {
    movable.erase(move->group);
    --loads->at(move->from);
    ++loads->at(move->to);
    plan.push_back(*move);
  }
  if (plan.empty() && !leaderless.empty())
    return Status(ErrorCode::kUnavailable, leaderless + " has no leader");
  return plan;
}

Result<PlannedMoves> PlanRepair(const Survey& survey, const std::string& host) {
  if (Status takes = CheckTakesOrders(survey, host); !takes.ok()) return takes;
  const HostInfo& found = *survey.FindHost(host);
  PlannedMoves plan;
  for (const auto& [name, group] : survey.groups) {
    const MemberInfo* const member = MemberNamed(group.members, host);
    const ReplicaInfo* const replica = found.ReplicaOf(name);
    if (member == nullptr) {
      if (replica != nullptr) plan.push_back({name, host});
    } else if (replica == nullptr || replica->node != member->node || IsBroken(*replica) ||
               !replica->members || IsUnsettled(*replica) || member->role == MemberRole::kLearner ||
               member->peer_address != found.self.peer_address ||
               member->client_address != found.self.client_address) {
      plan.push_back(member->role == MemberRole::kLearner ? *MoveUnderWay(survey, name)
                                                          : ReplicaMove{name, host, host});
    }
  }
  return plan;
}

}  // namespace paxos::service::detail
