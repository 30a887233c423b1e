// LockSpec: what level 9 remembers of a lock's past: new values, refusals and shortened TTLs.
#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::Door;

void LockSpec::NoteRenewal(Lease& lease) {
  if (KnowsRenewals()) lease.renewed = now_.index;
  if (contested_.erase(lease.id) == 1 && KnowsTakeovers() && lease.tenant.door == Door::kRedis)
    eased_.insert(lease.id);
}

void LockSpec::NoteNewNote(const Hold& hold, const std::string& note) {
  const Lease& lease = leases_.at(hold.holder.session);
  const bool may_be_known = lockservice::FirstOfItsCommand(lease.id, opening_) < IdOfLease(0);
  if (KnowsTakeovers() && lease.tenant.door == Door::kRedis && lease.is_for_one_grant &&
      may_be_known && note != hold.holder.note)
    of_another_value_.emplace(hold.claim.name, hold.holder.token);
}

std::string LockSpec::ExcuseOf(LeaseId id) const {
  if (contested_.contains(id)) return "its release had been refused";
  const Lease& lease = leases_.at(id);
  const bool is_as_asked = lease.tenant.door == Door::kRedis && asked_to_end_.contains(id) &&
                           asked_to_end_.at(id) == lease.deadline && !IsRevoked(id);
  return is_as_asked && lease.deadline <= now_.log_time ? "its TTL had been shortened" : "";
}

bool LockSpec::IsCounter(const Key* key) const {
  return KnowsTakeovers() && key != nullptr && key->kind == lockservice::KeyKind::kSavedNote &&
         key->token == Token{} && lockservice::NumberInValue(key->bytes);
}

void LockSpec::AddPast(const std::string& name, lockservice::LeaseView& view) const {
  view.is_rewritten = view.holder && of_another_value_.contains({name, view.holder->token});
  view.is_eased = view.lease && IsEased(view.lease->id);
  const auto first = refusals_.end() - std::min<std::ptrdiff_t>(std::ssize(refusals_), 1024);
  for (auto at = first; at != refusals_.end(); ++at) {
    if (at->first == name && now_.log_time < at->second + std::chrono::hours{24}) ++view.refusals;
  }
}

}  // namespace paxos::sim
