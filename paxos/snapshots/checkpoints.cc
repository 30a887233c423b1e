#include "paxos/snapshots/checkpoints.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos::detail {

// The log is cut only at checkpoints, so they must be closer together than cuts.
Checkpoints::Checkpoints(const ReplicaOptions& options)
    : commands_max_(options.checkpoint_commands),
      bytes_max_(std::min({options.checkpoint_bytes, options.snapshot_log_bytes,
                           std::max<std::uint64_t>(1, options.log_bytes_max / 16)})) {}

void Checkpoints::OnDelivered(const Entry& entry) {
  commands_ += entry.commands.size();
  bytes_ += EncodedSizeBound(entry);
}

void Checkpoints::Begin(Outbox& outbox, const SnapshotInfo& at) {
  PAXOS_CHECK("K2", !is_pausing(), at);
  outbox.PersistMark(at.mark);
  pause_ = Pause{.checkpoint = at};
  commands_ = bytes_ = 0;
}

void Checkpoints::Pass(Output& output, const OwnDisk& disk) {
  PassPause(output, disk);
  if (pause_ || !planned_) return;
  pause_ = Pause{.until = disk.issued(), .checkpoint = planned_, .take = planned_};
  Hold(output, std::exchange(planned_, std::nullopt)->mark.next());
}

void Checkpoints::PassPause(Output& output, const OwnDisk& disk) {
  if (output.snapshots.restore)
    pause_ = Pause{.restore = std::exchange(output.snapshots.restore, std::nullopt)};
  if (!pause_) return;
  const bool is_new = !pause_->until;
  if (is_new) pause_->until = disk.issued();
  const bool leads_up_to_checkpoint = is_new && pause_->checkpoint && !output.apply.empty();
  if (leads_up_to_checkpoint) return;
  Hold(output);
  if (disk.durable() >= *pause_->until) Resume(output);
}

// Refusals and the like say nothing about the state, and need not wait.
void Checkpoints::Hold(Output& output, Slot from) {
  for (Delivery& delivery : std::exchange(output.apply, {}))
    (delivery.slot >= from ? pause_->apply : output.apply).push_back(std::move(delivery));
  for (const Done& outcome : std::exchange(output.done, {})) {
    const auto* chosen = std::get_if<ProposalChosen>(&outcome);
    const auto* read = std::get_if<ReadReady>(&outcome);
    const bool needs_state =
        (chosen != nullptr && chosen->slot >= from) || (read != nullptr && read->slot >= from);
    (needs_state ? pause_->done : output.done).push_back(outcome);
  }
}

void Checkpoints::Resume(Output& output) {
  Pause pause = *std::exchange(pause_, std::nullopt);
  output.snapshots.checkpoint = std::move(pause.checkpoint);
  output.snapshots.take = std::move(pause.take);
  output.snapshots.restore = std::move(pause.restore);
  output.apply = std::move(pause.apply);
  output.done.insert(output.done.begin(), pause.done.begin(), pause.done.end());
}

}  // namespace paxos::detail
