#include "net/service/admin/hang_watch.h"

#include <utility>

namespace paxos::service::detail {
namespace {

// Looks are counted, not timed, so a process that was paused blames nobody.
constexpr std::chrono::milliseconds kBetweenLooksForHangs{100};
constexpr int kLooksBetweenWarnings = 100;

}  // namespace

HangWatch::HangWatch(std::string worker, Log log)
    : worker_(std::move(worker)), log_(std::move(log)), watcher_([this] { Watch(); }) {}

HangWatch::~HangWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  wake_.notify_one();
  watcher_.join();
}

std::string HangWatch::Complaint() const {
  const std::lock_guard lock(mutex_);
  return complaint_;
}

void HangWatch::Watch() {
  std::uint64_t begun = 0;
  std::int64_t looks = 0;  // that found the same work again
  int looks_until_warning = 0;
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, kBetweenLooksForHangs, [this] { return is_ending_; })) {
    const Work* work = work_.load(std::memory_order_relaxed);
    const std::uint64_t before = std::exchange(begun, begun_.load(std::memory_order_relaxed));
    looks = work != nullptr && begun == before ? looks + 1 : 0;
    if (looks_until_warning > 0) --looks_until_warning;
    complaint_.clear();
    const std::chrono::milliseconds lasted = looks * kBetweenLooksForHangs;
    if (work == nullptr || work->advice == nullptr || lasted < work->patience) continue;
    complaint_ = worker_ + "'s " + work->name + " has been running for " +
                 std::to_string(lasted.count()) + " ms. " + effect_.load() + ". " + work->advice;
    if (looks_until_warning > 0) continue;
    looks_until_warning = kLooksBetweenWarnings;
    const std::string line = complaint_;
    lock.unlock();
    log_(Severity::kWarning, line);
    lock.lock();
  }
}

}  // namespace paxos::service::detail
