#include "paxos/log/log_state.h"

#include <array>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/crc32c.h"

namespace paxos::storage {

Seal ExtendChain(Seal chain, Seal next_slot) {
  std::array<char, sizeof(Seal)> bytes;
  for (char& byte : bytes) {
    byte = static_cast<char>(next_slot);
    next_slot >>= 8;
  }
  return Crc32c({bytes.data(), bytes.size()}, chain);
}

namespace {

// How far apart milestones are: reading what lies between two must take no time.
constexpr std::uint64_t kSlotsApart = 1024;
constexpr std::uint64_t kBytesApart = 1024 * 1024;

}  // namespace

LogState::LogState(const LogSummary& summary, std::map<Slot, StoredSlot> above, const LogBase& base)
    : summary_(summary), base_(base), chosen_bytes_(summary.log_bytes), above_(std::move(above)) {
  for (const auto& [slot, stored] : above_) chosen_bytes_ -= stored.bytes;
  milestones_ = {{base.naming.forgotten, base.chain, 0}, Chosen()};
}

void LogState::Promise(const Ballot& ballot) {
  PAXOS_CHECK("A1", ballot >= summary_.promised, ballot, summary_.promised);
  summary_.promised = ballot;
}

void LogState::UseBallot(const Ballot& ballot) {
  PAXOS_CHECK("P0", ballot >= summary_.ballot_used, ballot, summary_.ballot_used);
  summary_.ballot_used = ballot;
}

void LogState::Store(Slot slot, const StoredSlot& stored) {
  PAXOS_CHECK("C1", Takes(slot), slot, summary_.chosen_prefix);
  const auto [kept, is_new] = above_.try_emplace(slot);
  if (is_new) {
    ++summary_.above_count;
  } else {
    summary_.above_sum -= kept->second.seal;
    summary_.log_bytes -= kept->second.bytes;
  }
  summary_.above_sum += stored.seal;
  summary_.log_bytes += stored.bytes;
  kept->second = stored;
}

void LogState::MarkChosen(Slot prefix) {
  while (summary_.chosen_prefix < prefix) {
    const Slot next = summary_.chosen_prefix.next();
    const auto stored = above_.find(next);
    PAXOS_CHECK("C1", stored != above_.end(), next, prefix);
    summary_.chain = ExtendChain(summary_.chain, stored->second.seal);
    summary_.above_sum -= stored->second.seal;
    --summary_.above_count;
    summary_.chosen_prefix = next;
    chosen_bytes_ += stored->second.bytes;
    above_.erase(stored);
    const bool is_far = milestones_.empty() || next - milestones_.back().slot >= kSlotsApart ||
                        chosen_bytes_ - milestones_.back().bytes >= kBytesApart;
    if (is_far) milestones_.push_back(Chosen());
  }
}

// ---- snapshots ----------------------------------------------------------------------------------

// In one step: the snapshot counts, the log begins behind what is forgotten, and the sums too.
Status LogState::Add(const SnapshotNaming& naming, PersistSeq seq, const Read& read) {
  if (naming.snapshot.mark > summary_.chosen_prefix) {
    Install(naming);
  } else {
    Milestone at = MilestoneUpTo(naming.forgotten);
    while (at.slot < naming.forgotten) {
      const Slot slot = at.slot.next();
      const Result<std::optional<StoredSlot>> stored = read(slot);
      if (!stored) return stored.error().Annotate("forget slot " + ShortText(slot));
      if (*stored) ExtendTo(slot, **stored, &at);
      at.slot = slot;
    }
    Cut(naming, at);
  }
  EndBatch(seq);
  return Status::Ok();
}

LogState::Milestone LogState::MilestoneUpTo(Slot slot) const {
  Milestone last{base_.naming.forgotten, base_.chain, forgotten_bytes_};
  for (const Milestone& each : milestones_) {
    if (each.slot > slot) break;
    if (each.slot > last.slot) last = each;
  }
  return last;
}

void LogState::ExtendTo(Slot slot, const StoredSlot& stored, Milestone* milestone) {
  PAXOS_CHECK("F1", slot == milestone->slot.next(), slot, milestone->slot);
  *milestone = {slot, ExtendChain(milestone->chain, stored.seal), milestone->bytes + stored.bytes};
}

void LogState::Cut(const SnapshotNaming& naming, const Milestone& at) {
  const Slot before = base_.naming.forgotten;
  const bool is_covered = before <= at.slot && at.slot <= naming.snapshot.mark &&
                          naming.snapshot.mark <= summary_.chosen_prefix;
  PAXOS_CHECK("F1", at.slot == naming.forgotten && is_covered, naming, before);
  summary_.log_bytes -= at.bytes - forgotten_bytes_;
  forgotten_bytes_ = at.bytes;
  base_ = {naming, at.chain};
  while (!milestones_.empty() && milestones_.front().slot <= at.slot) milestones_.pop_front();
}

void LogState::Install(const SnapshotNaming& naming) {
  const Slot mark = naming.snapshot.mark;
  PAXOS_CHECK("F1", mark > summary_.chosen_prefix && naming.forgotten == mark, naming);
  above_.erase(above_.begin(), above_.upper_bound(mark));
  summary_.chosen_prefix = mark;
  summary_.chain = 0;
  summary_.above_count = above_.size();
  summary_.above_sum = summary_.log_bytes = 0;
  for (const auto& [slot, stored] : above_) {
    summary_.above_sum += stored.seal;
    summary_.log_bytes += stored.bytes;
  }
  base_ = {naming, 0};
  chosen_bytes_ = forgotten_bytes_ = 0;
  milestones_ = {Chosen()};
}

void LogState::EndBatch(PersistSeq seq) {
  PAXOS_CHECK("D1", seq == summary_.persisted.next(), seq, summary_.persisted);
  summary_.persisted = seq;
}

}  // namespace paxos::storage
