#include "sim/world/host_outputs.h"

#include <utility>

#include "paxos/check.h"
#include "sim/world/host.h"

namespace paxos::sim::detail {

HostOutputs::HostOutputs(const HostWorld& world, Host& host, NodeId id)
    : world_(world),
      host_(host),
      id_(id),
      mischief_(world.chance, world.swarm.classes, id, world.swarm.nodes),
      strangers_(world.chance, world.swarm.classes, id, world.swarm.machines()),
      babble_(world.chance, world.swarm.classes, id) {}

void HostOutputs::Calm() {
  mischief_.Calm();
  strangers_.Calm();
  babble_.Calm();
}

// ---- to its disk ----------------------------------------------------------------------------

// [D2] A node that was told of its disk's failure writes and says nothing more.
void HostOutputs::OnWrite(const std::vector<Record>& batch, PersistSeq seq) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, id_, seq);
  world_.observer.OnWrite(id_, batch, seq);
}
void HostOutputs::OnStored(const std::vector<Record>& batch, PersistSeq seq) {
  world_.observer.OnStored(id_, batch, seq);
}

void HostOutputs::OnSnapshotTaken(const SnapshotInfo& snapshot, const std::string& state) {
  world_.observer.OnSnapshotTaken(id_, snapshot, state);
}

void HostOutputs::OnNaming(const SnapshotNaming& naming) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, id_, naming);
  world_.observer.OnNaming(id_, naming);
}

// ---- to its peers and its owner ---------------------------------------------------------------

void HostOutputs::Send(Envelope envelope) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, envelope);
  // [H1] [N2] A node that has lost something asks whoever speaks to it, who may be a new member.
  // It remembers those nodes until its process ends.
  const Replica* replica = host_.replica();
  if (replica != nullptr && (replica->IsHealing() || replica->IsRecovering()))
    life_with_loss_ = host_.lives();
  const bool asks_stranger = envelope.to.value() > world_.swarm.machines() &&
                             std::holds_alternative<FetchChosen>(envelope.message) &&
                             life_with_loss_ == host_.lives();
  if (asks_stranger) return;
  world_.observer.OnSend(envelope);
  if (const auto delay = mischief_.EchoAfter(envelope)) {
    Envelope echo = envelope;
    echo.to = id_;
    ArriveAfter(*delay, std::move(echo), &Host::OnMessage);
  }
  auto lie = strangers_.Answer(envelope);
  if (lie && (host_.levels().core < kMembersLevel || Strangers::IsCounted(lie->envelope.message)))
    ArriveAfter(lie->delay, std::move(lie->envelope), &Host::OnForged);
  if (auto nonsense = babble_.Answer(envelope))
    ArriveAfter(Duration{1}, *std::move(nonsense), &Host::OnForged);
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept != nullptr && world_.swarm.spares > 0)
    mischief_.SetVoters(
        host_.program()->node().replica().configurations().VotersOf(accept->slot).voters());
  if (auto altered = mischief_.Alter(world_.queue.now(), std::move(envelope)))
    world_.network.Send(*std::move(altered));
}

// What does not come over the network does not outlive the process.
void HostOutputs::ArriveAfter(Duration delay, Envelope envelope, Arrival arrive) {
  world_.queue.After(delay, [this, envelope = std::move(envelope), arrive, life = host_.lives()] {
    if (life == host_.lives() && host_.IsUp()) (host_.*arrive)(envelope);
  });
}

void HostOutputs::OnApplied(const ApplyContext& context, const Applied& applied) {
  if (host_.slow_machine_) host_.slow_machine_->OnApplied(id_);
  world_.observer.OnApply(id_, context, applied);
}

void HostOutputs::OnRestored(const SnapshotInfo& snapshot) {
  world_.observer.OnRestored(id_, snapshot);
}

void HostOutputs::OnProposal(const Done& outcome, const std::optional<std::string>& /*reply*/) {
  world_.observer.OnOutcome(id_, outcome);
}

void HostOutputs::OnRead(const Done& outcome) { world_.observer.OnRead(id_, outcome); }

void HostOutputs::OnRole() {
  const Leading* leading = host_.program()->node().replica().proposer().leading();
  if (leading == nullptr) return world_.observer.OnStepDown(id_);
  world_.observer.OnLead(id_, leading->ballot);
}

// [INV-25] The disk failed (74), or holds what cannot be read (65).
void HostOutputs::OnFailed(const Status& why) {
  // [U1] Only a node that heals finds out after its start that its log is too new.
  const bool is_too_new =
      why.code() == ErrorCode::kForeign && !host_.disk().IsSound() && !host_.RunsNewest();
  const bool is_damage = why.code() == ErrorCode::kDamaged && !host_.disk().IsSound();
  PAXOS_CHECK("INV-25", why.code() == ErrorCode::kIo || is_damage || is_too_new, id_, why);
  world_.workload.OnEnd(id_, why);
}

}  // namespace paxos::sim::detail
