// INV-41 The backlog of one process counts exactly the chosen slots that wait for the machine, and
// knows since when, and how much of that time went to questions. With nothing to wait for, all of
// its counts are zero. The nonce of a session is known from the delivery of its Open on, also
// during a slice.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/session/apply_scheduler.h"
#include "sim/judges/invariants.h"

namespace paxos::sim::detail {

class BacklogJudge {
 public:
  // All must outlive it.
  BacklogJudge(const SessionServer& server, const paxos::detail::ApplyScheduler& scheduler,
               const Invariants& chosen)
      : server_(server), scheduler_(scheduler), chosen_(chosen) {}

  // Before the slice has changed `table`.
  void OnSliceBegin(const SessionTable& table) const;
  // After each Drain of the scheduler. `in_questions` is all time in questions so far, if known.
  void OnDrained(Instant now, std::optional<Duration> in_questions);
  // The machine is free, and the node asks for no further turn.
  void OnIdle() const;

 private:
  struct Waiting {
    Slot slot{};
    Instant since{};
    std::uint64_t commands = 0;
    std::uint64_t bytes = 0;
    std::optional<Duration> in_questions{};
  };

  [[nodiscard]] NodeId self() const { return node_.replica().options().self; }
  [[nodiscard]] bool MayAwaitSwitch() const;
  void Follow(Instant now, std::optional<Duration> in_questions);
  void CheckNewNonces();

  const SessionServer& server_;
  const Node& node_ = server_.node();
  const paxos::detail::ApplyScheduler& scheduler_;
  const Invariants& chosen_;
  std::deque<Waiting> waiting_;
  std::uint64_t commands_ = 0;
  std::uint64_t bytes_ = 0;
  CommandIndex checked_;
  std::deque<SessionId> newest_sessions_;
};

}  // namespace paxos::sim::detail
