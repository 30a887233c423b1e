// The shipped ApplyScheduler of one process, with a simulated executor, and with the judges of its
// slices, questions and backlog. Slices take time only with a SlowMachine, or in a Stall.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "paxos/session/apply_scheduler.h"
#include "sim/machine/backlog_judge.h"
#include "sim/machine/question_judge.h"
#include "sim/machine/slice_judge.h"
#include "sim/world/slow_machine.h"

namespace paxos::sim::detail {

// When the work of a slice happens. Work at the start shows what is done too early, such as a
// commit [K2]. Work at the end shows what the loop has changed under the slice.
enum class SliceMode : std::uint8_t { kInline, kWorksAtStart, kWorksAtEnd };

struct Slicing {
  SliceMode mode = SliceMode::kWorksAtEnd;
  // Each question is said to hold so many more bytes, so that a few reach the bounds.
  std::size_t question_ballast = 0;
  std::uint64_t reads_per_turn = UINT64_MAX;
  MachineJudge* plain = nullptr;  // null: nothing is compared with the chosen log
};

class JudgedScheduler {
 public:
  using Scheduler = paxos::detail::ApplyScheduler;

  // `machine` reports to `slices`. All references must outlive it.
  JudgedScheduler(SessionServer& server, ServiceMachine& machine, SliceJudge& slices,
                  const SessionServerOptions& options, const Slicing& slicing,
                  Scheduler::Tell tell);

  [[nodiscard]] Scheduler& real() { return real_; }
  void Start();
  void PaceBy(SlowMachine& pace) { pace_ = &pace; }
  // The next slice with such work lasts so long. Only for kWorksAtStart.
  void Stall(SliceWork work, Duration lasts) { stalls_[work] = lasts; }

  // `between` runs between the scheduler's Drain and its EndTurn.
  void Turn(Instant now, const std::function<void()>& between);
  [[nodiscard]] Instant next_wakeup() const { return std::min(due_, real_.next_wakeup()); }

  bool Admit(ConnectionId connection, std::size_t bytes);
  bool AdmitQuestion(ConnectionId connection, const std::string& question) {
    return Admit(connection, question.size() + slicing_.question_ballast);
  }
  void Ask(const Asker& asker, const std::string& question);
  void OnDisconnect(ConnectionId connection);

 private:
  void Drain();
  void Begin(std::function<void()> slice, std::function<void()> then);
  bool IsSliceOver();
  bool EndIfDue();
  [[nodiscard]] SliceJudge::Waiting WhatWaits() const;
  [[nodiscard]] std::optional<Duration> TimeInQuestions() const;
  void JudgeTurn();

  SessionServer& server_;
  const SessionTable& table_ = server_.sessions();
  const NodeId self_;
  const Slicing slicing_;
  SliceJudge& slices_;
  QuestionJudge questions_{self_};
  Scheduler real_;
  std::optional<BacklogJudge> backlog_;
  SlowMachine* pace_ = nullptr;
  std::map<SliceWork, Duration> stalls_;
  Instant now_{};
  std::uint64_t reads_ = 0;  // in this turn
  // ---- the running slice
  std::function<void()> work_;
  std::function<void()> then_;
  Instant due_ = kNever;
};

}  // namespace paxos::sim::detail
