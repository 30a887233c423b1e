// Decides whether the commands in a leader's queue wait for more before they get a slot.
//
// A slot costs each node a sync, however few commands it has. Clients that were answered together
// come back at nearly the same time, and a leader that proposed the first of them at once would
// need two or three slots for them all. So after a large slot, commands wait until there are three
// quarters as many, or until ReplicaOptions::gather_max has passed. Liveness only.
//
// A fixed delay would slow down a single client too. Allowing only one slot in flight would cost a
// round trip between distant nodes, and still leave small slots.
#pragma once

#include <cstddef>

#include "paxos/base/named.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Gathering {
 public:
  explicit Gathering(const ReplicaOptions& options)
      : wait_max_(options.gather_max), commands_min_(options.gather_commands_min) {}

  // Whether `queued` commands are to wait. The time counts from the first call that says so.
  [[nodiscard]] bool Waits(Instant now, std::size_t queued) {
    if (queued >= wanted_) return false;
    if (end_ == kNever) end_ = now + wait_max_;
    return now < end_;
  }
  // A slot has got so many commands. Pass 0 when the leadership is over.
  void OnSlot(std::size_t commands) {
    wanted_ = is_on() && commands >= commands_min_ ? commands - commands / 4 : 0;
    end_ = kNever;
  }

  // When the wait is over, or was; kNever if none has begun.
  [[nodiscard]] Instant end() const { return end_; }
  [[nodiscard]] bool is_on() const { return wait_max_ > Duration{0}; }

  friend bool operator==(const Gathering&, const Gathering&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Gathering& g, unsigned /*version*/) {
    ar& Named("wanted", g.wanted_) & Named("end", g.end_);
  }

 private:
  Duration wait_max_;
  std::size_t commands_min_;
  std::size_t wanted_ = 0;
  Instant end_ = kNever;
};

}  // namespace paxos
