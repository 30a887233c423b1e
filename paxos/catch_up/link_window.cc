#include "paxos/catch_up/link_window.h"

#include <algorithm>

namespace paxos::detail {
namespace {

constexpr Duration kMeasuredMin = std::chrono::microseconds{1};
constexpr Duration kMeasuredMax = std::chrono::minutes{10};
// How long a queue may last, in times that an answer takes. A probe idles the link for about one.
constexpr int kAnswerTimesBetweenProbes = 8;

Duration AsMeasured(Duration time) { return std::clamp(time, kMeasuredMin, kMeasuredMax); }

// What passes in `time`, at the rate of `bytes` per `per`.
std::uint64_t BytesIn(Duration time, std::uint64_t bytes, Duration per) {
  const auto steps = [](Duration each) {
    return static_cast<std::uint64_t>(AsMeasured(each) / kMeasuredMin);
  };
  return bytes * steps(time) / steps(per);
}

}  // namespace

std::uint64_t WindowBounds::bytes_min() const {
  return std::clamp<std::uint64_t>(usual_bytes / 192, 1, std::uint64_t{4} << 10);
}

Duration LinkWindow::Goal(const WindowBounds& bounds) const {
  return round_trip_ + std::max(round_trip_, bounds.queue_time);
}

bool LinkWindow::IsLate(const WindowBounds& bounds, Duration time) const {
  return round_trip_ != Duration{} && time > Goal(bounds);
}

std::uint64_t LinkWindow::DeliveredIn(const WindowBounds& bounds, Duration time) const {
  return BytesIn(time, bytes(bounds), Goal(bounds));
}

void LinkWindow::OnRoundTrip(const WindowBounds& bounds, Duration time) {
  time = AsMeasured(time);
  if (time < round_trip_ && bytes_ > bounds.usual_bytes)
    bytes_ = std::max(bounds.usual_bytes, BytesIn(time, bytes_, round_trip_));
  round_trip_ = time;
  queue_since_ = kNever;
  wants_probe_ = false;
}

void LinkWindow::OnDeliveredInTime(const WindowBounds& bounds, std::uint64_t bytes) {
  bytes_ = std::max(this->bytes(bounds), std::min(2 * bytes, bounds.usual_bytes));
}

// A prompt answer never shrinks the window: there may have been little to send. A near link gets no
// more than the usual window, since only a full window makes commands gather into batches.
void LinkWindow::OnAnswer(const WindowBounds& bounds, Instant now, std::uint64_t bytes,
                          Duration time) {
  if (IsQuickest(time)) OnRoundTrip(bounds, time);
  std::uint64_t fitting = std::min(BytesIn(Goal(bounds), bytes, time), bounds.usual_bytes);
  const bool is_near = round_trip_ < bounds.queue_time / 10;
  if (!is_near) fitting = std::max(fitting, BytesIn(2 * round_trip_, bytes, time));
  if (!IsLate(bounds, time)) fitting = std::max(fitting, this->bytes(bounds));
  bytes_ = std::min(std::max(fitting, bounds.bytes_min()), bounds.bytes_max);
  const bool has_waited = time - round_trip_ > (Goal(bounds) - round_trip_) / 4;
  queue_since_ = has_waited ? std::min(queue_since_, now) : kNever;
  wants_probe_ |= has_waited && now - queue_since_ > kAnswerTimesBetweenProbes * time;
}

}  // namespace paxos::detail
