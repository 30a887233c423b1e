#include "lockservice/doors/redis/locks/guard.h"

#include <algorithm>

#include "lockservice/doors/redis/locks/outcome.h"

namespace lockservice::doors::redis {
namespace {

// A connection of a pool also remembers
// grants that were freed through another connection, and those do not make it late.
bool MayHaveExpired(Gateway& gateway, const Caller& caller, const std::string& name,
                    LeaseId lease) {
  constexpr std::uint32_t kEventsOfAGrant = 16;
  const paxos::CommandIndex granted{FirstOfItsCommand(lease).value()};
  const auto peeked = gateway.Peek(
      caller, ReadEvents{.name = name, .after = EndOf(granted), .limit = kEventsOfAGrant});
  if (!peeked.has_value()) return true;
  // If the history is too short to tell, the client counts as late, which is the safe side.
  return std::ranges::none_of(std::get<EventPage>(peeked->reply).events,
                              [lease](const Event& event) {
                                return event.session == lease && event.change == Change::kReleased;
                              });
}

}  // namespace

// If the client is the late one, the holder is another client, which may come late too.
bool ReportDisputes(const DoorContext& context, const Caller& caller, const OwnGrants& grants,
                    const std::vector<std::string>& disputed) {
  Disputes& disputes = context.gateway.disputes();
  for (const std::string& name : disputed) disputes.Report(context, Door::kRedis, name);
  if (disputed.empty() || !disputes.refuses()) return false;
  const auto taken = std::ranges::find_if(
      disputed, [&grants](const std::string& name) { return grants.Find(name) != nullptr; });
  return taken == disputed.end() ||
         !MayHaveExpired(context.gateway, caller, *taken, grants.Find(*taken)->lease) ||
         !disputes.MayTakeForLate(*taken, grants.Find(*taken)->lease);
}

// [U1] A lease that knows its last renewal proves that all servers know the call.
void AddContest(const Caller& caller, const LeaseView& lock, std::vector<LeaseAction>& calls) {
  if (IsOfTenant(lock, caller) && lock.lease->renewed != paxos::CommandIndex{})
    calls.emplace_back(ContestLease{{lock.lease->id}});
}

}  // namespace lockservice::doors::redis
