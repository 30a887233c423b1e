#include "net/service/admin/hang_watch.h"

#include <utility>

namespace paxos::service::detail {
namespace {

// Looks are counted, not timed, so a process that was paused blames nobody.
constexpr std::chrono::milliseconds kBetweenLooksForHangs{100};
constexpr int kLooksBetweenWarnings = 100;

}  // namespace

HangWatch::HangWatch(std::string worker, Log log, storage::detail::ThreadPool* pool)
    : worker_(std::move(worker)), log_(std::move(log)), watcher_(pool, "q-watch") {
  LookLater();
}

std::string HangWatch::Complaint() const {
  const std::lock_guard lock(mutex_);
  return complaint_;
}

// All watches look at the same times, so a thread that they share wakes once for all.
void HangWatch::LookLater() {
  const auto soon = std::chrono::steady_clock::now() + 3 * kBetweenLooksForHangs / 2;
  watcher_.DoAt(soon - soon.time_since_epoch() % kBetweenLooksForHangs, [this] {
    Look();
    LookLater();
  });
}

void HangWatch::Look() {
  const Work* work = work_.load(std::memory_order_relaxed);
  const std::uint64_t before = std::exchange(seen_, begun_.load(std::memory_order_relaxed));
  looks_ = work != nullptr && seen_ == before ? looks_ + 1 : 0;
  if (looks_until_warning_ > 0) --looks_until_warning_;
  std::unique_lock lock(mutex_);
  complaint_.clear();
  const std::chrono::milliseconds lasted = looks_ * kBetweenLooksForHangs;
  if (work == nullptr || work->advice == nullptr || lasted < work->patience) return;
  complaint_ = worker_ + "'s " + work->name + " has been running for " +
               std::to_string(lasted.count()) + " ms. " + effect_.load() + ". " + work->advice;
  if (looks_until_warning_ > 0) return;
  looks_until_warning_ = kLooksBetweenWarnings;
  const std::string line = complaint_;
  lock.unlock();
  log_(Severity::kWarning, line);
}

}  // namespace paxos::service::detail
