// The search for a cycle of waits (S21): breadth first, so it finds a shortest one.
//
// A waiter waits for the owners of the holds that exclude it, and so for whatever these wait for.
// It also waits for the waiters before it, compatible or not, since it may not pass them. Those of
// one mode wait for the same holds, so the first of them stands for all, however long the queue.
// Holders of permits do not exclude one another, and holds without a session wait for nothing.
#include <algorithm>
#include <deque>
#include <iterator>

#include "lockservice/objects/locks/lock_set.h"

namespace lockservice {
namespace {

constexpr std::size_t kSearchStepsMax = 10'000;
constexpr std::size_t kCycleLinksMax = 400;  // with the longest names, they fit half an answer

using ReachedFrom = std::map<const LockRequest*, const LockRequest*>;  // only looked up

std::vector<CycleLink> PathTo(const LockRequest* last, const ReachedFrom& from) {
  std::vector<CycleLink> path;
  for (const LockRequest* at = last; at != nullptr; at = from.at(at))
    path.push_back({at->session, at->take.owner, at->claim().name});
  std::reverse(path.begin(), path.end());
  path.resize(std::min(path.size(), kCycleLinksMax));
  return path;
}

}  // namespace

std::vector<CycleLink> LockSet::FindCycle(const LockRequest& start, std::size_t& steps) const {
  ReachedFrom from{{&start, nullptr}};
  steps = 0;
  for (std::deque open{&start}; !open.empty() && steps < kSearchStepsMax; open.pop_front()) {
    for (const LockRequest* next : WaitedForBy(*open.front(), steps)) {
      if (next == &start) return PathTo(open.front(), from);
      if (from.emplace(next, open.front()).second) open.push_back(next);
    }
  }
  return {};
}

// Spares most waiters the search. It does not look through the holds of a session that has many.
bool LockSet::MayBeWaitedFor(const LockOwner& owner) const {
  constexpr std::size_t kLookedAtMax = 1024;
  const std::vector<HoldRef>* const holds = holds_.Find(owner.session);
  if (holds == nullptr) return false;
  const std::vector<HoldRef>& list = *holds;
  return list.size() > kLookedAtMax || std::any_of(list.begin(), list.end(), [&](HoldRef ref) {
           return ref.hold->owner() == owner && !ref.lock->second.queue().empty();
         });
}

std::vector<const LockRequest*> LockSet::WaitedForBy(const LockRequest& request,
                                                     std::size_t& steps) const {
  std::vector<const LockRequest*> next;
  const LockState& lock = Look(request.claim().name);
  const Mode mode = request.claim().mode;
  ++steps;
  for (const LockHold* hold : lock.holds(kSearchStepsMax)) {
    if (++steps > kSearchStepsMax) return next;
    if (!hold->HasSession() || hold->owner() == request.owner() || AreCompatible(hold->mode, mode))
      continue;
    for (const auto& [seq, waiter] : WaitsOfSession(hold->holder.session)) {
      ++steps;
      if (waiter.owner() == hold->owner()) next.push_back(&waiter);
    }
  }
  // X waits for every holder, so the waiters before it lead nowhere else.
  if (mode == Mode::kExclusive) return next;
  for (const LockRequest* first : lock.FirstOfEachMode()) {
    if (first->position < request.position) next.push_back(first);
  }
  return next;
}

}  // namespace lockservice
