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
template <class Call, class Map = std::map<CallId, Call>>
class BasicCallTable {
 public:
  CallId NextId() { return ++last_id_; }
  void Add(CallId id, Call&& call);
  void Add(CallId id, const Call& call) { Add(id, Call(call)); }
  [[nodiscard]] Call* Find(CallId id);
  [[nodiscard]] bool Contains(CallId id) const { return calls_.contains(id); }
  void Remove(CallId id);
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  [[nodiscard]] Map& all() { return calls_; }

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
  // A call in the stage kSent counts with `bytes` until it leaves that stage.
  void CountAsSent(CallId id, std::size_t bytes) { sent_bytes_ += counted_[id] = bytes; }
  [[nodiscard]] std::size_t sent_bytes() const { return sent_bytes_; }
  // How many calls are in the stages kSent and kWaiting.
  [[nodiscard]] std::size_t sent_calls() const { return sent_calls_; }
  [[nodiscard]] std::size_t waiting_calls() const { return waiting_calls_; }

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
  // The first act_at.
  [[nodiscard]] Instant next_stage_alarm() const {
    return stage_alarms_.least().value_or(Alarm{kNever, CallId{}}).first;
  }

 private:
  using Alarm = std::pair<Instant, CallId>;

  Call& At(CallId id);
  void Index(CallId id, const Call& call);
  void Unindex(CallId id, const Call& call);
  void Uncount(CallId id) {
    if (const auto counted = counted_.extract(id)) sent_bytes_ -= counted.mapped();
  }
  [[nodiscard]] Alarm FirstAlarm() const;

  CallId last_id_{};
  Map calls_;
  SmallSet<CallId> ready_;
  SmallSet<CallId> held_;
  // Apart, since each kind comes in ascending order.
  SmallSet<Alarm> stage_alarms_;
  SmallSet<Alarm> deadlines_;
  std::map<CallId, std::size_t> counted_;
  std::size_t sent_bytes_ = 0;
  std::size_t sent_calls_ = 0;
  std::size_t waiting_calls_ = 0;
  std::uint64_t next_seq_ = 1;
  SmallSet<std::uint64_t> pending_;  // without a final answer, and not known to wait
  std::set<std::uint64_t> waiting_;
  std::uint64_t told_below_ = 0;  // the last `answered_below` that named every wait
  bool must_tell_ = false;        // it did not arrive
};

using CallTable = BasicCallTable<ClientCall>;

// ---- how it is kept -------------------------------------------------------------------------

template <class Call, class Map>
void BasicCallTable<Call, Map>::Add(CallId id, Call&& call) {
  const std::size_t before = size();
  const Call& added = calls_.try_emplace(calls_.end(), id, std::move(call))->second;
  PAXOS_CHECK("CLIENT", size() > before, id);
  Index(id, added);
  if (added.deadline != kNever) deadlines_.Insert({added.deadline, id});
}

template <class Call, class Map>
Call& BasicCallTable<Call, Map>::At(CallId id) {
  Call* const call = Find(id);
  PAXOS_CHECK("CLIENT", call != nullptr, id);
  return *call;
}

template <class Call, class Map>
Call* BasicCallTable<Call, Map>::Find(CallId id) {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : &found->second;
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::Remove(CallId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Unindex(id, found->second);
  if (sent_bytes_ > 0) Uncount(id);
  if (found->second.deadline != kNever) deadlines_.Erase({found->second.deadline, id});
  pending_.Erase(found->second.seq());
  if (!waiting_.empty()) waiting_.erase(found->second.seq());
  calls_.erase(found);
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::SetStage(CallId id, CallStage stage, Instant act_at) {
  Call& call = At(id);
  Unindex(id, call);
  if (sent_bytes_ > 0 && stage != CallStage::kSent) Uncount(id);
  call.stage = stage;
  call.act_at = act_at;
  Index(id, call);
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::SetDeadline(CallId id, Instant deadline) {
  Call& call = At(id);
  if (call.deadline != kNever) deadlines_.Erase({call.deadline, id});
  call.deadline = deadline;
  if (deadline != kNever) deadlines_.Insert({deadline, id});
}

template <class Call, class Map>
std::optional<CallId> BasicCallTable<Call, Map>::FirstReady() const {
  return ready_.least();
}

template <class Call, class Map>
std::optional<CallId> BasicCallTable<Call, Map>::FirstHeld() const {
  return held_.least();
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::SendAllAgain() {
  for (auto& [id, call] : calls_) {
    const bool is_sent = call.stage == CallStage::kSent || call.stage == CallStage::kWaiting;
    const bool rests_unwatched = call.stage == CallStage::kResting && call.is_unwatched;
    if (is_sent || rests_unwatched) SetStage(id, CallStage::kReady);
  }
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::NoteTimeouts() {
  for (auto& [id, call] : calls_) {
    if (call.stage == CallStage::kSent) ++call.timeouts;
  }
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::Restart(std::uint64_t first_seq) {
  PAXOS_CHECK("X1", pending_.empty() && waiting_.empty(), pending_.least(), waiting_);
  next_seq_ = first_seq;
  told_below_ = 0;
  must_tell_ = false;
}

template <class Call, class Map>
std::uint64_t BasicCallTable<Call, Map>::TakeSeq() {
  pending_.Insert(next_seq_);
  return next_seq_++;
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::NoteWaiting(std::uint64_t seq) {
  if (pending_.Erase(seq)) waiting_.insert(seq);
}

template <class Call, class Map>
typename BasicCallTable<Call, Map>::Answered BasicCallTable<Call, Map>::TakeAnswered(
    std::uint64_t seq, std::uint64_t window) {
  constexpr std::size_t kFewWaits = 8;
  const std::uint64_t below = answered_below();
  const bool has_room = seq < told_below_ + window / 2 && !must_tell_;
  if (waiting_.size() > kFewWaits && has_room) return {std::min(*waiting_.begin(), below), {}};
  told_below_ = below;
  must_tell_ = false;
  return {below, {waiting_.begin(), waiting_.lower_bound(below)}};
}

template <class Call, class Map>
std::uint64_t BasicCallTable<Call, Map>::answered_below() const {
  return pending_.least().value_or(next_seq_);
}

template <class Call, class Map>
std::optional<CallId> BasicCallTable<Call, Map>::FirstDue(Instant now) const {
  const auto [at, id] = FirstAlarm();
  return at == kNever || at > now ? std::nullopt : std::optional(id);
}

template <class Call, class Map>
Instant BasicCallTable<Call, Map>::next_alarm() const {
  return FirstAlarm().first;
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::Index(CallId id, const Call& call) {
  if (call.stage == CallStage::kReady) ready_.Insert(id);
  if (call.stage == CallStage::kHeld) held_.Insert(id);
  if (call.stage == CallStage::kSent) ++sent_calls_;
  if (call.stage == CallStage::kWaiting) ++waiting_calls_;
  if (call.act_at != kNever) stage_alarms_.Insert({call.act_at, id});
}

template <class Call, class Map>
void BasicCallTable<Call, Map>::Unindex(CallId id, const Call& call) {
  if (call.stage == CallStage::kReady) ready_.Erase(id);
  if (call.stage == CallStage::kHeld) held_.Erase(id);
  if (call.stage == CallStage::kSent) --sent_calls_;
  if (call.stage == CallStage::kWaiting) --waiting_calls_;
  if (call.act_at != kNever) stage_alarms_.Erase({call.act_at, id});
}

template <class Call, class Map>
typename BasicCallTable<Call, Map>::Alarm BasicCallTable<Call, Map>::FirstAlarm() const {
  const Alarm none{kNever, CallId{}};
  return std::min(stage_alarms_.least().value_or(none), deadlines_.least().value_or(none));
}

}  // namespace paxos
