#include "net/clients/silence_watch.h"

#include <algorithm>
#include <utility>

namespace paxos::net::detail {

namespace {

using paxos::detail::Expectation;
using Owed = Expectation::Owed;

constexpr Duration kProbedWaitMax = std::chrono::seconds{3};
constexpr int kStepsBetweenProbesOfAWait = 3;

}  // namespace

SilenceWatch::Advice SilenceWatch::Advise(Instant now, const Expectation& expected) {
  const Owed before = std::exchange(owed_, expected.owed);
  if (std::exchange(has_response_, false) || before != owed_) silent_since_ = now;
  if (before == Owed::kAnswers) called_at_ = now;
  Advice advice{.looks_out = expected.waits};
  if (owed_ == Owed::kNothing) return advice;
  if (!is_probing_) {
    advice.next = NextProbe(expected);
    if (now < advice.next) return advice;
    advice.probes = is_probing_ = true;
    probed_at_ = now;
  }
  // A probe may wait behind long calls. The server is alive while it answers those.
  const Instant since = std::max(probed_at_, silent_since_);
  advice.next = since + step_;
  if (now < advice.next) return advice;
  advice.looks_out = true;
  // Calls have time-outs of their own, which allow for their length.
  advice.next = owed_ == Owed::kAnswers ? kNever : since + expected.patience;
  advice.leaves = now >= advice.next;
  return advice;
}

// One probe when a silence begins, and later only so many that no call times out. Thousands of
// clients may be waiting for a leader that is overloaded.
Instant SilenceWatch::NextProbe(const Expectation& expected) const {
  if (owed_ == Owed::kLateReply) {
    const Instant next = std::max(probed_at_, silent_since_) + kStepsBetweenProbesOfAWait * step_;
    return next <= called_at_ + kProbedWaitMax ? next : kNever;
  }
  const Instant first =
      probed_at_ < silent_since_ ? silent_since_ + expected.gathering + step_ : kNever;
  return std::min(first, std::max(expected.times_out_at - expected.patience / 2,
                                  probed_at_ + expected.patience / 4));
}

}  // namespace paxos::net::detail
