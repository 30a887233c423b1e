#include "net/loop/clock_watch.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

namespace paxos::net {

std::optional<std::string> ClockWatch::Look(const KernelClocks& clocks) {
  if (clocks.raw - then_.raw < std::chrono::hours{1}) return std::nullopt;
  const Duration passed = clocks.monotonic - then_.monotonic;
  const Duration gained = clocks.raw - then_.raw - passed;
  then_ = clocks;
  if (std::abs(gained.count()) < passed.count() / 200) return std::nullopt;
  const double percent =
      100.0 * static_cast<double>(gained.count()) / static_cast<double>(passed.count());
  return fmt::format(
      "this machine's hardware clock runs {:.2f} % {} by its time daemon's reckoning. Locks bear "
      "0.9 %. Unless the daemon has just set the clock right (see `chronyc tracking` or "
      "`timedatectl timesync-status`), move this node to another machine",
      std::abs(percent), percent > 0 ? "fast" : "slow");
}

ClockWarnings::ClockWarnings(Runtime& runtime, std::function<void(const std::string&)> warn)
    : warn_(std::move(warn)), timer_(runtime) {
  LookLater();
}

void ClockWarnings::LookLater() {
  // Now() may be a thousandth ahead of the clock that the watch goes by.
  timer_.SetAfter(std::chrono::hours{1} + std::chrono::seconds{5}, [this] {
    if (const auto warning = watch_.Look(ReadKernelClocks())) warn_(*warning);
    LookLater();
  });
}

}  // namespace paxos::net
