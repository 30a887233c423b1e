// What events mean (S13): one list of all that there ever were, and how many of them the servers
// have forgotten.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "lockservice/objects/options.h"
#include "paxos/state_machine.h"
#include "sim/locks/spec/listener.h"

namespace paxos::sim {

class EventSpec {
 public:
  // `now` is always the command that is being applied. All must outlive it.
  EventSpec(const lockservice::LockTableOptions& limits, GrantListener& listener,
            const ApplyContext& now)
      : limits_(limits), listener_(listener), now_(now) {}

  void StartAt(lockservice::EventPosition position) { start_ = position; }
  // Gives the event its time and position. Before StartAt it does nothing.
  void Record(lockservice::Event event);

  // None below the level that has events.
  [[nodiscard]] std::optional<lockservice::EventPosition> start() const { return start_; }
  [[nodiscard]] const std::vector<lockservice::Event>& all() const { return events_; }
  // Servers keep only those behind it.
  [[nodiscard]] lockservice::EventPosition forgotten() const;

 private:
  const lockservice::LockTableOptions& limits_;
  GrantListener& listener_;
  const ApplyContext& now_;
  std::optional<lockservice::EventPosition> start_;
  std::vector<lockservice::Event> events_;
  std::size_t forgotten_ = 0;
  std::size_t kept_bytes_ = 0;
};

}  // namespace paxos::sim
