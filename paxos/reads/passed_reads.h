// Reads of peers that hear no leader, while this node does hear one. It makes a read of its own for
// each, and answers with that read's slot once it has delivered the log up to there. Its own read
// begins after the peer's did, so the slot serves the peer's too [R1].
//
//   peer                     this node                    leader
//     | AskReadIndex{tag} ---> | AskReadIndex{own tag} ---> |
//     | <--- ReadIndex{tag}    | <--- ReadIndex{own tag}    |
#pragma once

#include <cstdint>
#include <map>

#include "paxos/core/outbox.h"
#include "paxos/reads/follower_reads.h"
#include "paxos/reads/read_rounds.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

class PassedReads {
 public:
  explicit PassedReads(const ReplicaOptions& options) : waiting_(options) {}

  // It refuses the read if it cannot pass it on.
  void Pass(const ReplicaView& view, Outbox& outbox, const ReadAsked& read);
  // Any answer to this node. True: a passed read waits for the slot in it.
  bool OnAnswer(const ReplicaView& view, Outbox& outbox, const ReadIndex& answer);
  void OnDelivered(const ReplicaView& view, Outbox& outbox, Slot delivered);
  void GiveUp(Instant now);
  [[nodiscard]] Instant next_give_up() const { return waiting_.next_give_up(); }

  friend bool operator==(const PassedReads&, const PassedReads&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, PassedReads& p, unsigned /*version*/) {
    ar& Named("waiting", p.waiting_) & Named("askers", p.askers_) & Named("passed", p.passed_);
  }

 private:
  FollowerReads waiting_;
  std::map<ReadId, ReadAsked> askers_;  // of the reads in `waiting_`
  std::uint64_t passed_ = 0;
};

}  // namespace paxos::detail
