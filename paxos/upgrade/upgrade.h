// What a replica knows of its peers' programs: which levels they understand, which ones a peer must
// understand to be talked to, and when the log can be raised [U1].
#pragma once

#include <map>
#include <optional>
#include <span>

#include "paxos/core/message.h"
#include "paxos/core/record.h"
#include "paxos/levels.h"
#include "paxos/options.h"

namespace paxos {

class Upgrade {
 public:
  Upgrade(const ReplicaOptions& options, const DurableState& durable);

  // `peer` has connected, and its program understands `levels`; or it is gone, and another program
  // may come back.
  void OnPeer(NodeId peer, const Levels& levels) { peers_[peer] = levels; }
  void OnPeerGone(NodeId peer) { peers_.erase(peer); }

  // This node has `entry`, or is about to propose it. It stays careful even if another entry is
  // chosen in that slot.
  void Note(const Entry& entry);

  // No correct peer sends anything else [U1].
  [[nodiscard]] bool Understands(const Entry& entry) const {
    return own_.Cover(RaiseOf(entry).value_or(Levels{}));
  }

  // Whether this program understands the entries or the snapshot in a message that arrives. A range
  // of chosen entries always passes, and counts up to the first entry that is not understood.
  [[nodiscard]] bool MayTakeIn(const Message& message) const;
  [[nodiscard]] std::span<const ChosenEntry> UnderstoodPart(const ChosenRange& range) const;

  // The log is known to be at these levels.
  void Require(const Levels& levels) { required_ = Higher(required_, levels); }

  // What the program of `node`, perhaps this one, understands; none while it is not connected.
  [[nodiscard]] std::optional<Levels> ToldBy(NodeId node) const;
  // The same, with the first levels for one that has not said.
  [[nodiscard]] Levels LevelsOf(NodeId node) const { return ToldBy(node).value_or(Levels{}); }

  // Whether `peer` may be told what this node knows, and is listened to.
  [[nodiscard]] bool MayTalkTo(NodeId peer) const;
  // What a program must understand for that.
  [[nodiscard]] const Levels& required() const { return required_; }
  // Whether it may be told this: only a peer that has read leases on is sure to know their
  // messages.
  [[nodiscard]] bool MayTell(NodeId peer, const Message& message) const {
    return MayTalkTo(peer) && (!IsAboutReadLeases(message) || TakesReadLeases(peer));
  }
  [[nodiscard]] bool TakesReadLeases(NodeId node) const {
    return detail::AnnouncesReadLeases(LevelsOf(node).core);
  }

  // What the leader in `ballot` is to raise the log to: the floor, and beyond it what all `members`
  // understand if they are connected. None if that is in force, or if it has done so.
  [[nodiscard]] std::optional<Levels> Next(const Membership& members, const Levels& in_force,
                                           const Ballot& ballot) const;
  void OnRaised(const Levels& to, const Ballot& ballot);
  // [U3] Next goes no higher.
  void LimitMachineLevel(std::uint32_t level) { machine_level_max_ = level; }

  friend bool operator==(const Upgrade&, const Upgrade&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Upgrade& u, unsigned /*version*/) {
    ar& Named("peers", u.peers_) & Named("required", u.required_) & Named("raised", u.raised_) &
        Named("raised_in", u.raised_in_) & Named("machine_level_max", u.machine_level_max_);
  }

 private:
  NodeId self_;
  Levels own_;
  Levels announced_;
  Levels floor_;
  std::map<NodeId, Levels> peers_;  // those that are connected
  Levels required_{};
  Levels raised_{};     // what was proposed last,
  Ballot raised_in_{};  // and in which ballot
  std::uint32_t machine_level_max_ = UINT32_MAX;
};

}  // namespace paxos
