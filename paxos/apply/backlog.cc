#include "paxos/apply/backlog.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/log_position.h"

namespace paxos::detail {

std::span<const Command> CommandsOf(const Delivery& delivery) {
  if (delivery.standing == EntryStanding::kVoid) return {};  // [V1]
  if (!IsForStateMachine(*delivery.entry)) return {};        // [U1] [M1]
  return delivery.entry->commands;
}

void Backlog::Add(Instant now, Output& output, PersistSeq issued) {
  const SnapshotWork& work = output.snapshots;
  if (work.restore) {
    PAXOS_CHECK("F1", !HasWork(), *work.restore);
    steps_.push_back({.at = *work.restore, .after = issued, .restores = true});
  }
  if (work.checkpoint) {
    steps_.push_back({.at = *work.checkpoint,
                      .after = issued,
                      .commits = true,
                      .saves = work.take.has_value(),
                      .compares = work.compares});
  } else if (work.take) {
    steps_.push_back({.at = *work.take, .saves = true, .compares = work.compares});
  }
  for (Delivery& delivery : output.apply) {
    const std::size_t bytes = EncodedSizeBound(*delivery.entry);
    commands_ += delivery.entry->commands.size();
    bytes_ += bytes;
    deliveries_.push_back({std::move(delivery), now, bytes, in_questions_});
  }
  for (const Done& outcome : output.done) outcomes_.push_back(outcome);
}

const StateStep* Backlog::NextStep() const {
  if (steps_.empty()) return nullptr;
  const bool is_reached =
      deliveries_.empty() || deliveries_.front().delivery.slot > steps_.front().at.mark;
  return is_reached ? &steps_.front() : nullptr;
}

const StateStep* Backlog::DueStep(PersistSeq durable) const {
  const StateStep* step = NextStep();
  return step != nullptr && step->after <= durable ? step : nullptr;  // [K2]
}

const Delivery* Backlog::NextDelivery() const {
  return deliveries_.empty() || NextStep() != nullptr ? nullptr : &deliveries_.front().delivery;
}

void Backlog::PopDelivery() {
  commands_ -= deliveries_.front().delivery.entry->commands.size();
  bytes_ -= deliveries_.front().bytes;
  deliveries_.pop_front();
}

void Backlog::CopyNextDeliveries(std::vector<Delivery>& to) const {
  constexpr std::size_t kSlotsMax = 1024;
  for (const Waiting& each : deliveries_) {
    if (to.size() == kSlotsMax) return;
    if (!steps_.empty() && each.delivery.slot > steps_.front().at.mark) return;
    to.push_back(each.delivery);
  }
}

const Delivery* Backlog::Find(Slot slot) const {
  if (deliveries_.empty() || slot < deliveries_.front().delivery.slot) return nullptr;
  const std::uint64_t place = slot - deliveries_.front().delivery.slot;
  return place < deliveries_.size() ? &deliveries_[place].delivery : nullptr;
}

const Command* Backlog::FindCommand(CommandIndex index) const {
  const auto holder = std::ranges::partition_point(deliveries_, [index](const Waiting& each) {
    return each.delivery.first_index + CommandsOf(each.delivery).size() <= index;
  });
  if (holder == deliveries_.end() || index < holder->delivery.first_index) return nullptr;
  return &CommandsOf(holder->delivery)[index - holder->delivery.first_index];
}

std::optional<ProposalId> Backlog::ProposalOf(CommandIndex index) const {
  const auto found = std::find_if(outcomes_.rbegin(), outcomes_.rend(), [index](const Done& each) {
    const auto* chosen = std::get_if<ProposalChosen>(&each);
    return chosen != nullptr && chosen->index == index;
  });
  if (found == outcomes_.rend()) return std::nullopt;
  return std::get<ProposalChosen>(*found).id;
}

const Done* Backlog::NextOutcome() const {
  return outcomes_.empty() ? nullptr : &outcomes_.front();
}

Done Backlog::PopOutcome() {
  const Done outcome = outcomes_.front();
  outcomes_.pop_front();
  if (sifted_ > 0) --sifted_;
  return outcome;
}

std::vector<Done> Backlog::TakeOutcomesWithoutState() {
  std::vector<Done> taken;
  for (std::size_t next = sifted_; next < outcomes_.size(); ++next) {
    const Done outcome = outcomes_[next];
    if (std::holds_alternative<ProposalChosen>(outcome) ||
        std::holds_alternative<ReadReady>(outcome))
      outcomes_[sifted_++] = outcome;
    else
      taken.push_back(outcome);
  }
  outcomes_.resize(sifted_);
  return taken;
}

OwnMachine Backlog::summary() const {
  constexpr std::size_t kOutcomeBytes = 40;
  const auto waits_for_log = [](const StateStep& step) { return step.commits || step.restores; };
  return {.bytes = bytes_ + kOutcomeBytes * outcomes_.size(),
          .since = deliveries_.empty() ? kNever : deliveries_.front().since,
          .is_pausing = std::ranges::any_of(steps_, waits_for_log),
          .in_questions = deliveries_.empty()
                              ? Duration{}
                              : in_questions_ - deliveries_.front().in_questions_before};
}

BacklogStatus Backlog::status(Instant now) const {
  const OwnMachine machine = summary();
  return {.commands = commands_, .bytes = machine.bytes, .wait = machine.WaitedFor(now)};
}

}  // namespace paxos::detail
