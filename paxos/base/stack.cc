#include "paxos/base/stack.h"

#include <pthread.h>

#include <algorithm>
#include <exception>

namespace paxos::detail {
namespace {

constexpr std::size_t kLargeStackBytes = std::size_t{2} << 30;
constexpr std::size_t kUsualStackBytes = std::size_t{8} << 20;
// For one more level of the recursion, and for the exception that ends it.
constexpr std::size_t kStackReserveBytes = std::size_t{128} * 1024;

struct DeepWork {
  const std::function<Status()>& work;
  Status outcome{};
  std::exception_ptr thrown{};

  static void* Run(void* self) {
    DeepWork& deep = *static_cast<DeepWork*>(self);
    pthread_setname_np(pthread_self(), "deep state");
    try {
      deep.outcome = deep.work();
    } catch (...) {
      deep.thrown = std::current_exception();
    }
    return nullptr;
  }

  // False: the system has no such stack.
  bool RunWithStackOf(std::size_t bytes) {
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, bytes);
    pthread_t runner{};
    const bool is_started = pthread_create(&runner, &attributes, Run, this) == 0;
    pthread_attr_destroy(&attributes);
    if (is_started) pthread_join(runner, nullptr);
    return is_started;
  }
};

}  // namespace

bool StackGuard::LookAtStack() {
  if (stack_bytes_ > 0) return true;
  look_below_ = 0;
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return false;
  void* lowest = nullptr;
  std::size_t bytes = 0;
  pthread_attr_getstack(&attributes, &lowest, &bytes);
  pthread_attr_destroy(&attributes);
  const std::uintptr_t top = reinterpret_cast<std::uintptr_t>(lowest) + bytes;
  if (Here() > top || top - Here() > bytes) return false;
  stack_bytes_ = std::min(bytes, kLargeStackBytes);
  look_below_ = top - stack_bytes_ + std::min(kStackReserveBytes, stack_bytes_ / 8);
  return Here() < look_below_;
}

Status RunOnLargeStack(const std::function<Status()>& work) {
  DeepWork deep{work};
  for (std::size_t bytes = kLargeStackBytes; bytes > kUsualStackBytes; bytes /= 2) {
    if (!deep.RunWithStackOf(bytes)) continue;
    if (deep.thrown) std::rethrow_exception(deep.thrown);
    return deep.outcome;
  }
  return {ErrorCode::kOverloaded, "it needs a large stack, and the system has no memory for one"};
}

}  // namespace paxos::detail
