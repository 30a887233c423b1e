#include "sim/members/member_log.h"

#include <utility>

#include "paxos/check.h"

namespace paxos::sim {

const MemberInfo* MemberLog::Version::Find(NodeId node) const {
  const auto found = std::ranges::find(configuration.members, node, &MemberInfo::node);
  return found == configuration.members.end() ? nullptr : &*found;
}

const MemberInfo* MemberLog::Version::InRole(MemberRole role) const {
  const auto found = std::ranges::find(configuration.members, role, &MemberInfo::role);
  return found == configuration.members.end() ? nullptr : &*found;
}

MemberLog::MemberLog(std::size_t founders, std::uint64_t alpha) : alpha_(alpha), versions_(1) {
  Version& genesis = versions_.front();
  genesis.configuration.from = Slot{1};
  for (std::uint64_t i = 1; i <= founders; ++i) {
    genesis.configuration.members.push_back({.node = NodeId{i}});
    genesis.voters.insert(NodeId{i});
  }
}

void MemberLog::Append(const Entry& entry) {
  ++prefix_;
  const bool is_void = entry.first_ballot < last_first_ballot_;  // [V1]
  if (!is_void) last_first_ballot_ = entry.first_ballot;
  std::optional<Configuration> change = ConfigurationOf(entry);
  if (!change) return;
  const bool is_next = change->version == newest().number() + 1;
  if (!is_void && is_next && prefix_ >= newest().configuration.from)
    return Adopt(*std::move(change));
  ++ignored_;
}

// No id comes back [N1], a node learns before it votes, and a voter leaves before it is gone.
void MemberLog::Adopt(Configuration configuration) {
  const Version& before = newest();
  configuration.from = prefix_ + alpha_;
  Version next{std::move(configuration), prefix_, {}, before.removed};
  for (const MemberInfo& member : next.configuration.members) {
    const bool is_replica = member.role == MemberRole::kReadReplica;
    if (is_replica) next.read_replicas.insert(member.node);
    if (before.IsReadReplica(member.node))
      PAXOS_CHECK("M2", is_replica || member.role == MemberRole::kVoter, prefix_, member);
    else
      PAXOS_CHECK("M2", !is_replica || !before.Lists(member.node), prefix_, member);
    const bool may_be_here =
        before.Lists(member.node) || member.role == MemberRole::kLearner || is_replica;
    PAXOS_CHECK("INV-27", may_be_here && !WasRemoved(member.node), prefix_, member);
    if (member.role == MemberRole::kVoter) next.voters.insert(member.node);
  }
  for (const MemberInfo& member : before.configuration.members) {
    if (next.Lists(member.node)) continue;
    PAXOS_CHECK("INV-27", member.role != MemberRole::kVoter, prefix_, member);
    next.removed.push_back(member.node);
  }
  PAXOS_CHECK("INV-27", !next.voters.empty(), prefix_, next.configuration);
  if (next.voters.size() + next.read_replicas.size() == next.configuration.members.size())
    ++completed_;
  versions_.push_back(std::move(next));
}

const MemberLog::Version& MemberLog::KnownAt(Slot prefix) const {
  return *std::find_if(versions_.rbegin(), versions_.rend(),
                       [&](const Version& each) { return each.chosen_in <= prefix; });
}

const MemberLog::Version& MemberLog::Deciding(Slot slot) const {
  return *std::find_if(versions_.rbegin(), versions_.rend() - 1,
                       [&](const Version& each) { return each.configuration.from <= slot; });
}

const MemberLog::Version& MemberLog::SelfReliant() const {
  return *std::find_if(versions_.rbegin(), versions_.rend() - 1, [&](const Version& each) {
    return each.configuration.from.prev() + 2 * alpha_ <= prefix_;
  });
}

SavedMembers MemberLog::SavedAt(Slot mark) const {
  const Version& known = KnownAt(mark);
  if (known.number() == 0) return {};
  const Version& deciding = Deciding(mark.next());
  SavedMembers saved{{deciding.configuration}, known.removed};
  if (known.number() != deciding.number()) saved.configurations.push_back(known.configuration);
  return saved;
}

bool MemberLog::WasRemoved(NodeId node) const {
  return std::ranges::find(newest().removed, node) != newest().removed.end();
}

}  // namespace paxos::sim
