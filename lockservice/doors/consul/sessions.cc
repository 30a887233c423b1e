// The calls under /v1/session/.
#include <algorithm>

#include "lockservice/doors/consul/call.h"
#include "lockservice/doors/http/json_object.h"
#include "paxos/codec/archive.h"

namespace lockservice::doors::consul {
namespace {

using leasing::Sight;

constexpr int kDestroyTriesMax = 3;
// Nothing ends a forgotten session without a TTL, so these must not use up the leases of all doors.
constexpr std::uint64_t kLeasesForEndlessMax = 100'000;

std::string JsonOf(const FoundSession& found) {
  const Session& session = found.session;
  http::JsonObject entry;
  entry.Text("ID", found.uuid.Text()).Text("Name", session.name).Text("Node", session.node);
  entry.Number("LockDelay", session.lock_delay_ns).Text("Behavior", session.behavior);
  entry.Text("TTL", session.ttl).List("NodeChecks", {}).Json("ServiceChecks", "null");
  entry.Number("CreateIndex", found.uuid.lease.value());
  entry.Number("ModifyIndex", found.uuid.lease.value());
  return entry.Close();
}

std::string ListOf(const FoundSession& found) { return "[" + JsonOf(found) + "]"; }

http::HttpResponse NoSuchSession(const SessionUuid& uuid) {
  return Error(404, "Session id '" + uuid.Text() + "' not found");
}

void Close(const Call& call, LeaseId lease) {
  call.Act(CloseLease{lease},
           [call](const OperationReply& /*reply*/) { call.Reply(Verdict(true)); });
}

void Destroy(const Call& call, const SessionUuid& uuid, int tries);

// Whoever destroys a session need not be the one who works under its locks, so Consul gives them
// their lock-delay. Here only an expiry does that (S12), so the lease is made to expire. One that
// is lost is about to anyway.
void EndWithLockDelay(const Call& call, const Sight& sight, const SessionUuid& uuid, int tries) {
  call.Read(GetSession{uuid.lease},
            [call, uuid, tries, is_lost = sight.IsLost()](const ReadResult& read) {
              const std::vector<LockView>& holds = std::get<SessionView>(read.reply).holds;
              if (holds.empty()) return Close(call, uuid.lease);
              if (is_lost) return call.Reply(Verdict(true));
              const Proof proof{.token = holds.front().holder->token};
              const KeepHeld ending{{holds.front().name}, proof, leasing::kTtlOfEnded};
              // The gateway looks at this server's state to see whether this is force.
              call.WaitFor(read.index, [call, uuid, tries, ending] {
                call.Act(ending, [call, uuid, tries](const OperationReply& reply) {
                  if (std::holds_alternative<Leased>(reply)) return call.Reply(Verdict(true));
                  Destroy(call, uuid, tries - 1);
                });
              });
            });
}

bool AdministersEndlessOfAnother(const Call& call, const LeaseFacts& lease) {
  const Caller& caller = call.exchange().caller();
  return lease.ttl == kEndless && lease.tenant != caller.tenant() &&
         call.exchange().context().gateway.RightsOf(caller).administers;
}

// A session with a lock needs a break, which records a reason and keeps the lock-delay.
void RemoveIfIdle(const Call& call, const LeaseFacts& lease) {
  const auto refuse = [call] {
    call.Fail({paxos::ErrorCode::kNotPermitted,
               "the session is another user's and holds a lock; use `lockctl break`"});
  };
  call.Read(GetSession{lease.id}, [call, lease, refuse](const ReadResult& read) {
    if (!std::get<SessionView>(read.reply).holds.empty()) return refuse();
    const LeaseCall revoke =
        lockservice::detail::CallFor(lockservice::detail::RevokeIfIdle{lease.id});
    call.Act(revoke.action, [call, refuse](const OperationReply& reply) {
      const auto* revoked = std::get_if<Leased>(&reply);
      revoked != nullptr && revoked->count > 0 ? call.Reply(Verdict(true)) : refuse();
    });
  });
}

void Destroy(const Call& call, const SessionUuid& uuid, int tries) {
  if (tries == 0) return call.Reply(Error(500, "The session's locks keep changing; try again"));
  call.LookAtSession(uuid, [call, uuid, tries](const Sight& sight) {
    const std::optional<FoundSession> found = SessionIn(sight, uuid);
    if (!found) return call.Reply(Verdict(true));
    if (AdministersEndlessOfAnother(call, *sight.lease)) return RemoveIfIdle(call, *sight.lease);
    if (!call.MayActOn(*sight.lease)) return;
    if (found->session.lock_delay_ns == 0) return Close(call, uuid.lease);
    EndWithLockDelay(call, sight, uuid, tries);
  });
}

struct SessionListing {
  paxos::CommandIndex index{};
  std::vector<LeaseId> leases{};
  std::string text{};
};

void ListSessionsNow(const Call& call, const std::string& node) {
  auto& listing = call.exchange().Keep<SessionListing>(
      SessionListing{call.feed().applied, call.gateway().PeekLeases(call.exchange().caller())});
  const auto add = [call, node, &listing](std::size_t place) {
    const Sight sight = call.GlanceAtSession(listing.leases[place]);
    const std::optional<FoundSession> found = sight.IsLost() ? std::nullopt : SessionIn(sight);
    if (found && (node.empty() || found->session.node == node))
      listing.text.append(listing.text.empty() ? "" : ",").append(JsonOf(*found));
    return kLabelBytesMax;
  };
  call.exchange().InPieces(listing.leases.size(), add, [call, &listing] {
    call.Reply(WithIndex({.body = "[" + std::move(listing.text) + "]"}, listing.index));
  });
}

// A session changes only by ending, of which there is no event.
void ShowWhenEnded(const Call& call, const SessionUuid& uuid, Blocking blocking,
                   paxos::Instant began) {
  call.LookAtSession(uuid, [call, uuid, blocking, began](const Sight& sight) {
    const std::optional<FoundSession> found =
        sight.IsLost() ? std::nullopt : SessionIn(sight, uuid);
    const paxos::Duration waited = call.exchange().now() - began;
    // A client that knows of the end and asks again must not spin.
    const bool is_due = waited >= blocking.wait || (!found && waited >= kLookEvery);
    if (is_due || !blocking.WaitsAt(sight.index))
      return call.Reply(WithIndex({.body = found ? ListOf(*found) : "[]"}, sight.index));
    call.exchange().After(std::min<paxos::Duration>(blocking.wait - waited, kLookEvery),
                          [=] { ShowWhenEnded(call, uuid, blocking, began); });
  });
}

}  // namespace

void CreateSession(const Call& call, const std::string& /*rest*/) {
  paxos::Result<NewSession> asked = ParseNewSession(call.exchange().request().body);
  if (!asked.has_value()) return call.Fail(asked.error());
  if (asked->ttl == kEndless &&
      call.exchange().context().overview.facts().leases >= kLeasesForEndlessMax) {
    return call.Reply(Error(500, "A session without a TTL is refused while there are " +
                                     std::to_string(kLeasesForEndlessMax) +
                                     " leases or more; give it a TTL"));
  }
  // Consul promises the TTL, and keeps a session for twice as long. Patroni counts on that: it asks
  // for half the time that it needs to stop a primary which is cut off.
  if (call.exchange().caller().program.starts_with("Patroni/")) asked->ttl *= 2;
  const std::uint64_t nonce = std::max<std::uint64_t>(call.exchange().context().platform.Draw(), 1);
  asked->session.nonce = nonce;
  call.exchange().NameCaller(asked->session.name);
  call.Open(
      asked->ttl, paxos::Encode(asked->session), [call, nonce, ttl = asked->ttl](LeaseId lease) {
        if (ttl == kEndless) {
          call.exchange().context().warn(
              "a Consul client has created a session without a TTL. There are no health checks "
              "here, so "
              "if the client dies, its locks stay held until `lockctl break --now`; give sessions "
              "a TTL");
        }
        call.Reply(
            {.body = http::JsonObject().Text("ID", SessionUuid{nonce, lease}.Text()).Close()});
      });
}

void RenewSession(const Call& call, const std::string& id) {
  if (!id.empty() && !SessionUuid::Parse(id))
    return call.Reply(Error(404, "Session id '" + id + "' not found"));
  const std::optional<SessionUuid> uuid = call.ReadUuid(id);
  if (!uuid) return;
  call.LookAtSession(*uuid, [call, uuid = *uuid](const Sight& sight) {
    const std::optional<FoundSession> found = SessionIn(sight, uuid);
    if (!found || sight.IsLost()) return call.Reply(NoSuchSession(uuid));
    call.Renew(uuid.lease, [call, found = *found](std::optional<std::chrono::milliseconds> ttl) {
      call.Reply(ttl ? http::HttpResponse{.body = ListOf(found)} : NoSuchSession(found.uuid));
    });
  });
}

void DestroySession(const Call& call, const std::string& id) {
  if (const auto uuid = call.ReadUuid(id)) Destroy(call, *uuid, kDestroyTriesMax);
}

void ShowSession(const Call& call, const std::string& id) {
  const std::optional<SessionUuid> uuid = call.ReadUuid(id);
  const std::optional<Blocking> blocking = uuid ? call.ReadBlocking() : std::nullopt;
  if (blocking) ShowWhenEnded(call, *uuid, *blocking, call.exchange().now());
}

// No event tells of sessions, so a blocking query is only slowed down.
void ListSessions(const Call& call, const std::string& node) {
  const std::optional<Blocking> blocking = call.ReadBlocking();
  if (!blocking) return;
  const auto list = [call, node] {
    call.CatchUp([=] {
      call.exchange().WhenRoomForLongAnswer(call.CostOfLeases(),
                                            [=] { ListSessionsNow(call, node); });
    });
  };
  if (!blocking->WaitsAt(call.feed().applied)) return list();
  call.exchange().After(std::min<paxos::Duration>(blocking->wait, 2 * kLookEvery), list);
}

}  // namespace lockservice::doors::consul
