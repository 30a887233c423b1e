#include "lockservice/lockctl/taking/obstacle.h"

#include <algorithm>
#include <cstdlib>

#include "lockservice/access/environment.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/taking/nesting.h"

namespace lockservice {
namespace {

// `wish` is a Claim or a WaitView.
template <class Wish>
bool FitsBeside(const std::vector<HoldView>& holds, std::uint32_t limit, const Wish& wish) {
  std::size_t permits = wish.permits;
  for (const HoldView& hold : holds) {
    if (!AreCompatible(hold.mode, wish.mode)) return false;
    permits += hold.places.size();
  }
  return holds.empty() || permits <= limit;
}

// Nobody passes a waiter. So a reader under a reader also waits for itself if a writer is between.
// A durable owner waits for its own hold, also as a reader or for permits (S18).
bool WaitsForOwnRun(LockDetail lock, const Claim& claim, std::size_t place,
                    const std::string& durable_owner) {
  std::erase_if(lock.holds, [](const HoldView& hold) {
    return !IsGranted(hold.state) || !IsAwaitedByHolder(hold.holder.session);
  });
  for (const HoldView& hold : lock.holds) {
    const bool is_namesake = !durable_owner.empty() && hold.terms.durable_owner == durable_owner;
    if (is_namesake && !IsIntention(hold.mode) && !IsIntention(claim.mode)) return true;
  }
  if (place > 0) lock.waiters.resize(place);
  const auto fits = [&](const auto& wish) { return FitsBeside(lock.holds, lock.limit, wish); };
  return !fits(claim) || !std::all_of(lock.waiters.begin(), lock.waiters.end(), fits);
}

bool HasHoldOf(const LockDetail& lock, const std::string& session) {
  return std::any_of(lock.holds.begin(), lock.holds.end(), [&](const HoldView& hold) {
    return ShortText(hold.holder.session) == session;
  });
}

std::string WhoseLock(const LockDetail& lock) {
  if (!HasHoldOf(lock, detail::Variable("LOCK_SESSION"))) return "";
  return std::string(lock.holding == 1 ? " (that" : " (one of them") +
         " is LOCK_SESSION: taken by the script that waits here)";
}

std::string QueuePhrase(const LockDetail& lock, std::size_t place) {
  const std::string waiting = std::to_string(lock.waiting);
  if (place > 0) return "; place " + std::to_string(place) + " of " + waiting + " in the queue";
  if (lock.holding == 0) return "";
  return (lock.waiting > 0 ? "; " + waiting + " waiting" : "") +
         "; the next place in the queue is " + std::to_string(lock.waiting + 1);
}

bool StopsClaim(const LockDetail& lock, const Claim& claim, paxos::SessionId self) {
  if (HasHoldOf(lock, ShortText(self))) return false;
  return lock.waiting > 0 || !FitsBeside(lock.holds, lock.limit, claim);
}

}  // namespace

std::optional<Obstacle> AskForObstacle(Cluster& cluster, const std::vector<Claim>& claims,
                                       paxos::Duration at_most, const std::string& durable_owner) {
  const paxos::SessionId self = cluster.client().session().value_or(paxos::SessionId{});
  std::optional<Obstacle> first;
  for (const Claim& claim : claims) {
    const auto answer = PeekAtLock(cluster, claim.name, at_most);
    if (!answer.view) return std::nullopt;
    const LockDetail& lock = *answer.view;
    const std::size_t place = PlaceInQueue(lock, self);
    Obstacle obstacle{
        Printable(claim.name) + " is " + HumanHolds(lock, answer.log_time) + WhoseLock(lock) +
            QueuePhrase(lock, place),
        place > 0,
        StopsClaim(lock, claim, self) && WaitsForOwnRun(lock, claim, place, durable_owner)};
    if (obstacle.is_held_for_this_process) return obstacle;
    if (!first && (StopsClaim(lock, claim, self) || &claim == &claims.back())) first = obstacle;
  }
  return first;
}

}  // namespace lockservice
