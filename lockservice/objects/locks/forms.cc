#include "lockservice/objects/locks/forms.h"

#include <utility>

namespace lockservice {

LockRequest RequestFor(const paxos::CallContext& call, Take take) {
  if (take.claims.size() != 1 || take.claims.front().tree)
    take.claims = *Flatten(std::move(take.claims));
  return {.session = call.session,
          .seq = call.seq,
          .take = std::move(take),
          .index = call.index,
          .since = call.log_time};
}

namespace detail {

LockRequest RequestForAcquire(const paxos::CallContext& call, Acquire acquire) {
  Take take{{}, acquire.owner, acquire.mode, std::move(acquire.note)};
  take.claims.push_back({std::move(acquire.name)});
  LockRequest request = RequestFor(call, std::move(take));
  request.is_acquire = true;
  return request;
}

LockRequest RequestForLease(LeaseId lease, const paxos::ApplyContext& now, Take&& take) {
  return RequestFor(
      {.index = now.index, .log_time = now.log_time, .session = lease, .seq = now.index.value()},
      std::move(take));
}

OperationReply ReplyToTake(TakeOutcome outcome) {
  return std::visit([](auto& each) { return OperationReply(std::move(each)); }, outcome);
}

// [S31]
OperationReply ReplyToAcquire(TakeOutcome outcome) {
  if (const auto* taken = std::get_if<Taken>(&outcome)) return Granted{taken->token, taken->count};
  if (auto* denied = std::get_if<Denied>(&outcome))
    return Busy{std::move(denied->holder), denied->waiting};
  return std::get<LockError>(outcome);
}

OperationReply ReplyToLease(LeaseId lease, TakeOutcome&& outcome) {
  if (auto* taken = std::get_if<Taken>(&outcome)) return Leased{lease, kEndless, std::move(*taken)};
  return ReplyToTake(std::move(outcome));
}

paxos::LateReply LateReplyOf(LateOutcome late) {
  const OperationReply reply = late.is_acquire ? ReplyToAcquire(std::move(late.outcome))
                                               : ReplyToTake(std::move(late.outcome));
  return {late.session, late.seq, paxos::Encode(reply)};
}

}  // namespace detail
}  // namespace lockservice
