#include "net/service/fleet/plans.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "net/service/admin.h"
#include "net/service/fleet/mismatches.h"
#include "net/service/host/directory.h"
#include "net/service/names.h"

namespace paxos::service::detail {
namespace {

using HostNames = AdminClient::Names;
using PlannedMoves = AdminClient::Moves;
// How many replicas each host will have.
using Loads = std::map<std::string, std::size_t>;

Status CheckAllAnswer(const Survey& survey, const std::string& advice) {
  for (const HostInfo& host : survey.hosts)
    if (!host.trouble.ok() && !host.is_gone && !host.is_retired)
      return {ErrorCode::kUnavailable, SilenceOf(host).message() + advice};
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
      if (host.has_factory && !host.IsDrained() && !host.is_draining && !host.is_retired)
        hosts.push_back(host.self.name);
  }
  if (hosts.empty() && std::ranges::none_of(survey.hosts, &HostInfo::is_draining))
    return Status(ErrorCode::kInvalidArgument,
                  "this takes hosts with a factory (HostOptions::make_machine)");
  Loads loads;
  for (const std::string& host : hosts) {
    if (Status takes = CheckTakesOrders(survey, host); !takes.ok()) return takes;
    if (!survey.FindHost(host)->is_draining) loads[host] = 0;
  }
  if (loads.empty() && !hosts.empty())
    return Status(ErrorCode::kUnavailable, "host " + hosts.front() + " is being drained");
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

// Clients may have been told to use the tagged name, or may be about to be.
Status CheckHasNoTaggedHeir(const Survey& survey, const std::string& name) {
  const auto heir_in = [&](const auto& groups, const auto& counts) -> std::string {
    for (auto each = groups.lower_bound(name + "+");
         each != groups.end() && each->first.starts_with(name + "+"); ++each)
      if (EndsInBackupTag(each->first) && WithoutBackupTag(each->first) == name &&
          counts(each->first))
        return each->first;
    return "";
  };
  std::string heir = heir_in(survey.groups, [](const std::string& /*group*/) { return true; });
  if (heir.empty())
    heir = heir_in(survey.known.groups(),
                   [&](const std::string& group) { return survey.known.Expects(group); });
  if (heir.empty()) return Status::Ok();
  return {ErrorCode::kConflict,
          name + " was restored as " + heir + ", so a new " + name + " would be empty beside it"};
}

// Two groups of one name would each take a part of its calls, and an empty one would hide a loss.
Status CheckIsNew(const Survey& survey, const std::string& name) {
  if (survey.known.InstancesOf(name).empty()) {
    for (const HostInfo& host : survey.hosts) {
      if (std::ranges::binary_search(host.given_up, name))
        return {ErrorCode::kConflict,
                "host " + host.self.name + " has had a group " + name +
                    ". List the hosts that have it today, or choose another name"};
    }
  }
  if (Status alone = CheckHasNoTaggedHeir(survey, name); !alone.ok()) return alone;
  if (EndsInBackupTag(name))
    return {ErrorCode::kInvalidArgument, "a name with a backup's tag is only for a restored group"};
  return CheckAllAnswer(survey, ", and may have " + name +
                                    " already. Start it, or drain it and leave its address out");
}

// Clients with the same addresses as this command would not find the group.
Status CheckIsNotApart(const Survey& survey, const std::string& name) {
  HostNames homes;
  for (const HostInfo& host : survey.hosts) {
    if (host.ReplicaOf(name) == nullptr) continue;
    if (!host.is_apart) return Status::Ok();
    homes.push_back(host.self.name);
  }
  if (homes.empty()) return Status::Ok();
  return {ErrorCode::kConflict,
          name + " exists on " + ListOfNames(homes) + ", which the endpoints lack: add them"};
}

// A replica that is left over is about to go.
Status CheckMayBeCreated(const Survey& survey, const std::string& name) {
  if (Status named = CheckGroupName(name); !named.ok()) return named.Annotate("group " + name);
  const auto found = survey.mismatches.find(name);
  if (found == survey.mismatches.end()) return CheckIsNotApart(survey, name);
  const Status& why = found->second.status;
  if (found->second.kind == Mismatch::Kind::kLeftOver) return why;
  return {ErrorCode::kConflict, why.message()};
}

Status CheckRegisterHasRoom(const Survey& survey, const std::vector<NewGroup>& plan) {
  constexpr std::size_t kBytesOfAnEntry = 32;  // beside its names and addresses
  std::size_t bytes = plan.empty() ? 0 : Encode(survey.known).size();
  for (const NewGroup& group : plan) {
    bytes += kBytesOfAnEntry + group.name.size();
    for (const MemberInfo& founder : group.founders)
      bytes += 3 + founder.name.size() + founder.client_address.size();
  }
  if (bytes <= kRegisterBytesToCreateMax) return Status::Ok();
  return {ErrorCode::kConflict,
          "the register is full: it keeps each name that was ever founded, in at most 3 MiB"};
}

Result<NewGroup> PlanNewGroup(const Survey& survey, const std::string& name, Placer& placer,
                              std::size_t replicas) {
  if (Status is_new = CheckIsNew(survey, name); !is_new.ok()) return is_new;
  Origin origin;
  if (!survey.known.InstancesOf(name).empty())
    origin.epoch = std::max(EpochOfToday(), LastEpochOf(survey, name) + 1);
  auto founders = placer.Place(name, replicas, {.needs_register = origin.epoch > 0});
  if (!founders) return founders.error();
  return NewGroup{name, *std::move(founders), origin};
}

Result<NewGroup> PlanRestOfCreation(const Survey& survey, const std::string& name) {
  const std::vector<NodeId>& founders = survey.groups.at(name).members.founders;
  if (IsRestored(founders))
    return Status(ErrorCode::kConflict, "the restore of " + name + " was interrupted: repeat that");
  Result<NewGroup> rest = PlanRestOfFounding(survey, name);
  if (rest) rest->origin.epoch = EpochOf(founders);
  return rest;
}

// Until it runs, nobody may know who the members are.
Status CheckHasStarted(const HostInfo& host, const ReplicaInfo* replica, const GroupInfo& group) {
  if (replica == nullptr || !group.members.members.empty() || !IsUnsettled(*replica))
    return Status::Ok();
  return {ErrorCode::kUnavailable, replica->group + " is starting on host " + host.self.name};
}

std::optional<ReplicaMove> FindEvenerMove(const Survey& survey, const Loads& loads,
                                          const std::set<std::string>& movable) {
  const HostNames hosts = LightestFirst(loads);
  if (hosts.empty()) return std::nullopt;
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
  if (found->is_retired) return {ErrorCode::kConflict, "host " + host + " is retired"};
  if (found->has_factory) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          host + " is no host with a factory (HostOptions::make_machine)"};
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

Result<std::vector<NewGroup>> PlanCreation(const Survey& survey, const HostNames& groups,
                                           const Placement& placement) {
  if (placement.replicas == 0)
    return Status(ErrorCode::kInvalidArgument, "a group needs a replica");
  Result<Placer> placer = Placer::Make(survey, placement.hosts);
  if (!placer) return placer.error();
  std::vector<NewGroup> plan;
  for (const std::string& name : std::set(groups.begin(), groups.end())) {
    if (Status may = CheckMayBeCreated(survey, name); !may.ok()) return may;
    const bool exists = survey.groups.contains(name);
    if (exists && IsFounded(survey.groups.at(name).members)) continue;
    const Result<NewGroup> group = exists ? PlanRestOfCreation(survey, name)
                                          : PlanNewGroup(survey, name, *placer, placement.replicas);
    if (!group) return group.error();
    plan.push_back(*group);
  }
  if (Status single = CheckHasNoTwins(survey); !single.ok() && !plan.empty()) return single;
  if (Status fits = CheckRegisterHasRoom(survey, plan); !fits.ok()) return fits;
  return plan;
}

std::uint64_t LastEpochOf(const Survey& survey, const std::string& name) {
  std::uint64_t last = survey.groups.contains(name) ? survey.groups.at(name).instance.epoch : 0;
  for (const auto& [key, record] : survey.known.InstancesOf(name)) last = std::max(last, key.epoch);
  return last;
}

Result<Placer> Placer::Make(const Survey& survey, const HostNames& hosts) {
  Result<Loads> loads = LoadsOf(survey, hosts);
  if (!loads) return loads.error();
  for (const std::string& host : hosts)
    if (!loads->contains(host))
      return Status(ErrorCode::kUnavailable, "host " + host + " is being drained");
  return Placer(survey, *std::move(loads));
}

// A host of release 0.5 does not tell its room. What a host has of the name makes way.
Result<std::vector<MemberInfo>> Placer::Place(const std::string& group, std::size_t replicas,
                                              const Wishes& wishes) {
  HostNames hosts = LightestFirst(loads_);
  if (hosts.size() < replicas) {
    return Status(ErrorCode::kConflict,
                  std::to_string(replicas) + " replicas need as many hosts, and there are " +
                      std::to_string(hosts.size()) +
                      ": give the addresses of more, or ask for fewer replicas");
  }
  Status obstacle;
  std::erase_if(hosts, [&](const std::string& name) {
    const HostInfo& host = *survey_->FindHost(name);
    if (!KeepsRegister(host) && wishes.needs_register) {
      obstacle = {ErrorCode::kForeign, "host " + name + " is too old for that: upgrade it"};
      return true;
    }
    if (!KeepsRegister(host) || added_[name] < host.room || host.ReplicaOf(group) != nullptr)
      return false;
    obstacle = {ErrorCode::kOverloaded, "host " + name + " has room for " +
                                            std::to_string(host.room) +
                                            " more groups. Raise its HostOptions::groups_max, or "
                                            "its limit on file descriptors (ulimit -n)"};
    return true;
  });
  if (hosts.size() < replicas) return obstacle;
  const auto can_take = [&](const std::string& name) {
    return std::ranges::count(hosts, name) > 0;
  };
  if (wishes.preferred.size() == replicas && std::ranges::all_of(wishes.preferred, can_take))
    hosts = wishes.preferred;
  hosts.resize(replicas);
  std::vector<MemberInfo> founders;
  for (const std::string& name : hosts) {
    const HostInfo& host = *survey_->FindHost(name);
    founders.push_back(host.self);
    if (host.ReplicaOf(group) != nullptr) continue;
    ++loads_.at(name);
    ++added_[name];
  }
  return founders;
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

bool AreAddressesUnstored(const Survey& survey, const std::string& name, NodeId member) {
  return std::ranges::any_of(survey.hosts, [&](const HostInfo& host) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    return replica != nullptr && replica->members &&
           replica->members->version == survey.groups.at(name).members.version &&
           replica->moved.contains(member) && !replica->moved.at(member);
  });
}

Result<PlannedMoves> PlanMove(const Survey& survey, const ReplicaMove& move) {
  if (Status takes = CheckTakesOrders(survey, move.to); !takes.ok()) return takes;
  if (survey.FindHost(move.to)->is_draining)
    return Status(ErrorCode::kUnavailable, "host " + move.to + " is being drained");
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
    for (const std::string& target : LightestFirst(*loads))
      if (move.to.empty() && MemberNamed(group.members, target) == nullptr) move.to = target;
    if (!move.to.empty()) ++loads->at(move.to);
  }
  if (const Status drained = CheckIsDrained(survey, host); plan.empty() && !drained.ok())
    return drained;
  return plan;
}

Result<PlannedMoves> PlanBalance(const Survey& survey, const HostNames& hosts) {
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
    if (Status runs = CheckHasStarted(found, replica, group); !runs.ok()) return runs;
    if (member == nullptr) {
      if (replica != nullptr) plan.push_back({name, host});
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
