// The calls under /v1/kv/. A key is a lock: its value is the holder's note, its flags are the
// holder's owner number, and its LockIndex is the token. Each acquire and release saves these three
// in the value of the same name (RewriteHeld), and a key without a holder shows that SavedNote.
#include <algorithm>

#include "lockservice/doors/consul/call.h"
#include "lockservice/doors/http/json_object.h"
#include "lockservice/text/encodings.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

// By these flags Consul's clients know a lock. They give up on a key that has others.
constexpr std::uint64_t kLockFlags = 0x2ddccbc058a50c18;

constexpr int kDeleteTriesMax = 3;

// Replies with an error if it is none.
bool IsOneKey(const Call& call, const std::string& key) {
  if (call.Parameter("recurse") || call.Parameter("keys")) {
    call.Reply(Unimplemented("Keys cannot be listed or deleted by prefix, as semaphores need"));
    return false;
  }
  const paxos::Status valid =
      key.empty() ? paxos::Status(paxos::ErrorCode::kInvalidArgument, "Missing key name")
                  : ValidateName(key);
  if (!valid.ok()) call.Fail(valid);
  return valid.ok();
}

bool IsLostByASession(const Sight& sight) { return sight.IsOf(Door::kConsul) && sight.IsLost(); }

// A lock that is lost must not look held to its own client.
bool ShowsASession(const Sight& sight) { return sight.holder && !IsLostByASession(sight); }

// [U1] A lease that knows its last renewal proves the level, also at a server that is behind.
bool SavesNotes(const Call& call, const Sight& sight) {
  return (sight.lease && sight.lease->renewed != paxos::CommandIndex{}) ||
         call.exchange().context().overview.facts().has_rewrites;
}

// ---- reading

// The lease of a destroyed session takes its values along only when it expires, a moment later.
bool ShowsASavedNote(const Sight& sight) {
  const bool is_destroyed = sight.lease && sight.lease->ttl == leasing::kTtlOfEnded;
  return sight.saved && !(is_destroyed && sight.saved->ends_with == sight.lease->id);
}

bool Exists(const Call& call, const Sight& sight) {
  return ShowsASession(sight) || ShowsASavedNote(sight) ||
         (!sight.is_free && !SavesNotes(call, sight));
}

// Whose note, owner number and token the key shows.
Holder AuthorOf(const Sight& sight) {
  if (sight.saved && !ShowsASession(sight))
    return {.owner = sight.saved->owner, .token = sight.saved->token, .note = sight.saved->note};
  Holder holder = sight.holder.value_or(Holder{.token = sight.last_token});
  if (!SessionIn(sight)) holder.owner = OwnerId{kLockFlags};
  return holder;
}

http::HttpResponse EntryOf(const Call& call, const std::string& key, const Sight& sight) {
  const Holder author = AuthorOf(sight);
  if (call.Parameter("raw")) return {200, author.note, "application/octet-stream"};
  http::JsonObject entry;
  entry.Number("LockIndex", author.token.value()).Text("Key", key);
  entry.Number("Flags", author.owner.value());
  entry.Json("Value", author.note.empty() ? "null" : http::JsonString(EncodeBase64(author.note)));
  if (ShowsASession(sight)) {
    const std::optional<FoundSession> found = SessionIn(sight);
    entry.Text("Session", (found ? found->uuid : SessionUuid{0, author.session}).Text());
  }
  // Some clients send ModifyIndex as the index of their next query.
  entry.Number("CreateIndex", author.token.value()).Number("ModifyIndex", sight.index.value());
  return {.body = "[" + entry.Close() + "]"};
}

void ShowKey(const Call& call, const std::string& key, const Sight& sight) {
  call.Reply(
      WithIndex(Exists(call, sight) ? EntryOf(call, key, sight) : Error(404, ""), sight.index));
}

void ShowAnew(const Call& call, const std::string& key) {
  call.LookAt(key, [call, key](const Sight& sight) { ShowKey(call, key, sight); });
}

// npm's Lock takes no notice of a key that is gone, but gives up on one without its session.
void ShowAfterBreak(const Call& call, const std::string& key) {
  call.LookAt(key, [call, key](const Sight& sight) {
    call.Reply(WithIndex(EntryOf(call, key, sight), sight.index));
  });
}

void ShowWhenChanged(const Call& call, const std::string& key, EventPosition after) {
  call.Read(ReadEvents{key, false, after, kWatchWaitMax, 1}, [call, key](const ReadResult& read) {
    const auto& page = std::get<EventPage>(read.reply);
    if (page.events.empty() && !page.compacted) return ShowWhenChanged(call, key, page.through);
    const bool was_broken = !page.events.empty() && page.events.front().change == Change::kBroken;
    was_broken ? ShowAfterBreak(call, key) : ShowAnew(call, key);
  });
}

// A break of one lock ends the session for all of them, but is an event only of that one.
void ShowWhenLost(const Call& call, const std::string& key) {
  call.exchange().After(kLookEvery, [call, key] {
    const std::optional<Sight> sight = call.Glance(key);
    if (!sight || !IsLostByASession(*sight)) return ShowWhenLost(call, key);
    sight->is_broken ? ShowAfterBreak(call, key) : ShowAnew(call, key);
  });
}

// ---- writing

http::HttpResponse InvalidSession(const SessionUuid& uuid) {
  return Error(500, "invalid session \"" + uuid.Text() + "\"");
}

// Consul looks at the lock-delay before it looks at the session.
void RefuseEndedSession(const Call& call, const std::string& key, const SessionUuid& uuid) {
  call.LookAt(key, [call, uuid](const Sight& sight) {
    const bool is_ending = sight.lease && sight.lease->ttl == leasing::kTtlOfEnded;
    const bool is_delayed = !sight.is_free && (!sight.holder || is_ending);
    call.Reply(is_delayed ? Verdict(false) : InvalidSession(uuid));
  });
}

// Why the value of a request cannot be saved. Without a denial, the log is below the level.
http::HttpResponse NotSaved(const std::string& outcome, std::optional<Denial> denial) {
  const std::string what = outcome + ", but the value and flags are not stored: ";
  if (!denial) return Error(501, what + "that needs all servers of the cluster to be upgraded");
  if (*denial == Denial::kFull)
    return Error(429, what + "the cluster has no room for more keys; delete unused ones");
  if (*denial == Denial::kVersionDiffers)
    return Error(409, what + "the key's name has a value that was not written at this door");
  return Error(409, what + "the session has other holds or waits that depend on the key's flags");
}

// A lock works without its saved note, so its client is not refused.
void WarnOfUnsavedKey(const Call& call) {
  call.exchange().context().warn(
      "a Consul key is not saved beyond its lock: not all servers are upgraded, or there is no "
      "room for more keys, or its name has a value that was not written at the Consul door");
}

// A session holds the key, and has asked for `rewrite`.
struct Acquired {
  RewriteHeld rewrite{};
  bool has_note = false;  // the hold has that note and owner number already
};

// If a holder's new value is not stored, the answer true would lose the value in silence, and false
// would tell the holder that it has lost its lock.
void AnswerUnsaved(const Call& call, const Acquired& acquired, std::optional<Denial> denial) {
  if (!acquired.has_note) return call.Reply(NotSaved("The session still holds the key", denial));
  WarnOfUnsavedKey(call);
  call.Reply(Verdict(true));
}

void SaveAcquired(const Call& call, const Sight& session, const Acquired& acquired) {
  if (!SavesNotes(call, session)) return AnswerUnsaved(call, acquired, std::nullopt);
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
  SaveAcquired(call, sight, {.rewrite = std::move(rewrite), .has_note = has_note});
}

void AcquireKey(const Call& call, const std::string& key, const SessionUuid& uuid, OwnerId flags) {
  call.LookAtSession(uuid, [call, key, uuid, flags](const Sight& sight) {
    const std::optional<FoundSession> found = SessionIn(sight, uuid);
    if (!found || sight.IsLost()) return RefuseEndedSession(call, key, uuid);
    if (!call.MayActOn(*sight.lease)) return;
    const Take take{.claims = {Claim{key}},
                    .owner = flags,
                    .note = call.exchange().request().body,
                    .terms = {.lock_delay = found->session.LockDelay()}};
    const Sequel sequel =
        found->session.behavior == "delete" ? Sequel::kValueEndsWithLease : Sequel::kValueStays;
    call.Try({uuid.lease, take},
             [call, key, uuid, flags, sight, sequel](const leasing::Tried& tried) {
               const RewriteHeld rewrite{key, tried.granted.value_or(Token{}), flags,
                                         call.exchange().request().body, sequel};
               if (tried.granted)
                 return SaveAcquired(call, sight, {.rewrite = rewrite, .has_note = true});
               if (!tried.busy) return call.Reply(InvalidSession(uuid));
               if (!tried.busy->IsLive(uuid.lease)) return call.Reply(Verdict(false));
               AcquireAgain(call, *tried.busy, rewrite);
             });
  });
}

// Nothing may keep a holder from releasing its lock. Some clients send a value with every release,
// and they must go on working during an upgrade.
void ReleaseUnsaved(const Call& call, const std::string& key, const Sight& sight,
                    std::optional<Denial> denial) {
  const std::string note = sight.saved ? sight.saved->note : sight.holder.value_or(Holder{}).note;
  call.Free(key, sight, [call, denial, note](bool was_held) {
    const std::string& value = call.exchange().request().body;
    if (!was_held || value.empty()) return call.Reply(Verdict(was_held));
    if (denial && value != note) return call.Reply(NotSaved("The key is released", denial));
    WarnOfUnsavedKey(call);
    call.Reply(Verdict(true));
  });
}

// As in Consul, the request's value and flags replace those of the key, also if it has none.
void ReleaseKey(const Call& call, const std::string& key, const SessionUuid& uuid, OwnerId flags) {
  call.LookAt(key, [call, key, uuid, flags](const Sight& sight) {
    if (!sight.holder || !SessionIn(sight, uuid)) return call.Reply(Verdict(false));
    if (!call.MayActOn(*sight.lease)) return;
    if (sight.IsLost() || !SavesNotes(call, sight))
      return ReleaseUnsaved(call, key, sight, std::nullopt);
    const RewriteHeld rewrite{key, sight.holder->token, flags, call.exchange().request().body,
                              Sequel::kHoldIsReleased};
    call.Act(rewrite, [call, key, sight](const OperationReply& reply) {
      if (std::holds_alternative<Leased>(reply)) return call.Reply(Verdict(true));
      const auto* denied = std::get_if<Denied>(&reply);
      ReleaseUnsaved(call, key, sight,
                     denied != nullptr ? std::optional(denied->why) : std::nullopt);
    });
  });
}

// `cas` is a ModifyIndex, which is the position of the log at which the client has read the key.
void DeleteIfFree(const Call& call, const std::string& key, std::optional<paxos::CommandIndex> cas,
                  int tries) {
  if (tries == 0) return call.Reply(Error(500, "The key keeps changing; try again"));
  call.LookAt(key, [call, key, cas, tries](const Sight& sight) {
    if (ShowsASession(sight)) {
      return call.Reply(cas ? Verdict(false)
                            : Unimplemented("A held key is freed only by ?release, by the end of "
                                            "its session, or by `lockctl break`"));
    }
    if (!sight.saved || !ShowsASavedNote(sight)) return call.Reply(Verdict(true));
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

// Whichever of the three waits ends first answers, and that ends the others.
void GetKey(const Call& call, const std::string& key) {
  const std::optional<Blocking> blocking = IsOneKey(call, key) ? call.ReadBlocking() : std::nullopt;
  if (!blocking) return;
  call.LookAt(key, [call, key, blocking = *blocking](const Sight& sight) {
    if (!blocking.WaitsAt(sight.index)) return ShowKey(call, key, sight);
    ShowWhenChanged(call, key, EndOf(blocking.index));
    ShowWhenLost(call, key);
    call.exchange().After(blocking.wait, [call, key] { ShowAnew(call, key); });
  });
}

void PutKey(const Call& call, const std::string& key) {
  const std::optional<std::uint64_t> flags =
      IsOneKey(call, key) ? call.Number("flags") : std::nullopt;
  if (!flags) return;
  const std::optional<std::string_view> acquire = call.Parameter("acquire");
  const std::optional<std::string_view> release = call.Parameter("release");
  if (!acquire && !release) return call.Reply(Unimplemented("A key needs ?acquire or ?release"));
  if ((acquire && release) || call.Parameter("cas"))
    return call.Reply(Error(400, "Conflicting flags: give one of acquire, release and cas"));
  if (acquire == "" || release == "") return call.Reply(Error(500, "missing session"));
  if (acquire) {
    if (const auto uuid = call.ReadUuid(*acquire)) AcquireKey(call, key, *uuid, OwnerId{*flags});
    return;
  }
  const std::optional<SessionUuid> uuid = SessionUuid::Parse(*release);
  uuid ? ReleaseKey(call, key, *uuid, OwnerId{*flags}) : call.Reply(Verdict(false));
}

// It never frees a lock. Clients delete a key to tidy up after a release, when it may have a new
// holder.
void DeleteKey(const Call& call, const std::string& key) {
  const std::optional<std::uint64_t> cas = IsOneKey(call, key) ? call.Number("cas") : std::nullopt;
  if (!cas) return;
  DeleteIfFree(call, key,
               call.Parameter("cas") ? std::optional(paxos::CommandIndex{*cas}) : std::nullopt,
               kDeleteTriesMax);
}

}  // namespace lockservice::doors::consul
