// LockSpec: where sessions and leases come from.
#include <algorithm>

#include "lockservice/objects/force.h"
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
  if (is_of_lease && now_.levels.machine >= 8 &&  // U1
      lockservice::detail::MayBeForce(std::get<lockservice::LeaseCall>(traced.operation)))
    forcing_ = &traced;
  std::optional<Reply> reply = Apply(call, lockservice::detail::WithoutOrigin(traced));
  forcing_ = nullptr;
  return reply;
}

std::string LockSpec::ForceAgainst(const Hold& hold) const {
  if (forcing_ == nullptr || !hold.owner()) return "";
  const lockservice::Origin& by = forcing_->origin;
  const lockservice::Origin of = OriginOf(hold.holder.session);
  const auto& [tenant, action] = std::get<lockservice::LeaseCall>(forcing_->operation);
  const auto client = [](const lockservice::Origin& origin) {
    return std::pair(origin.address.substr(0, origin.address.rfind(':')), origin.program);
  };
  bool is_force = !of.address.empty() && (client(by) != client(of) || by.user != of.user);
  if (const auto* edit = std::get_if<lockservice::EditKeys>(&action);
      edit && edit->writer != LeaseId{} && tenant.door == lockservice::Door::kZooKeeper)
    is_force = edit->writer != hold.holder.session;
  const auto* opaque = std::get_if<lockservice::detail::OpaqueAction>(&action);
  if (by.program == "(force)" || (opaque != nullptr && !IsScriptCommit(*opaque))) is_force = true;
  return is_force ? "by force: " + (by.user.empty() ? "a client" : by.user) + " at " + by.address
                  : "";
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
