// Looks after the groups of a Host with a factory. Each group has its steps done one at a time, on
// a few threads that all share. Any thread may call it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "service/host/supervised_group.h"

namespace paxos::service::detail {

class Supervisor {
 public:
  using Step = std::function<Status(SupervisedGroup& group)>;

  // `launcher` must outlive it.
  explicit Supervisor(const Launcher& launcher);
  // Calls `first`, while peers see the groups that are noted starting. Then it starts them, without
  // waiting.
  void StartAll(const std::function<void()>& first);

  // The name has been checked. `then` is called on the supervisor's thread, unless Close comes
  // first.
  void Post(const std::string& group, Step step, std::function<void(const Status&)> then);
  // Waits for the step.
  Status Run(const std::string& group, Step step);
  [[nodiscard]] std::shared_ptr<Service> ServiceOf(const std::string& group) const;
  // Waits for the steps that have begun, and begins no more.
  void Close();
  // After Close. It destroys the state machines, which may still call ServiceOf.
  void DropGroups();

 private:
  struct Entry {
    std::unique_ptr<SupervisedGroup> group{};
    std::size_t posted = 0;  // steps that have not ended
  };

  // On the group's worker, as the last thing that a step does.
  void DropIfGone(const std::string& name, std::size_t ended_posts);

  const Launcher& launcher_;
  storage::detail::ThreadPool pool_;
  mutable paxos::detail::Mutex mutex_;
  std::map<std::string, Entry> groups_ PAXOS_GUARDED_BY(mutex_);
  bool is_closed_ PAXOS_GUARDED_BY(mutex_) = false;
  storage::Worker sweeper_{&pool_};  // destroys groups, which their own workers cannot
};

}  // namespace paxos::service::detail
