// Linearizable reads, asked here or by followers (R1).
#include <utility>

#include "paxos/core/replica.h"

namespace paxos {

// ---- reads ----------------------------------------------------------------------------------

bool Replica::MayServeReads() const {
  const Leading* leading = proposer_.leading();
  const Slot prefix = learner_.prefix();
  return prefix >= leading->last_recovered && proposer_.IsPreparedFor(prefix.next());  // [R1] [M1]
}

void Replica::AnswerReads() {
  if (!IsLeading()) return;
  const Slot prefix = learner_.prefix();
  const bool may_serve = MayServeReads();
  for (const ReadAsked& read : reads_.TakeConfirmed(voters(), may_serve)) AnswerRead(read, prefix);
}

void Replica::AnswerRead(const ReadAsked& read, Slot slot) {
  if (read.by == options_.self)
    output_.done.push_back(ReadReady{read.tag.id, slot});
  else
    Send(read.by, ReadIndex{read.tag, slot});
}

void Replica::RefuseRead(const ReadAsked& read, Refusal why) {
  if (read.by == options_.self)
    RefuseOwnRead(read.tag.id, why);
  else
    Send(read.by, ReadIndex{read.tag, std::nullopt});
}

void Replica::RefuseOwnRead(ReadId id, Refusal why) {
  output_.done.push_back(ReadRefused{id, why, leader_hint()});
}

void Replica::On(NodeId from, const AskReadIndex& message) {
  const ReadAsked read{from, message.read};
  if (!IsLeading()) return RefuseRead(read, Refusal::kNotLeader);
  if (const auto refusal = reads_.Ask(read)) RefuseRead(read, *refusal);
}

void Replica::On(NodeId from, const ReadIndex& message) {
  const auto [life, id] = message.read;
  if (life != options_.life) return;  // asked by an earlier life of this node
  if (!message.slot) {
    if (follower_reads_.Forget(id)) RefuseOwnRead(id, Refusal::kNotLeader);
    return;
  }
  if (*message.slot > learner_.prefix()) TakePostponedMark();  // or it would fetch what it has
  if (is_removed_ || !follower_reads_.OnAnswer(id, *message.slot)) return;
  if (*message.slot > learner_.prefix() && !IsLeading()) catch_up_.Want(*message.slot, from);
  SettleFollowerReads();
}

void Replica::SettleFollowerReads() {
  for (const ReadReady& read : follower_reads_.TakeReady(learner_.delivered()))
    output_.done.push_back(read);
}

}  // namespace paxos
