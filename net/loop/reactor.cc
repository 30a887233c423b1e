#include "net/loop/reactor.h"

#include <utility>

#include "net/loop/loop.h"

namespace paxos::net::detail {

void Reactor::Step() { errands_.empty() ? WaitAndRunTurn() : RunErrands(); }

void Reactor::WaitAndRunTurn() {
  if (io_.stopped()) io_.restart();  // only a stop of the turns ends them
  if (turns_.PrepareToSleep()) io_.run_one();
  inbox_->Awake();
  turns_.RunTurn();
}

void Reactor::RunErrands() {
  while (!errands_.empty() && !turns_.is_stopped()) {
    StartStandby();
    const std::function<void()> errand = std::move(errands_.front());
    errands_.pop_front();
    RunWithStandby(errand);
    if (const auto thrown = std::exchange(thrown_on_standby_, {})) std::rethrow_exception(thrown);
  }
}

void Reactor::RunWithStandby(const std::function<void()>& work) {
  is_marked_ = LoopThreadMark();
  is_held_up_ = true;
  standby_.value().StandInDuring(work);
  is_held_up_ = false;
}

void Reactor::StartStandby(const sigset_t& signals) {
  if (standby_) return;
  standby_.emplace(Deputy::Loop{.run_turn = [this] { return RunTurnOnStandby(); },
                                .wake = [this] { inbox_->Post([] {}); }},
                   patience_, signals);
}

bool Reactor::RunTurnOnStandby() {
  LoopThreadMark() = is_marked_;
  const auto keeping_exception = [this](const auto& step) {
    try {
      step();
    } catch (...) {
      if (!thrown_on_standby_) thrown_on_standby_ = std::current_exception();
    }
  };
  if (!turns_.is_stopped()) keeping_exception([this] { WaitAndRunTurn(); });
  if (!turns_.is_stopped() && !thrown_on_standby_) return true;
  keeping_exception([this] { turns_.TellOfStop(); });
  return false;
}

void Reactor::DropErrands() {
  standby_.reset();
  errands_.clear();
}

}  // namespace paxos::net::detail
