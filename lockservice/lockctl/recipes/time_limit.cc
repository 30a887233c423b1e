#include "lockservice/lockctl/recipes/time_limit.h"

#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "lockservice/lockctl/lockctl.h"
#include "paxos/base/threads.h"
#include "service/program/program.h"

namespace lockservice {
namespace {

constexpr std::chrono::milliseconds kFlushPatience{500};

std::jthread ExitAfter(std::chrono::milliseconds time, int exit_code, std::string words) {
  return paxos::detail::StartThread(
      "q-deadline", [=, words = std::move(words)](const std::stop_token& stop) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any().wait_for(lock, stop, BoundedWait(time), [] { return false; });
        if (stop.stop_requested()) return;
        if (!words.empty()) Say(words);
        ErrorLines().Flush(kFlushPatience);
        _exit(exit_code);
      });
}

}  // namespace

TimeLimit::TimeLimit(const Settings& settings, std::optional<std::chrono::milliseconds> wait,
                     const std::string& what) {
  if (!wait || wait->count() == 0) return;
  timer_ = ExitAfter(
      std::max(*wait, kReachMin) + kLastWord, static_cast<int>(ExitCode::kUnreachable),
      what + ": -w is over, and no leader answers at " + Joined(settings.endpoints, ", "));
}

TimeLimit::TimeLimit(std::chrono::milliseconds time, int exit_code)
    : timer_(ExitAfter(time, exit_code, "")) {}

}  // namespace lockservice
