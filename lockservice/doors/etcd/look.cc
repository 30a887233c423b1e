#include "lockservice/doors/etcd/look.h"

#include <utility>

#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::doors::etcd {
namespace {

// The holds that claims make have other owner numbers.
bool IsTakenByName(const leasing::Sight& sight, const std::string& name) {
  return sight.holder && sight.holder->owner == TakeOfName(name, "").owner;
}

// It was taken by lock/lock or by a campaign.
bool HasOwnerKey(const Call& call, const leasing::Sight& sight, const std::string& name) {
  return sight.holder && IsTakenByName(sight, name) &&
         (sight.holder->note == kLockNote ||
          call.feed().store.CountKeysOf(name, sight.holder->token) > 0);
}

// The lock's name, if `key` is the owner key of its holder.
std::optional<std::string> LockOfOwnerKey(const Call& call, const std::string& key) {
  const std::optional<OwnerKey> owner = OwnerKey::Parse(key);
  if (!owner || !call.MayRead(owner->name)) return std::nullopt;
  const leasing::Sight sight = call.Glance(owner->name).value_or(leasing::Sight{});
  const bool is_holder = sight.IsOf(Door::kEtcd) && sight.lease->id == call.LeaseOf(owner->id);
  return is_holder && HasOwnerKey(call, sight, owner->name) ? std::optional(owner->name)
                                                            : std::nullopt;
}

KeyRecord HoldAsKey(const std::string& key, const KeyLook& look) {
  const Holder holder = look.sight.holder.value_or(Holder{});
  return {.name = key,
          .bytes = key == look.lock ? holder.note : "",
          .lease = look.sight.IsOf(Door::kEtcd) ? holder.session : LeaseId{},
          .writes = 1,
          .created = holder.token,
          .modified = holder.token};
}

}  // namespace

// A try deletes such a key, which it must not do to a script's counter.
bool IsLeftOver(const KeyRecord& key) {
  return !key.tie && !lockservice::detail::IsCompanion(key) &&
         (key.kind == KeyKind::kOutlivesLease || key.kind == KeyKind::kSavedNote);
}

bool KeyLook::IsLeftOver() const { return stored && etcd::IsLeftOver(*stored); }

const KeyRecord* KeyLook::shown() const {
  if (hold) return IsLost() ? nullptr : &*hold;
  return stored && !IsLeftOver() ? &*stored : nullptr;
}

// The owner key of the longest name is too long to be stored.
paxos::Result<KeyLook> LookAtKey(const Call& call, const std::string& key) {
  KeyLook look{.lock = key};
  if (IsName(key)) {
    paxos::Result<std::optional<KeyRecord>> stored = call.FindKey(key);
    if (!stored.has_value()) return stored.error();
    look.stored = *std::move(stored);
  } else if (!IsName(OwnerKey::Parse(key).value_or(OwnerKey{}).name)) {
    return ValidateName(key);
  }
  const bool has_claim = look.stored && leasing::HoldsAlone(*look.stored);
  if (has_claim) look.lock = look.stored->tie->lock;
  if (!look.stored) look.lock = LockOfOwnerKey(call, key).value_or(key);
  if (call.MayRead(look.lock)) look.sight = call.Glance(look.lock).value_or(leasing::Sight{});
  if (!look.sight.holder) return look;

  const bool is_of_this_door = look.sight.IsOf(Door::kEtcd);
  if (has_claim && is_of_this_door) {
    if (look.sight.IsLost()) look.hold = look.stored;
    return look;
  }
  look.is_held_below = is_of_this_door && key == look.lock &&
                       (!IsTakenByName(look.sight, key) || HasOwnerKey(call, look.sight, key));
  if (!look.is_held_below && (has_claim || look.shown() == nullptr))
    look.hold = HoldAsKey(key, look);
  return look;
}

}  // namespace lockservice::doors::etcd
