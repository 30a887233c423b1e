// When to campaign, whom to believe alive, when to give up leading. Liveness only: safety holds if
// every answer here is a coin flip (tests/sim/safety_test does just that).
//
// A follower that hears no leader for a random time-out first asks around (pre-vote): a node that
// merely lost touch gets no quorum of yes and changes nobody's promise. A leader that hears no
// quorum of acks steps down, so that followers it can reach stop waiting for it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "paxos/base/random.h"
#include "paxos/core/message.h"
#include "paxos/core/quorum.h"
#include "paxos/election/pings.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Election {
 public:
  Election(const ReplicaOptions& options, Instant now);

  // Internal. They lengthen the time-outs below.
  [[nodiscard]] detail::PingedLinks& pings() { return pings_; }
  [[nodiscard]] const detail::PingedLinks& pings() const { return pings_; }

  // ---- following
  // A message of a leader whose ballot this node respects.
  void OnLeaderHeard(Instant now, NodeId leader);
  // The connection to a peer broke; if it was the leader's, wait no longer than a moment.
  void OnLinkDown(Instant now, NodeId peer);
  // The node heard last as leader, unless it has been silent for a whole time-out.
  [[nodiscard]] std::optional<NodeId> leader() const { return leader_; }
  // Nobody has led within sight for so long that a candidate deserves a chance.
  [[nodiscard]] bool MissesLeader(Instant now) const;
  // Every other follower has had the time to campaign.
  [[nodiscard]] bool IsOverdue(Instant now) const {
    return now - heard_ > timeout_max_ + LeadersGrace();
  }

  // ---- campaigning
  // When to ask for pre-votes (again).
  [[nodiscard]] Instant deadline() const { return deadline_ + LeadersGrace(); }
  // Asks whether `ballot` could win, and waits another time-out for what comes of it.
  void StartPreVote(Instant now, const Ballot& ballot);
  // The same, but returns the question to send: its round is raised by a nonce, which the answers
  // repeat. So no answer to an earlier question counts, of this process or of another.
  PreVote Ask(Instant now, const Ballot& ballot);
  // True once, when a quorum of `members` has said yes, and has promised nothing above the ballot.
  bool OnPreVoteReply(const Membership& members, NodeId from, const PreVoteReply& reply);
  // A node that gave its vote, or whose campaign made progress, waits another time-out.
  void Rearm(Instant now);
  // A candidate's Prepares leave about now: time for the promises, twice as much after each
  // campaign in a row that ran out of it. Disks that need longer for a promise than an election
  // time-out would otherwise never elect anybody.
  void AwaitPromises(Instant now);
  void OnCampaignTimedOut() { ++timed_out_campaigns_; }

  // ---- leading
  void OnLeading(const Membership& members, Instant now);
  // The members have changed: the new ones get as much time to answer as all had at first.
  void Expect(const Membership& members, Instant now);
  void OnResigned(Instant now);
  // `from` followed at `when`: when the heartbeat left that it acknowledges, or its vote came.
  void OnAck(Instant when, NodeId from);
  // Fewer than a quorum of `members` acknowledged within the longest election time-out.
  [[nodiscard]] bool HasLostQuorum(const Membership& members, Instant now) const;

  friend bool operator==(const Election&, const Election&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Election& e, unsigned /*version*/) {
    ar& Named("random", e.random_) & Named("deadline", e.deadline_) & Named("heard", e.heard_) &
        Named("leader", e.leader_) & Named("asked", e.asked_) & Named("wanted", e.wanted_) &
        Named("nonce", e.nonce_) & Named("yes", e.yes_) & Named("acks", e.acks_) &
        Named("timed_out_campaigns", e.timed_out_campaigns_) & Named("pings", e.pings_);
  }

 private:
  Duration RandomTimeout();
  [[nodiscard]] Duration GraceSpent(Instant now) const;
  [[nodiscard]] Duration LeadersGrace() const {
    return leader_ ? pings_.GraceOf(*leader_, heard_) : Duration{};
  }

  NodeId self_;
  Duration timeout_min_;
  Duration timeout_max_;
  Duration handicap_;
  Duration patience_max_;  // a disk that needs longer disqualifies its node

  Random random_;
  Instant deadline_;
  Instant heard_;  // when the leader was heard last
  std::optional<NodeId> leader_;
  std::optional<Ballot> asked_;  // what the pre-vote says that is out
  Ballot wanted_;                // and what it is for
  std::uint64_t nonce_;          // the last one
  Votes yes_;
  std::map<NodeId, Instant> acks_;         // while leading
  std::uint32_t timed_out_campaigns_ = 0;  // in a row, since somebody led
  detail::PingedLinks pings_;
};

}  // namespace paxos
