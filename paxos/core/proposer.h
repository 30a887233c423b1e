// The proposer: takes a ballot, learns what earlier ballots may have chosen, and proposes entries
// slot by slot (P0, P1, P2; PMS 2.2-2.5, PMMC 3).
//
// Read phase 2 first: an entry that a quorum accepted in one ballot is chosen (OnAccepted). Phase 1
// exists so that a later ballot cannot choose otherwise (OnPromise, Lead).
//
//   Idle --Prepare--> Preparing --quorum of promises, prefix learned--> Leading
//     ^                   |                                               |
//     '---- StepDown -----'------------- a higher ballot, no quorum ------'
//
// It knows no clock beyond the instants it is handed and never decides when to campaign.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "paxos/core/gathering.h"
#include "paxos/core/learner.h"
#include "paxos/core/message.h"
#include "paxos/options.h"
#include "paxos/output.h"

namespace paxos {

struct Idle {
  friend bool operator==(const Idle&, const Idle&) = default;
};

// What one promise said about the past: up to where its sender knows everything chosen, and what of
// that it can no longer tell.
struct KnownChosen {
  Slot prefix{};
  Slot forgotten{};
  friend bool operator==(const KnownChosen&, const KnownChosen&) = default;
};

struct Preparing {
  Ballot ballot{};
  Votes promises{};
  std::map<Slot, AcceptedEntry> recovered{};     // highest ballot reported for each slot [P1]
  std::map<NodeId, KnownChosen> known_chosen{};  // by promising node [P3]
  friend bool operator==(const Preparing&, const Preparing&) = default;
};

// [M1] A configuration was chosen while this ballot led. It proposes nothing from `from` on before
// a quorum of the new voters has promised.
struct Unprepared {
  Slot from{};
  Votes promises{};
  Instant asked{};
  std::uint32_t tries = 0;
  friend bool operator==(const Unprepared&, const Unprepared&) = default;
};

namespace detail {

// What has become of the Accept for one voter, whose vote is missing.
struct MissingVote {
  Instant sent{};        // when the Accept last left for this voter
  Instant due = kNever;  // when to send it again; kNever while it may still be on its way
  friend bool operator==(const MissingVote&, const MissingVote&) = default;
  friend PAXOS_SERIALIZE(MissingVote, sent, due);
};

// A voter has answered a heartbeat, so whatever left for it before that heartbeat has arrived, or
// is lost.
struct DrainedLink {
  NodeId voter{};
  Instant heartbeat_sent{};
  Slot reach{};  // the voter takes Accepts up to here
};

// How much may be in flight, by what the links carry, and how much would be on a near and wide one.
struct WindowLimit {
  std::size_t bytes = 0;
  std::size_t usual_bytes = 0;
};

// How many bytes may wait or be in flight ahead of a user's command, while the links are full.
struct QueueRoom {
  std::size_t small_bytes_max = 0;
  std::uint64_t for_large = 0;

  [[nodiscard]] std::uint64_t For(std::size_t command_bytes) const {
    return command_bytes <= small_bytes_max ? 2 * for_large : for_large;
  }
};

}  // namespace detail

// A slot proposed and not yet below the chosen prefix.
struct InFlight {
  SharedEntry entry{};
  Votes votes{};
  Instant sent{};                     // when its Accept left for all
  std::vector<ProposalId> callers{};  // one per command; none for recovered entries and no-ops
  std::size_t bytes_ahead = 0;        // that were in flight when it was proposed
  std::map<NodeId, detail::MissingVote> missing{};
  friend bool operator==(const InFlight&, const InFlight&) = default;
};

struct Leading {
  Ballot ballot{};
  Slot first_slot{};      // phase 1 began here: everything below was chosen before
  Slot last_recovered{};  // first_slot .. last_recovered must be proposed again [P1] [R1]
  Slot next_slot{};       // the lowest not yet proposed
  std::map<Slot, SharedEntry> recovered{};  // next_slot .. last_recovered, no-ops in the gaps
  std::map<Slot, InFlight> window{};
  std::size_t window_bytes = 0;
  LogTime log_time_then{};  // [T1] what stamps count from; they stand still until `since` is set:
  std::optional<Instant> since{};  // when an own entry had become part of the chosen prefix
  std::optional<Unprepared> unprepared{};
  std::size_t window_bytes_limit = 0;  // see LimitWindow
  std::size_t batch_bytes_limit = 0;
  friend bool operator==(const Leading&, const Leading&) = default;
};

// A command that waits for a slot.
struct Queued {
  ProposalId id{};
  Command command{};
  bool is_users = false;  // Urgency::kUser
  friend bool operator==(const Queued&, const Queued&) = default;
};

// The callers of one slot, in the order of its commands.
struct SlotCallers {
  Slot slot{};
  std::vector<ProposalId> callers{};
  friend bool operator==(const SlotCallers&, const SlotCallers&) = default;
};

class Proposer {
 public:
  Proposer(const ReplicaOptions& options, const DurableState& durable);

  [[nodiscard]] bool IsIdle() const { return std::holds_alternative<Idle>(role_); }
  [[nodiscard]] const Preparing* preparing() const { return std::get_if<Preparing>(&role_); }
  [[nodiscard]] const Leading* leading() const { return std::get_if<Leading>(&role_); }

  // That it prepares or leads; none while idle.
  [[nodiscard]] std::optional<Ballot> ballot() const;

  // The ballot StartCampaign would take: above every one seen, and above its own of any life [P0].
  [[nodiscard]] Ballot NextBallot(const Ballot& highest_seen) const;

  // Idle -> Preparing. The record must be durable before the Prepare leaves [P0].
  BallotUsedRecord StartCampaign(const Ballot& highest_seen);

  // Phase 1b, counted. Ignored unless preparing in its ballot.
  void OnPromise(const Membership& members, NodeId from, const Promise& promise);

  // A quorum promised.
  [[nodiscard]] bool HasPromiseQuorum(const Membership& members) const;

  // [M1] Whose promise is missing for the newest configuration, which has just been chosen or is
  // overdue. Only while preparing or leading.
  std::vector<NodeId> AskForPromises(const Configurations& configurations, Instant now);
  [[nodiscard]] bool IsPromiseOverdue(Instant now) const;
  // Phase 1b while leading. False: it tells of something that this ballot has not recovered, and
  // the ballot must not go on.
  [[nodiscard]] bool OnLatePromise(const Configurations& configurations, Slot prefix, NodeId from,
                                   const Promise& promise);
  // It leads, and has promises from a quorum of those who vote on `slot`.
  [[nodiscard]] bool IsPreparedFor(Slot slot) const;

  // The highest prefix that a promise reported; to be learned before leading [P3].
  [[nodiscard]] Slot PrefixToLearn() const;

  // Who of those that promised can tell the slots from `prefix` + 1 on; none if all that know them
  // have forgotten some.
  [[nodiscard]] std::optional<NodeId> WhoKnowsBeyond(Slot prefix) const;

  // Who of them knows most.
  [[nodiscard]] NodeId WhoKnowsMost() const;

  // Preparing -> Leading, once `prefix` covers PrefixToLearn. `log_time` is the log's there.
  void Lead(const Membership& members, Slot prefix, LogTime log_time);

  // The chosen prefix is `prefix`, and the log's time there `log_time`: if it holds an entry of
  // this ballot by now, the clock of the stamps starts. [T1]
  void StartClock(Instant now, Slot prefix, LogTime log_time);

  // Queues a command for the next slot that opens. Only while leading.
  std::optional<Refusal> Propose(ProposalId id, Command command, Urgency urgency = Urgency::kUser);

  // Proposes in free slots: first what was recovered, then what is queued, as far as the window
  // allows [M1]. Each slot once per ballot [P2].
  void OpenSlots(Instant now, Slot prefix);
  // Internal, and only while leading. Commands get slots only within this limit. Batches shrink
  // with a window that is smaller than usual.
  void LimitWindow(const detail::WindowLimit& limit);
  // Internal, and only while leading. The size of the first entry that OpenSlots may propose, or 0.
  [[nodiscard]] std::size_t NextSlotBytes(Slot prefix) const;
  // Internal. Takes the users' commands out of the queue for which there is no `room`.
  std::vector<ProposalId> Shed(const std::optional<detail::QueueRoom>& room);
  // When queued commands stop waiting for more, or have stopped; kNever if they do not wait.
  [[nodiscard]] Instant gathering_end() const { return gathering_.end(); }

  // A leader to whom nobody has given a command proposes a no-op, since its clock starts with its
  // first entry; without one, nothing would ever expire in an idle log. [T1]
  void BeginIfIdle(Instant now, Slot prefix);

  // Proposes `command` in a slot of its own; nobody waits for it. False: no slot is free now.
  bool ProposeAlone(Instant now, Slot prefix, Command command);

  // Proposes no-ops in the slots below `end`, as far as there is room and no command waits.
  void FillUpTo(Instant now, Slot prefix, Slot end);

  // Phase 2b: the entry, at the moment a quorum has accepted it in this ballot [C1]. `members` vote
  // on that slot.
  std::optional<ChosenEntry> OnAccepted(const Membership& members, NodeId from,
                                        const Accepted& accepted);
  // Is it a vote that is still missing? Nothing that comes once more is.
  [[nodiscard]] bool Misses(NodeId from, const Accepted& accepted) const;

  // The chosen prefix moved up: the slots below leave the window.
  std::vector<SlotCallers> Finish(Slot prefix);

  // Internal, and only while leading. Only this makes an Accept due again on a link that stays up.
  // Returns true if a slot waits for a vote that should have come, or will in a moment.
  bool OnLinkDrained(const Configurations& configurations, Instant now,
                     const detail::DrainedLink& link);
  // Internal, and only while leading. Sends the Accepts again that are due and lack a quorum.
  void RepeatDueAccepts(const Configurations& configurations, Instant now);
  // The link to `voter` is new: what was sent to it before may be lost.
  void SendAgainTo(const Configurations& configurations, NodeId voter);

  // Any role -> Idle. What was in flight, and what never left the queue.
  struct Remains {
    Ballot ballot{};
    std::vector<SlotCallers> proposed{};
    std::vector<ProposalId> queued{};
  };
  Remains StepDown();

  // Accepts that want sending, in order. `to` 0 means every member, this node included.
  struct Sending {
    NodeId to{};
    Slot slot{};
    SharedEntry entry{};
    friend bool operator==(const Sending&, const Sending&) = default;
    friend PAXOS_SERIALIZE(Sending, to, slot, entry);
  };
  std::vector<Sending> TakeSendings();

  // The stamp of an entry proposed at `now`: what the log showed when this ballot's first entry was
  // chosen + what elapsed since on this node's own clock; before that, what it showed at the prefix
  // where phase 1 began [T1]. Only while leading.
  [[nodiscard]] LogTime StampAt(Instant now) const;

  // Encoded bytes that wait or are in flight.
  [[nodiscard]] std::size_t bytes_held() const;

  friend bool operator==(const Proposer&, const Proposer&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Proposer& p, unsigned /*version*/) {
    ar& Named("ballot_used", p.ballot_used_) & Named("role", p.role_) & Named("queue", p.queue_) &
        Named("queue_bytes", p.queue_bytes_) & Named("sendings", p.sendings_);
    if (p.gathering_.is_on()) ar& Named("gathering", p.gathering_);
  }

 private:
  void Open(Instant now, SharedEntry entry, std::vector<ProposalId> callers);
  [[nodiscard]] bool HasRoom(const Leading& leading, Slot prefix) const;
  [[nodiscard]] std::size_t NextBatchBytes() const;
  [[nodiscard]] bool DoesNextBatchFit(const Leading& leading) const;
  void OpenNextBatch(Instant now);

  NodeId self_;
  std::uint32_t alpha_;
  std::size_t batch_bytes_max_;
  std::size_t batch_commands_max_;
  std::size_t window_bytes_max_;
  std::size_t pending_bytes_max_;
  std::size_t pending_commands_max_;
  Duration retransmit_first_;  // how long to wait for the vote on an Accept that has arrived,
  Duration retransmit_last_;   // and on one that the voter may be unable to take

  Ballot ballot_used_;
  std::variant<Idle, Preparing, Leading> role_;
  std::deque<Queued> queue_;
  std::size_t queue_bytes_ = 0;
  Gathering gathering_;
  std::vector<Sending> sendings_;
};

PAXOS_SERIALIZE(Idle);
PAXOS_SERIALIZE(KnownChosen, prefix, forgotten);
PAXOS_SERIALIZE(Preparing, ballot, promises, recovered, known_chosen);
PAXOS_SERIALIZE(Unprepared, from, promises, asked, tries);
PAXOS_SERIALIZE(InFlight, entry, votes, sent, callers, bytes_ahead, missing);
PAXOS_SERIALIZE(Leading, ballot, first_slot, last_recovered, next_slot, recovered, window,
                window_bytes, log_time_then, since, unprepared, window_bytes_limit,
                batch_bytes_limit);
PAXOS_SERIALIZE(Queued, id, command, is_users);
PAXOS_SERIALIZE(SlotCallers, slot, callers);

}  // namespace paxos
