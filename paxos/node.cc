#include "paxos/node.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/status/health.h"

namespace paxos {
namespace {

constexpr std::size_t kReplayBytes = 4 * 1024 * 1024;

}  // namespace

Node::Node(const ReplicaOptions& options, Storage& storage, Transport& transport,
           StateMachine& machine, NodeEvents& events)
    : given_(options),
      storage_(storage),
      transport_(transport),
      events_(events),
      applier_(machine, events),
      snapshots_(storage, machine) {}

Status Node::Start(Instant now, const std::function<void(Slot at, Slot of)>& replay_progress) {
  ReplicaOptions options = this->options();
  // [F1] It could install no snapshot: nobody in its cluster may forget anything.
  if (!storage_.KeepsSnapshots()) options.levels.core = std::min(options.levels.core, 1U);
  if (Status valid = options.Validate(); !valid.ok()) return valid;
  if (Status same = storage_.Adopt(options.genesis()); !same.ok()) return same;  // [M1]
  Result<DurableState> durable = storage_.Recover();
  if (!durable.has_value()) return durable.error().Annotate("recover");
  if (Status raised = RaiseStoredLease(options.read_lease, *durable); !raised.ok()) return raised;
  if (Status found = snapshots_.FindCheckpoint(options, *durable); !found.ok()) return found;
  const bool skips_snapshot = snapshots_.SkipIfDamaged(*durable);
  durable->is_in_doubt = storage_.IsInDoubt();
  durable->was_interrupted = storage_.WasInterrupted();
  is_doubt_stored_ = durable->is_in_doubt || durable->was_interrupted;
  is_difference_stored_ = durable->differs = storage_.IsMarkedAsDiffering();
  now_ = now;
  durable_ = durable->persisted;
  replica_.emplace(options, *durable, now);
  given_.reset();
  if (skips_snapshot) replica_->OnSnapshotDamaged();
  if (Status understood = CheckLevels(); !understood.ok()) return understood;
  applier_.BeginReplay(replica_->learner().delivered());
  const Status restored = snapshots_.RestoreStored(applier_, durable->start());
  if (!restored.ok() && !snapshots_.BeginHealing(*replica_, durable->start())) return restored;
  return Replay(replay_progress);
}

Status Node::Replay(const std::function<void(Slot at, Slot of)>& progress) {
  const Slot prefix = replica_->learner().prefix();
  while (replica_->learner().delivered() < prefix && !replica_->IsHealing()) {
    const Slot next = replica_->learner().delivered().next();
    auto chosen = storage_.ReadChosen(next, prefix, kReplayBytes);
    if (!chosen.has_value() && IsHealable(chosen.error())) {
      OnEntriesDamaged(next, chosen.error());
      replica_->BeginHealing(Learner::Loss::kEntry);
      break;
    }
    if (!chosen.has_value()) return chosen.error().Annotate("replay");
    if (chosen->empty() || chosen->front().slot != next)
      return {ErrorCode::kDamaged, "replay: slot " + std::to_string(next.value()) + " is missing"};
    for (const ChosenEntry& entry : *chosen) {
      const Delivery delivery = replica_->Replay(entry);
      if (Status understood = CheckLevels(); !understood.ok()) return understood;
      applier_.Replay(*replica_, delivery);
      if (applier_.HasFailed()) return applier_.failure();
      if (progress) progress(entry.slot, prefix);
    }
  }
  applier_.EndReplay();
  reported_version_ = replica_->configurations().newest().version;
  return Status::Ok();
}

// [H1] Behind each gap that a peer has filled, the own entries serve again.
void Node::ReplayWhileHealing() {
  const Learner& learner = replica_->learner();
  const Slot next = learner.delivered().next();
  if (learner.loss() != Learner::Loss::kEntry || next == unreadable_) return;
  if (snapshots_.AwaitsDecision() || backlog_.HasWork()) return;
  const auto chosen = storage_.ReadChosen(next, learner.prefix(), kReplayBytes);
  if (!chosen.has_value()) {
    unreadable_ = next;
    if (!IsHealable(chosen.error())) Fail(chosen.error().Annotate("replay"));
    return;
  }
  replica_->OnStoredEntries(*chosen);
  if (Status understood = CheckLevels(); !understood.ok()) Fail(understood);
}

// [U1] What it does not understand it would apply as something else.
Status Node::CheckLevels() const {
  const Levels& needed = replica_->upgrade().required();
  if (options().levels.Cover(needed)) return Status::Ok();
  return {ErrorCode::kForeign, "the log is at level " + ShortText(needed) +
                                   ", and this program understands " + ShortText(options().levels) +
                                   ": start a newer version"};
}

// [D1] Before the replica exists, which grants no more than `durable` says.
Status Node::RaiseStoredLease(Duration wanted, DurableState& durable) {
  is_stored_lease_too_long_ = durable.read_lease > wanted && storage_.KeepsReadLease();
  if (wanted <= durable.read_lease) return Status::Ok();
  if (!storage_.KeepsReadLease()) {
    return {ErrorCode::kInvalidArgument,
            "this storage cannot keep a read lease: set read_lease to 0, or give the storage "
            "KeepsReadLease and StoreReadLease"};
  }
  const Status stored = storage_.StoreReadLease(wanted);
  if (stored.ok()) durable.read_lease = wanted;
  return stored.Annotate("store the read lease");
}

Instant Node::NextLeaseLowering() const {
  if (!is_stored_lease_too_long_) return kNever;
  return std::max(now_, replica_->read_lease_grants().waited_out_at());
}

// Later starts need not wait so long, and with 0 older programs can use the disk again.
void Node::LowerStoredLeaseIfDue() {
  if (now_ < NextLeaseLowering()) return;
  is_stored_lease_too_long_ = false;
  const Status stored = storage_.StoreReadLease(options().read_lease);
  if (!stored.ok()) Fail(stored.Annotate("store the read lease"));  // [D2]
}

// ---- inputs ---------------------------------------------------------------------------------

void Node::Receive(Instant now, const Envelope& envelope) {
  now_ = now;
  if (TakesInput()) replica_->Receive(now, envelope);
}

void Node::OnTime(Instant now) {
  now_ = now;
  if (TakesInput()) LowerStoredLeaseIfDue();
  if (TakesInput()) replica_->OnTime(now);
}

void Node::OnResume(Instant now) {
  now_ = now;
  if (TakesInput()) replica_->OnResume(now);
}

void Node::Propose(Instant now, ProposalId id, Command command, Urgency urgency) {
  now_ = now;
  if (TakesInput()) replica_->Propose(now, id, std::move(command), urgency);
}

void Node::Read(Instant now, ReadId id) {
  now_ = now;
  if (TakesInput()) replica_->Read(now, id);
}

void Node::OnPeerLevels(NodeId peer, const Levels& levels) {
  if (TakesInput()) replica_->OnPeerLevels(peer, levels);
}

void Node::OnPeerVersion(std::uint64_t version) {
  if (TakesInput()) replica_->OnPeerVersion(version);
}

void Node::OnWitnessed(NodeId node, PersistSeq seq) {
  if (TakesInput()) replica_->OnWitnessed(node, seq);
}

void Node::OnStranger(Instant now, NodeId node) {
  if (TakesInput()) replica_->OnStranger(now, node);
}

void Node::OnPeerStarting(Instant now, NodeId peer) {
  if (TakesInput()) replica_->OnPeerStarting(now, peer);
}

void Node::OnLinkUp(Instant now, NodeId peer) {
  now_ = now;
  if (TakesInput()) replica_->OnLinkUp(now, peer);
}

void Node::OnLinkDown(Instant now, NodeId peer) {
  now_ = now;
  if (TakesInput()) replica_->OnLinkDown(now, peer);
}

void Node::OnPings(Instant now, NodeId peer, detail::Pings pings) {
  now_ = now;
  if (TakesInput()) replica_->OnPings(now, peer, pings);
}

void Node::Campaign(Instant now) {
  now_ = now;
  if (TakesInput()) replica_->Campaign(now);
}

void Node::Resign(Instant now) {
  now_ = now;
  if (TakesInput()) replica_->Resign(now);
}

ChangeAnswer Node::ChangeMembers(Instant now, const MemberChange& change) {
  now_ = now;
  if (!TakesInput()) return {ChangeState::kNotLeader, "this node is not running"};
  return replica_->ChangeMembers(now, change);
}

ChangeAnswer Node::HandOver(Instant now, NodeId to) {
  now_ = now;
  if (!TakesInput()) return {ChangeState::kNotLeader, "this node is not running"};
  return replica_->HandOver(now, to);
}

ChangeAnswer Node::KeepState(Instant now, std::uint64_t token) {
  now_ = now;
  if (!TakesInput()) return detail::RefuseChange("this node is not running");
  return replica_->KeepState(now, token);
}

void Node::OnDurable(PersistSeq seq) {
  if (!TakesInput() || seq <= durable_) return;
  durable_ = seq;
}

void Node::OnSnapshotSaved(const SnapshotInfo& snapshot) { snapshots_.OnSaved(snapshot); }

void Node::OnSnapshotReceived(const SnapshotInfo& snapshot, std::uint64_t bytes) {
  if (TakesInput()) replica_->OnSnapshotReceived(now_, snapshot, bytes);
}

void Node::OnSnapshotLost(Slot mark, const Status& why) {
  if (TakesInput()) snapshots_.OnLost(*replica_, now_, mark, why);
}

void Node::OnEntriesDamaged(Slot last, const Status& why) {
  if (TakesInput()) snapshots_.OnEntriesDamaged(*replica_, last, why);
}

void Node::OnSnapshotDamaged(const SnapshotInfo& snapshot, const Status& why) {
  if (TakesInput()) static_cast<void>(snapshots_.OnDamaged(*replica_, snapshot, why));
}

void Node::AskForSnapshot() {
  if (TakesInput()) replica_->AskForSnapshot();
}

void Node::AskForCheckpoint() {
  if (TakesInput()) replica_->AskForCheckpoint();
}

void Node::CompareStates(Slot since) {
  if (TakesInput()) replica_->CompareStates(since);
}

Result<std::string> Node::ReadSnapshot(Instant now, const SnapshotInfo& snapshot,
                                       std::uint64_t offset, std::size_t bytes_max) {
  now_ = now;
  if (TakesInput()) replica_->OnSnapshotRead(now);
  return ReadOrReplace(snapshot, offset, bytes_max);
}

Result<std::string> Node::ReadOrReplace(const SnapshotInfo& snapshot, std::uint64_t offset,
                                        std::size_t bytes_max) {
  if (!TakesInput()) return storage_.ReadSnapshot(snapshot, offset, bytes_max);
  return snapshots_.Read(*replica_, snapshot, offset, bytes_max);
}

void Node::OnWriteFailed(const Status& why) { Fail(why); }

// [D2] Final: what waits for the disk never leaves, and nothing is written again.
void Node::Fail(const Status& why) {
  if (failed()) return;
  failure_ = why;
  gated_.clear();
  to_self_.clear();
}

// ---- the end of a turn ----------------------------------------------------------------------

// The one place where a replica's wishes are carried out, in the one order that is safe.
// [D1] A message that attests something leaves through OpenGate, once the disk holds it.
void Node::Drain(Instant now) {
  if (!replica_) return;
  now_ = now;
  if (!failed()) replica_->OnDurable(now_, durable_);
  applier_.BeginTurn(now);
  for (bool is_quiet = false; !is_quiet && !failed();) {
    Output output = TakeOutput();
    if (failed()) break;
    is_quiet = output.empty();
    Persist(output);
    Send(output);
    Serve(output);
    if (ReportRole()) is_quiet = false;  // before the outcomes that follow from it
    if (Apply(output)) is_quiet = false;
    if (ReportMembers() || !to_self_.empty()) is_quiet = false;
    if (is_quiet && !failed())
      is_quiet = !snapshots_.TakeInSaved(*replica_, now_, applier_, backlog_);
  }
  EndDoubtIfRecovered();
  if (snapshots_.TakeNewLoss()) events_.OnSnapshotLost(snapshots_.failure());
  ReportFailure();
}

// Whatever can show that the output must not be carried out comes first. So does the restore of a
// machine in memory, which may fail, before the disk is told to go on with that state.
Output Node::TakeOutput() {
  OpenGate();
  DeliverToSelf();
  if (replica_->IsHealing()) ReplayWhileHealing();
  Output output = replica_->TakeOutput(
      [this](NodeId to, std::size_t bytes) { return transport_.HasRoom(to, bytes); });
  StopIfAstray(output);
  StoreDifference();
  StopIfDatabaseFailed();
  if (failed() || !snapshots_.AwaitsDecision()) return output;
  if (Status taken = snapshots_.OnDecision(applier_, output.snapshots); !taken.ok()) Fail(taken);
  return output;
}

bool Node::Apply(Output& output) {
  if (failed()) return false;
  const detail::MachineOwner* const owner = applier_.owner();
  if (owner != nullptr) backlog_.SetTimeInQuestions(owner->TimeInQuestions(now_));
  backlog_.Add(now_, output, issued_);
  const detail::StateStep* const step = backlog_.DueStep(durable_);
  const auto stepped = step != nullptr ? snapshots_.Do(applier_, *step) : std::nullopt;
  if (stepped) backlog_.PopStep();
  if (stepped && !stepped->ok()) Fail(*stepped);
  const bool has_applied = !failed() && applier_.ApplyAndReport(*replica_, backlog_);
  detail::OwnMachine machine = backlog_.summary();
  if (owner != nullptr) machine.busy_since = owner->busy_since();
  replica_->OnBacklog(machine);
  replica_->OnApplied(backlog_.IsRestoring() ? detail::OwnReplies{} : applier_.replies());
  return stepped || has_applied;
}

void Node::EndDoubtIfRecovered() {
  if (!is_doubt_stored_ || failed() || replica_->IsRecovering()) return;
  is_doubt_stored_ = durable_ < replica_->recovered_in();
  if (!is_doubt_stored_) storage_.EndDoubt();
}

void Node::StoreDifference() {
  if (is_difference_stored_ == replica_->IsMarkedAsDiffering() || failed()) return;
  is_difference_stored_ = replica_->IsMarkedAsDiffering();
  if (!is_difference_stored_) return storage_.UnmarkAsDiffering();
  const Status stored = storage_.MarkAsDiffering();
  if (!stored.ok()) Fail(stored.Annotate("note that the state differs"));  // [D2]
}

void Node::StopIfDatabaseFailed() {
  if (applier_.HasFailed()) Fail(applier_.failure());  // [K3]
}

void Node::Persist(Output& output) {
  PAXOS_CHECK("D2", !failed(), *failure_);
  if (!output.persist.empty()) storage_.Write(std::move(output.persist), output.persist_seq);
  const SnapshotWork& snapshots = output.snapshots;
  if (snapshots.name) storage_.NameSnapshot(*snapshots.name, snapshots.name_seq);
  for (const SnapshotPart& part : snapshots.store)
    storage_.ReceiveSnapshot(part.snapshot, part.offset, part.bytes);
  if (snapshots.take_hollow) storage_.SaveSnapshot(*snapshots.take_hollow, FrozenCopy({}));
  issued_ = std::max({issued_, output.persist_seq, snapshots.name_seq});
}

void Node::Send(Output& output) {
  for (Outgoing& outgoing : output.send) {
    const bool must_wait = outgoing.after > durable_;
    if (must_wait)
      gated_.push_back(std::move(outgoing));
    else
      Depart(std::move(outgoing));
  }
}

void Node::OpenGate() {
  while (!gated_.empty() && gated_.front().after <= durable_) {
    if (!IsGivenUp(gated_.front())) Depart(std::move(gated_.front()));
    gated_.pop_front();
  }
}

// The Prepare of a campaign that ended while the disk was busy would only depose whoever leads now.
bool Node::IsGivenUp(const Outgoing& outgoing) const {
  const auto* prepare = std::get_if<Prepare>(&outgoing.message);
  if (prepare == nullptr) return false;
  return replica_->proposer().ballot() != prepare->ballot;
}

// [U1] Asked as it leaves: the peer may have come back with another program since it was said.
void Node::Depart(Outgoing outgoing) {
  if (!replica_->upgrade().MayTell(outgoing.to, outgoing.message)) return;
  Envelope envelope{options().self, outgoing.to, durable_, std::move(outgoing.message)};
  if (outgoing.to == options().self)
    to_self_.push_back(std::move(envelope));
  else
    transport_.Send(std::move(envelope));
}

void Node::DeliverToSelf() {
  for (; !to_self_.empty(); to_self_.pop_front()) replica_->Receive(now_, to_self_.front());
}

void Node::Serve(const Output& output) {
  for (const ServeChosen& wish : output.serve) {
    auto chosen = storage_.ReadChosen(wish.first, wish.last, options().fetch_bytes_max);
    if (!chosen.has_value() && IsHealable(chosen.error())) {
      OnEntriesDamaged(wish.first, chosen.error());  // [H1]
      Depart(Outgoing{wish.to, {}, ChosenRange{}});
      continue;
    }
    if (!chosen.has_value() && chosen.error().code() != ErrorCode::kNotFound)
      return Fail(chosen.error().Annotate("serve a peer"));
    if (!chosen.has_value() || chosen->empty()) continue;  // its mark is on the way; asked again
    // [U1] A void raise from before the snapshot keeps no older program away after a restart.
    const Levels understood = replica_->upgrade().LevelsOf(wish.to);
    const auto is_too_new = [&](const ChosenEntry& each) {
      return !understood.Cover(RaiseOf(*each.entry).value_or(Levels{}));
    };
    chosen->erase(std::ranges::find_if(*chosen, is_too_new), chosen->end());
    Depart(Outgoing{wish.to, {}, ChosenRange{std::move(*chosen)}});
  }
  for (const ServeSnapshot& wish : output.snapshots.serve) {
    const auto& [snapshot, offset] = wish.part;
    auto bytes = ReadOrReplace(snapshot, offset, options().snapshot_part_bytes);
    if (!bytes.has_value()) continue;  // another one takes its place; the peer asks again
    Depart(Outgoing{wish.to, {}, SnapshotPart{snapshot, offset, *std::move(bytes)}});
  }
}

void Node::StopIfAstray(const Output& output) {
  if (!output.is_astray_since || failed()) return;
  const Status why(ErrorCode::kDamaged,
                   "this node's state is wrong: up to command " +
                       ShortText(*output.is_astray_since) +
                       " it has replied something else than a majority of the nodes. Keep its "
                       "directory, and report it: a bug or broken memory is the cause. In a state "
                       "machine of your own, look for an Apply that is not deterministic, and for "
                       "state that Snapshot leaves out");
  storage_.Condemn(why);
  Fail(why);
}

bool Node::ReportRole() {
  const Leading* leading = replica_->proposer().leading();
  const auto now_leading = leading == nullptr ? std::nullopt : std::optional(leading->ballot);
  if (now_leading == reported_leading_) return false;
  reported_leading_ = now_leading;
  events_.OnRole();
  return true;
}

bool Node::ReportMembers() {
  const std::uint64_t version = replica_->configurations().newest().version;
  const bool has_changed = std::exchange(reported_version_, version) != version;
  if (has_changed) events_.OnMembers();
  const bool has_left = replica_->is_removed() && !std::exchange(is_removal_reported_, true);
  if (has_left) events_.OnRemoved();
  return has_changed || has_left;
}

void Node::ReportFailure() {
  if (failed() && !std::exchange(is_failure_reported_, true)) events_.OnFailed(*failure_);
}

// ---- what it is like ------------------------------------------------------------------------

NodeRole Node::role() const {
  if (failed()) return NodeRole::kFailed;
  if (!applier_.has_replayed()) return NodeRole::kStarting;
  if (replica_->IsLeading()) return NodeRole::kLeader;
  return replica_->proposer().preparing() != nullptr ? NodeRole::kCandidate : NodeRole::kFollower;
}

NodeStatus Node::status() const {
  NodeStatus status = replica_ ? replica_->Diagnose(now_, damage()) : NodeStatus{};
  status.node = options().self;
  status.role = role();
  status.applied = applier_.applied();
  status.durable = durable_;
  status.supported_machine_level = options().levels.machine;
  detail::AddRefusedSnapshot(status, snapshots_.refused().why);
  detail::AddUnsavedSnapshot(status, snapshots_.unsaved());
  detail::AddUnloadedSnapshot(status, snapshots_.unloaded());
  if (!applier_.has_replayed()) detail::SetVerdict(status, detail::VerdictOfReplay());
  if (failed()) {
    status.failure = failure_->ToString();
    detail::SetVerdict(status, detail::VerdictOfEnd(*failure_));
  }
  if (!replica_) return status;
  // A failed node takes no input, so it would name the same leader for ever.
  if (!failed()) status.leader = replica_->IsLeading() ? options().self : replica_->leader_hint();
  status.promised = replica_->acceptor().promised();
  status.machine_level = replica_->learner().position().levels.machine;
  status.chosen = replica_->learner().prefix();
  status.log_bytes = replica_->learner().log_bytes();
  status.backlog = backlog();
  status.read_lease = {options().read_lease, !failed() && replica_->HoldsReadLease(now_),
                       replica_->reads_by_lease()};
  return status;
}

Instant Node::next_wakeup() const {
  if (!TakesInput()) return kNever;
  const bool has_work = backlog_.NextDelivery() != nullptr ||
                        backlog_.DueStep(durable_) != nullptr || applier_.has_reports_left();
  if (has_work && !IsMachineLent()) return now_;
  return std::min(replica_->next_wakeup(), NextLeaseLowering());
}

}  // namespace paxos
