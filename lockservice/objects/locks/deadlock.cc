#include "lockservice/objects/locks/deadlock.h"

#include <algorithm>
#include <deque>

namespace lockservice::detail {
namespace {

constexpr std::size_t kSearchStepsMax = 10'000;
constexpr std::size_t kCycleLinksMax = 400;  // with the longest names, they fit half an answer

using WaiterKey = std::pair<paxos::SessionId, std::uint64_t>;
using ReachedFrom = std::map<WaiterKey, const LockRequest*>;

WaiterKey KeyOfWaiter(const LockRequest& request) { return {request.session, request.seq}; }

std::vector<CycleLink> PathTo(const LockRequest* last, const ReachedFrom& from) {
  std::vector<CycleLink> path;
  for (const LockRequest* at = last; at != nullptr; at = from.at(KeyOfWaiter(*at)))
    path.push_back({at->session, at->take.owner, at->claim().name});
  std::reverse(path.begin(), path.end());
  path.resize(std::min(path.size(), kCycleLinksMax));
  return path;
}

std::vector<const LockRequest*> WaitedForBy(const LockStore& store, const LockRequest& request,
                                            std::size_t& steps) {
  std::vector<const LockRequest*> next;
  const LockState& lock = store.Look(request.claim().name);
  const Mode mode = request.claim().mode;
  ++steps;
  for (const LockHold* hold : lock.holds(kSearchStepsMax)) {
    if (++steps > kSearchStepsMax) return next;
    if (!hold->HasSession() || hold->owner() == request.owner() || AreCompatible(hold->mode, mode))
      continue;
    for (const auto& [seq, waiter] : store.WaitsOfSession(hold->holder.session)) {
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

}  // namespace

std::vector<CycleLink> FindCycle(const LockStore& store, const LockRequest& start,
                                 std::size_t& steps) {
  ReachedFrom from{{KeyOfWaiter(start), nullptr}};
  steps = 0;
  for (std::deque open{&start}; !open.empty() && steps < kSearchStepsMax; open.pop_front()) {
    for (const LockRequest* next : WaitedForBy(store, *open.front(), steps)) {
      if (next == &start) return PathTo(open.front(), from);
      if (from.emplace(KeyOfWaiter(*next), open.front()).second) open.push_back(next);
    }
  }
  return {};
}

// Spares most waiters the search. It does not look through the holds of a session that has many.
bool MayBeWaitedFor(const LockStore& store, const LockOwner& owner) {
  constexpr std::size_t kLookedAtMax = 1024;
  const std::span<const HoldRef> list = store.HoldsOf(owner.session);
  return list.size() > kLookedAtMax || std::any_of(list.begin(), list.end(), [&](HoldRef ref) {
           return ref.hold->owner() == owner && !ref.lock->second.queue().empty();
         });
}

}  // namespace lockservice::detail
