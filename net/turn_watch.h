// Notices turns of the loop that take long, and which part of them did. While one lasts nobody is
// answered, and a leader that misses its heartbeats is deposed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "paxos/time.h"

namespace paxos::net {

enum class TurnPart : std::uint8_t {
  kWaking,     // the process should have run and did not
  kCallbacks,  // sockets, timers and signals
  kPosted,     // what other threads asked for
  kHandlers,   // TurnHandler::OnTurn
  kFlushing,   // writing to sockets
};

struct SlowTurn {
  Duration whole{};
  TurnPart slowest{};
  Duration slowest_took{};
};

class TurnWatch {
 public:
  explicit TurnWatch(Duration slow) : slow_(slow) {}

  // The loop has something to do. It was to wake at `due` at the latest. Only the first call of a
  // turn counts.
  void Begin(Instant now, Instant due);
  // What was not named before took until now.
  void EndPart(TurnPart part, Instant now);
  // None if the turn was not slow.
  std::optional<SlowTurn> EndTurn();

 private:
  static constexpr std::size_t kParts = 5;

  const Duration slow_;
  bool has_begun_ = false;
  Instant last_{};  // up to here time is accounted for
  std::array<Duration, kParts> took_{};
};

}  // namespace paxos::net
