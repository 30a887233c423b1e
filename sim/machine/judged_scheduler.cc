#include "sim/machine/judged_scheduler.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/state_digests.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

JudgedScheduler::JudgedScheduler(service::detail::Dispatcher& dispatcher, NodeId self,
                                 SliceJudge& slices, const Slicing& slicing,
                                 std::function<void(const Asker&)> on_asked)
    : dispatcher_(dispatcher),
      self_(self),
      slicing_(slicing),
      slices_(slices),
      on_asked_(std::move(on_asked)) {
  real_.ObserveBy(*this, slicing.question_ballast);
  if (slicing.plain != nullptr) backlog_.emplace(server_, real_, slicing.plain->chosen());
  if (slicing.mode != SliceMode::kInline)
    real_.RunOn(std::bind_front(&JudgedScheduler::Begin, this));
  server_.node().SliceBy([this](Instant /*turn*/) { return ++reads_ > slicing_.reads_per_turn; });
}

void JudgedScheduler::Start() {
  real_.Start([this](Instant /*begun*/) { return IsSliceOver(); });
  slices_.OnStarted(server_.node());
}

void JudgedScheduler::OnAdmission(ConnectionId connection, std::size_t bytes, bool is_admitted) {
  const bool has_room = !slices_.since() || questions_.Admits(connection, bytes);
  PAXOS_CHECK("INV-40", is_admitted == has_room, self_, connection, has_room);
}

void JudgedScheduler::OnAsked(const Asker& asker, std::size_t bytes) {
  on_asked_(asker);
  questions_.OnAsked(asker, bytes, slices_.since().has_value());
}

void JudgedScheduler::Turn(Instant now) {
  now_ = now;
  reads_ = 0;
  EndIfDue();
  due_ = std::max<Instant>(due_, now + microseconds{50});  // its clock may be fast
  do {
    Drain();
    if (backlog_) backlog_->OnDrained(now, TimeInQuestions());
    dispatcher_.EndTurn(now);
  } while (EndIfDue());
  if (server_.node().failed()) return;
  JudgeTurn();
  if (pace_ != nullptr && !then_ && ++free_turns_ == slicing_.turns_per_absence) GoAway();
}

void JudgedScheduler::GoAway() {
  free_turns_ = 0;
  slices_.OnBegin(now_, {});
  real_.OnThreadAway(now_);
  if (backlog_) backlog_->OnSliceBegin(table_);
  if (slicing_.plain != nullptr) slicing_.plain->Hit(MachineMark::kThreadAway);
  is_away_ = true;
  then_ = [this] { real_.OnThreadBack(); };
  due_ = now_ + pace_->BeginLoan();
}

void JudgedScheduler::Drain() {
  if (slicing_.mode != SliceMode::kInline || is_away_) return dispatcher_.Drain(now_);
  if (pace_ != nullptr) pace_->BeginInlineSlice();
  slices_.Work([this] { dispatcher_.Drain(now_); });
  questions_.OnSliceEnd();
}

void JudgedScheduler::Begin(std::function<void()> slice, std::function<void()> then) {
  slices_.OnBegin(now_, WhatWaits());
  if (backlog_) backlog_->OnSliceBegin(table_);
  work_ = std::move(slice);
  then_ = std::move(then);
  due_ = now_ + (pace_ != nullptr ? pace_->BeginLoan() : Duration{});
  if (slicing_.mode != SliceMode::kWorksAtStart) return;
  slices_.Work(std::exchange(work_, {}));
  due_ += std::exchange(stalls_[slices_.work()], {});
}

// Without a pace, a slice ends only where the cluster compares the nodes' states.
bool JudgedScheduler::IsSliceOver() {
  const std::optional<ApplyContext>& last = slices_.last_command();
  if (pace_ != nullptr ? pace_->IsLoanUsedUp() : last && StateDigests::IsCompared(last->index))
    return true;
  slices_.OnAllowed();
  return false;
}

bool JudgedScheduler::EndIfDue() {
  if (!then_ || (pace_ != nullptr ? !pace_->IsLoanDue() : now_ < due_)) return false;
  if (work_) slices_.Work(std::exchange(work_, {}));
  if (std::exchange(is_away_, false))
    slices_.EndAbsence(std::exchange(then_, {}));
  else
    slices_.End(now_, std::exchange(then_, {}));
  questions_.OnSliceEnd();
  due_ = kNever;
  return true;
}

SliceJudge::Waiting JudgedScheduler::WhatWaits() const {
  const Replica& replica = server_.node().replica();
  return {.commands = server_.node().applied() < replica.learner().delivered() &&
                      !replica.IsPausingMachine(),
          .questions = questions_.IsAnyWaiting()};
}

// What a slice is for shows only in its work.
std::optional<Duration> JudgedScheduler::TimeInQuestions() const {
  if (slicing_.mode == SliceMode::kInline || work_) return std::nullopt;
  const bool is_answering = !is_away_ && slices_.work() == SliceWork::kQuestions;
  return slices_.in_questions() +
         (is_answering ? now_ - slices_.since().value_or(now_) : Duration{});
}

// Heartbeats would hide a wake-up that is missing.
void JudgedScheduler::JudgeTurn() {
  slices_.OnTurnEnd(real_);
  const Instant wakeup = std::min(real_.next_wakeup(), server_.node().next_wakeup());
  questions_.OnTurnEnd(now_, server_, slices_.since(), wakeup);
  if (slices_.since() || wakeup <= now_ || server_.node().replica().IsPausingMachine()) return;
  const SliceJudge::Waiting waiting = WhatWaits();
  PAXOS_CHECK("INV-40", !waiting.commands && !waiting.questions,
              Verbatim{"the machine rests while work waits"}, self_, waiting.commands);
  if (backlog_) backlog_->OnIdle();
}

}  // namespace paxos::sim::detail
