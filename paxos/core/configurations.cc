#include "paxos/core/configurations.h"

#include <algorithm>
#include <utility>

namespace paxos {

Configurations::Configurations(std::uint32_t alpha, const Membership& founders,
                               const SavedMembers& saved)
    : alpha_(alpha), current_{.from = Slot{1}}, voters_(founders), everyone_(founders) {
  for (const NodeId node : founders.voters()) current_.members.push_back({.node = node});
  Install(saved);
}

void Configurations::Pass(Slot slot, std::optional<Configuration> change) {
  if (change && MayFollow(*change)) {
    for (const MemberInfo& member : current_.members)
      if (change->Find(member.node) == nullptr) removed_.push_back(member.node);
    while (removed_.size() > kRemovedMax) removed_.erase(removed_.begin());
    next_ = std::move(change);
    next_->from = slot + alpha_;  // [M1]
    Count();
  }
  if (next_ && slot.next() >= next_->from) {
    current_ = *std::exchange(next_, std::nullopt);
    Count();
  }
}

// [M1] A change names the version that it replaces, and that one must be in force. A voter is never
// dropped at once: it leaves first.
bool Configurations::MayFollow(const Configuration& change) const {
  if (next_ || change.version != current_.version + 1 || !change.IsWellFormed()) return false;
  for (const MemberInfo& member : current_.members)  // [M2] doubt.h relies on this
    if (member.role != MemberRole::kReadReplica && change.IsReadReplica(member.node)) return false;
  const auto is_kept = [&](NodeId voter) { return change.Find(voter) != nullptr; };
  const auto is_back = [&](const MemberInfo& member) { return WasRemoved(member.node); };  // [N1]
  return std::ranges::all_of(voters_.voters(), is_kept) &&
         std::ranges::none_of(change.members, is_back);
}

void Configurations::Install(const SavedMembers& saved) {
  if (saved.configurations.empty()) return;
  current_ = saved.configurations.front();
  next_.reset();
  if (saved.configurations.size() > 1) next_ = saved.configurations.back();
  removed_ = saved.removed;
  Count();
}

SavedMembers Configurations::Save() const {
  if (newest().version == 0) return {};
  SavedMembers saved{{current_}, removed_};
  if (next_) saved.configurations.push_back(*next_);
  return saved;
}

bool Configurations::WasRemoved(NodeId node) const {
  return std::ranges::find(removed_, node) != removed_.end();
}

void Configurations::Count() {
  voters_ = current_.voters();
  next_voters_ = next_ ? next_->voters() : Membership{};
  std::vector<NodeId> nodes;
  nodes.reserve(newest().members.size());
  for (const MemberInfo& member : newest().members) nodes.push_back(member.node);
  everyone_ = Membership(std::move(nodes));
}

}  // namespace paxos
