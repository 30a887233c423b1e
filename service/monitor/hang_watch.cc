#include "service/monitor/hang_watch.h"

#include <utility>

namespace paxos::service::detail {
namespace {

// Looks are counted, not timed, so a process that was paused blames nobody.
constexpr std::chrono::milliseconds kBetweenLooksForHangs{100};
constexpr int kLooksBetweenWarnings = 100;

}  // namespace

HangWatcher::HangWatcher(std::function<void()> after_pass) : after_pass_(std::move(after_pass)) {
  LookLater();
}

void HangWatcher::LookLater() {
  worker_.DoAfter(kBetweenLooksForHangs, [this] {
    const std::lock_guard lock(mutex_);
    for (HangWatch* watch : watches_) watch->Look();
    after_pass_();
    LookLater();
  });
}

HangWatch::HangWatch(std::string worker, Log log, HangWatcher* watcher)
    : worker_(std::move(worker)),
      log_(std::move(log)),
      own_watcher_(watcher == nullptr ? std::make_unique<HangWatcher>() : nullptr),
      watcher_(watcher == nullptr ? *own_watcher_ : *watcher) {
  const std::lock_guard lock(watcher_.mutex_);
  watcher_.watches_.push_back(this);
}

HangWatch::~HangWatch() {
  const std::lock_guard lock(watcher_.mutex_);
  std::erase(watcher_.watches_, this);
}

std::string HangWatch::Complaint() const {
  const std::lock_guard lock(mutex_);
  return complaint_;
}

void HangWatch::Look() {
  const Work* work = work_.load(std::memory_order_relaxed);
  const std::uint64_t before = std::exchange(seen_, begun_.load(std::memory_order_relaxed));
  const bool was_busy = looks_ > 0;
  looks_ = work != nullptr && seen_ == before ? looks_ + 1 : 0;
  if (looks_until_warning_ > 0) --looks_until_warning_;
  if (!was_busy && looks_ == 0) return;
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
