#include "sim/groups/group_member.h"

#include <algorithm>
#include <utility>

namespace paxos::sim::detail {

GroupMember::GroupMember(ReplicaOptions options, Surroundings around)
    : options_(std::move(options)),
      around_(std::move(around)),
      links_(options_, around_.site, {around_.direct, around_.trunk_to, [this] { Wake(); }}) {}

void GroupMember::Start() {
  options_.seed = around_.random.Next();
  options_.life = around_.random.Next() | 1;
  applied_ = 0;
  node_.emplace(options_, static_cast<Storage&>(*this), static_cast<Transport&>(*this),
                static_cast<StateMachine&>(*this), static_cast<NodeEvents&>(*this));
  const Status started = node_->Start(now());
  PAXOS_CHECK("INV-24", started.ok(), started);
  links_.Listen();
  Resume();
}

void GroupMember::Stop() {
  links_.CloseAll();
  inputs_.clear();
  node_.reset();
}

void GroupMember::Resume() {
  hangs_ = false;
  Wake();
}

// ---- inputs and turns -----------------------------------------------------------------------

void GroupMember::OnSync() {
  if (IsUp() && node_->durable() < around_.disk.reported.persisted()) Wake();
}

void GroupMember::Propose(std::size_t padding_bytes) {
  Ask([this, padding_bytes, id = around_.judge.NextProposal()] {
    node_->Propose(now(), id, GroupJudge::PrefixOf(id) + std::string(padding_bytes, '.'));
  });
}

void GroupMember::Read() {
  Ask([this, id = around_.judge.NextRead()] { node_->Read(now(), id); });
}

void GroupMember::Resign() {
  Ask([this] { node_->Resign(now()); });
}

void GroupMember::Ask(std::function<void()> input) {
  if (!IsUp()) return;
  inputs_.push_back(std::move(input));
  Wake();
}

// The groups of a machine share its clock, and the machines' clocks are out of step.
Instant GroupMember::now() const {
  return Instant{around_.queue.now().time_since_epoch() +
                 milliseconds{100'317} * static_cast<int>(id().value())};
}

void GroupMember::WakeAt(Time when) {
  if (when >= next_turn_) return;
  next_turn_ = when;
  around_.queue.At(when, [this, when] {
    if (when != next_turn_) return;
    next_turn_ = kEndOfTime;
    if (IsAwake()) Turn();
  });
}

void GroupMember::Turn() {
  for (const auto& input : std::exchange(inputs_, {})) input();
  const Instant next_dial = links_.Poll(*node_, now());
  if (const PersistSeq seq = around_.disk.reported.persisted(); seq > node_->durable())
    node_->OnDurable(seq);
  if (now() >= node_->next_wakeup()) node_->OnTime(now());
  node_->Drain(now());
  constexpr Duration kPauseMin = std::chrono::microseconds{10};
  constexpr Duration kPauseMax = milliseconds{1200};  // as in a Service
  const Duration pause = std::min(next_dial, node_->next_wakeup()) - now();
  WakeAt(around_.queue.now() + std::clamp(pause, kPauseMin, kPauseMax));
}

// ---- what the node calls --------------------------------------------------------------------

Result<std::vector<ChosenEntry>> GroupMember::ReadChosen(Slot first, Slot last,
                                                         std::size_t bytes_max) {
  const SharedJournal::Group& disk = around_.disk;
  std::vector<ChosenEntry> found;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= last && bytes < bytes_max; ++slot) {
    const SharedEntry* const entry = slot <= disk.database.chosen_prefix()
                                         ? &disk.database.Find(slot)->entry
                                         : disk.log->FindChosen(slot);
    if (entry == nullptr) break;
    bytes += EncodedSizeBound(**entry);
    found.push_back({slot, *entry});
  }
  if (found.empty()) return Status(ErrorCode::kNotFound, "the slot is not marked as chosen");
  return found;
}

void GroupMember::Write(std::vector<Record> batch, PersistSeq seq) {
  around_.write({.seq = seq, .records = std::move(batch)});
}

Status GroupMember::StoreReadLease(Duration lease) {
  around_.disk.database.StoreReadLease(lease);
  return Status::Ok();
}

void GroupMember::Send(Envelope envelope) {
  around_.judge.OnSend(envelope.message);
  links_.Send(envelope);
}

Applied GroupMember::Apply(const ApplyContext& /*context*/, std::string_view command) {
  around_.judge.OnApply(++applied_, command);
  return {.reply = std::to_string(applied_)};
}

Status GroupMember::Restore(std::string_view snapshot) {
  applied_ = std::stoull(std::string(snapshot));
  return Status::Ok();
}

void GroupMember::OnProposal(const Done& outcome, const std::optional<std::string>& reply) {
  if (const auto* chosen = std::get_if<ProposalChosen>(&outcome))
    around_.judge.OnAcknowledged(chosen->id, std::stoull(reply.value()));
}

void GroupMember::OnRead(const Done& outcome) {
  if (const auto* ready = std::get_if<ReadReady>(&outcome))
    around_.judge.OnRead(ready->id, applied_);
}

void GroupMember::OnFailed(const Status& why) { PAXOS_CHECK("INV-25", why.ok(), why); }

}  // namespace paxos::sim::detail
