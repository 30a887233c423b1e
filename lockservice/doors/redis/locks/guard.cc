#include "lockservice/doors/redis/locks/guard.h"

#include <algorithm>

#include "lockservice/objects/force.h"
#include "lockservice/objects/leases/expiry_marks.h"

namespace lockservice::doors::redis {
namespace {

using lockservice::detail::kExpiredAfterRefusal;
using lockservice::detail::kExpiredAsAsked;

using Loss = OwnGrants::Loss;

Loss LossIn(const Event& end) {
  if (end.change == Change::kRemoved) return Loss::kBroken;
  if (end.data == kExpiredAfterRefusal) return Loss::kExpiredAfterRefusal;
  return end.data == kExpiredAsAsked ? Loss::kExpiredAsAsked : Loss::kExpired;
}

// None: the grant was released, or the lock's history does not reach back to its end.
std::optional<Loss> FindLoss(Gateway& gateway, const Caller& caller, const std::string& name,
                             LeaseId lease) {
  const auto is_loss = [lease](const Event& end) {
    return end.session == lease &&
           (end.change == Change::kExpired || end.change == Change::kRemoved);
  };
  ReadEvents read{name};
  read.after =
      EndOf(paxos::CommandIndex{FirstOfItsCommand(lease, gateway.feed().first).value() - 1});
  for (;;) {
    const auto peeked = gateway.Peek(caller, read);
    if (!peeked.has_value()) return Loss::kUnknown;
    const auto& page = std::get<EventPage>(peeked->reply);
    if (const auto end = std::ranges::find_if(page.events, is_loss); end != page.events.end())
      return LossIn(*end);
    // Its events end where another lease is granted the lock.
    if (!page.more || (!page.events.empty() && page.events.back().session > lease))
      return std::nullopt;
    read.after = page.through;
  }
}

// All connections of a pool come from one program on one host. A server that does not have the
// holder's grant yet knows no origin, and then refuses no more than Redis would.
bool MayBeOfPool(const Gateway& gateway, const Caller& caller, const LeaseFacts& holder) {
  Origin own{caller.remote, caller.user, caller.name, caller.program};
  own.Shorten();
  return !lockservice::detail::IsAnotherClient(own, gateway.RecallOrigin(holder.id));
}

}  // namespace

// A connection of a pool also remembers grants that its pool has ended or tried to end.
// And it is late only once, since it serves other clients afterwards.
void ForgetUnlessLate(Gateway& gateway, const Caller& caller, const std::string& name,
                      const LeaseView& lock, OwnGrants& grants) {
  const OwnGrants::Grant* grant = grants.Find(name);
  if (grant == nullptr || !lock.lease || grant->lease == lock.lease->id) return;
  if (grant->came_late_at && grant->came_late_at != lock.lease->id) return grants.Remove(name);
  const std::optional<Loss> loss =
      grant->loss != Loss::kUnknown ? grant->loss : FindLoss(gateway, caller, name, grant->lease);
  const bool has_tried_to_end = loss == Loss::kExpiredAfterRefusal ||
                                (loss == Loss::kExpiredAsAsked && grants.IsPooled(name));
  if (!loss || (has_tried_to_end && MayBeOfPool(gateway, caller, *lock.lease)))
    return grants.Remove(name);
  grants.Replace(name, {grant->lease, 0, *loss, grant->came_late_at});
}

Readings ReadingsIn(const LockRequest& request, const LockOutcome& outcome, const Caller& caller) {
  const bool shows_values = request.wording == Wording::kValue ||
                            request.wording == Wording::kValues ||
                            (request.wording == Wording::kValueIfDone && outcome.is_done);
  Readings readings;
  for (std::size_t place = 0; outcome.failure.ok() && place < outcome.views.size(); ++place) {
    const LeaseView& view = outcome.views[place];
    const bool has_written = outcome.is_done && WritesNewValue(request, view, caller);
    if (!has_written && !(shows_values && IsOfTenant(view, caller))) continue;
    const std::string& value = has_written ? request.value : view.holder->note;
    readings.emplace_back(request.names[place], OwnGrants::Reading::Of(view.lease->id, value));
  }
  return readings;
}

// If the client is the late one, the holder is another client, which may come late too. But a
// late client deletes only once, so a connection that insists may well be the holder's. So may one
// whose own expiry had an excuse, and one of a pool, or each refusal would bring the next.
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
    if (lost != nullptr && !lost->came_late_at && !client.grants.IsPooled(name) &&
        lost->loss != Loss::kExpiredAfterRefusal && lost->loss != Loss::kExpiredAsAsked)
      may_be_holder = false;
    if (requests.empty() || std::ranges::any_of(requests, &LockRequest::frees))
      client.grants.NoteLate(name, view_of(name).lease.value_or(LeaseFacts{}).id);
  }
  // A refused script frees none of its locks, and a refused command none of those that it names.
  std::set<std::string> left = requests.empty() ? rehearsal.touched() : std::set<std::string>{};
  for (const LockRequest& request : requests) {
    if ((request.verb != Verb::kLook || request.evidence == Evidence::kEither) &&
        std::ranges::find_first_of(request.names, disputed) != request.names.end())
      left.insert(request.names.begin(), request.names.end());
  }
  std::vector<LeaseAction> contests;
  for (const std::string& name : left) {
    const LeaseView lock = view_of(name);
    // [U1] A lease from below kRenewalsLevel is not contested until it is renewed.
    if (may_be_holder && IsOfTenant(lock, client.steps.caller()) &&
        lock.lease->renewed != paxos::CommandIndex{})
      contests.emplace_back(ContestLease{lock.lease->id});
  }
  return contests;
}

}  // namespace lockservice::doors::redis
