#include "service/group/host_threads.h"

#include <sched.h>

#include <algorithm>
#include <functional>
#include <vector>

namespace paxos::service::detail {
namespace {

// The call fails on a machine with more cores than the set holds.
std::size_t UsableCores() {
  cpu_set_t cores{};
  if (::sched_getaffinity(0, sizeof cores, &cores) != 0) return CPU_SETSIZE;
  return static_cast<std::size_t>(CPU_COUNT(&cores));
}

}  // namespace

Reactors::Reactors(const HostOptions& options, storage::detail::ThreadPool& pool) {
  // On crowded cores, a thread often waits 10 ms for its turn, and a standby would not help then.
  constexpr Duration kPatience = std::chrono::milliseconds{25};
  // Each takes five of the descriptors that a host sets aside for itself.
  constexpr std::size_t kByDefaultMax = 16;
  const std::size_t count = options.reactors > 0
                                ? options.reactors
                                : std::min({UsableCores(), options.groups_max, kByDefaultMax});
  const auto to_pool = std::bind_front(&storage::detail::ThreadPool::Do, &pool);
  while (all_.size() < count) {
    all_.push_back(std::make_shared<net::detail::SharedReactor>(to_pool, kPatience));
  }
}

Reactors::Place Reactors::TakePlace() {
  const paxos::detail::MutexLock lock(mutex_);
  return *std::ranges::min_element(all_, {}, &Place::use_count);
}

}  // namespace paxos::service::detail
