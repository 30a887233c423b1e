#include "lockservice/doors/consul/entry.h"

#include <utility>

#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

// By these flags Consul's clients know a lock. They give up on a key that has others.
constexpr std::uint64_t kLockFlags = 0x2ddccbc058a50c18;

std::optional<SessionUuid> HolderIn(const Sight& sight) {
  if (!sight.holder || (sight.IsOf(Door::kConsul) && sight.lease->ttl == leasing::kTtlOfEnded))
    return std::nullopt;
  const std::optional<FoundSession> found = SessionIn(sight);
  return found ? found->uuid : SessionUuid{0, sight.holder->session};
}

bool IsEndingWith(LeaseId lease, const Sight& sight) {
  return sight.lease && sight.lease->id == lease && sight.lease->ttl == leasing::kTtlOfEnded;
}

// Without a stored key, the position of the log stands in for the ModifyIndex.
std::optional<Entry> EntryOfLock(const KeyLook& look) {
  const Sight& sight = look.sight;
  if (look.IsHeld()) {
    Entry entry = look.Remains();
    entry.session = HolderIn(sight);
    return entry;
  }
  if (const std::optional<SavedNote>& saved = sight.saved) {
    if (IsEndingWith(saved->ends_with, sight)) return std::nullopt;
    return Entry{look.name,    saved->note,          saved->owner.value(),
                 saved->token, saved->token.value(), saved->version};
  }
  return std::nullopt;
}

}  // namespace

std::string Entry::Json() const {
  http::JsonObject json;
  json.Number("LockIndex", lock_index.value()).Text("Key", key).Number("Flags", flags);
  json.Json("Value", value.empty() ? "null" : http::JsonString(EncodeBase64(value)));
  if (session) json.Text("Session", session->Text());
  json.Number("CreateIndex", create_index).Number("ModifyIndex", modify_index.value());
  return json.Close();
}

std::optional<Entry> EntryOf(const Call& call, KeyRecord key) {
  std::optional<SessionUuid> session;
  if (key.kind == KeyKind::kSavedNote || (leasing::HoldsAlone(key) && key.tie->lock == key.name)) {
    const Sight sight = call.Glance(key.name).value_or(Sight{});
    if (key.kind != KeyKind::kOutlivesLease && IsEndingWith(key.lease, sight)) return std::nullopt;
    if (sight.holder && sight.holder->token == key.token) {
      session = HolderIn(sight);
    } else if (const auto found =
                   key.tie ? SessionIn(call.GlanceAtSession(key.lease)) : std::nullopt) {
      session = found->uuid;  // a later step of its transaction has released it
    }
  }
  const std::uint64_t created =
      key.token != Token{} ? key.token.value() : key.first_version.value();
  return Entry{std::move(key.name),
               std::move(key.bytes),
               key.flags,
               key.token,
               created,
               key.version,
               session};
}

Entry KeyLook::Remains() const {
  const Holder holder = sight.holder.value_or(Holder{.token = sight.last_token});
  const std::uint64_t flags = SessionIn(sight) ? holder.owner.value() : kLockFlags;
  return {name, holder.note, flags, holder.token, holder.token.value(), sight.index};
}

void LookAtKeyNow(const Call& call, const std::string& key, const Call::Then<KeyLook>& then) {
  paxos::Result<std::optional<KeyRecord>> stored = call.FindKey(key);
  if (!stored.has_value()) return call.Fail(stored.error());
  KeyLook look{key, *std::move(stored), call.Glance(key).value_or(Sight{})};
  const bool is_own_lock = look.HasClaim() && look.sight.IsOf(Door::kConsul);
  look.entry = look.stored && (is_own_lock || !look.IsHeld()) ? EntryOf(call, *look.stored)
                                                              : EntryOfLock(look);
  if (look.entry && look.IsLost()) look.entry->session.reset();
  then(look);
}

void LookAtKey(const Call& call, const std::string& key, Call::Then<KeyLook> then) {
  call.CatchUp([call, key, then = std::move(then)] { LookAtKeyNow(call, key, then); });
}

}  // namespace lockservice::doors::consul
