// When a leader's heartbeats leave, and when those left that an ack may still answer. An ack says
// that its sender followed when the heartbeat left, not when the ack arrived: after a stop of the
// whole cluster, old acks must not keep a leader in office. Read leases count from WhenSent, so it
// must never say too late a time [L1]; the rest is liveness only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/base/named.h"
#include "paxos/election/pings.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Heartbeats {
 public:
  explicit Heartbeats(const ReplicaOptions& options)
      : interval_(options.heartbeat_interval),
        memory_(2 * options.election_timeout_max),
        is_aligned_(options.aligns_heartbeats),
        phase_(detail::kRestMax / kPhases * static_cast<int>(options.seed % kPhases)) {}

  // When the next one has to leave; kNever before the first.
  [[nodiscard]] Instant next() const {
    return rest_ ? std::max(next_, std::min(rest_->end, rest_->commit_due)) : next_;
  }

  // The one that `next` asked for leaves as `round`, which is higher than those before.
  void OnSent(Instant now, std::uint64_t round, Slot prefix = Slot{}) {
    next_ = now + interval_;
    if (is_aligned_) next_ -= next_.time_since_epoch() % interval_;
    sent_.push_back(Sent{round, now, prefix});
    const Duration memory = rest_ ? memory_ + detail::kCrowdedGraceMax : memory_;
    while (now - sent_.front().when > memory) sent_.pop_front();
    rest_.reset();
  }

  // ---- internal: slow heartbeats (pings.h)
  // After OnSent. The next heartbeat waits for up to kRestMax, unless a call below asks for it.
  void Rest(Instant now) {
    rest_ = Resting{now + detail::kRestMax};
    if (is_aligned_) rest_->end -= (now + phase_).time_since_epoch() % detail::kRestMax;
  }
  void EndRest(Instant now) {
    if (rest_) rest_->end = std::min(rest_->end, now);
  }
  // Followers must learn of a commit. Under load, their acks also say whether they keep up.
  void OnChosen(Instant now, Slot prefix) {
    if (!rest_) return;
    rest_->commit_due = std::min(rest_->commit_due, now + interval_);
    if (prefix >= sent_.back().prefix + kSlotsOfARestMax) EndRest(now);
  }
  // An Accept has told them.
  void OnCommitTold() {
    if (rest_) rest_->commit_due = kNever;
  }
  // Whether WhenSent is exact for `round`.
  [[nodiscard]] bool IsTimed(std::uint64_t round) const {
    return std::ranges::find(sent_, round, &Sent::round) != sent_.end();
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

  friend bool operator==(const Heartbeats&, const Heartbeats&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Heartbeats& h, unsigned /*version*/) {
    ar& Named("next_heartbeat", h.next_) & Named("beats", h.sent_) & Named("rest", h.rest_);
  }

 private:
  static constexpr std::uint64_t kSlotsOfARestMax = 16;
  // A host's resting leaders wake in so many crowds. One crowd would hold up its busy groups.
  static constexpr int kPhases = 5;

  struct Resting {
    Instant end{};
    Instant commit_due = kNever;
    friend bool operator==(const Resting&, const Resting&) = default;
    friend PAXOS_SERIALIZE(Resting, end, commit_due);
  };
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
  Duration phase_;
  std::optional<Resting> rest_;
  Instant next_ = kNever;
  std::deque<Sent> sent_;
};

}  // namespace paxos
