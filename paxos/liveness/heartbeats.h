// When a leader's heartbeats leave, and when those left that an ack may still answer. An ack says
// that its sender followed when the heartbeat left, not when the ack arrived: after a stop of the
// whole cluster, old acks must not keep a leader in office. Read leases count from WhenSent, so it
// must never say too late a time [L1]; the rest is liveness only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/codec/named.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Heartbeats {
 public:
  explicit Heartbeats(const ReplicaOptions& options)
      : interval_(options.heartbeat_interval),
        memory_(2 * options.election_timeout_max),
        is_aligned_(options.aligns_heartbeats) {}

  // When the next one has to leave; kNever before the first.
  [[nodiscard]] Instant next() const { return next_; }

  // The one that `next` asked for leaves as `round`, which is higher than those before.
  void OnSent(Instant now, std::uint64_t round, Slot prefix = Slot{}) {
    next_ = now + interval_;
    if (is_aligned_) next_ -= next_.time_since_epoch() % interval_;
    sent_.push_back(Sent{round, now, prefix});
    while (now - sent_.front().when > memory_) sent_.pop_front();
  }

  // When `round` left. Rounds that begin in between, for reads, count as the one before them. Long
  // ago, if it is forgotten.
  [[nodiscard]] Instant WhenSent(std::uint64_t round) const {
    Instant when = Instant::min();
    for (const Sent& sent : sent_)
      if (sent.round <= round) when = sent.when;
    return when;
  }

  // The leader's chosen prefix then; none if it is forgotten.
  [[nodiscard]] std::optional<Slot> PrefixAt(std::uint64_t round) const {
    std::optional<Slot> prefix;
    for (const Sent& sent : sent_)
      if (sent.round <= round) prefix = sent.prefix;
    return prefix;
  }

  // For programs of earlier releases. A replica drops the whole object with its leadership.
  void Stop() {
    next_ = kNever;
    sent_.clear();
  }

  friend bool operator==(const Heartbeats&, const Heartbeats&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Heartbeats& h, unsigned /*version*/) {
    ar& Named("next_heartbeat", h.next_) & Named("beats", h.sent_);
  }

 private:
  struct Sent {
    std::uint64_t round = 0;
    Instant when{};
    Slot prefix{};
    friend bool operator==(const Sent&, const Sent&) = default;
    friend PAXOS_SERIALIZE(Sent, round, when, prefix);
  };

  Duration interval_;
  Duration memory_;  // for how long an ack may still count
  bool is_aligned_;
  Instant next_ = kNever;
  std::deque<Sent> sent_;
};

}  // namespace paxos
