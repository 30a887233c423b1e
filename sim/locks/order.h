// Checker C: is each lock linearizable? Locks are independent, so each is searched by itself
// (linearizability.h) against what a lock means (model.h). Finds what no pairwise rule finds;
// history.h's checker is faster and knows no bound.
//
// The service does not tell the order of a queue reliably, so the history keeps when a client was
// told that it waits. If an acquire were a single step, overtaking would not show. An acquire
// without an answer is taken to have had an effect only where a later answer cannot be explained
// otherwise: to try all combinations would take 2^n steps for n dead clients. A session ends
// between its last sign of life and the moment at which a client was told. If it could end at any
// time, a lost release would look like an expired session.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/judges/history.h"

namespace paxos::sim {

// Tokens tell so much that sound histories take two steps per call, however busy the lock is. What
// takes a search are unsound ones, and acquires without an answer: any of them may have held the
// lock.
constexpr std::uint64_t kOrderStepsMax = 100'000;

struct OrderVerdict {
  // INV-20: no order explains a lock's history.
  std::optional<Finding> finding{};
  std::uint64_t locks = 0;  // judged
  // Locks whose search was given up. To whom nobody else judges, that is as bad as a finding.
  std::uint64_t given_up = 0;
  // Of these, those that must be judged: at most 3,000 calls, 8 under way at once, and 8 sessions,
  // or as many as one likes if no more than 8 calls and ends of sessions were open at once.
  std::uint64_t owed = 0;
  std::uint64_t operations = 0;
  std::uint64_t steps = 0;
};

// Of each lock, after `steps_max` the search is given up.
OrderVerdict JudgeOrder(const History& history, std::uint64_t steps_max = kOrderStepsMax);

}  // namespace paxos::sim
