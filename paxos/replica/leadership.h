// What only a leader has, beside its proposer's slots. It is made when a ballot begins to lead and
// dropped when the node steps down, so that no ack, lease or plan reaches the next ballot.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "paxos/catch_up/link_window.h"
#include "paxos/core/outbox.h"
#include "paxos/election/heartbeats.h"
#include "paxos/members/followers.h"
#include "paxos/members/handover.h"
#include "paxos/members/reconfiguration.h"
#include "paxos/reads/read_index.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

// Whether the client that sends a command has another one on its way through the log.
enum class Sender : std::uint8_t { kIdle, kBusy };

struct Leadership {
  explicit Leadership(const ReplicaOptions& options)
      : heartbeats(options), followers(options), reads(options) {}

  // Sends the heartbeat that is due, with what is known of the members' disks [N1].
  void Beat(const ReplicaView& view, Outbox& outbox, std::map<NodeId, PersistSeq> gossip);
  // Begins a round of heartbeats, and returns its number.
  std::uint64_t SendHeartbeat(const ReplicaView& view, Outbox& outbox,
                              std::map<NodeId, PersistSeq> gossip);
  // A member has acknowledged a heartbeat of this ballot.
  void OnAck(const ReplicaView& view, Outbox& outbox, NodeId from, const HeartbeatAck& message);
  // Pings can stand in for heartbeats (election/pings.h): a quorum's are heard, and no member is
  // on a direct link.
  [[nodiscard]] static bool MayRest(const ReplicaView& view);
  // The pings of a peer's host have stopped or go on, or its link has ended.
  void OnPings(const ReplicaView& view, NodeId peer);
  // The state machines lag too far for another such command (core/own_machine.h).
  [[nodiscard]] bool PushesBack(const ReplicaView& view, Urgency urgency) const;
  // None while the links carry all that comes.
  [[nodiscard]] std::optional<QueueRoom> RoomInQueue(const ReplicaView& view) const;
  [[nodiscard]] WindowLimit LimitOfAccepts(const ReplicaView& view) const;
  // A quorum has just accepted `slot`, which measures the links for `accept_window`.
  void OnChosen(const ReplicaView& view, Slot slot);
  // A quorum answers heartbeats promptly.
  [[nodiscard]] bool HasNearQuorum(const ReplicaView& view) const;

  // Replica adds the followers where they matter.
  friend bool operator==(const Leadership&, const Leadership&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Leadership& l, unsigned /*version*/) {
    ar& Named("heartbeats", l.heartbeats) & Named("leader_reads", l.reads) &
        Named("reconfiguration", l.reconfiguration) & Named("succession", l.succession) &
        Named("waiting_raise", l.waiting_raise) & Named("wants_comparison", l.wants_comparison) &
        Named("last_comparison", l.last_comparison) &
        Named("has_proposed_keep", l.has_proposed_keep) & Named("overworked", l.overworked) &
        Named("far", l.far) & Named("last_prompt_beat", l.last_prompt_beat) &
        Named("accept_window", l.accept_window) & Named("full_until", l.full_until) &
        Named("awaits_room_until", l.awaits_room_until);
  }

  Heartbeats heartbeats;
  Followers followers;
  LeaderReads reads;
  Reconfiguration reconfiguration;
  Succession succession;
  // A raise to the levels of these nodes has found the window full, and takes the next free slot.
  std::optional<Membership> waiting_raise;
  // [C4] So does a comparison.
  bool wants_comparison = false;
  Slot last_comparison;
  bool has_proposed_keep = false;  // [C5] and it is not chosen yet
  // Followers whose last ack has asked for no more work.
  std::set<NodeId> overworked;
  // Followers with an ack that took longer than a heartbeat interval, and when it came. They stay
  // for a few intervals: on a full link, the heartbeat that leaves as it drains is answered at
  // once.
  std::map<NodeId, Instant> far;
  // When the last heartbeat left that a follower has answered within that time.
  Instant last_prompt_beat = Instant::min();
  // Of the links to the quickest quorum.
  LinkWindow accept_window;
  // Links that have long been full count as full for a while, since a probe drains them, and some
  // heartbeats pass them quickly.
  Instant full_until = Instant::min();
  // The next slot waits for room on links that other groups share (Transport::HasRoom).
  Instant awaits_room_until = kNever;
};

}  // namespace paxos::detail
