// Decides which peers a leader can do without for a few milliseconds.
//
// A quorum needs only the faster half of the other voters. The Accepts for the rest may wait, and
// leave together: such a *spare* peer then wakes, syncs and answers once for several slots. To the
// protocol this is only a slow link, so no safety rule depends on it.
//
//   trial: all get each Accept at once --(32 slots)--> those that voted first go on so, and the
//     ^                                                others are spare
//     '---- a second has passed, or Reconsider --------'
//
// On a host that is short of CPU, each group has few slots, and a visit to a group costs more than
// its work. There the delay is *stretched* to the time of several slots, and trials are short and
// rare.
#pragma once

#include <cstddef>
#include <map>
#include <set>

#include "paxos/core/message.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos::net {

class SparePeers {
 public:
  static constexpr std::size_t kTrialSlots = 32;
  static constexpr Duration kTrialInterval = std::chrono::seconds{1};

  // `delay` is the longest that an Accept waits, unless it is stretched. 0: no peer is ever spare.
  explicit SparePeers(Duration delay) : delay_(delay) {}

  // `wait` is how long a turn waits for this node's reactor at present.
  void Stretch(Duration wait);
  [[nodiscard]] Duration delay() const { return stretched_; }

  // The voters other than this node. It begins a trial.
  void SetVoters(const std::set<NodeId>& voters);
  // It begins a trial: a link has changed, or the others did not make a quorum in time.
  void Reconsider();

  // This node proposes, and its disk holds everything up to `durable`. If slots are chosen before
  // that disk has them, its vote is of no use, and the quorum needs one more peer.
  void OnProposal(const Accept& accept, PersistSeq durable);
  void OnVote(Instant now, NodeId from, Slot slot);
  // Whether an Accept that is sent now may wait. It does not if the one before it is older than the
  // delay, since it would probably wait alone.
  [[nodiscard]] bool OnAccept(Instant now, NodeId to);

 private:
  struct Voter {
    Slot newest_vote{};
    std::size_t early_votes = 0;  // in this trial
    Instant last_accept = Instant::min();
    bool is_spare = false;
  };

  // So many peers make a quorum with this node.
  [[nodiscard]] std::size_t needed() const { return (voters_.size() + 1) / 2; }
  void EndTrial(Instant now);

  const Duration delay_;
  Duration stretched_ = delay_;
  std::map<NodeId, Voter> voters_;
  std::size_t early_votes_ = 0;
  Slot newest_proposed_{};
  Slot not_on_disk_{};  // a slot that was proposed when the own disk was at `durable_`
  PersistSeq durable_{};
  std::size_t own_disk_late_ = 0;  // proposals of this trial at which it lacked a chosen slot
  Instant first_vote_{};           // of this trial
  Instant next_trial_ = kNever;    // kNever: during one
};

}  // namespace paxos::net
