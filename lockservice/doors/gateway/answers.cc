// From a lane back to the door that asked.
#include <algorithm>
#include <utility>

#include "lockservice/doors/gateway/cluster_gateway.h"
#include "lockservice/doors/gateway/outcomes.h"
#include "lockservice/doors/leasing/new_ttl.h"

namespace lockservice::doors {
namespace {

constexpr int kLateRenewalsMax = 3;

paxos::Status GrantedInVain() {
  return {
      paxos::ErrorCode::kTimeout,
      "the lock was granted, but the cluster answered too slowly for its TTL; it ends by itself"};
}

void CountGrant(DoorCounts& counts, paxos::Duration waited) {
  const double seconds = std::chrono::duration<double>(waited).count();
  const auto* bucket =
      std::lower_bound(kWaitBucketSeconds.begin(), kWaitBucketSeconds.end(), seconds);
  ++counts.grants;
  ++counts.waits.at(static_cast<std::size_t>(bucket - kWaitBucketSeconds.begin()));
  counts.wait_seconds += seconds;
}

}  // namespace

void ClusterGateway::OnResult(std::uint64_t id, const CallResult& result) {
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  Asked& asked = found->second;
  if (asked.keeping) return OnDeadline(id, asked, result);
  if (const auto* read = std::get_if<ReadResult>(&result)) {
    const Asked done = Remove(id);
    ReadResult shown = *read;
    if (done.restricted) access_.Conceal(*done.restricted, shown.reply);
    is_calling_back_ = true;
    if (done.on_read) done.on_read(std::move(shown));
    is_calling_back_ = false;
    return;
  }
  const auto* error = std::get_if<CallError>(&result);
  const std::string trouble = error != nullptr ? asked.lane->trouble() : "";
  if (!asked.taking) return Finish(id, ReplyOf(result, trouble));
  const bool has_waited = asked.taking->waits && !asked.taking->granted && asked.lane->is_open();
  if (error != nullptr && error->why == CallFailure::kTimedOut && has_waited)
    return Finish(id, OperationReply(BusyAt(asked.taking->name)));
  OnTake(id, asked, ReplyOf(result, trouble));
}

void ClusterGateway::OnDeadline(std::uint64_t id, Asked& asked, const CallResult& result) {
  const auto* read = std::get_if<ReadResult>(&result);
  const auto* view = read != nullptr ? std::get_if<LeaseView>(&read->reply) : nullptr;
  if (view == nullptr || !asked.on_reply)
    return Finish(id, StatusOf({CallFailure::kTimedOut}, asked.lane->trouble()));
  LeaseCall call = *std::exchange(asked.keeping, std::nullopt);
  call.action = leasing::AfterRead(std::get<KeepHeld>(call.action), *view, read->index);
  asked.lane = &lanes_.front();
  asked.call = asked.lane->Call(paxos::net::Now(), id, std::move(call), kPatience);
  wants_turn_ = true;
}

// `reply` is that of the take, or of a renewal after it.
void ClusterGateway::OnTake(std::uint64_t id, Asked& asked, paxos::Result<OperationReply> reply) {
  Taking& taking = *asked.taking;
  if (!reply.has_value() && taking.granted) return Finish(id, GrantedInVain());
  if (!reply.has_value() || !taking.ttl) return Finish(id, std::move(reply));
  const auto* leased = std::get_if<Leased>(&*reply);
  if (leased == nullptr) {
    if (taking.granted) return Finish(id, OperationReply(BusyAt(taking.name)));  // it has expired
    return Finish(id, std::move(reply));
  }
  if (!taking.granted) taking.granted = *leased;
  taking.granted->ttl = leased->ttl;
  // Whoever has tried and gone may have seen on another connection that it holds the lock.
  if (!asked.on_reply && taking.waits) CloseUnheard(asked.tenant, leased->lease);

  const paxos::Instant now = paxos::net::Now();
  judged_at_ = now;
  sent_at_ = asked.sent;
  const bool is_fresh = *taking.ttl == kEndless || (leased->ttl == *taking.ttl &&
                                                    now - asked.sent <= LatenessMax(*taking.ttl));
  if (is_fresh || !asked.on_reply) return Finish(id, OperationReply(*std::move(taking.granted)));
  if (++taking.renewals > kLateRenewalsMax) return Finish(id, GrantedInVain());
  asked.sent = now;
  asked.lane = &lanes_.front();
  asked.call =
      asked.lane->Call(now, id, LeaseCall{asked.tenant, RenewLease{leased->lease}}, kPatience);
  wants_turn_ = true;
}

void ClusterGateway::CloseUnheard(const Tenant& tenant, LeaseId lease) {
  lanes_.front().Call(paxos::net::Now(), 0, LeaseCall{tenant, CloseLease{lease}}, kPatience);
  wants_turn_ = true;
}

Denied ClusterGateway::BusyAt(const std::string& name) const {
  auto view = std::get<LockView>(server_.locks().Answer(GetLock{name}));
  return {{std::move(view.holder), view.waiting}, Denial::kBusy, name};
}

// A read comes here only with an error.
void ClusterGateway::Finish(std::uint64_t id, paxos::Result<OperationReply> reply) {
  const Asked asked = Remove(id);
  if (asked.audited) asked.audited->End(reply);
  if (!asked.on_read && !asked.on_reply) return;
  if (asked.restricted && reply.has_value()) access_.Conceal(*asked.restricted, *reply);
  DoorCounts& counts = CountsOf(asked.tenant.door);
  if (!reply.has_value()) {
    static_cast<void>(Count(asked.tenant.door, reply.error()));
  } else if (asked.taking && std::holds_alternative<Leased>(*reply)) {
    CountGrant(counts, paxos::net::Now() - asked.came);
  } else if (asked.taking) {
    ++counts.busy;
  }
  is_calling_back_ = true;
  if (asked.on_reply) {
    asked.on_reply(std::move(reply));
  } else {
    const bool is_unanswered = reply.error().code() == paxos::ErrorCode::kTimeout;
    asked.on_read(is_unanswered
                      ? paxos::Status(paxos::ErrorCode::kUnavailable, "no leader answered in time")
                      : reply.error());
  }
  is_calling_back_ = false;
}

// The client is told at once, while its lock may still be renewed at another server. For the lane
// it is as if the client had gone.
void ClusterGateway::GiveUp(std::uint64_t id) {
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  const Asked& asked = found->second;
  const OnReply on_reply = asked.on_reply;
  const OnRead on_read = asked.on_read;
  if (!on_reply && !on_read) return;
  const paxos::Status unknown{paxos::ErrorCode::kTimeout,
                              "this server is cut off from the majority; the outcome is unknown"};
  const paxos::Status why =
      Count(asked.tenant.door, on_read || asked.keeping ? CheckReady() : unknown);
  Forget(id);
  is_calling_back_ = true;
  on_reply ? on_reply(why) : on_read(why);
  is_calling_back_ = false;
}

ClusterGateway::Asked ClusterGateway::Remove(std::uint64_t id) {
  Asked asked = std::move(asked_.extract(id).mapped());
  bytes_.at(static_cast<std::size_t>(asked.kind)) -= asked.bytes;
  return asked;
}

paxos::Status ClusterGateway::Count(Door door, paxos::Status status) {
  if (status.code() == paxos::ErrorCode::kNotPermitted) {
    ++CountsOf(door).forbidden;
  } else if (!status.ok() && status.code() != paxos::ErrorCode::kInvalidArgument) {
    ++CountsOf(door).failures;
  }
  return status;
}

}  // namespace lockservice::doors
