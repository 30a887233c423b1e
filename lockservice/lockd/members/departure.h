// How a server that serves comes to its end. A leader first hands over, so that its clients wait
// for a round trip and not for an election.
//
//   signal ─> hands over (2 s at most) ─> its last answers leave (0.1 s) ─> the loop stops
//
// A server that does not lead, or has nobody to hand over to, stops at once.
#pragma once

#include "net/runtime.h"
#include "paxos/node.h"

namespace lockservice {

class Departure {
 public:
  // Both must outlive it.
  Departure(paxos::net::Runtime& runtime, paxos::Node& node)
      : runtime_(runtime), node_(node), timer_(runtime) {}

  // At SIGTERM and SIGINT. The second one stops the loop at once.
  void OnSignal();
  // Stops the loop once the answers that are on their way have left.
  void StopSoon();

 private:
  void AskAgain();

  paxos::net::Runtime& runtime_;
  paxos::Node& node_;
  paxos::net::Timer timer_;
  bool is_begun_ = false;
  paxos::Instant give_up_at_{};
};

}  // namespace lockservice
