#include "service/fleet/placement.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "service/fleet/plans.h"

namespace paxos::service::detail {
namespace {

// Such a replica does not tell yet what it is for.
Status CheckNoneIsBeingMade(const FleetSurvey& survey) {
  for (const HostInfo& host : survey.hosts) {
    for (const ReplicaInfo& replica : host.replicas) {
      if (replica.node == NodeId{} && IsUnsettled(replica))
        return {ErrorCode::kUnavailable,
                "host " + host.self.name + " is making the directory of " + replica.group};
    }
  }
  return Status::Ok();
}

}  // namespace

std::optional<ReplicaMove> MoveUnderWay(const FleetSurvey& survey, const std::string& name) {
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

Result<Loads> LoadsOf(const FleetSurvey& survey, AdminClient::Names hosts) {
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

AdminClient::Names LightestFirst(const Loads& loads) {
  auto hosts = std::ranges::to<AdminClient::Names>(std::views::keys(loads));
  std::ranges::stable_sort(hosts, {}, [&](const std::string& host) { return loads.at(host); });
  return hosts;
}

Status Rooms::Check(const std::string& host) const {
  const std::uint64_t room = survey_->FindHost(host)->room;
  if ((taken_.contains(host) ? taken_.at(host) : 0) < room) return Status::Ok();
  return {ErrorCode::kOverloaded, "host " + host + " has room for " + std::to_string(room) +
                                      " more groups. Raise its HostOptions::groups_max, or its "
                                      "limit on file descriptors (ulimit -n)"};
}

Status Rooms::Check(const std::string& host, const std::string& group) const {
  return survey_->FindHost(host)->ReplicaOf(group) != nullptr ? Status::Ok() : Check(host);
}

void Rooms::Take(const std::string& host, const std::string& group) {
  const HostInfo* const found = host.empty() ? nullptr : survey_->FindHost(host);
  if (found != nullptr && found->ReplicaOf(group) == nullptr) ++taken_[host];
}

Result<Placer> Placer::Make(const FleetSurvey& survey, const AdminClient::Names& hosts) {
  Result<Loads> loads = LoadsOf(survey, hosts);
  if (!loads) return loads.error();
  for (const std::string& host : hosts)
    if (!loads->contains(host))
      return Status(ErrorCode::kUnavailable, "host " + host + " is being drained");
  return Placer(survey, *std::move(loads));
}

Result<std::vector<MemberInfo>> Placer::Place(const std::string& group, std::size_t replicas,
                                              const AdminClient::Names& preferred) {
  AdminClient::Names hosts = LightestFirst(loads_);
  if (hosts.size() < replicas) {
    return Status(ErrorCode::kConflict,
                  std::to_string(replicas) + " replicas need as many hosts, and there are " +
                      std::to_string(hosts.size()) +
                      ": give the addresses of more, or ask for fewer replicas");
  }
  Status obstacle;
  std::erase_if(hosts, [&](const std::string& name) {
    const Status room = rooms_.Check(name, group);
    if (!room.ok()) obstacle = room;
    return !room.ok();
  });
  if (hosts.size() < replicas) return obstacle;
  const auto can_take = [&](const std::string& name) {
    return std::ranges::count(hosts, name) > 0;
  };
  if (preferred.size() == replicas && std::ranges::all_of(preferred, can_take)) hosts = preferred;
  hosts.resize(replicas);
  std::vector<MemberInfo> founders;
  for (const std::string& name : hosts) {
    const HostInfo& host = *survey_->FindHost(name);
    founders.push_back(host.self);
    if (host.ReplicaOf(group) == nullptr) ++loads_.at(name);
    rooms_.Take(name, group);
  }
  return founders;
}

}  // namespace paxos::service::detail
