// A group as other threads see it: its last published status, how it has ended, and the two things
// that they can ask of it. The handle exists before its group starts and after that is gone, so a
// Service and its Host use the same one. It serves one start. Any thread may call it.
#pragma once

#include <condition_variable>
#include <functional>
#include <optional>
#include <utility>

#include "net/loop/loop.h"
#include "net/service/shell.h"
#include "paxos/base/forks.h"
#include "paxos/base/threads.h"
#include "service/group/watched_machine.h"
#include "service/monitor/replay_progress.h"

namespace paxos::service {
class Group;
}

namespace paxos::service::detail {

class GroupHandle {
 public:
  using OnOutcome = std::function<void(const Status& outcome)>;
  enum class Phase : std::uint8_t { kOpening, kStarted, kDestroyed };

  // ---- for the program and the host
  // Also if the group has not started yet.
  void Stop();
  // One attempt, if this server leads.
  void HandOver(NodeId to);
  // None: it has not ended after that time.
  std::optional<Status> WaitFor(Duration time);
  // An ended group is kStarted for as long as its Service exists. One that fails to open stays
  // kOpening.
  [[nodiscard]] Phase phase() const;
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] ServerMetrics metrics() const;
  [[nodiscard]] bool is_lead_chosen() const;
  // None: it knows no leader.
  [[nodiscard]] std::optional<MembersStatus> MembersIfLed() const;
  [[nodiscard]] ReplayProgress& replay() { return replay_; }
  [[nodiscard]] bool MustLeak() const { return owner_.MustLeak(); }

  // ---- for the group and its seat. What they pass in lasts until OnDestroyed.
  void OnOpening(net::detail::Loop& loop, const WatchedMachine& machine, Log log);
  void OnStarted(Group& group);
  void Publish(ServerMetrics metrics);
  // Stops the loop. The first reason stays, but a failure or a removal replaces a callback's
  // exception. It is logged, since the program may never call Wait.
  void End(Ending ending, const Status& why);
  // That reason, or ok.
  [[nodiscard]] Status why() const;
  // The end waits for the running slice, but the program must not take itself for the leader so
  // long.
  void OnLastTurn();
  // The group's ports and directory are free.
  void Conclude(const OnOutcome& on_end);
  void OnDestroyed();

  // What the result throws ends the group. Other threads and destructors could not pass it on.
  template <class Callback>
  Callback Guarded(Callback callback) {
    if (!callback) return callback;
    return [this, callback = std::move(callback)](const auto&... arguments) {
      try {
        callback(arguments...);
      } catch (...) {
        EndFor(Cause::kCallback, StatusOfException());
      }
    };
  }

 private:
  enum class Cause : std::uint8_t { kNone, kCallback, kFailure, kRemoval };

  void EndFor(Cause cause, const Status& why);
  void PostStop() PAXOS_REQUIRES(mutex_);
  void AddComplaint(NodeStatus& status) const PAXOS_REQUIRES(mutex_);

  const paxos::detail::OwningProcess owner_;
  ReplayProgress replay_;
  mutable paxos::detail::Mutex mutex_;
  std::condition_variable has_ended_;
  Phase phase_ PAXOS_GUARDED_BY(mutex_) = Phase::kOpening;
  net::detail::Loop* loop_ PAXOS_GUARDED_BY(mutex_) = nullptr;
  const WatchedMachine* machine_ PAXOS_GUARDED_BY(mutex_) = nullptr;
  Group* group_ PAXOS_GUARDED_BY(mutex_) = nullptr;  // only what is posted may use it
  Log log_ PAXOS_GUARDED_BY(mutex_);
  ServerMetrics metrics_ PAXOS_GUARDED_BY(mutex_);
  bool must_stop_ PAXOS_GUARDED_BY(mutex_) = false;
  Cause cause_ PAXOS_GUARDED_BY(mutex_) = Cause::kNone;
  Status why_ PAXOS_GUARDED_BY(mutex_);
  std::optional<Status> outcome_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::service::detail
