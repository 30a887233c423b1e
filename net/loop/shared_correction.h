// The SlowCorrection of a process, for all of its threads: they must agree about the time, since
// one says until when a lock is valid, and another asks whether it still is.
//
// Reading takes a few loads, and no thread ever waits for another: each reads one of two places,
// while one thread at most writes the other.
//
//   turn  2k       place k % 2 holds the state
//         2k + 1   the same, and a thread writes the next state into the other place
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "paxos/base/kernel_clocks.h"

namespace paxos::net {

class SharedCorrection {
 public:
  explicit SharedCorrection(const SlowCorrection& begin) { Write(0, begin); }

  // SlowCorrection::Follow, from any thread.
  KernelClocks Follow(const KernelClocks& clocks) {
    for (;;) {
      const std::uint64_t turn = turn_;
      const SlowCorrection last = Read(turn / 2);
      if (turn_ / 2 != turn / 2) continue;  // it may have been written meanwhile
      SlowCorrection next = last;
      const KernelClocks corrected = next.Follow(clocks);
      if (next.raw() != last.raw()) Share(turn, next);
      return corrected;
    }
  }

 private:
  struct Place {
    std::atomic<std::int64_t> raw = 0;
    std::atomic<std::int64_t> correction = 0;
  };

  [[nodiscard]] SlowCorrection Read(std::uint64_t number) const {
    const Place& place = places_[number % 2];
    return {Duration{place.raw}, Duration{place.correction}};
  }
  void Write(std::uint64_t number, const SlowCorrection& state) {
    Place& place = places_[number % 2];
    place.raw = state.raw().count();
    place.correction = state.correction().count();
  }

  // Unless another thread does so, or has done so since: then a later reading changes the state.
  void Share(std::uint64_t turn, const SlowCorrection& state) {
    if (turn % 2 != 0 || !turn_.compare_exchange_strong(turn, turn + 1)) return;
    Write(turn / 2 + 1, state);
    turn_ = turn + 2;
  }

  std::atomic<std::uint64_t> turn_ = 0;
  std::array<Place, 2> places_;
};

}  // namespace paxos::net
