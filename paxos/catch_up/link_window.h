// How many bytes may be under way on a link: what it delivers in two round trips. With less, a far
// link would stand idle. With more, heartbeats would wait behind the queue of a narrow one.
// Liveness only.
//
// Each delivery is a measurement. If 1 MB was under way when a message left, and its answer takes
// 200 ms, the link delivers at least 5 MB/s. If an empty link takes 200 ms too, nothing has queued,
// and the window becomes 2 MB. So it doubles with each round trip until answers take twice as long
// as on an empty link. Slower answers shrink it.
//
// A link that has become longer looks like one with a queue, and would keep too small a window. So
// when a queue has lasted, the sender lets it drain, and measures the round trip with a *probe*: a
// message that is as small as can be, and has the link to itself.
#pragma once

#include <cstdint>

#include "paxos/base/named.h"
#include "paxos/time.h"

namespace paxos::detail {

struct WindowBounds {
  // The window on a link that is near and wide.
  std::uint64_t usual_bytes = 0;
  std::uint64_t bytes_max = 0;
  // However near the link is, its queue may be this long.
  Duration queue_time{};
  // The window before the first measurement.
  std::uint64_t first_bytes = usual_bytes;

  // The smallest window. So few bytes make no queue to speak of.
  [[nodiscard]] std::uint64_t bytes_min() const;
};

class LinkWindow {
 public:
  [[nodiscard]] std::uint64_t bytes(const WindowBounds& bounds) const {
    return bytes_ == 0 ? bounds.first_bytes : bytes_;
  }

  // An answer took `time`. When its question left, `bytes` were under way, its own included.
  void OnAnswer(const WindowBounds& bounds, Instant now, std::uint64_t bytes, Duration time);
  // An answer took `time` on an empty link. Without this call the quickest answer counts as the
  // round trip, which would be wrong for ever once the link has become longer.
  void OnRoundTrip(const WindowBounds& bounds, Duration time);
  // In place of OnAnswer, if the link has delivered `bytes` promptly and something else was slow.
  void OnDeliveredInTime(const WindowBounds& bounds, std::uint64_t bytes);
  // Whether an answer that took `time` would count as the round trip.
  [[nodiscard]] bool IsQuickest(Duration time) const {
    return round_trip_ == Duration{} || time < round_trip_;
  }
  // Whether an answer that took `time` would shrink the window.
  [[nodiscard]] bool IsLate(const WindowBounds& bounds, Duration time) const;

  // The last answer has waited in a queue, so the link carries no more than was measured.
  [[nodiscard]] bool has_queue() const { return queue_since_ != kNever; }
  // Until the next OnRoundTrip.
  [[nodiscard]] bool wants_probe() const { return wants_probe_; }
  // What the link delivers in `time` while the window is full.
  [[nodiscard]] std::uint64_t DeliveredIn(const WindowBounds& bounds, Duration time) const;

  friend bool operator==(const LinkWindow&, const LinkWindow&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LinkWindow& w, unsigned /*version*/) {
    ar& Named("link_bytes", w.bytes_) & Named("round_trip", w.round_trip_) &
        Named("queue_since", w.queue_since_) & Named("wants_probe", w.wants_probe_);
  }

 private:
  [[nodiscard]] Duration Goal(const WindowBounds& bounds) const;

  std::uint64_t bytes_ = 0;  // 0: not measured
  Duration round_trip_{};    // 0: not measured
  Instant queue_since_ = kNever;
  bool wants_probe_ = false;
};

}  // namespace paxos::detail
