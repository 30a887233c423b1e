#include "lockservice/doors/consul/keyless.h"

#include <utility>

#include "lockservice/doors/consul/entry.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

constexpr int kDeleteTriesMax = 3;

// A lock works without its saved note, so its client is not refused.
void WarnOfUnsavedKey(const Call& call) {
  call.exchange().context().warn(
      "a Consul key is not saved beyond its lock: there is no room for more keys, or its name has "
      "a value that was not written at the Consul door");
}

// A session holds the key, and has asked for `rewrite`.
struct Acquired {
  RewriteHeld rewrite{};
  bool has_note = false;  // the hold has that note and owner number already
};

// If a holder's new value is not stored, the answer true would lose the value in silence, and false
// would tell the holder that it has lost its lock.
void AnswerUnsaved(const Call& call, const Acquired& acquired, Denial denial) {
  if (!acquired.has_note) return call.Reply(NotSaved("The session still holds the key", denial));
  WarnOfUnsavedKey(call);
  call.Reply(Verdict(true));
}

void SaveAcquired(const Call& call, const Acquired& acquired) {
  call.Rewrite(acquired.rewrite, [call, acquired](const OperationReply& reply) {
    if (const auto* denied = std::get_if<Denied>(&reply))
      return AnswerUnsaved(call, acquired, denied->why);
    call.Reply(Verdict(std::holds_alternative<Leased>(reply)));
  });
}

// A holder that repeats its acquire writes nothing to the log.
void AcquireAgain(const Call& call, const Sight& sight, RewriteHeld rewrite) {
  const Holder holder = sight.holder.value_or(Holder{});
  const bool has_note = holder.note == rewrite.note && holder.owner == rewrite.owner;
  if (has_note && sight.saved && sight.saved->token == holder.token)
    return call.Reply(Verdict(true));
  rewrite.token = holder.token;
  SaveAcquired(call, {.rewrite = std::move(rewrite), .has_note = has_note});
}

void DeleteIfFree(const Call& call, const std::string& key, std::optional<paxos::CommandIndex> cas,
                  int tries) {
  if (tries == 0) return call.Reply(Error(500, "The key keeps changing; try again"));
  call.LookAt(key, [call, key, cas, tries](const Sight& sight) {
    if (KeyLook{.sight = sight}.IsHeld()) return call.Reply(Verdict(false));
    if (!sight.saved) return call.Reply(Verdict(true));
    if (cas && (*cas < sight.saved->version || *cas > sight.index))
      return call.Reply(Verdict(false));
    Transact deletion{.checks = {VersionIs{key, sight.saved->version}},
                      .writes = {DeleteValue{key}}};
    // A lost hold protects the value until its lease ends.
    if (sight.holder) deletion.checks.emplace_back(HeldWith{key, sight.holder->token});
    call.exchange().Call(std::move(deletion), std::nullopt,
                         [call, key, cas, tries](const paxos::Result<OperationReply>& reply) {
                           if (!reply.has_value()) return call.Fail(reply.error());
                           if (std::holds_alternative<Committed>(*reply))
                             return call.Reply(Verdict(true));
                           DeleteIfFree(call, key, cas, tries - 1);
                         });
  });
}

}  // namespace

http::HttpResponse NotSaved(const std::string& outcome, Denial denial) {
  const std::string what = outcome + ", but the value and flags are not stored: ";
  if (denial == Denial::kFull)
    return Error(429, what + "the cluster has no room for more keys; delete unused ones");
  if (denial == Denial::kVersionDiffers)
    return Error(409, what + "the key's name has a value that was not written at this door");
  return Error(409, what + "the session has other holds or waits that depend on the key's flags");
}

void AcquireWithoutKey(const Call& call, const Acquisition& acquire) {
  const FoundSession& found = acquire.found;
  const Take take{.claims = {Claim{acquire.key}},
                  .owner = OwnerId{acquire.flags},
                  .note = call.exchange().request().body,
                  .terms = {.lock_delay = found.session.LockDelay()}};
  const Sequel sequel =
      found.session.behavior == "delete" ? Sequel::kValueEndsWithLease : Sequel::kValueStays;
  call.Try({found.uuid.lease, take}, [call, acquire, sequel](const leasing::Tried& tried) {
    const RewriteHeld rewrite{acquire.key, tried.granted.value_or(Token{}), OwnerId{acquire.flags},
                              call.exchange().request().body, sequel};
    if (tried.granted) return SaveAcquired(call, {.rewrite = rewrite, .has_note = true});
    if (!tried.busy) return call.Reply(InvalidSession(acquire.found.uuid));
    if (!tried.busy->IsLive(acquire.found.uuid.lease)) return call.Reply(Verdict(false));
    AcquireAgain(call, *tried.busy, rewrite);
  });
}

// Nothing may keep a holder from releasing its lock. Some clients send a value with every release.
void ReleaseUnsaved(const Call& call, const std::string& key, const Sight& sight,
                    std::optional<Denial> denial) {
  std::string note = sight.saved ? sight.saved->note : sight.holder.value_or(Holder{}).note;
  const std::optional<KeyRecord> stored = call.FindKey(key).value_or(std::nullopt);
  if (denial && stored && stored->kind == KeyKind::kOutlivesLease) {  // the acquire had no room
    note = stored->bytes;
    denial = Denial::kFull;
  }
  call.Free(key, sight, [call, denial, note](bool was_held) {
    const std::string& value = call.exchange().request().body;
    if (!was_held || value.empty()) return call.Reply(Verdict(was_held));
    if (denial && value != note) return call.Reply(NotSaved("The key is released", *denial));
    WarnOfUnsavedKey(call);
    call.Reply(Verdict(true));
  });
}

void ReleaseWithoutKey(const Call& call, const std::string& key, const Sight& sight,
                       std::uint64_t flags) {
  if (sight.IsLost()) return ReleaseUnsaved(call, key, sight, std::nullopt);
  const RewriteHeld rewrite{key, sight.holder->token, OwnerId{flags},
                            call.exchange().request().body, Sequel::kHoldIsReleased};
  call.Act(rewrite, [call, key, sight](const OperationReply& reply) {
    if (std::holds_alternative<Leased>(reply)) return call.Reply(Verdict(true));
    const auto* denied = std::get_if<Denied>(&reply);
    ReleaseUnsaved(call, key, sight, denied != nullptr ? std::optional(denied->why) : std::nullopt);
  });
}

void DeleteSavedNote(const Call& call, const std::string& key,
                     std::optional<paxos::CommandIndex> cas) {
  DeleteIfFree(call, key, cas, kDeleteTriesMax);
}

}  // namespace lockservice::doors::consul
