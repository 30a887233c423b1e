#include "lockservice/lockd/members/departure.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

namespace lockservice {

using paxos::ChangeAnswer;
using paxos::ChangeState;

namespace {

constexpr std::chrono::seconds kHandOverMax{2};
constexpr std::chrono::milliseconds kAskEvery{5};
// The doors pass the calls that are open on to the successor, which takes a few round trips.
constexpr std::chrono::milliseconds kLastAnswers{100};

}  // namespace

void Departure::OnSignal() {
  if (std::exchange(is_begun_, true) || node_.failed()) return runtime_.Stop();
  if (!node_.replica().IsLeading() && !node_.replica().IsHandingOver()) return runtime_.Stop();
  const ChangeAnswer answer = node_.HandOver(paxos::net::Now());
  if (answer.state != ChangeState::kUnderWay) {
    spdlog::info("not handing over: {}", answer.text);
    return runtime_.Stop();
  }
  spdlog::info("handing over: {}", answer.text);
  give_up_at_ = paxos::net::Now() + kHandOverMax;
  timer_.SetAfter(kAskEvery, [this] { AskAgain(); });
}

void Departure::AskAgain() {
  const paxos::Instant now = paxos::net::Now();
  const ChangeAnswer answer = node_.HandOver(now);
  if (answer.state == ChangeState::kUnderWay && now < give_up_at_)
    return timer_.SetAfter(kAskEvery, [this] { AskAgain(); });
  if (answer.state == ChangeState::kDone) {
    spdlog::info("handed over: {}", answer.text);
  } else {
    spdlog::warn("stopping without a successor: {}", answer.text);
  }
  StopSoon();
}

void Departure::StopSoon() {
  is_begun_ = true;
  timer_.SetAfter(kLastAnswers, [this] { runtime_.Stop(); });
}

}  // namespace lockservice
