#include "lockservice/doors/redis/locks/guard.h"

#include <algorithm>

#include "lockservice/doors/redis/locks/outcome.h"
#include "lockservice/objects/leases/expiry_marks.h"

namespace lockservice::doors::redis {
namespace {

using lockservice::detail::kExpiredAfterRefusal;
using lockservice::detail::kExpiredAsAsked;

// Whether the grant is known to have ended without its holder's doing.
bool WasLost(Gateway& gateway, const Caller& caller, const std::string& name, LeaseId lease) {
  constexpr std::uint32_t kEventsOfAGrant = 64;
  const paxos::CommandIndex before{FirstOfItsCommand(lease).value() - 1};
  const auto peeked = gateway.Peek(
      caller, ReadEvents{.name = name, .after = EndOf(before), .limit = kEventsOfAGrant});
  if (!peeked.has_value()) return true;
  return std::ranges::any_of(std::get<EventPage>(peeked->reply).events, [lease](const Event& end) {
    return end.session == lease && end.data != kExpiredAfterRefusal &&
           end.data != kExpiredAsAsked &&
           (end.change == Change::kExpired || end.change == Change::kRemoved);
  });
}

}  // namespace

// A connection of a pool also remembers grants that have ended through another connection. And it
// is late only once, since it serves other clients afterwards.
void ForgetUnlessLate(Gateway& gateway, const Caller& caller, const std::string& name,
                      const LeaseView& lock, OwnGrants& grants) {
  const OwnGrants::Grant* grant = grants.Find(name);
  if (grant == nullptr || !lock.lease || grant->lease == lock.lease->id) return;
  if (grant->came_late_at ? grant->came_late_at != lock.lease->id
                          : !WasLost(gateway, caller, name, grant->lease))
    grants.Remove(name);
}

// If the client is the late one, the holder is another client, which may come late too. But a
// late client deletes only once, so a connection that insists may well be the holder's.
bool ReportDisputes(const DoorContext& context, const OwnGrants& grants,
                    const std::vector<std::string>& disputed) {
  Disputes& disputes = context.gateway.disputes();
  for (const std::string& name : disputed) disputes.Report(context, Door::kRedis, name);
  if (disputed.empty() || !disputes.refuses()) return false;
  const auto taken = std::ranges::find_if(
      disputed, [&grants](const std::string& name) { return grants.Find(name) != nullptr; });
  return taken == disputed.end() || grants.Find(*taken)->came_late_at ||
         !disputes.MayTakeForLate(*taken, grants.Find(*taken)->lease);
}

// [U1] A lease that knows its last renewal proves that all servers know the call.
void AddContest(const Caller& caller, const LeaseView& lock, std::vector<LeaseAction>& calls) {
  if (IsOfTenant(lock, caller) && lock.lease->renewed != paxos::CommandIndex{})
    calls.emplace_back(ContestLease{{lock.lease->id}});
}

}  // namespace lockservice::doors::redis
