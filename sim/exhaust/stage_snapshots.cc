// Snapshots in the exhaustive search [F1]: files are there at once, and what makes one count is a
// batch like any other.
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"
#include "sim/exhaust/stage.h"

namespace paxos::sim {
namespace {

// What stands for the state: all that led to it.
struct SavedPast {
  std::vector<ChosenEntry> learned{};
  std::vector<Command> applied{};
  std::vector<LogTime> applied_at{};
  friend PAXOS_SERIALIZE(SavedPast, learned, applied, applied_at);
};

}  // namespace

void ExhaustStage::BeginAtSnapshotLevel() {
  SnapshotNaming nothing;
  nothing.snapshot.position.levels = options_.levels;
  on_->disk.image.Apply(nothing, PersistSeq{1});
}

void ExhaustStage::KeepOnlyTheNamedSnapshot() {
  ExhaustDisk& disk = on_->disk;
  SnapshotsInMemory kept;
  if (disk.image.snapshot().mark != Slot{}) {
    const std::string* state = disk.snapshots.Find(disk.image.snapshot());
    PAXOS_CHECK("INV-26", state != nullptr, options_.self, disk.image.snapshot());
    kept.Save(disk.image.snapshot(), *state);
  }
  disk.snapshots = std::move(kept);
}

bool ExhaustStage::HearOfFiles() {
  if (files_.empty()) return false;
  const std::function<void(Node&)> tell = std::move(files_.front());
  files_.pop_front();
  tell(*on_->node);
  return true;
}

// ---- the disk -------------------------------------------------------------------------------

void ExhaustStage::SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState> state) {
  const Result<std::string> bytes = ReadAll(*state);
  const SnapshotInfo saved = Describe(snapshot, *bytes);
  Say([&] { return " saves " + ToText(saved); });
  on_->disk.snapshots.Save(saved, *bytes);
  files_.emplace_back([saved](Node& node) { node.OnSnapshotSaved(saved); });
}

void ExhaustStage::ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                   std::string part) {
  const Result<std::uint64_t> bytes = on_->disk.snapshots.Receive(snapshot, offset, part);
  PAXOS_CHECK("INV-26", bytes.has_value(), options_.self, snapshot);
  Say([&] { return " has " + std::to_string(*bytes) + " bytes of " + ToText(snapshot); });
  files_.emplace_back([snapshot, bytes = *bytes](Node& node) {
    if (bytes < snapshot.bytes)
      node.OnSnapshotReceived(snapshot, bytes);
    else
      node.OnSnapshotSaved(snapshot);
  });
}

void ExhaustStage::NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) {
  Say([&] { return " writes #" + std::to_string(seq.value()) + " " + ToText(naming); });
  on_->disk.waiting.push_back({{}, seq, naming});
}

Result<std::string> ExhaustStage::ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                               std::size_t bytes_max) {
  return on_->disk.snapshots.Read(snapshot, offset, bytes_max);
}

// ---- the state machine ----------------------------------------------------------------------

std::string ExhaustStage::Snapshot() const {
  NoteLearned();
  const Past& past = on_->past;
  const std::uint64_t delivered = on_->node->replica().learner().delivered().value();
  const auto end = past.learned.begin() + static_cast<std::ptrdiff_t>(delivered);
  return Encode(SavedPast{{past.learned.begin(), end}, past.applied, past.applied_at});
}

Status ExhaustStage::Restore(std::string_view snapshot) {
  const auto saved = Decode<SavedPast>(snapshot);
  PAXOS_CHECK("INV-26", saved.has_value(), options_.self);
  std::vector<ChosenEntry>& learned = on_->past.learned;
  for (const ChosenEntry& chosen : saved->learned) {
    if (chosen.slot.value() > learned.size()) learned.push_back(chosen);
    const ChosenEntry& known = learned[chosen.slot.value() - 1];
    PAXOS_CHECK("INV-7", known == chosen, options_.self, known, chosen);
  }
  on_->past.applied = saved->applied;
  on_->past.applied_at = saved->applied_at;
  marks_.Add(is_starting_ ? Sometimes::kRestored : Sometimes::kInstalled);
  Say([&] {
    return " goes on with a state of " + std::to_string(saved->learned.size()) + " slots";
  });
  return Status::Ok();
}

}  // namespace paxos::sim
