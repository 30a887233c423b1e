// The calls of a client that have not ended, with their sequence numbers (rule X1) and alarms.
//
// A call gets its sequence number when it is sent for the first time, and keeps it. A call may wait
// for days, and must not hold up the others. So a command may name waiting calls in `unanswered`.
// Its `answered_below` is then the lowest number of the other calls that have no final answer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "paxos/session/client/small_set.h"
#include "paxos/session/client_calls.h"
#include "paxos/time.h"

namespace paxos {

// `Call` is a ClientCall, or has the same stage, times and seq().
template <class Call>
class BasicCallTable {
 public:
  CallId NextId() { return ++last_id_; }
  void Add(CallId id, Call call);
  [[nodiscard]] Call* Find(CallId id);
  [[nodiscard]] bool Contains(CallId id) const { return calls_.contains(id); }
  void Remove(CallId id);
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  [[nodiscard]] std::map<CallId, Call>& all() { return calls_; }

  // ---- stages. Indexed: change them only here.
  void SetStage(CallId id, CallStage stage, Instant act_at = kNever);
  void SetDeadline(CallId id, Instant deadline);
  // The lowest that is ready; held ones in order of their coming.
  [[nodiscard]] std::optional<CallId> FirstReady() const;
  [[nodiscard]] std::optional<CallId> FirstHeld() const;
  // The connection is lost: what was sent must be sent again. So must a wait that rests because
  // nobody watched it: the next server may have room, or its reply.
  void SendAllAgain();
  // It is left because a server took too long.
  void NoteTimeouts();

  // ---- sequence numbers
  // A new session: seqs from `first_seq` on. No call of an earlier session may be left.
  void Restart(std::uint64_t first_seq);
  std::uint64_t TakeSeq();
  // The server said so; for as long as its final answer has not come.
  void NoteWaiting(std::uint64_t seq);
  [[nodiscard]] std::uint64_t next_seq() const { return next_seq_; }
  // The lowest seq of a call that has no final answer and is not known to wait.
  [[nodiscard]] std::uint64_t answered_below() const;
  [[nodiscard]] bool HasWaits() const { return !waiting_.empty(); }
  // What the command `seq` says of the calls before it. Many waits are named only when the servers'
  // window of `window` calls has to move on: a low `answered_below` names none, and drops nothing.
  struct Answered {
    std::uint64_t answered_below = 0;
    std::vector<std::uint64_t> unanswered{};  // but these
  };
  Answered TakeAnswered(std::uint64_t seq, std::uint64_t window);
  // The servers' window is not where this side thinks.
  void TellAnsweredAgain() { must_tell_ = true; }

  // ---- alarms
  // A call whose act_at or deadline has come.
  [[nodiscard]] std::optional<CallId> FirstDue(Instant now) const;
  [[nodiscard]] Instant next_alarm() const;

 private:
  void Index(CallId id, const Call& call);
  void Unindex(CallId id, const Call& call);
  static Instant AlarmOf(const Call& call);

  CallId last_id_{};
  std::map<CallId, Call> calls_;
  SmallSet<CallId> ready_;
  SmallSet<CallId> held_;
  SmallSet<std::pair<Instant, CallId>> alarms_;
  std::uint64_t next_seq_ = 1;
  SmallSet<std::uint64_t> pending_;  // without a final answer, and not known to wait
  std::set<std::uint64_t> waiting_;
  std::uint64_t told_below_ = 0;  // the last `answered_below` that named every wait
  bool must_tell_ = false;        // it did not arrive
};

using CallTable = BasicCallTable<ClientCall>;

// ---- how it is kept -------------------------------------------------------------------------

template <class Call>
void BasicCallTable<Call>::Add(CallId id, Call call) {
  const auto [added, is_new] = calls_.emplace(id, std::move(call));
  PAXOS_CHECK("CLIENT", is_new, id);
  Index(id, added->second);
}

template <class Call>
Call* BasicCallTable<Call>::Find(CallId id) {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : &found->second;
}

template <class Call>
void BasicCallTable<Call>::Remove(CallId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Unindex(id, found->second);
  pending_.Erase(found->second.seq());
  if (!waiting_.empty()) waiting_.erase(found->second.seq());
  calls_.erase(found);
}

template <class Call>
void BasicCallTable<Call>::SetStage(CallId id, CallStage stage, Instant act_at) {
  Call& call = calls_.at(id);
  Unindex(id, call);
  call.stage = stage;
  call.act_at = act_at;
  Index(id, call);
}

template <class Call>
void BasicCallTable<Call>::SetDeadline(CallId id, Instant deadline) {
  Call& call = calls_.at(id);
  Unindex(id, call);
  call.deadline = deadline;
  Index(id, call);
}

template <class Call>
std::optional<CallId> BasicCallTable<Call>::FirstReady() const {
  return ready_.least();
}

template <class Call>
std::optional<CallId> BasicCallTable<Call>::FirstHeld() const {
  return held_.least();
}

template <class Call>
void BasicCallTable<Call>::SendAllAgain() {
  for (auto& [id, call] : calls_) {
    const bool is_sent = call.stage == CallStage::kSent || call.stage == CallStage::kWaiting;
    const bool rests_unwatched = call.stage == CallStage::kResting && call.is_unwatched;
    if (is_sent || rests_unwatched) SetStage(id, CallStage::kReady);
  }
}

template <class Call>
void BasicCallTable<Call>::NoteTimeouts() {
  for (auto& [id, call] : calls_) {
    if (call.stage == CallStage::kSent) ++call.timeouts;
  }
}

template <class Call>
void BasicCallTable<Call>::Restart(std::uint64_t first_seq) {
  PAXOS_CHECK("X1", pending_.empty() && waiting_.empty(), pending_.least(), waiting_);
  next_seq_ = first_seq;
  told_below_ = 0;
  must_tell_ = false;
}

template <class Call>
std::uint64_t BasicCallTable<Call>::TakeSeq() {
  pending_.Insert(next_seq_);
  return next_seq_++;
}

template <class Call>
void BasicCallTable<Call>::NoteWaiting(std::uint64_t seq) {
  if (pending_.Erase(seq)) waiting_.insert(seq);
}

template <class Call>
typename BasicCallTable<Call>::Answered BasicCallTable<Call>::TakeAnswered(std::uint64_t seq,
                                                                           std::uint64_t window) {
  constexpr std::size_t kFewWaits = 8;
  const std::uint64_t below = answered_below();
  const bool has_room = seq < told_below_ + window / 2 && !must_tell_;
  if (waiting_.size() > kFewWaits && has_room) return {std::min(*waiting_.begin(), below), {}};
  told_below_ = below;
  must_tell_ = false;
  return {below, {waiting_.begin(), waiting_.lower_bound(below)}};
}

template <class Call>
std::uint64_t BasicCallTable<Call>::answered_below() const {
  return pending_.least().value_or(next_seq_);
}

template <class Call>
std::optional<CallId> BasicCallTable<Call>::FirstDue(Instant now) const {
  if (alarms_.empty() || alarms_.least()->first > now) return std::nullopt;
  return alarms_.least()->second;
}

template <class Call>
Instant BasicCallTable<Call>::next_alarm() const {
  return alarms_.empty() ? kNever : alarms_.least()->first;
}

template <class Call>
void BasicCallTable<Call>::Index(CallId id, const Call& call) {
  if (call.stage == CallStage::kReady) ready_.Insert(id);
  if (call.stage == CallStage::kHeld) held_.Insert(id);
  if (AlarmOf(call) != kNever) alarms_.Insert({AlarmOf(call), id});
}

template <class Call>
void BasicCallTable<Call>::Unindex(CallId id, const Call& call) {
  if (call.stage == CallStage::kReady) ready_.Erase(id);
  if (call.stage == CallStage::kHeld) held_.Erase(id);
  if (AlarmOf(call) != kNever) alarms_.Erase({AlarmOf(call), id});
}

template <class Call>
Instant BasicCallTable<Call>::AlarmOf(const Call& call) {
  return std::min(call.act_at, call.deadline);
}

}  // namespace paxos
