// For code whose depth of recursion depends on a user's data, such as the saving of a chain of
// pointers: it can stop before the stack ends, or run on a larger stack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "quorate/result.h"

namespace paxos::detail {

// Watches the stack of the thread that makes it. On a stack that is no thread's own, such as a
// fiber's, it notices nothing.
class StackGuard {
 public:
  // It costs a comparison. Ask at each level of the recursion.
  [[nodiscard]] bool IsNearTheEnd() { return Here() < look_below_ && LookAtStack(); }
  // The size of that stack, once IsNearTheEnd was true.
  [[nodiscard]] std::size_t stack_bytes() const { return stack_bytes_; }

 private:
  // To find the end of the main thread's stack takes a read of /proc.
  static constexpr std::uintptr_t kUnwatchedBytes = std::uintptr_t{32} * 1024;

  static std::uintptr_t Here() {
    return reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0));
  }
  bool LookAtStack();

  std::uintptr_t look_below_ = Here() - kUnwatchedBytes;
  std::size_t stack_bytes_ = 0;
};

// Runs `work` on a thread with a stack of up to 2 GiB, of which only what is used takes memory, and
// waits for it. What `work` throws is thrown again here.
Status RunOnLargeStack(const std::function<Status()>& work);

}  // namespace paxos::detail
