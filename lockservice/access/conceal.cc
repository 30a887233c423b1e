// Most answers speak only of the names that were asked about. The others are cut down here to what
// the caller may read.
#include <variant>
#include <vector>

#include "lockservice/access/access.h"

namespace lockservice {
namespace {

struct Concealer {
  const Rights& rights;
  const std::string& user;

  [[nodiscard]] bool MayRead(std::string_view name) const {
    return IsMet({Right::kRead, Reach::kRoot, name}, rights);
  }
  void Hide(std::vector<CycleLink>& cycle) const {
    for (CycleLink& link : cycle) {
      if (!MayRead(link.name)) link.name = kConcealed;
    }
  }

  template <class Other>
  void operator()(Other&) const = delete;

  // It may name what a durable owner has left behind elsewhere.
  void operator()(Denied& denied) const {
    Hide(denied.cycle);
    if (!MayRead(denied.name))
      denied = Denied{{}, denied.why, std::string(kConcealed), 0, {}, denied.cycle};
  }
  void operator()(LockDetail& lock) const { Hide(lock.cycle); }
  // Session ids can be guessed, so the origin shows only beside a lock, or to its own user.
  void operator()(SessionView& session) const {
    std::erase_if(session.holds, [this](const LockView& lock) { return !MayRead(lock.name); });
    std::erase_if(session.waits, [this](const AwaitedLock& lock) { return !MayRead(lock.name); });
    const bool is_own = !user.empty() && session.origin.user == user;
    if (session.holds.empty() && session.waits.empty() && !is_own) session.origin = {};
  }
  // With a holder, it was asked for by a name that the caller may read.
  void operator()(LeaseView& view) const {
    if (view.holder || !view.lease || view.lease->tenant.user == user) return;
    view.lease->tenant.user = kConcealed;
    view.lease->label.clear();
  }

  template <detail::OneOf<LockError, Granted, Busy, Released, Touched, Taken, Committed, Leased,
                          TokenStanding, LockView, LockViews, LockModes, QueueView, Totals,
                          ValueView, ValueViews, EventPage>
                OfNamesAsked>
  void operator()(OfNamesAsked& /*reply*/) const {}
};

}  // namespace

bool Access::ReadsAll(const Caller& caller) const {
  return !Restricts(caller) || LiesWithin("", RightsOf(caller).read);
}

void Access::Conceal(const Caller& caller, OperationReply& reply) const {
  if (!ReadsAll(caller)) std::visit(Concealer{RightsOf(caller), caller.user}, reply);
}

void Access::Conceal(const Caller& caller, QueryReply& reply) const {
  if (!ReadsAll(caller)) std::visit(Concealer{RightsOf(caller), caller.user}, reply);
}

}  // namespace lockservice
