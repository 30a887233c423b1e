#include "sim/clients/batches.h"

#include <array>

#include "sim/clients/workload_with_clients.h"

namespace paxos::sim::detail {

int DrawBurst(Random& random, std::size_t most) {
  return most > 1 && random.Chance(1, 3) ? static_cast<int>(random.Between(2, most)) : 1;
}

void MarkSharedReads(Cluster& cluster, MarkSet& marks) {
  cluster.probes().TellSharedReadsTo(
      [&marks] { marks.Hit(static_cast<std::size_t>(BatchMark::kSharedRead)); });
}

void ClientBatches::OnConnected(SocketId socket, NodeId server) {
  server_ = server;
  newest_.reset();
  if (is_on_) cluster_.sockets().SendBatches(socket);
}

// ---- requests -------------------------------------------------------------------------------

void ClientBatches::OnCall(RequestId id, const CallKey& key) {
  const std::uint64_t event = cluster_.queue().events_run();
  SentCall& call = calls_[id];
  const bool was_batched = call.batch && call.batch->calls > 1;
  const std::uint64_t came_from = was_batched ? call.batch->sent_in : 0;
  if (!newest_ || newest_->sent_in != event)
    newest_ = std::make_shared<Batch>(Batch{event, server_, 0, came_from});
  HitIf(came_from != newest_->first_came_from, BatchMark::kRegrouped);
  if (was_batched && !call.waits && call.batch->server != server_)
    HitOncePartlyDone(*call.batch, BatchMark::kFailedOver);
  call = {.key = key, .batch = newest_, .is_first = newest_->calls == 0};
  if (++newest_->calls == 2 && !was_batched) AimAtServer(32);
}

void ClientBatches::OnCancel(const CancelCall& cancel) {
  const CallKey target{cancel.session, cancel.target};
  for (const auto& [id, call] : calls_)
    HitIf(call.key == target && !call.is_first && !call.waits, BatchMark::kCancelled);
}

void ClientBatches::AimAtServer(std::uint64_t one_in) {
  constexpr std::array kKinds{FaultClass::kCrash, FaultClass::kResign, FaultClass::kPartition};
  const Swarm& swarm = cluster_.swarm();
  Random random = cluster_.chance().Of(Subject::kBatch, cluster_.queue().events_run());
  if (!swarm.classes.Has(FaultClass::kAim) || !random.Chance(1, one_in)) return;
  const Time when = cluster_.now() + DurationBetween(random, {}, 2 * CommandTime(swarm));
  cluster_.StrikeSoon(server_, {when, kKinds.at(random.Below(kKinds.size())), random.Next(),
                                2 * swarm.replica.election_timeout_max});
}

// ---- answers --------------------------------------------------------------------------------

void ClientBatches::On(Calls::iterator call, const CommandResult& result) {
  const SentCall done = calls_.extract(call).mapped();
  if (done.waits || !std::holds_alternative<CallAnswered>(result.result)) return;
  Batch& batch = *done.batch;
  const std::uint64_t event = cluster_.queue().events_run();
  const GlobalLog& log = cluster_.invariants().log();
  if (batch.last_reply != CommandIndex{} && result.index <= log.last_index()) {
    const bool shares_slot = result.index > batch.last_reply &&
                             log.Find(batch.last_reply).entry == log.Find(result.index).entry;
    HitIf(batch.replied_in == event, BatchMark::kAnswered);
    HitIf(batch.replied_in != event && shares_slot, BatchMark::kSliced);
  }
  // The calls that were pushed back rest for a moment, and may then find their server gone.
  const bool is_split = batch.if_partly_done.Has(static_cast<std::size_t>(BatchMark::kOverloaded));
  if (is_split && batch.last_reply == CommandIndex{}) AimAtServer(4);
  batch.last_reply = result.index;
  batch.replied_in = event;
  marks_.Add(batch.if_partly_done);
}

void ClientBatches::On(Calls::iterator call, const CallWaits& /*waits*/) {
  call->second.waits = true;
  HitOncePartlyDone(*call->second.batch, BatchMark::kWaits);
}

void ClientBatches::On(Calls::iterator call, const RetryReason& reason) {
  constexpr std::uint64_t kSmallCallBytes = 128;
  const Replica* replica = cluster_.host(server_).replica();
  if (reason != RetryReason::kOverloaded || replica == nullptr) return;
  const bool is_full =
      cluster_.swarm().classes.Has(FaultClass::kFullLog) &&
      replica->learner().log_bytes() + kSmallCallBytes > replica->options().log_bytes_max;
  HitIf(is_full && !call->second.is_first, BatchMark::kFullLog);
  if (!is_full) HitOncePartlyDone(*call->second.batch, BatchMark::kOverloaded);
}

void ClientBatches::On(Calls::iterator call, const Refused& refused) {
  if (refused.why.find("does not fit one slot") != std::string::npos)
    HitOncePartlyDone(*call->second.batch, BatchMark::kTooLarge);
  calls_.erase(call);
}

void ClientBatches::HitIf(bool condition, BatchMark mark) {
  if (condition) marks_.Hit(static_cast<std::size_t>(mark));
}

void ClientBatches::HitOncePartlyDone(Batch& batch, BatchMark mark) {
  batch.if_partly_done.Hit(static_cast<std::size_t>(mark));
  HitIf(batch.last_reply != CommandIndex{}, mark);
}

}  // namespace paxos::sim::detail
