// How old the state of a node can be at most [R2].
//
// A linearizable read that completes on this node proves that the state has everything that was
// acknowledged before the read was asked [R1]. So the age counts from the newest such question:
//
//        asked        completed             now
//   ───────┼──────────────┼──────────────────┼───>
//          └───────────────── age ───────────┘
//
// The time since the last heartbeat would be no bound: a heartbeat can be delayed, and its sender
// deposed. Neither would the time since the read completed, since its answer can be delayed too.
//
// Where clients ask no such reads, the node asks one of its own now and then: a check. It cannot
// wait until somebody wants to know the age, because the quorum may be lost by then.
#pragma once

#include <optional>

#include "paxos/output.h"
#include "paxos/time.h"

namespace paxos {

// The most time that can have passed while a clock showed `span`. While one that is slow by 1 part
// in 100 shows 99, 100 pass: that is 1 part in 99 more.
constexpr Duration TrueSpanMax(Duration span, ClockDrift drift) {
  return ClockDrift{drift.parts, drift.per - drift.parts}.Lengthen(span);
}

class StateAge {
 public:
  // `check_interval`: none if the node is to make no checks. `drift`: of this node's clock.
  StateAge(std::optional<Duration> check_interval, ClockDrift drift);

  // None: no read has completed since the start.
  [[nodiscard]] std::optional<Duration> At(Instant now) const;

  // A read of a client, asked at that time, has completed.
  void OnConfirmed(Instant asked);

  // One check is under way at a time.
  [[nodiscard]] bool IsCheckDue(Instant now) const;
  void OnCheckAsked(Instant now, ReadId id);
  // The outcome of any read. Only that of the check counts.
  void OnOutcome(const Done& outcome);

 private:
  struct Check {
    ReadId id{};
    Instant asked{};
  };

  void Postpone(Instant asked);

  std::optional<Duration> check_interval_;
  ClockDrift drift_;
  std::optional<Instant> confirmed_;  // the state has all that was acknowledged before
  std::optional<Check> check_;
  Instant next_check_;
};

}  // namespace paxos
