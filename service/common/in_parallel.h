// Does work that mostly waits on a few threads at once.
#pragma once

#include <algorithm>
#include <atomic>
#include <exception>
#include <functional>
#include <system_error>
#include <vector>

#include "paxos/base/threads.h"

namespace paxos::service::detail {

// Calls `work` with each number below `count`, and waits. The caller's is one of the threads. What
// `work` throws comes out here.
inline void InParallel(const char* thread_name, std::size_t threads, std::size_t count,
                       const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  std::atomic<bool> has_thrown = false;
  std::exception_ptr thrown;
  const auto run = [&] {
    try {
      for (std::size_t i = next++; i < count && !has_thrown; i = next++) work(i);
    } catch (...) {
      if (!has_thrown.exchange(true)) thrown = std::current_exception();
    }
  };
  std::vector<std::jthread> others;
  try {
    while (others.size() + 1 < std::min(threads, count))
      others.push_back(paxos::detail::StartThread(thread_name, run));
  } catch (const std::system_error&) {
    // Fewer threads do it.
  }
  run();
  others.clear();
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace paxos::service::detail
