// For Node::SliceBy: gives the state machine about 10 ms of each turn, so that heartbeats and votes
// go on under any load. The time counts from the turn's first question, so each turn does some
// work.
#pragma once

#include <chrono>
#include <ctime>
#include <utility>

#include "paxos/time.h"

namespace paxos::net {

class Slices {
 public:
  // It is asked before each command, and the coarse clock is the cheapest to read.
  bool operator()(Instant turn) {
    timespec time{};
    ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
    const Duration now = std::chrono::seconds{time.tv_sec} + Duration{time.tv_nsec};
    if (std::exchange(turn_, turn) != turn) end_ = now + kLength;
    return now >= end_;
  }

 private:
  static constexpr Duration kLength = std::chrono::milliseconds{10};

  Instant turn_ = kNever;
  Duration end_{};
};

}  // namespace paxos::net
