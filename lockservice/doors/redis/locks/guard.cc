#include "lockservice/doors/redis/locks/guard.h"

#include <algorithm>

#include "lockservice/objects/leases/expiry_marks.h"

namespace lockservice::doors::redis {
namespace {

using lockservice::detail::kExpiredAfterRefusal;
using lockservice::detail::kExpiredAsAsked;

// Whether the grant is known to have ended without its holder's doing.
bool WasLost(Gateway& gateway, const Caller& caller, const std::string& name, LeaseId lease) {
  const auto is_loss = [lease](const Event& end) {
    return end.session == lease && end.data != kExpiredAfterRefusal &&
           end.data != kExpiredAsAsked &&
           (end.change == Change::kExpired || end.change == Change::kRemoved);
  };
  ReadEvents read{name};
  read.after = EndOf(paxos::CommandIndex{FirstOfItsCommand(lease).value() - 1});
  for (;;) {
    const auto peeked = gateway.Peek(caller, read);
    if (!peeked.has_value()) return true;
    const auto& page = std::get<EventPage>(peeked->reply);
    if (std::ranges::any_of(page.events, is_loss)) return true;
    // Its events end where another lease is granted the lock.
    if (!page.more || (!page.events.empty() && page.events.back().session > lease)) return false;
    read.after = page.through;
  }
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
  const auto view_of = [&client](const std::string& name) {
    const auto peeked = client.gateway().Peek(client.steps.caller(), DescribeLease{name});
    return peeked.has_value() ? std::get<LeaseView>(peeked->reply) : LeaseView{};
  };
  bool may_be_holder = disputes.refuses();
  for (const std::string& name : disputed) {
    disputes.Report(client.commons.context, Door::kRedis, name);
    const OwnGrants::Grant* lost = client.grants.Find(name);
    if (may_be_holder && lost != nullptr && !lost->came_late_at)
      may_be_holder = !disputes.MayTakeForLate(name, lost->lease);
    if (requests.empty() || std::ranges::any_of(requests, &LockRequest::frees))
      client.grants.NoteLate(name, view_of(name).lease.value_or(LeaseFacts{}).id);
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
    const LeaseView lock = view_of(name);
    // [U1] A lease that knows its last renewal proves that all servers know the call.
    if (may_be_holder && IsOfTenant(lock, client.steps.caller()) &&
        lock.lease->renewed != paxos::CommandIndex{})
      contests.emplace_back(ContestLease{{lock.lease->id}});
  }
  return contests;
}

}  // namespace lockservice::doors::redis
