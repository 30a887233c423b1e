// Every change of a name or a prefix, once and in order (S13), whatever happens to the servers.
//
//   Watch watch(*session, {.name = "jobs/", .is_prefix = true});
//   while (auto update = watch.Next({.cancel = stop})) {
//     if (update->state) start_over(*update->state);
//     for (const Event& event : update->events) apply(event);
//   }
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/observer_io.h"

namespace lockservice {

struct WatchOptions {
  std::string name{};
  bool is_prefix = false;
  // Such as EndOf(index), or the position of the last event that was handled. None: the first
  // update is the state.
  std::optional<EventPosition> after{};
};

// It is read page by page, the locks first, and `index` is that of the first page. So the events
// that follow may repeat a change that a later page has shown, but they miss none.
struct WatchedState {
  paxos::CommandIndex index{};
  std::vector<LockView> locks{};  // those that are held, each with its oldest holder
  std::vector<ValueView> values{};
};

// A state, which replaces all that the watcher knew, or at least one event.
struct WatchUpdate {
  std::optional<WatchedState> state{};
  // The state stands for events that the servers have forgotten, or is that of another cluster.
  bool compacted = false;
  std::vector<Event> events{};
};

// One thread at a time.
class Watch {
 public:
  // `observer`, which may be a Session, must outlive the watch.
  Watch(Observer& observer, WatchOptions options)
      : observer_(observer), options_(std::move(options)) {}

  // Waits for the next update. After an error it may be called again, and has missed nothing.
  paxos::Result<WatchUpdate> Next(const WaitOptions& wait = {});
  // As `after`, it makes another watch go on where this one is.
  [[nodiscard]] std::optional<EventPosition> position() const { return options_.after; }

 private:
  friend class LeaderWatch;

  void SkipToState() { options_.after.reset(); }
  paxos::Result<WatchUpdate> StartOver(const std::stop_token& cancel);

  Observer& observer_;
  WatchOptions options_;
  std::uint64_t cluster_changes_ = observer_.cluster_changes();  // as of the position
};

// All pages of the values whose names start with `prefix`, in order of their names.
paxos::Result<std::vector<ValueView>> ReadAllValues(Observer& observer, const std::string& prefix,
                                                    const std::stop_token& cancel = {});

}  // namespace lockservice
