// LockSpec: where sessions and leases come from.
#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

std::optional<LockSpec::Reply> LockSpec::Do(const Call& call, const lockservice::Traced& traced) {
  if (now_.levels.machine < 4) {  // U1
    Serve();
    return LockError::kBadOperation;
  }
  std::erase_if(origins_, [this](const auto& each) { return !NeedsOrigin(each.first); });
  std::size_t bytes = traced.origin.text_bytes();
  for (const auto& [session, origin] : origins_) bytes += origin.text_bytes();
  const bool is_of_lease = std::holds_alternative<lockservice::LeaseCall>(traced.operation);
  if (!is_of_lease) traced_sessions_.insert(call.session);
  if (bytes <= limits_.origin_bytes_max && !traced.origin.empty())
    origins_.emplace(is_of_lease ? LeaseId{now_.index.value()} : call.session, traced.origin);
  return Apply(call, lockservice::detail::WithoutOrigin(traced));
}

bool LockSpec::NeedsOrigin(SessionId session) const {
  return traced_sessions_.contains(session) || leases_.contains(session) ||
         std::any_of(holds_.begin(), holds_.end(),
                     [session](const Hold& hold) { return hold.holder.session == session; });
}

lockservice::Origin LockSpec::OriginOf(SessionId session) const {
  return origins_.contains(session) && NeedsOrigin(session) ? origins_.at(session)
                                                            : lockservice::Origin{};
}

}  // namespace paxos::sim
