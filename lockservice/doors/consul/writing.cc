// PUT and DELETE under /v1/kv/. Each looks at the key first, so a poll or a release in vain stays
// out of the log. An acquire is a put with a claim (S34), and a release one without a lease.
#include <utility>

#include "lockservice/doors/consul/entry.h"
#include "lockservice/doors/consul/keyless.h"
#include "lockservice/doors/leasing/guard.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

// While the lease of a destroyed session expires.
constexpr std::chrono::milliseconds kWaitForExpiry{20};
constexpr int kWaitsForExpiryMax = 250;

constexpr std::string_view kHeldKeyIsKept =
    "An earlier holder of this key may come late, so it is freed only by ?release, by a delete "
    "with ?cas, by the end of its session, or by `lockctl break`";

CompareKeys Has(const std::string& key, KeyField field, std::uint64_t number) {
  return {{key}, field, Relation::kEqual, number};
}

// An edit is true if it is done, and false if its comparisons are not met.
void ReplyVerdict(const Call& call, const Edited& edited) {
  if (edited.fault == EditFault::kGuarded) return call.RefuseUnoffered(kHeldKeyIsKept);
  const bool is_unmet = edited.fault == EditFault::kUnmet || edited.fault == EditFault::kNoLease;
  const bool is_done = edited.fault == EditFault::kNone;
  call.Reply(is_done || is_unmet ? Verdict(is_done) : ErrorOf(edited.fault));
}

void EditForVerdict(const Call& call, std::vector<EditStep> steps, LeaseId writer = {}) {
  call.Edit({.steps = std::move(steps), .writer = writer}, {},
            [call](const Edited& edited) { ReplyVerdict(call, edited); });
}

// After a restore, an index that is not older may be that of a write which was lost.
bool HasIndex(const KeyLook& look, paxos::CommandIndex cas) {
  return look.stored && look.stored->version == cas;
}

// ---- locks

// Consul looks at the lock-delay before it looks at the session.
void RefuseEndedSession(const Call& call, const std::string& key, const SessionUuid& uuid) {
  call.LookAt(key, [call, uuid](const Sight& sight) {
    const bool is_ending = sight.lease && sight.lease->ttl == leasing::kTtlOfEnded;
    const bool is_delayed = !sight.is_free && (!sight.holder || is_ending);
    call.Reply(is_delayed ? Verdict(false) : InvalidSession(uuid));
  });
}

void PutWithClaim(const Call& call, const KeyLook& look, const Acquisition& acquire) {
  const bool is_new = !look.HasClaim();
  const FoundSession& found = acquire.found;
  std::vector<EditStep> steps;
  if (!is_new) steps.emplace_back(Has(look.name, KeyField::kToken, look.stored->token.value()));
  steps.emplace_back(ClaimedBy(found, {look.name, call.exchange().request().body, acquire.flags}));
  call.Edit({.steps = std::move(steps)}, found.uuid.lease,
            [call, acquire, is_new, sent = call.exchange().now()](const Edited& edited) {
              const bool is_done = edited.fault == EditFault::kNone;
              if (edited.fault == EditFault::kFull && is_new)
                return AcquireWithoutKey(call, acquire);
              if (edited.fault == EditFault::kFull)
                return call.Reply(NotSaved("The session still holds the key", Denial::kFull));
              if (edited.fault == EditFault::kNoLease)
                return call.Reply(InvalidSession(acquire.found.uuid));
              if (is_new && is_done)
                call.gateway().CountGrant(Door::kConsul, call.exchange().now() - sent);
              if (is_new && !is_done) call.gateway().CountBusy(Door::kConsul);
              call.Reply(Verdict(is_done));
            });
}

void AcquireAsSeen(const Call& call, const KeyLook& look, const Acquisition& acquire) {
  const bool holds = look.sight.IsLive(acquire.found.uuid.lease);
  if (holds && !look.HasClaim()) return AcquireWithoutKey(call, acquire);
  if (!holds && !look.sight.is_free) {
    call.gateway().CountBusy(Door::kConsul);
    return call.Reply(Verdict(false));
  }
  const bool is_repeated = holds && look.stored->bytes == call.exchange().request().body &&
                           look.stored->flags == acquire.flags && look.sight.refusals == 0;
  is_repeated ? call.Reply(Verdict(true)) : PutWithClaim(call, look, acquire);
}

void AcquireKey(const Call& call, const std::string& key, const SessionUuid& uuid,
                std::uint64_t flags) {
  call.LookAtSession(uuid, [call, key, uuid, flags](const Sight& sight) {
    const std::optional<FoundSession> found = SessionIn(sight, uuid);
    if (!found || sight.IsLost()) return RefuseEndedSession(call, key, uuid);
    if (!call.MayActOn(*sight.lease)) return;
    call.WaitFor(sight.index, [call, acquire = Acquisition{key, flags, *found}] {
      LookAtKeyNow(call, acquire.key,
                   [&](const auto& look) { AcquireAsSeen(call, look, acquire); });
    });
  });
}

// As in Consul, the request's value and flags replace those of the key, also if it has none.
void ReleaseKey(const Call& call, const std::string& key, const SessionUuid& uuid,
                std::uint64_t flags) {
  LookAtKey(call, key, [call, key, uuid, flags](const KeyLook& look) {
    if (!look.sight.holder || !SessionIn(look.sight, uuid)) return call.Reply(Verdict(false));
    if (!call.MayActOn(*look.sight.lease)) return;
    if (!look.HasClaim() || look.IsLost()) return ReleaseWithoutKey(call, key, look.sight, flags);
    const EditKeys release{.steps = {Has(key, KeyField::kToken, look.stored->token.value()),
                                     Has(key, KeyField::kLease, uuid.lease.value()),
                                     PutKey{key, call.exchange().request().body, flags, LeaseId{},
                                            KeyKind::kOutlivesLease}},
                           .writer = uuid.lease};
    call.Edit(release, {}, [call, key, sight = look.sight](const Edited& edited) {
      if (edited.fault == EditFault::kFull) return ReleaseUnsaved(call, key, sight, Denial::kFull);
      if (edited.fault != EditFault::kNoLease)
        return call.Reply(Verdict(edited.fault == EditFault::kNone));
      call.Free(key, sight, [call](bool /*was_held*/) { call.Reply(Verdict(false)); });
    });
  });
}

// ---- values

// A held key keeps its session.
void PutPlain(const Call& call, const std::string& key, std::uint64_t flags,
              std::optional<paxos::CommandIndex> cas) {
  LookAtKey(call, key, [call, key, flags, cas](const KeyLook& look) {
    const bool creates = cas == paxos::CommandIndex{};
    if (cas && (creates ? look.entry || look.stored : !HasIndex(look, *cas)))
      return call.Reply(Verdict(false));
    if (look.IsHeld() && !look.HasClaim()) return call.Reply(ErrorOf(EditFault::kWriteLocked));
    std::vector<EditStep> steps;
    if (cas)
      steps.emplace_back(Has(key, KeyField::kVersion, creates ? 0 : look.stored->version.value()));
    steps.emplace_back(PutKey{key, call.exchange().request().body, flags});
    EditForVerdict(call, std::move(steps));
  });
}

// Clients delete a key to tidy up after a release, when it may have a new holder. So only ?cas
// frees a disputed lock, and never one that is lost: its key looks free, but its holder may still
// be at work.
void RemoveOneKey(const Call& call, const std::string& key, std::optional<paxos::CommandIndex> cas,
                  int waits) {
  LookAtKey(call, key, [call, key, cas, waits](const KeyLook& look) {
    if (!look.entry) return call.Reply(Verdict(true));
    if (look.IsLost() && !look.sight.is_broken && look.HasClaim() && waits > 0) {
      return call.exchange().After(kWaitForExpiry,
                                   [=] { RemoveOneKey(call, key, cas, waits - 1); });
    }
    const bool is_own_lock = look.HasClaim() && look.sight.IsOf(Door::kConsul);
    const bool is_live = is_own_lock && !look.IsLost();
    const bool needs_proof = is_live && !cas && look.stored->tie->is_guarded;
    const bool is_disputed =
        needs_proof && look.sight.lease->tenant == call.exchange().caller().tenant();
    Disputes& disputes = call.gateway().disputes();
    if (is_disputed) disputes.Report(call.exchange().context(), Door::kConsul, key);
    const bool may_free = is_live && !(needs_proof && disputes.refuses());
    if ((look.IsHeld() || look.HasClaim()) && !may_free) {
      // tooz deletes the lock of a group just before it releases it, and ignores the verdict.
      const bool is_of_tooz = key.find("/group_locks/") != std::string::npos;
      if (cas || is_of_tooz) return call.Reply(Verdict(false));
      const auto refuse = [call] { call.RefuseUnoffered(kHeldKeyIsKept); };
      return is_disputed ? leasing::Contest(call, {look.stored->lease}, refuse) : refuse();
    }
    if (!look.stored || (look.sight.holder && !look.HasClaim()))
      return DeleteSavedNote(call, key, cas);
    // If it is held up, it must not free a later grant.
    if (!cas) {
      return EditForVerdict(
          call,
          {Branch{{Has(key, KeyField::kToken, look.stored->token.value())}, 1}, DeleteKeys{{key}}},
          is_own_lock ? look.stored->lease : LeaseId{});
    }
    if (!HasIndex(look, *cas)) return call.Reply(Verdict(false));
    EditForVerdict(call,
                   {Has(key, KeyField::kVersion, look.stored->version.value()), DeleteKeys{{key}}},
                   is_own_lock ? look.stored->lease : LeaseId{});
  });
}

}  // namespace

// A semaphore's contender has a key that is named after its session, so no successor has that key.
PutKey ClaimedBy(const FoundSession& found, PutKey put) {
  put.lease = found.uuid.lease;
  put.kind = found.session.behavior == "delete" ? KeyKind::kPlain : KeyKind::kOutlivesLease;
  put.claim = {.lock = put.name,
               .lock_delay = found.session.LockDelay(),
               .is_guarded = !put.name.ends_with(found.uuid.Text())};
  return put;
}

void EditAfterExpiry(const Call& call, const EditKeys& edit, const Call::Then<Edited>& then) {
  call.Edit(edit, {}, [call, edit, then](const Edited& edited) {
    if (edited.fault != EditFault::kGuarded) return then(edited);
    call.exchange().After(kWaitForExpiry,
                          [call, edit, then] { leasing::EditUnderGuard(call, edit, {}, then); });
  });
}

void WriteKey(const Call& call, const std::string& key) {
  const std::optional<std::uint64_t> flags =
      call.CheckKey(key) ? call.Number("flags") : std::nullopt;
  const std::optional<std::uint64_t> cas = flags ? call.Number("cas") : std::nullopt;
  if (!flags || !cas) return;
  const std::optional<std::string_view> acquire = call.Parameter("acquire");
  const std::optional<std::string_view> release = call.Parameter("release");
  const bool has_cas = call.Parameter("cas").has_value();
  if ((acquire && release) || (has_cas && (acquire || release)))
    return call.Reply(Error(400, "Conflicting flags: give one of acquire, release and cas"));
  if (acquire == "" || release == "") return call.Reply(Error(500, "missing session"));
  if (release) {
    const std::optional<SessionUuid> uuid = SessionUuid::Parse(*release);
    return uuid ? ReleaseKey(call, key, *uuid, *flags) : call.Reply(Verdict(false));
  }
  paxos::Status fit = ValidateSize("the value", call.exchange().request().body, kValueBytesMax);
  if (fit.ok() && acquire) fit = call.Permit(Right::kTake, key);
  if (!fit.ok()) return call.Fail(fit);
  if (!acquire)
    return PutPlain(call, key, *flags,
                    has_cas ? std::optional(paxos::CommandIndex{*cas}) : std::nullopt);
  if (const auto uuid = call.ReadUuid(*acquire)) AcquireKey(call, key, *uuid, *flags);
}

void RemoveKey(const Call& call, const std::string& key) {
  const bool has_cas = call.Parameter("cas").has_value();
  if (call.Parameter("recurse")) {
    if (has_cas) return call.Reply(Error(400, "Conflicting flags: give one of recurse and cas"));
    return EditAfterExpiry(call, {.steps = {DeleteKeys{KeySpan::OfPrefix(key)}}},
                           [call](const Edited& edited) { ReplyVerdict(call, edited); });
  }
  const std::optional<std::uint64_t> cas = call.CheckKey(key) ? call.Number("cas") : std::nullopt;
  if (!cas) return;
  RemoveOneKey(call, key, has_cas ? std::optional(paxos::CommandIndex{*cas}) : std::nullopt,
               kWaitsForExpiryMax);
}

}  // namespace lockservice::doors::consul
