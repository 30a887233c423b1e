#include "lockservice/doors/gateway/tracing.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/force.h"
#include "lockservice/objects/keys/editor.h"
#include "lockservice/objects/leases/upkeep.h"

namespace lockservice::doors {
namespace {

// An origin must not make a request too long for the leader, or for a slot of its log.
constexpr std::size_t kTracedBytesMax = kRequestBytesMax - 16 * 1024;

Origin OriginOfCaller(const Caller& caller) {
  Origin origin{caller.remote, caller.user, caller.name, caller.program};
  origin.Shorten();
  return origin;
}

// Consul's door destroys a session by a TTL that ends at the next tick, which knows no caller. So
// the session of another client expires in the command itself.
void ExpireIfDestroyedByAnother(const LockTable& table, const Caller& caller, LeaseCall& call) {
  const auto* keep = std::get_if<KeepHeld>(&call.action);
  if (keep == nullptr || caller.door != Door::kConsul ||
      keep->ttl != lockservice::detail::kTtlOfEnded)
    return;
  const auto view = std::get<LeaseView>(table.Answer(DescribeLease{keep->names.front()}));
  if (!view.lease || view.is_broken || view.lease->tenant != call.tenant ||
      view.holder->token != keep->proof.token)
    return;
  const Origin holder = std::get<SessionView>(table.Answer(GetSession{view.lease->id})).origin;
  if (lockservice::detail::IsAnotherClient(OriginOfCaller(caller), holder))
    call.action = CallFor(lockservice::detail::ExpireLease{view.lease->id}).action;
}

}  // namespace

bool PrepareForTracing(const Server& server, const Caller& caller, LeaseCall& call,
                       std::size_t bytes) {
  const paxos::Replica& replica = server.node().replica();
  const bool records_force = bytes <= std::min(kTracedBytesMax, replica.options().batch_bytes_max);
  if (records_force) ExpireIfDestroyedByAnother(server.locks(), caller, call);
  return (records_force && lockservice::detail::MayBeForce(call)) ||
         LeasesOpenedBy(call.action) > 0;
}

// Built in place, since moving an operation costs as much as encoding it.
Operation TracedTo(const Caller& caller, LeaseCall&& call) {
  Operation operation(std::in_place_type<Traced>);
  auto& [origin, inner] = std::get<Traced>(operation);
  origin = OriginOfCaller(caller);
  inner.emplace<LeaseCall>(std::move(call));
  return operation;
}

}  // namespace lockservice::doors
