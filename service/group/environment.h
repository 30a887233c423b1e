// The threads that groups run on. All groups of a Host share one environment, and a lone Service
// has a small one to itself.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "net/loop/shared_reactor.h"
#include "service/monitor/hang_watch.h"
#include "storage/worker.h"

namespace paxos::service::detail {

class Environment {
 public:
  // How many threads it has of each kind. The defaults serve one group on the program's io_context.
  struct Sizes {
    std::size_t reactors = 0;
    std::size_t loops = 0;     // for turns that are slow, or whose reactor is held up
    std::size_t machines = 0;  // for slices likewise
    std::size_t disks = 1;
    std::size_t background = 1;
    std::size_t cores = 1;  // up to which the first two pools grow for work that computes
  };
  // A group's place on a reactor, which is free again when the last copy goes. It must not outlive
  // the environment.
  using Place = std::shared_ptr<net::detail::SharedReactor>;

  // Throws std::system_error if the process cannot have the threads, and so does MakeReactor.
  explicit Environment(const Sizes& sizes);

  // ---- from any thread
  // For a host's own loops.
  [[nodiscard]] net::detail::SharedReactor& first_reactor() { return *reactors_.front(); }
  // On the reactor with the fewest groups.
  [[nodiscard]] Place TakePlace();
  // For one group, whose state machine must keep to one thread.
  [[nodiscard]] Place MakeReactor();

  [[nodiscard]] storage::detail::ThreadPool& machines() { return machines_; }
  [[nodiscard]] storage::detail::ThreadPool& disks() { return disks_; }
  [[nodiscard]] storage::detail::ThreadPool& background() { return background_; }
  // For `witnessed` and `history`. Among the logs, those of 100 busy groups would take most syncs.
  [[nodiscard]] storage::detail::ThreadPool& small_files() { return small_files_; }
  [[nodiscard]] HangWatcher& watchers() { return watchers_; }

 private:
  Place MakeReactorWith(Duration patience);

  const std::size_t cores_;
  storage::detail::ThreadPool loops_;
  storage::detail::ThreadPool machines_;
  storage::detail::ThreadPool disks_;
  storage::detail::ThreadPool background_;
  paxos::detail::Mutex mutex_;  // for the counts of the reactors' pointers
  std::vector<Place> reactors_;
  storage::detail::ThreadPool small_files_{1, "q-files"};
  // It also sees that groups with quick machines and callbacks always find a thread.
  HangWatcher watchers_{[this] {
    loops_.MakeUpForLongWork(cores_);
    machines_.MakeUpForLongWork(cores_);
  }};
};

}  // namespace paxos::service::detail
