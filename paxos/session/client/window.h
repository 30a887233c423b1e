// How a client moves the window of a session's sequence numbers while calls wait.
//
// The servers' window passes calls that wait only with a command that names them all. If a full
// window moved with each answer, a burst of W waits would put W * W / 2 numbers into the log. So it
// moves in steps.
#pragma once

#include <algorithm>
#include <cstdint>

namespace paxos::detail {

// A step is small, since up to so many fewer calls are in flight, and the servers keep up to so
// many more replies.
constexpr std::uint64_t WindowStep(std::uint64_t window) {
  return std::max<std::uint64_t>(window / 16, 1);
}

// How far the session has come with the command `seq`, for CallTable::TakeAnswered, which names
// many waits once that is half a window past the servers' start. It stays behind `seq` as long as
// the servers have room for the command and their window would move by less than a step.
constexpr std::uint64_t WindowProgress(std::uint64_t seq, std::uint64_t answered_below,
                                       std::uint64_t window) {
  const std::uint64_t half = window / 2;
  return std::clamp(answered_below + half - WindowStep(window), seq - std::min(seq, half), seq);
}

}  // namespace paxos::detail
