#include "paxos/session/client/retries.h"

#include <algorithm>

#include "paxos/session/client/window.h"

namespace paxos::detail {
namespace {

// A server whose queue is longer than the patience would never answer anybody if that did not grow.
Duration Doubled(Duration patience, std::uint32_t timeouts) {
  return patience * (1 << std::min<std::uint32_t>(timeouts, 3));
}

}  // namespace

Duration Retries::PatienceFor(const ClientCall& call) const {
  return Doubled((1 + call.length()) * answer_timeout_, call.timeouts);
}

// Without it, each new call to a distant leader would time out once, and end a connection that
// takes seconds to make again. It has a cap, since the server may only have been held up.
Duration Retries::PatienceForDistance(Duration connect_time) const {
  return connect_time < answer_timeout_ / 4 ? Duration{} : std::min(connect_time, answer_timeout_);
}

// Keep-alives are gathered for up to a second, perhaps behind a round that is on its way.
Duration Retries::PatienceForKeepAlive(std::uint32_t timeouts) const {
  constexpr Duration kGathering = std::chrono::seconds{2};
  return Doubled(kGathering + answer_timeout_, timeouts);
}

// A session with a short TTL must have time left to find another path.
Duration Retries::PatienceForSignOfLife(Duration ttl, std::uint32_t timeouts) const {
  return Doubled(std::clamp(ttl / 10, answer_timeout_ / 2, answer_timeout_), timeouts);
}

Duration Retries::GatheringFor(Duration ttl) {
  return std::min<Duration>(std::chrono::seconds{1}, ttl / 10);
}

// A server has to read a call in order to refuse it. If long calls came back as soon as short ones,
// a few thousand clients would leave it no time for anything else. How long the call has taken so
// far shows how large the overload is. A caller that still waits gets further attempts.
Duration Retries::RestForLength(Instant now, const ClientCall& call, std::uint64_t next_seq,
                                Random& random) const {
  const bool holds_up_others = next_seq - call.seq() > window_ / 2;
  if (call.length() == 0 || holds_up_others) return Duration{0};
  Duration most =
      std::min(3 * (now - call.tried_since.value_or(now)), 4 * call.length() * backoff_max_);
  if (call.deadline != kNever) most = std::clamp((call.deadline - now) / 2, Duration{0}, most);
  const auto whole = static_cast<std::uint64_t>(most.count());
  return Duration{static_cast<Duration::rep>(random.Between(whole / 2, whole))};
}

// The window of seqs cannot move past a call that rests. When a long rest begins, the window has
// room for at least `period` more calls, so one of them cuts the rest short.
void Retries::OnSeqTaken(Instant now, std::uint64_t seq, PendingCalls& calls) const {
  const std::uint64_t period = window_ - window_ / 2 - (WindowStep(window_) - 1);
  if (seq % period != 0) return;
  const Instant latest = now + backoff_max_;
  for (const auto& [id, call] : calls.all()) {
    if (call.stage == CallStage::kResting && call.length() > 0 && call.act_at > latest)
      calls.SetStage(id, CallStage::kResting, latest);
  }
}

// The server that had no room has gone, or leads no more. One that was only slow is still loaded.
void Retries::EndLongRests(PendingCalls& calls, LinkId link) {
  for (const auto& [id, call] : calls.all()) {
    if (call.stage == CallStage::kResting && call.length() > 0 && call.refused_on == link)
      calls.SetStage(id, CallStage::kReady);
  }
}

}  // namespace paxos::detail
