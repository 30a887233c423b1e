// The calls under /v1/kv/. A key is a lock: it exists while the lock is not free, its value is the
// holder's note, its flags are the holder's owner number, and its LockIndex is the token.
#include <algorithm>

#include "lockservice/doors/consul/call.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

// By these flags Consul's clients know a lock. They give up on a key that has others.
constexpr std::uint64_t kLockFlags = 0x2ddccbc058a50c18;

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

// ---- reading

std::string EntryOf(const std::string& key, const Sight& sight) {
  const std::optional<FoundSession> found = SessionIn(sight);
  const Holder holder = sight.holder.value_or(Holder{.token = sight.last_token});
  http::JsonObject entry;
  entry.Number("LockIndex", holder.token.value()).Text("Key", key);
  entry.Number("Flags", found ? holder.owner.value() : kLockFlags);
  entry.Json("Value",
             holder.note.empty() ? "null" : http::JsonString(http::EncodeBase64(holder.note)));
  if (ShowsASession(sight))
    entry.Text("Session", (found ? found->uuid : SessionUuid{0, holder.session}).Text());
  // Some clients send ModifyIndex as the index of their next query.
  entry.Number("CreateIndex", holder.token.value()).Number("ModifyIndex", sight.index.value());
  return "[" + entry.Close() + "]";
}

void ShowKey(const Call& call, const std::string& key, const Sight& sight) {
  http::HttpResponse response{.body = EntryOf(key, sight)};
  if (call.Parameter("raw"))
    response = {200, sight.holder ? sight.holder->note : "", "application/octet-stream"};
  call.Reply(WithIndex(sight.is_free ? Error(404, "") : response, sight.index));
}

void ShowAnew(const Call& call, const std::string& key) {
  call.LookAt(key, [call, key](const Sight& sight) { ShowKey(call, key, sight); });
}

// npm's Lock takes no notice of a key that is gone, but gives up on one without its session.
void ShowAfterBreak(const Call& call, const std::string& key) {
  call.LookAt(key, [call, key](Sight sight) {
    sight.is_free = false;
    ShowKey(call, key, sight);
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
    sight&& IsLostByASession(*sight) ? ShowAnew(call, key) : ShowWhenLost(call, key);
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

// Consul would store the holder's new value, but a grant's note never changes. The answer true
// would lose the value in silence, and false would tell the holder that it has lost its lock.
http::HttpResponse AnswerToHolder(const Call& call, const Holder& holder, OwnerId flags) {
  if (holder.note == call.exchange().request().body && holder.owner == flags) return Verdict(true);
  return Unimplemented(
      "The session still holds the key, but the new value and flags are not stored: to change "
      "them, release the key and acquire it again");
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
    call.Try({uuid.lease, take}, [call, uuid, flags](const leasing::Tried& tried) {
      if (tried.busy && tried.busy->holder && tried.busy->IsLive(uuid.lease))
        return call.Reply(AnswerToHolder(call, *tried.busy->holder, flags));
      if (tried.busy) return call.Reply(Verdict(false));
      call.Reply(tried.granted ? Verdict(true) : InvalidSession(uuid));
    });
  });
}

void ReleaseKey(const Call& call, const std::string& key, const SessionUuid& uuid) {
  call.LookAt(key, [call, key, uuid](const Sight& sight) {
    if (!SessionIn(sight, uuid)) return call.Reply(Verdict(false));
    if (!call.MayActOn(*sight.lease)) return;
    call.Free(key, sight, [call](bool was_held) { call.Reply(Verdict(was_held)); });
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
  uuid ? ReleaseKey(call, key, *uuid) : call.Reply(Verdict(false));
}

// It never frees a lock. Clients delete a key to tidy up after a release, when it may have a new
// holder.
void DeleteKey(const Call& call, const std::string& key) {
  if (!IsOneKey(call, key) || !call.Number("cas")) return;
  call.LookAt(key, [call](const Sight& sight) {
    if (!ShowsASession(sight)) return call.Reply(Verdict(true));
    if (call.Parameter("cas")) return call.Reply(Verdict(false));
    call.Reply(Unimplemented(
        "A held key is freed only by ?release, by the end of its session, or by `lockctl break`"));
  });
}

}  // namespace lockservice::doors::consul
