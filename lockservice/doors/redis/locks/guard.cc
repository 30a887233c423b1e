#include "lockservice/doors/redis/locks/guard.h"

#include <algorithm>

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
std::vector<LeaseAction> ReportDisputes(Client& client, const Rehearsal& rehearsal,
                                        const std::vector<LockRequest>& requests) {
  Disputes& disputes = client.gateway().disputes();
  const std::vector<std::string>& disputed = rehearsal.disputed();
  bool may_be_holder = disputes.refuses();
  for (const std::string& name : disputed) {
    disputes.Report(client.commons.context, Door::kRedis, name);
    const OwnGrants::Grant* lost = client.grants.Find(name);
    if (may_be_holder && lost != nullptr && !lost->came_late_at)
      may_be_holder = !disputes.MayTakeForLate(name, lost->lease);
    if (requests.empty() || std::ranges::any_of(requests, &LockRequest::frees))
      client.grants.NoteLate(name, rehearsal.ViewOf(name).lease.value_or(LeaseFacts{}).id);
  }
  // A refused script frees none of its locks, and a refused command none of those that it names.
  std::set<std::string> left = requests.empty() ? rehearsal.touched() : std::set<std::string>{};
  for (const LockRequest& request : requests) {
    if (request.verb != Verb::kLook &&
        std::ranges::find_first_of(request.names, disputed) != request.names.end())
      left.insert(request.names.begin(), request.names.end());
  }
  std::vector<LeaseAction> contests;
  for (const std::string& name : left) {
    const auto peeked = client.gateway().Peek(client.steps.caller(), DescribeLease{name});
    const LeaseView lock = peeked.has_value() ? std::get<LeaseView>(peeked->reply) : LeaseView{};
    // [U1] A lease that knows its last renewal proves that all servers know the call.
    if (may_be_holder && IsOfTenant(lock, client.steps.caller()) &&
        lock.lease->renewed != paxos::CommandIndex{})
      contests.emplace_back(ContestLease{{lock.lease->id}});
  }
  return contests;
}

}  // namespace lockservice::doors::redis
