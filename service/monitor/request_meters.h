// Counts the requests that come to a server, and times its calls from their arrival to their first
// answer. A call is timed if its place in a small table is free, so under load it times a sample.
// The calls that find the place taken count with that time, or a stall would weigh next to nothing.
#pragma once

#include <array>
#include <optional>

#include "net/loop/clock.h"
#include "paxos/session/server.h"
#include "service/monitor/metrics.h"

namespace paxos::service::detail {

class RequestMeters {
 public:
  void OnCall(const Asker& asker, Instant now) {
    ++counts_.calls;
    Timed& place = PlaceOf(asker);
    if (place.asker == Asker{}) place = {asker, now};
    ++place.calls;
  }
  void OnRead() { ++counts_.reads; }
  void OnAnswer(const Asker& asker, const ServerAnswer& answer) {
    if (asker.request == RequestId{}) return;
    if (std::holds_alternative<RetryReason>(answer)) ++counts_.failures;
    Timed& place = PlaceOf(asker);
    if (place.asker != asker) return;
    place.asker = {};
    if (!std::holds_alternative<EncodedResult>(answer) &&
        !std::holds_alternative<CallWaits>(answer))
      return;
    if (!answered_at_) answered_at_ = net::Now();
    counts_.call_times.Add(std::max(*answered_at_ - place.since, Duration{}), place.calls);
  }
  void OnDisconnect(ConnectionId connection) {
    for (Timed& place : timed_)
      if (place.asker.connection == connection) place = {};
  }
  // The answers of a turn share one reading of the clocks.
  void EndTurn() { answered_at_.reset(); }

  [[nodiscard]] const RequestCounts& counts() const { return counts_; }

 private:
  struct Timed {
    Asker asker{};
    Instant since{};
    std::uint64_t calls = 0;
  };

  Timed& PlaceOf(const Asker& asker) {
    return timed_[(7 * asker.connection.value() + asker.request.value()) % timed_.size()];
  }

  RequestCounts counts_;
  std::array<Timed, 16> timed_{};
  std::optional<Instant> answered_at_;
};

}  // namespace paxos::service::detail
