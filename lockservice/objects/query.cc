#include "lockservice/objects/query.h"

#include <numeric>

#include "lockservice/objects/one_of.h"

namespace lockservice {
namespace {

constexpr std::size_t kNumberBytesMax = 64;

template <class Thing>
std::size_t SizeOfAll(const std::vector<Thing>& things) {
  return std::accumulate(
      things.begin(), things.end(), kNumberBytesMax,
      [](std::size_t sum, const Thing& thing) { return sum + SizeBound(thing); });
}

struct SizeOfReply {
  template <detail::OneOf<TokenStanding, Totals> Numbers>
  std::size_t operator()(const Numbers& /*reply*/) const {
    return kNumberBytesMax;
  }
  std::size_t operator()(const LockView& view) const { return SizeBound(view); }
  std::size_t operator()(const LockViews& views) const { return SizeOfAll(views.locks); }
  std::size_t operator()(const LockModes& modes) const {
    return SizeOfAll(modes.locks) + modes.locks.size() * sizeof(Occupancy) +
           SizeOfAll(modes.origins);
  }
  std::size_t operator()(const QueueView& queue) const {
    return SizeOfAll(queue.waiters) + (queue.holder ? queue.holder->note.size() : 0);
  }
  std::size_t operator()(const SessionView& session) const {
    return SizeOfAll(session.holds) + SizeOfAll(session.waits) + SizeBound(session.origin);
  }
  std::size_t operator()(const LockDetail& lock) const {
    return SizeOfAll(lock.holds) + SizeOfAll(lock.waiters) + SizeOfAll(lock.cycle);
  }
  std::size_t operator()(const ValueView& value) const { return SizeBound(value); }
  std::size_t operator()(const ValueViews& views) const { return SizeOfAll(views.values); }
  std::size_t operator()(const EventPage& page) const { return SizeOfAll(page.events); }
  std::size_t operator()(const LeaseView& view) const {
    return 2 * kNumberBytesMax + (view.holder ? view.holder->note.size() : 0) +
           (view.saved ? kNumberBytesMax + view.saved->note.size() : 0) +
           (view.lease ? view.lease->tenant.user.size() + view.lease->label.size() : 0);
  }
};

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

std::size_t SizeBound(const QueryReply& reply) { return std::visit(SizeOfReply{}, reply); }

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
