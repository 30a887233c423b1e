// Who votes on the slots behind a chosen prefix [M1]. It follows from the log alone, so it is the
// same on every node that is equally far.
//
//   slot   ... 10 | 11 = version 4 | 12 | 13 ...          alpha = 2
//   voters   of version 3 ──────────────| of version 4
//
// A leader proposes at most alpha slots beyond its prefix, so it knows who votes on each of them.
// A configuration is ignored unless the one before it is in force, so at most two matter at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "paxos/core/configuration.h"

namespace paxos {

class Configurations {
 public:
  Configurations() = default;
  // Before slot 1, or behind the snapshot that `saved` is of, which must be well formed.
  Configurations(std::uint32_t alpha, const Membership& founders, const SavedMembers& saved = {});

  // The prefix moves to `slot`. `change`: the configuration in its entry, unless that is void.
  void Pass(Slot slot, std::optional<Configuration> change);
  // The prefix jumps to a snapshot's mark.
  void Install(const SavedMembers& saved);
  [[nodiscard]] SavedMembers Save() const;

  // Of the next slot.
  [[nodiscard]] const Configuration& current() const { return current_; }
  [[nodiscard]] const Membership& voters() const { return voters_; }
  // The one that was chosen last. It lists all voters of the current one.
  [[nodiscard]] const Configuration& newest() const { return next_ ? *next_ : current_; }
  [[nodiscard]] const Membership& newest_voters() const { return next_ ? next_voters_ : voters_; }
  [[nodiscard]] bool IsChanging() const { return next_.has_value(); }

  // For slots up to alpha beyond the prefix.
  [[nodiscard]] const Membership& VotersOf(Slot slot) const {
    return next_ && slot >= next_->from ? next_voters_ : voters_;
  }
  // Who gets the log: the members of the newest one, whatever their role.
  [[nodiscard]] const Membership& everyone() const { return everyone_; }
  [[nodiscard]] bool WasRemoved(NodeId node) const;

  // The first slot whose entry may drop a leaving member. An acceptor takes no entry more than
  // 2 alpha beyond its prefix, and stores that prefix with it [P3]. So once this slot is chosen, a
  // quorum of the voters has durably learned every slot that their predecessors voted on.
  [[nodiscard]] Slot FirstSlotToDropIn() const { return newest().from + std::uint64_t{2} * alpha_; }

  friend bool operator==(const Configurations&, const Configurations&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Configurations& c, unsigned /*version*/) {
    ar& Named("current", c.current_) & Named("next", c.next_) & Named("removed", c.removed_);
    if constexpr (Archive::is_loading::value) c.Count();
  }

 private:
  // A node that is forgotten is taken for a newcomer. That can cost elections, and nothing more.
  static constexpr std::size_t kRemovedMax = 1024;

  [[nodiscard]] bool MayFollow(const Configuration& change) const;
  void Count();

  std::uint32_t alpha_ = 0;
  Configuration current_;
  std::optional<Configuration> next_;
  std::vector<NodeId> removed_;  // the oldest first
  // What follows from these.
  Membership voters_;
  Membership next_voters_;
  Membership everyone_;
};

}  // namespace paxos
