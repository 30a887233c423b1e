// How long a fetch of slots, or of a part of a snapshot, takes on this node's links. A request is
// not repeated before twice that time, or the copies of its answer would fill a slow link. Liveness
// only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "paxos/base/named.h"
#include "paxos/options.h"

namespace paxos::detail {

class FetchPace {
 public:
  void OnAsked(Instant now) {
    is_repeated_ = first_asked_ != kNever;
    first_asked_ = std::min(first_asked_, now);
    last_sign_ = now;
  }
  // After OnAsked: that request has left ahead of its turn, at `asked`.
  void OnAwaited(Instant asked) { first_asked_ = asked; }
  // Nobody can tell which sending is answered, so the time counts from the first one. After a loss
  // or an outage that is too much, so it counts only as far as a slow link would explain it. The
  // next answer may belong to a later sending. It would seem quick, so it lowers nothing (Karn).
  void OnAnswer(Instant now, std::uint64_t bytes, const ReplicaOptions& options) {
    if (first_asked_ == kNever) return;
    constexpr std::uint64_t kSlowestBytesPerMillisecond = 64;
    const Duration most =
        options.election_timeout_max + milliseconds(bytes / kSlowestBytesPerMillisecond);
    const Duration kept = std::exchange(expects_copy_, is_repeated_) ? patience_ : patience_ / 2;
    patience_ = std::max(kept, 2 * std::min(now - first_asked_, most));
    if (patience_ <= options.retransmit_interval) patience_ = {};
    first_asked_ = kNever;
  }
  // A copy of an earlier answer has come. The awaited one may be next on the link.
  void OnCopy(Instant now) { last_sign_ = now; }
  // Nothing more will come for the last request.
  void OnSettled() { first_asked_ = kNever; }
  // The next gap is likely a small one.
  void OnCaughtUp(const ReplicaOptions& options) {
    OnSettled();
    patience_ = std::min(patience_, options.election_timeout_max);
  }

  // No request leaves before this time.
  [[nodiscard]] Instant held_until() const {
    return first_asked_ == kNever ? Instant::min() : last_sign_ + patience_;
  }

  friend bool operator==(const FetchPace&, const FetchPace&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, FetchPace& p, unsigned /*version*/) {
    ar& Named("patience", p.patience_) & Named("first_asked", p.first_asked_) &
        Named("last_sign", p.last_sign_) & Named("is_repeated", p.is_repeated_) &
        Named("expects_copy", p.expects_copy_);
  }

 private:
  Duration patience_{};
  Instant first_asked_ = kNever;  // kNever: no answer is awaited
  Instant last_sign_{};
  bool is_repeated_ = false;   // the last request
  bool expects_copy_ = false;  // of the last answer
};

}  // namespace paxos::detail
