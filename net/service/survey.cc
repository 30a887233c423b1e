#include "net/service/survey.h"

#include <algorithm>
#include <utility>

namespace paxos::service {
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

void detail::NoteReplica(Register& known, const ReplicaInfo& replica) {
  if (replica.members && IsFounded(*replica.members) && replica.instance.genesis != GenesisDigest{})
    known.Note(replica.group, replica.instance, RecordOf(*replica.members));
}

std::string ShortText(Mismatch::Kind kind) {
  if (kind == Mismatch::Kind::kLost) return "lost";
  return kind == Mismatch::Kind::kTwins ? "twins" : "left over";
}

bool detail::IsFounded(const MembersStatus& members) {
  return members.levels.core >= kMembersLevel;
}

bool detail::KeepsRegister(const HostInfo& host) {
  return host.trouble.ok() && host.register_digest != 0 && !host.is_retired;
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
