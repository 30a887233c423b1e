// The threads that the groups of a Host share.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "net/loop/shared_reactor.h"
#include "quorate/host.h"
#include "service/monitor/hang_watch.h"
#include "storage/worker.h"

namespace paxos::service::detail {

// The reactors of a host, and how many groups each has.
class Reactors {
 public:
  // A group's place on a reactor, which is free again when the last copy goes.
  using Place = std::shared_ptr<net::detail::SharedReactor>;

  // `pool` must outlive them.
  Reactors(const HostOptions& options, storage::detail::ThreadPool& pool);

  // For the host's own loops.
  [[nodiscard]] net::detail::SharedReactor& first() { return *all_.front(); }
  // From any thread. It is on the reactor with the fewest groups, and must not outlive it.
  [[nodiscard]] Place TakePlace();

 private:
  paxos::detail::Mutex mutex_;  // for the counts of the pointers
  std::vector<Place> all_;
};

struct HostThreads {
  // Throws std::system_error if the process cannot have them.
  explicit HostThreads(const HostOptions& options)
      : loops(options.loop_threads, "q-loop"),
        machines(options.machine_threads, "q-machine"),
        disks(options.disk_threads, "q-log"),
        background(options.background_threads, "q-background"),
        reactors(options, loops) {}

  storage::detail::ThreadPool loops;
  storage::detail::ThreadPool machines;
  storage::detail::ThreadPool disks;
  storage::detail::ThreadPool background;
  Reactors reactors;
  // For `witnessed` and `history`. Among the logs, those of 100 busy groups would take most syncs.
  storage::detail::ThreadPool small_files{1, "q-files"};
  // It also sees that groups with quick machines and callbacks always find a thread.
  HangWatcher watchers{[this] {
    loops.MakeUpForLongWork();
    machines.MakeUpForLongWork();
  }};
};

}  // namespace paxos::service::detail
