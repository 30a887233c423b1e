// Work of the doors that gets only a slice of each turn, so that heartbeats and renewals go on.
// Connections take turns. A task cannot be interrupted, so one that overruns the slice is followed
// by a rest: a renewal needs several turns, and should meet only one such task.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "lockservice/doors/platform.h"

namespace lockservice::doors {

class WorkQueue {
 public:
  // A slice ends at the first of its two bounds.
  struct Options {
    paxos::Duration slice{};
    std::size_t tasks_max = 0;
    paxos::Duration rest_max{};
  };
  struct Label {
    std::uint64_t id = 0;  // higher than that of the connection's earlier tasks
    std::uint64_t connection = 0;
  };

  WorkQueue(const Platform& platform, const Options& options)
      : platform_(platform), options_(options) {}

  void Add(Label label, std::function<void()> task);
  // Runs the task at once if none waits and the slice has time left.
  template <class Task>
  void RunOrAdd(Label label, Task&& task) {
    if (!tasks_.empty() || !HasTime()) return Add(label, std::forward<Task>(task));
    Run(task);
  }
  // False: it does not wait here.
  bool Remove(std::uint64_t id);

  // Uses up the slice of this turn.
  void EndTurn();
  [[nodiscard]] paxos::Instant next_wakeup() const {
    return tasks_.empty() ? paxos::kNever : rest_end_;
  }

 private:
  // A round has at most one task of each connection.
  using Place = std::pair<std::uint64_t, std::uint64_t>;  // round, id
  struct Waiting {
    std::uint64_t connection = 0;
    std::function<void()> task{};
  };

  [[nodiscard]] bool HasTime() const {
    return spent_ < options_.slice && run_ < options_.tasks_max;
  }
  template <class Task>
  void Run(Task& task) {
    const paxos::Instant begun = platform_.Now();
    task();
    spent_ += platform_.Now() - begun;
    ++run_;
  }
  std::function<void()> Take(Place place);

  const Platform& platform_;
  const Options options_;
  std::map<Place, Waiting> tasks_;
  std::map<std::uint64_t, std::uint64_t> round_of_task_;
  std::map<std::uint64_t, std::uint64_t> last_round_of_connection_;
  std::uint64_t round_ = 0;
  paxos::Instant rest_end_ = paxos::Instant::min();
  // ---- in this turn
  paxos::Duration spent_{};
  std::size_t run_ = 0;
};

}  // namespace lockservice::doors
