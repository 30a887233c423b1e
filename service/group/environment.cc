#include "service/group/environment.h"

#include <algorithm>
#include <functional>

#include "net/runtime.h"

namespace paxos::service::detail {

Environment::Environment(const Sizes& sizes)
    : cores_(sizes.cores),
      loops_(sizes.loops, "q-loop"),
      machines_(sizes.machines, "q-machine"),
      disks_(sizes.disks, "q-log"),
      background_(sizes.background, "q-background") {
  // On crowded cores, a thread often waits 10 ms for its turn, and a standby would not help then.
  constexpr Duration kPatience = std::chrono::milliseconds{25};
  while (reactors_.size() < sizes.reactors) reactors_.push_back(MakeReactorWith(kPatience));
}

Environment::Place Environment::TakePlace() {
  const paxos::detail::MutexLock lock(mutex_);
  return *std::ranges::min_element(reactors_, {}, &Place::use_count);
}

Environment::Place Environment::MakeReactor() {
  return MakeReactorWith(net::RuntimeOptions{}.errand_patience);
}

Environment::Place Environment::MakeReactorWith(Duration patience) {
  return std::make_shared<net::detail::SharedReactor>(
      std::bind_front(&storage::detail::ThreadPool::Do, &loops_), patience);
}

}  // namespace paxos::service::detail
