#include "lockservice/objects/query.h"

#include <numeric>

namespace lockservice {
namespace {

constexpr std::size_t kNumberBytesMax = 64;

template <class Thing>
std::size_t SizeOfAll(const std::vector<Thing>& things) {
  return std::accumulate(
      things.begin(), things.end(), kNumberBytesMax,
      [](std::size_t sum, const Thing& thing) { return sum + SizeBound(thing); });
}

}  // namespace

std::size_t SizeBound(const LockView& view) {
  return kNumberBytesMax + view.name.size() + (view.holder ? view.holder->note.size() : 0);
}

std::size_t SizeBound(const Waiter& waiter) { return kNumberBytesMax + waiter.note.size(); }

std::size_t SizeBound(const HoldView& hold) {
  return 2 * kNumberBytesMax + hold.holder.note.size() + hold.terms.durable_owner.size() +
         sizeof(std::uint32_t) * hold.places.size() + hold.origin.text_bytes();
}

std::size_t SizeBound(const WaitView& wait) {
  return kNumberBytesMax + wait.note.size() + wait.origin.text_bytes();
}

std::size_t SizeBound(const AwaitedLock& wait) { return kNumberBytesMax + wait.name.size(); }

std::size_t SizeBound(const Origin& origin) {
  constexpr std::size_t kLengthsAndPidBytesMax = 15;
  return kLengthsAndPidBytesMax + origin.text_bytes();
}

std::size_t SizeBound(const CycleLink& link) { return kNumberBytesMax + link.name.size(); }

std::size_t SizeBound(const ValueView& value) {
  return kNumberBytesMax + value.name.size() + value.bytes.size();
}

std::size_t SizeBound(const Event& event) {
  return kNumberBytesMax + event.name.size() + event.data.size();
}

std::size_t SizeBound(const QueryReply& reply) {
  if (const auto* view = std::get_if<LockView>(&reply)) return SizeBound(*view);
  if (const auto* views = std::get_if<LockViews>(&reply)) return SizeOfAll(views->locks);
  if (const auto* modes = std::get_if<LockModes>(&reply))
    return SizeOfAll(modes->locks) + modes->locks.size() * sizeof(Occupancy) +
           SizeOfAll(modes->origins);
  if (const auto* queue = std::get_if<QueueView>(&reply))
    return SizeOfAll(queue->waiters) + (queue->holder ? queue->holder->note.size() : 0);
  if (const auto* session = std::get_if<SessionView>(&reply))
    return SizeOfAll(session->holds) + SizeOfAll(session->waits) + SizeBound(session->origin);
  if (const auto* lock = std::get_if<LockDetail>(&reply))
    return SizeOfAll(lock->holds) + SizeOfAll(lock->waiters) + SizeOfAll(lock->cycle);
  if (const auto* value = std::get_if<ValueView>(&reply)) return SizeBound(*value);
  if (const auto* views = std::get_if<ValueViews>(&reply)) return SizeOfAll(views->values);
  if (const auto* page = std::get_if<EventPage>(&reply)) return SizeOfAll(page->events);
  if (const auto* view = std::get_if<LeaseView>(&reply)) {
    return 2 * kNumberBytesMax + (view->holder ? view->holder->note.size() : 0) +
           (view->saved ? kNumberBytesMax + view->saved->note.size() : 0) +
           (view->lease ? view->lease->tenant.user.size() + view->lease->label.size() : 0);
  }
  return kNumberBytesMax;
}

const char* Name(TokenStanding standing) {
  switch (standing) {
    case TokenStanding::kValid:
      return "valid";
    case TokenStanding::kStale:
      return "stale";
    case TokenStanding::kNotHeld:
      return "not held";
    case TokenStanding::kUnknown:
      return "unknown";
  }
  return "?";
}

}  // namespace lockservice
