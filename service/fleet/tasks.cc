#include "service/fleet/tasks.h"

#include <map>
#include <mutex>

#include "net/loop/clock.h"
#include "service/common/in_parallel.h"

namespace paxos::service::detail {

Status RunTasks(std::vector<GroupTask>& tasks, const Log& log) {
  // Each may have a server write or send its whole state.
  constexpr std::size_t kTasksAtOnce = 4;
  constexpr std::size_t kTimeOutsInARowMax = 8;
  std::mutex mutex;
  std::size_t done = 0;
  std::map<std::string, std::size_t> time_outs_by_risk;
  Status failure;
  InParallel("q-admin", kTasksAtOnce, tasks.size(), [&](std::size_t i) {
    std::unique_lock lock(mutex);
    std::size_t& time_outs = time_outs_by_risk[tasks[i].risk];
    if (!tasks[i].risk.empty() && time_outs >= kTimeOutsInARowMax) return;
    lock.unlock();
    const Instant began = net::Now();
    const Status outcome = tasks[i].run().Annotate(tasks[i].title);
    lock.lock();
    if (outcome.ok()) {
      time_outs = 0;
      ++done;
      tasks[i].has_succeeded = true;
    } else {
      if (net::Now() - began > std::chrono::seconds{1}) ++time_outs;
      if (failure.ok()) failure = outcome;
    }
    if (tasks.size() == 1) return;
    if (!outcome.ok()) return log(Severity::kWarning, outcome.message());
    log(Severity::kInfo,
        std::to_string(done) + " of " + std::to_string(tasks.size()) + ": " + tasks[i].title);
  });
  if (tasks.size() == 1) return failure;
  return failure.Annotate(std::to_string(tasks.size() - done) + " of " +
                          std::to_string(tasks.size()) + " groups are not done");
}

}  // namespace paxos::service::detail
