// The one owner of a service's state machine and its session table. It works through the backlog
// and the questions in *slices*, which an *executor* runs, so that one long call, question, commit
// or snapshot delays only those who wait for the machine (docs/internals/architecture.md#threads).
//
//   loop       ... Drain  EndTurn | Drain EndTurn | Drain EndTurn | then  Drain  EndTurn | ...
//   executor                      | slice ....................... |                      | slice
//
// During a slice TryAccess gives nothing, so the machine needs no lock. The loop goes on voting and
// leading, renews sessions, and tells waiting clients why they wait. Slices of commands and slices
// of questions alternate. A restore runs on the loop, between slices.
#pragma once

#include <atomic>
#include <exception>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "paxos/session/living_sessions.h"
#include "paxos/session/questions.h"
#include "paxos/session/server.h"
#include "quorate/machine.h"

namespace paxos::detail {

// What the simulator's judges see of the questions. It must not call the scheduler.
class QuestionObserver {
 public:
  virtual ~QuestionObserver() = default;
  virtual void OnAdmission(ConnectionId connection, std::size_t bytes, bool is_admitted) = 0;
  virtual void OnAsked(const Asker& asker, std::size_t bytes) = 0;
  virtual void OnRuns(const Asker& asker) = 0;  // in a slice
  virtual void OnTold(const Asker& to, const SessionAnswer& answer) = 0;
};

class ApplyScheduler final : private MachineOwner {
 public:
  // It must not call the scheduler. See BusyNoticeIn for what request 0 is told.
  using Tell = std::function<void(const Asker& to, SessionAnswer answer)>;
  // Runs `slice` anywhere, and after it `then` on the loop, before a turn ends. Whatever the
  // machine has thrown comes out of `then`, and the machine is never handed out again.
  using Executor = std::function<void(std::function<void()> slice, std::function<void()> then)>;
  // Valid until the next Drain or EndTurn.
  struct Access {
    ServiceMachine& machine;
    const SessionTable& sessions;
  };

  // `calls` and its `machine` must outlive it. `stall_max` is the option machine_stall_max.
  ApplyScheduler(SessionServer& calls, ServiceMachine& machine, Duration stall_max, Tell tell)
      : calls_(calls), machine_(machine), stall_max_(stall_max), tell_(std::move(tell)) {}
  ApplyScheduler(const ApplyScheduler&) = delete;
  ApplyScheduler& operator=(const ApplyScheduler&) = delete;

  // After the replay. A slice asks `is_over` before each command and question, as in Node::SliceBy.
  void Start(std::function<bool(Instant begun)> is_over);
  // Without an executor, slices run inside Drain.
  void RunOn(Executor executor) { executor_ = std::move(executor); }
  // The executor serves other machines too, so the wait for it is no stall of this one.
  void ExcuseWaits() { excuses_waits_ = true; }
  // Before Start. Each question counts with `ballast` more bytes, so that a few reach the bounds.
  void ObserveBy(QuestionObserver& observer, std::size_t ballast);

  // ---- each turn. Between these two the machine is free, unless an earlier slice still runs.
  void Drain(Instant now);
  void EndTurn();
  [[nodiscard]] Instant next_wakeup() const;

  // ---- between turns, for a machine that keeps to one thread
  // That thread is held up by other work, and the turns go on without it. It is as if a slice ran.
  // Any thread may call it, but not during a slice.
  void OnThreadAway(Instant now);
  void OnThreadBack();

  // After the last turn and slice: what the machine has thrown, even if no turn has seen it.
  [[nodiscard]] std::exception_ptr thrown() const { return slice_.thrown; }

  [[nodiscard]] std::optional<Access> TryAccess() const {
    return is_busy_ ? std::nullopt : std::optional(Access{machine_, calls_.sessions()});
  }
  // ServiceMachine::NeedsUsers at the log's levels. None: they have risen during this slice.
  [[nodiscard]] std::optional<bool> NeedsUsers() const;
  // As SessionTable::nonce, but also during a slice, and while the Open is in the backlog.
  // A keep-alive must not wait for the machine [T1]. The session may have ended meanwhile.
  [[nodiscard]] std::optional<Nonce> NonceOf(SessionId session) const;

  // Before a question becomes a read. During a slice reads pile up, and would take the room of
  // keep-alives. False: refuse it.
  bool Admit(ConnectionId connection, std::size_t bytes);
  // From the `look` of a read. `answer(machine, levels)` runs in a slice, and holds about `bytes`.
  void Ask(const Asker& asker, std::size_t bytes, auto answer) {
    bytes += ballast_;
    if (observer_ != nullptr) observer_->OnAsked(asker, bytes);
    auto work = [this, asker, answer = std::move(answer)] {
      if (observer_ != nullptr) observer_->OnRuns(asker);
      return answer(machine_, LevelsOfState(slice_.levels));
    };
    if (!questions_.Add(calls_.time_of_input(), asker, bytes, std::move(work)))
      tell_(asker, RetryReason::kOverloaded);
  }
  void OnDisconnect(ConnectionId connection) { questions_.Drop(connection); }
  // Its call was refused for overload. It is told what is slow, as if the call waited here.
  void OnPushedBack(ConnectionId connection) { pushed_back_.insert(connection); }

 private:
  // The running slice, or the last one. Its work is questions, these slots, or one step.
  struct Slice {
    Instant since{};
    Levels levels{};
    bool needs_users = false;
    bool answers_questions = false;
    std::vector<Delivery> slots{};
    std::optional<StateStep> step{};
    // ---- written by the executor, and read on the loop only afterwards
    std::vector<Applied> applied{};
    std::optional<Saved> saved{};
    std::exception_ptr thrown{};
  };

  [[nodiscard]] Duration TimeInQuestions(Instant now) const override;
  [[nodiscard]] Instant busy_since() const override { return is_busy_ ? slice_.since : kNever; }
  Applied* TakeApplied() override {
    return taken_ < slice_.applied.size() ? &slice_.applied[taken_++] : nullptr;
  }
  std::optional<Saved> TakeSaved() override { return std::exchange(slice_.saved, std::nullopt); }

  [[nodiscard]] const Levels& levels() const { return node_.replica().learner().position().levels; }
  [[nodiscard]] Levels LevelsOfState(Levels of_log) const;
  void MeasureLastSlice();
  void TickAtNewLevel();
  [[nodiscard]] bool MayBeginSlice() const;
  [[nodiscard]] bool HasBacklog() const;
  void ChooseWork();
  bool BeginSlice();
  void NoteMachine();
  void GiveUpMachine();
  [[nodiscard]] bool IsAnswering() const { return slice_.answers_questions && !is_away_; }
  void RunSlice() noexcept;
  void EndSlice();
  void Watch();
  void HandOver();
  void ConfirmRenewals();
  void TellWhoWaits();
  [[nodiscard]] std::string WhatIsSlow(ConnectionId connection) const;

  SessionServer& calls_;
  Node& node_ = calls_.node();
  ServiceMachine& machine_;
  const Duration stall_max_;
  Tell tell_;
  QuestionObserver* observer_ = nullptr;
  std::size_t ballast_ = 0;
  std::optional<ApplyParts> parts_;  // from Start on
  std::function<bool(Instant)> is_over_;
  Executor executor_;
  Instant now_{};
  bool is_busy_ = false;
  bool is_away_ = false;  // it is busy without a slice
  bool excuses_waits_ = false;
  std::atomic<bool> is_queued_ = false;  // the slice waits, and is excused
  Instant stalls_since_{};
  Slice slice_;
  std::size_t taken_ = 0;  // how many of the slice's results the node has taken in
  Questions questions_;
  std::optional<Duration> last_slice_ = Duration{};  // none: it is not measured yet
  Duration in_questions_{};                          // all measured slices of questions together
  Instant switch_at_{};
  Instant next_notice_{};
  Instant next_foresight_{};
  Instant next_level_tick_{};
  std::set<ConnectionId> pushed_back_;  // since the last notice
  LivingSessions living_;
  Slot foreseen_;
};

}  // namespace paxos::detail
