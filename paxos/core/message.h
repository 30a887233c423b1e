// What replicas say to each other, in the papers' words.
//
//   phase 1   Prepare -> Promise            PMS 2.2, PMMC 2
//   phase 2   Accept -> Accepted            one slot, one entry, one ballot
//   either    Preempted                     "I promised a higher ballot"
//   leading   Heartbeat -> HeartbeatAck     leader lives; confirms its ballot for reads (rule R1)
//   leases    ReadLeaseAck, ReadLeaseEnd    an ack that grants a read lease; its end (rule L1)
//   learning  FetchChosen -> ChosenRange    values of chosen slots, bounded
//   election  PreVote -> PreVoteReply       liveness only, changes no promise
//   reading   AskReadIndex -> ReadIndex     a follower's linearizable read
//   comparing ReplyCheck                    do this node's replies, log or state differ?
//   snapshots FetchSnapshot -> SnapshotPart in place of forgotten slots, part by part (rule F1)
//   members   TakeOver, Dismissed           a leader hands over; a node was removed (rule M1)
//   starting  MemberList                    whom a node must meet before it votes (rule N1)
//
// The chosen mark ("every slot up to here is chosen") rides on Accept and Heartbeat.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "paxos/core/log_check.h"
#include "paxos/core/snapshot.h"
#include "paxos/types.h"

namespace paxos {

// Would you vote for `ballot`? Asked before a Prepare so that a node that merely lost touch does
// not depose a leader that works. Its round is a nonce, above that of the ballot which is meant.
struct PreVote {
  static constexpr const char* kName = "PreVote";
  Ballot ballot{};
  friend bool operator==(const PreVote&, const PreVote&) = default;
};

enum class PreVoteAnswer : std::uint8_t { kRefused = 0, kGranted = 1 };
bool IsKnown(PreVoteAnswer answer);
std::string ShortText(PreVoteAnswer answer);

struct PreVoteReply {
  static constexpr const char* kName = "PreVoteReply";
  Ballot ballot{};    // the one asked about
  Ballot promised{};  // a refused asker tries above this
  PreVoteAnswer answer = PreVoteAnswer::kRefused;
  friend bool operator==(const PreVoteReply&, const PreVoteReply&) = default;
};

struct Prepare {
  static constexpr const char* kName = "Prepare";
  Ballot ballot{};
  friend bool operator==(const Prepare&, const Prepare&) = default;
};

// Rule P3: the acceptor's chosen prefix, the highest slot it has forgotten, and *every* slot above
// its prefix that it accepted, ascending.
struct Promise {
  static constexpr const char* kName = "Promise";
  Ballot ballot{};
  Slot chosen_prefix{};
  Slot forgotten{};
  std::vector<AcceptedEntry> accepted{};
  friend bool operator==(const Promise&, const Promise&) = default;
};

struct Accept {
  static constexpr const char* kName = "Accept";
  Ballot ballot{};
  Slot slot{};
  Slot chosen_prefix{};  // the leader's mark
  SharedEntry entry{};
  friend bool operator==(const Accept&, const Accept&) = default;
};

struct Accepted {
  static constexpr const char* kName = "Accepted";
  Ballot ballot{};
  Slot slot{};
  friend bool operator==(const Accepted&, const Accepted&) = default;
};

// The refusal of whatever came in `ballot` by an acceptor that promised `promised`.
struct Preempted {
  static constexpr const char* kName = "Preempted";
  Ballot ballot{};
  Ballot promised{};
  friend bool operator==(const Preempted&, const Preempted&) = default;
};

struct Heartbeat {
  static constexpr const char* kName = "Heartbeat";
  Ballot ballot{};
  std::uint64_t round = 0;  // grows within a ballot; reads wait for the acks of one round (R1)
  Slot chosen_prefix{};
  std::map<NodeId, PersistSeq> durable{};  // the highest each node was heard to have (N1)
  friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
};

struct HeartbeatAck {
  static constexpr const char* kName = "HeartbeatAck";
  Ballot ballot{};
  std::uint64_t round = 0;
  Slot chosen_prefix{};  // the follower's own
  friend bool operator==(const HeartbeatAck&, const HeartbeatAck&) = default;
};

// Send me the chosen slots first..last, as many as fit one message.
struct FetchChosen {
  static constexpr const char* kName = "FetchChosen";
  Slot first{};
  Slot last{};
  friend bool operator==(const FetchChosen&, const FetchChosen&) = default;
};

// Consecutive chosen slots; the receiver uses those that extend its chosen prefix. An empty range
// says that the sender cannot give the first slot that was asked for; releases up to 0.3 drop it.
struct ChosenRange {
  static constexpr const char* kName = "ChosenRange";
  std::vector<ChosenEntry> entries{};
  friend bool operator==(const ChosenRange&, const ChosenRange&) = default;
};

// A follower asks its leader at which slot a read that starts now may be served.
struct AskReadIndex {
  static constexpr const char* kName = "AskReadIndex";
  ReadTag read{};
  friend bool operator==(const AskReadIndex&, const AskReadIndex&) = default;
};

// No slot: the asked node does not lead (any more); ask again elsewhere.
struct ReadIndex {
  static constexpr const char* kName = "ReadIndex";
  ReadTag read{};
  std::optional<Slot> slot{};
  friend bool operator==(const ReadIndex&, const ReadIndex&) = default;
};

// The answer to who asks for slots that are forgotten, or for a snapshot that is gone: this one
// stands for them. An empty one says that it is being written; releases without machines on disk
// drop that.
struct SnapshotOffer {
  static constexpr const char* kName = "SnapshotOffer";
  SnapshotInfo snapshot{};
  friend bool operator==(const SnapshotOffer&, const SnapshotOffer&) = default;
};

// Send me its state from byte `offset` on, as much as fits one message.
struct FetchSnapshot {
  static constexpr const char* kName = "FetchSnapshot";
  SnapshotInfo snapshot{};
  std::uint64_t offset = 0;
  friend bool operator==(const FetchSnapshot&, const FetchSnapshot&) = default;
};

// Asks for any snapshot that reaches as far as `lost`, which the sender cannot read [H1]. It
// describes a snapshot that nobody has, so releases before 0.3 offer the one that they have.
FetchSnapshot WishFor(SnapshotInfo lost);
bool IsWish(const FetchSnapshot& message);

struct SnapshotPart {
  static constexpr const char* kName = "SnapshotPart";
  SnapshotInfo snapshot{};
  std::uint64_t offset = 0;
  std::string bytes{};
  friend bool operator==(const SnapshotPart&, const SnapshotPart&) = default;
};

// Everything that the sender's state machine has replied up to this command, in one number
// (reply_checks.h). With index 0 it carries `log` instead, from kComparingLevel on: a further
// alternative of Message would break its visitors.
struct ReplyCheck {
  static constexpr const char* kName = "ReplyCheck";
  CommandIndex index{};
  std::uint32_t replies = 0;
  detail::LogCheck log{};
  friend bool operator==(const ReplyCheck&, const ReplyCheck&) = default;
};

// A leader asks a voter to campaign at once. It has nothing in flight behind `chosen_prefix`.
struct TakeOver {
  static constexpr const char* kName = "TakeOver";
  Ballot ballot{};
  Slot chosen_prefix{};
  friend bool operator==(const TakeOver&, const TakeOver&) = default;
};

// The sender's log shows that the receiver was removed, and that nobody needs it any more.
struct Dismissed {
  static constexpr const char* kName = "Dismissed";
  friend bool operator==(const Dismissed&, const Dismissed&) = default;
};

// The members of the sender's newest configuration, without learners. It is sent on each new link
// once members have changed.
struct MemberList {
  static constexpr const char* kName = "MemberList";
  std::uint64_t version = 0;
  std::vector<NodeId> members{};
  friend bool operator==(const MemberList&, const MemberList&) = default;
};

// In place of a HeartbeatAck: for `lease` after it got that heartbeat, by its own clock, the sender
// promises no higher ballot [L1].
struct ReadLeaseAck {
  static constexpr const char* kName = "ReadLeaseAck";
  HeartbeatAck ack{};
  Duration lease{};
  friend bool operator==(const ReadLeaseAck&, const ReadLeaseAck&) = default;
};

// The sender has stopped leading in `ballot`: what was granted to it binds nobody any more.
struct ReadLeaseEnd {
  static constexpr const char* kName = "ReadLeaseEnd";
  Ballot ballot{};
  friend bool operator==(const ReadLeaseEnd&, const ReadLeaseEnd&) = default;
};

// From SnapshotOffer on only where the log is at kSnapshotLevel, from TakeOver on only at
// kMembersLevel, and from ReadLeaseAck on only to peers that announce read leases: programs
// below a level do not know its messages.
using Message = std::variant<PreVote, PreVoteReply, Prepare, Promise, Accept, Accepted, Preempted,
                             Heartbeat, HeartbeatAck, FetchChosen, ChosenRange, AskReadIndex,
                             ReadIndex, SnapshotOffer, FetchSnapshot, SnapshotPart, ReplyCheck,
                             TakeOver, Dismissed, MemberList, ReadLeaseAck, ReadLeaseEnd>;

[[nodiscard]] inline bool IsAboutReadLeases(const Message& message) {
  return std::holds_alternative<ReadLeaseAck>(message) ||
         std::holds_alternative<ReadLeaseEnd>(message);
}

// Whether a node may send and hear it while its disk may still turn out to be an old copy [N1].
[[nodiscard]] inline bool NeedsNoVote(const Message& message) {
  return std::holds_alternative<Dismissed>(message) || std::holds_alternative<MemberList>(message);
}

// Whether a node whose disk has lost chosen slots takes it in [H1].
[[nodiscard]] inline bool IsOfUseWhileHealing(const Message& message) {
  return NeedsNoVote(message) || std::holds_alternative<FetchChosen>(message) ||
         std::holds_alternative<ChosenRange>(message) ||
         std::holds_alternative<SnapshotOffer>(message) ||
         std::holds_alternative<FetchSnapshot>(message) ||
         std::holds_alternative<SnapshotPart>(message);
}

// A message on its way. `durable` is what the sender's disk holds as it leaves: receivers remember
// the maximum, so that a disk that comes back with less is known for what it is (N1).
struct Envelope {
  NodeId from{};
  NodeId to{};
  PersistSeq durable{};
  Message message{};
  friend bool operator==(const Envelope&, const Envelope&) = default;
};

// What no replica that runs this code would say: a ballot of another node's, slots out of order,
// numbers that no cluster reaches. Dropped on arrival, so that a confused peer crashes nobody.
bool IsWellFormed(NodeId from, const Message& message);

PAXOS_SERIALIZE(PreVote, ballot);
PAXOS_SERIALIZE(PreVoteReply, ballot, promised, answer);
PAXOS_SERIALIZE(Prepare, ballot);
template <class Archive>
void serialize(Archive& ar, Promise& m, unsigned /*version*/) {
  ar& Named("ballot", m.ballot) & Named("prefix", m.chosen_prefix) &
      Named("forgotten", m.forgotten) & Named("accepted", m.accepted);
}
template <class Archive>
void serialize(Archive& ar, Accept& m, unsigned /*version*/) {
  ar& Named("ballot", m.ballot) & Named("slot", m.slot) & Named("prefix", m.chosen_prefix) &
      Named("entry", m.entry);
}
PAXOS_SERIALIZE(Accepted, ballot, slot);
PAXOS_SERIALIZE(Preempted, ballot, promised);
template <class Archive>
void serialize(Archive& ar, Heartbeat& m, unsigned /*version*/) {
  ar& Named("ballot", m.ballot) & Named("round", m.round) & Named("prefix", m.chosen_prefix) &
      Named("durable", m.durable);
}
template <class Archive>
void serialize(Archive& ar, HeartbeatAck& m, unsigned /*version*/) {
  ar& Named("ballot", m.ballot) & Named("round", m.round) & Named("prefix", m.chosen_prefix);
}
PAXOS_SERIALIZE(FetchChosen, first, last);
PAXOS_SERIALIZE(ChosenRange, entries);
PAXOS_SERIALIZE(AskReadIndex, read);
PAXOS_SERIALIZE(ReadIndex, read, slot);
PAXOS_SERIALIZE(SnapshotOffer, snapshot);
PAXOS_SERIALIZE(FetchSnapshot, snapshot, offset);
PAXOS_SERIALIZE(SnapshotPart, snapshot, offset, bytes);
template <class Archive>
void serialize(Archive& ar, ReplyCheck& m, unsigned /*version*/) {
  ar& Named("index", m.index) & Named("replies", m.replies);
  if (m.index == CommandIndex{}) ar& Named("log", m.log);
}
template <class Archive>
void serialize(Archive& ar, TakeOver& m, unsigned /*version*/) {
  ar& Named("ballot", m.ballot) & Named("prefix", m.chosen_prefix);
}
PAXOS_SERIALIZE(Dismissed);
PAXOS_SERIALIZE(MemberList, version, members);
PAXOS_SERIALIZE(ReadLeaseAck, ack, lease);
PAXOS_SERIALIZE(ReadLeaseEnd, ballot);
PAXOS_SERIALIZE(Envelope, from, to, durable, message);

}  // namespace paxos
