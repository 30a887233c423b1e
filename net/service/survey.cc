#include "net/service/survey.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace paxos::service {
namespace {

auto FreshnessOf(const MembersStatus& view) {
  return std::tuple(view.version, view.leader == view.node, view.chosen, !view.members.empty());
}

void CountVoters(const Survey& survey, const std::string& name, GroupInfo& group) {
  const MemberInfo* const leader =
      detail::MemberWithId(group.members, group.members.leader.value_or(NodeId{}));
  bool is_at_work = false;
  for (const MemberStatus& each : group.members.members) {
    if (each.member.role != MemberRole::kVoter) continue;
    ++group.voters;
    const ReplicaInfo* const replica = survey.FindReplica(name, each.member.node);
    if (replica != nullptr && replica->verdict.is_ready) ++group.ready_voters;
    is_at_work = is_at_work || (replica != nullptr && paxos::detail::IsAtWork(replica->verdict));
  }
  if (leader != nullptr && is_at_work) group.leader = leader->name;
}

}  // namespace

const ReplicaInfo* HostInfo::ReplicaOf(const std::string& group) const {
  const auto found = std::ranges::lower_bound(replicas, group, {}, &ReplicaInfo::group);
  return found != replicas.end() && found->group == group ? &*found : nullptr;
}

const HostInfo* Survey::FindHost(const std::string& name) const {
  const HostInfo* found = nullptr;
  for (const HostInfo& host : hosts)
    if (host.self.name == name && (found == nullptr || host.trouble.ok())) found = &host;
  return found;
}

const ReplicaInfo* Survey::FindReplica(const std::string& group, NodeId node) const {
  for (const HostInfo& host : hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(group);
    if (replica != nullptr && replica->node == node) return replica;
  }
  return nullptr;
}

const MemberInfo* detail::MemberNamed(const MembersStatus& members, const std::string& name) {
  const MemberInfo* found = nullptr;
  for (const MemberStatus& each : members.members) {
    if (each.member.name == name && (found == nullptr || each.member.role == MemberRole::kLearner ||
                                     found->role == MemberRole::kLeaving))
      found = &each.member;
  }
  return found;
}

const MemberInfo* detail::MemberWithId(const MembersStatus& members, NodeId node) {
  for (const MemberStatus& each : members.members)
    if (each.member.node == node) return &each.member;
  return nullptr;
}

Survey detail::SurveyOf(std::vector<HostInfo> hosts) {
  std::ranges::sort(hosts, {},
                    [](const HostInfo& host) { return std::tie(host.self.name, host.address); });
  Survey survey{std::move(hosts)};
  for (const HostInfo& host : survey.hosts) {
    for (const ReplicaInfo& replica : host.replicas) {
      MembersStatus& best = survey.groups[replica.group].members;
      if (replica.members && FreshnessOf(*replica.members) > FreshnessOf(best))
        best = *replica.members;
    }
  }
  for (auto& [name, group] : survey.groups) CountVoters(survey, name, group);
  return survey;
}

bool detail::IsFounded(const MembersStatus& members) {
  return members.levels.core >= kMembersLevel;
}

bool detail::IsBroken(const ReplicaInfo& replica) {
  using enum ServerState;
  const ServerState state = replica.verdict.state;
  return state == kFailed || state == kForked || state == kDiffering;
}

Status detail::CheckNoGroupIsMissed(const Survey& survey) {
  std::size_t silent = 0;
  for (const HostInfo& host : survey.hosts) silent += host.trouble.ok() ? 0U : 1U;
  const auto would_fit = [silent](const auto& each) {
    return !each.first.empty() && each.second.voters <= silent;
  };
  if (silent == 0 || (!survey.groups.empty() && std::ranges::none_of(survey.groups, would_fit)))
    return Status::Ok();
  return {ErrorCode::kUnavailable,
          "whole groups may have been missed on the hosts that do not answer. Start them, or leave "
          "out the addresses of those that are gone for good"};
}

}  // namespace paxos::service
