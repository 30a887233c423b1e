// Gives the ApplyScheduler of one process a simulated executor, and judges its slices, questions
// and backlog. Slices take time only with a SlowMachine, or in a Stall.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "paxos/dispatch/dispatcher.h"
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
  // With a SlowMachine, its thread goes away after each so many turns without a slice. 0: never.
  std::uint64_t turns_per_absence = 0;
  MachineJudge* plain = nullptr;  // null: nothing is compared with the chosen log
};

class JudgedScheduler final : private paxos::detail::QuestionObserver {
 public:
  // The dispatcher's machine reports to `slices`. All references must outlive it. `on_asked` is
  // told each question that the scheduler takes over.
  JudgedScheduler(service::detail::Dispatcher& dispatcher, NodeId self, SliceJudge& slices,
                  const Slicing& slicing, std::function<void(const Asker&)> on_asked);

  void Start();
  void PaceBy(SlowMachine& pace) { pace_ = &pace; }
  // The next slice with such work lasts so long. Only for kWorksAtStart.
  void Stall(SliceWork work, Duration lasts) { stalls_[work] = lasts; }

  // The dispatcher's Drain and EndTurn.
  void Turn(Instant now);
  [[nodiscard]] Instant next_wakeup() const { return due_; }
  void OnDisconnect(ConnectionId connection) { questions_.OnDisconnect(connection); }
  // Whose question the machine was given last.
  [[nodiscard]] const Asker& asker() const { return asker_; }

 private:
  void OnAdmission(ConnectionId connection, std::size_t bytes, bool is_admitted) override;
  void OnAsked(const Asker& asker, std::size_t bytes) override;
  void OnRuns(const Asker& asker) override { questions_.OnRuns(asker_ = asker); }
  void OnTold(const Asker& to, const SessionAnswer& answer) override {
    questions_.OnTold(to, answer);
  }

  void Drain();
  void Begin(std::function<void()> slice, std::function<void()> then);
  void GoAway();
  bool IsSliceOver();
  bool EndIfDue();
  [[nodiscard]] SliceJudge::Waiting WhatWaits() const;
  [[nodiscard]] std::optional<Duration> TimeInQuestions() const;
  void JudgeTurn();

  service::detail::Dispatcher& dispatcher_;
  SessionServer& server_ = dispatcher_.sessions();
  paxos::detail::ApplyScheduler& real_ = dispatcher_.scheduler();
  const SessionTable& table_ = server_.sessions();
  const NodeId self_;
  const Slicing slicing_;
  SliceJudge& slices_;
  QuestionJudge questions_{self_};
  const std::function<void(const Asker&)> on_asked_;
  Asker asker_;
  std::optional<BacklogJudge> backlog_;
  SlowMachine* pace_ = nullptr;
  std::map<SliceWork, Duration> stalls_;
  Instant now_{};
  std::uint64_t reads_ = 0;  // in this turn
  std::uint64_t free_turns_ = 0;
  // ---- the running slice, or the absence of the thread
  bool is_away_ = false;
  std::function<void()> work_;
  std::function<void()> then_;
  Instant due_ = kNever;
};

}  // namespace paxos::sim::detail
