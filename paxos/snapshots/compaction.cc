#include "paxos/snapshots/compaction.h"

#include <algorithm>
#include <utility>

#include "paxos/base/random.h"

namespace paxos {
namespace {

// Where the log can be cut: so often within what is kept of what a snapshot covers.
constexpr std::uint64_t kMilestones = 8;

// Until somebody may have made room on the disk.
constexpr Duration kPauseAfterLoss = std::chrono::seconds{30};

// The first snapshot of a process comes early on some nodes: later ones follow at equal distances,
// so that the nodes take turns.
std::uint64_t FirstShare(const ReplicaOptions& options, std::uint64_t interval) {
  const std::vector<NodeId>& voters = options.membership.voters();
  const auto self = std::find(voters.begin(), voters.end(), options.self);
  if (self == voters.end())  // it has joined, and does not know the others yet
    return std::max<std::uint64_t>(1, interval / 16 * (1 + Mix(options.self.value(), 0) % 16));
  const auto rank = static_cast<std::uint64_t>(self - voters.begin()) + 1;
  return std::max<std::uint64_t>(1, interval / voters.size() * rank);
}

}  // namespace

Compaction::Compaction(const ReplicaOptions& options, const DurableState& durable,
                       std::uint64_t log_bytes)
    : log_bytes_min_(std::min(options.snapshot_log_bytes, options.log_bytes_max / 8)),
      log_bytes_max_(options.log_bytes_max),
      covered_bytes_(std::min(options.covered_log_bytes, options.log_bytes_max / 16)),
      pull_pause_max_(4 * options.election_timeout_max),
      is_on_disk_(durable.checkpoint.has_value()),
      newest_(durable.snapshot),
      forgotten_(durable.forgotten),
      delivered_bytes_(log_bytes),
      milestones_{Milestone{durable.chosen_prefix, log_bytes}} {
  due_at_ = FirstShare(options, Interval());
  if (is_on_disk_) since_mark_ = log_bytes;  // at most; the replay covers only the last of them
  uncut_bytes_ = log_bytes - std::min(log_bytes, 2 * covered_bytes_);
}

// A large state must not keep the log from being cut before it is full. Hollow snapshots cost
// nothing.
std::uint64_t Compaction::Interval() const {
  if (is_on_disk_) return log_bytes_min_;
  return std::min(std::max(log_bytes_min_, newest_.bytes), log_bytes_max_ / 4);
}

std::uint64_t Compaction::Patience() const {
  return std::min(std::max(4 * log_bytes_min_, 2 * newest_.bytes), log_bytes_max_ / 2);
}

void Compaction::OnDelivered(Slot slot, std::size_t bytes) {
  // Otherwise a node that is often restarted would never cut its log.
  since_mark_ = std::max(since_mark_, std::exchange(uncut_bytes_, 0)) + bytes;
  delivered_bytes_ += bytes;
  const std::uint64_t last = milestones_.empty() ? 0 : milestones_.back().delivered_bytes;
  if (delivered_bytes_ - last >= std::max<std::uint64_t>(1, covered_bytes_ / kMilestones))
    milestones_.push_back(Milestone{slot, delivered_bytes_});
}

bool Compaction::IsDue(Instant now) const {
  if (taken_ || IsPausing(now)) return false;
  if (IsDamaged()) return true;  // its readers wait for the next one
  if (is_asked_for_ && since_mark_ > 0 && !IsPulled(now)) return true;
  if (since_mark_ < due_at_) return false;
  return now >= log_needed_until_ || since_mark_ >= Patience();
}

// A storage keeps one snapshot for each mark, and a crash while it replaces the named one by other
// bytes would leave a log without its snapshot. So a hollow snapshot stays below `delivered`, which
// leaves that mark free for a state, even if the log grows no more.
bool Compaction::MayTakeHollow(Slot delivered) const {
  return newest_.mark < checkpoint_.at.mark && checkpoint_.at.mark < delivered;
}

bool Compaction::NeedsState(Slot delivered) const {
  if (IsDamaged()) return true;
  if (delivered == newest_.mark) return false;
  return is_asked_for_ || (since_mark_ >= log_bytes_max_ / 2 && !MayTakeHollow(delivered));
}

std::optional<SnapshotInfo> Compaction::TakeHollow(Slot delivered) {
  if (!MayTakeHollow(delivered)) return std::nullopt;
  const std::uint64_t behind = delivered_bytes_ - checkpoint_.delivered_bytes;
  taken_ = Taken{checkpoint_.at.mark, checkpoint_.delivered_bytes, since_mark_ - behind};
  return checkpoint_.at;
}

// The peer asks for nothing while it restores the snapshot, and needs the log afterwards.
void Compaction::OnPulled(Instant now) {
  pulled_until_ = now + pull_pause_max_;
  log_needed_until_ = pulled_until_ + TimeToHandle(newest_);
}

void Compaction::OnFetched(Instant now) {
  log_needed_until_ = std::max(log_needed_until_, now + pull_pause_max_);
}

void Compaction::OnLost(Instant now) {
  taken_.reset();
  next_try_ = now + kPauseAfterLoss;
}

void Compaction::OnRewritten() {
  is_newest_damaged_ = false;
  taken_.reset();
}

std::uint64_t Compaction::OnSaved(const SnapshotInfo& snapshot) {
  newest_ = snapshot;
  is_newest_damaged_ = false;
  since_mark_ -= taken_->since_mark;
  uncut_bytes_ = 0;
  due_at_ = Interval();
  const std::uint64_t before = forgotten_bytes_;
  if (CutsDamage(snapshot.mark)) {
    forgotten_ = snapshot.mark;
    forgotten_bytes_ = taken_->delivered_bytes;
    std::erase_if(milestones_, [&](const Milestone& each) { return each.slot <= forgotten_; });
  }
  while (!milestones_.empty() && !keeps_log_) {
    const Milestone& first = milestones_.front();
    if (first.delivered_bytes > taken_->delivered_bytes) break;
    const bool is_close = first.delivered_bytes + covered_bytes_ > taken_->delivered_bytes;
    const std::uint64_t freed = first.delivered_bytes - forgotten_bytes_;
    if (is_close && freed <= covered_bytes_) break;  // more is not kept for the sake of peers
    forgotten_ = std::max(forgotten_, first.slot);
    forgotten_bytes_ = first.delivered_bytes;
    milestones_.pop_front();
  }
  taken_.reset();
  return forgotten_bytes_ - before;
}

void Compaction::OnInstalled(const SnapshotInfo& snapshot) {
  newest_ = snapshot;
  is_newest_damaged_ = false;
  forgotten_ = snapshot.mark;
  since_mark_ = uncut_bytes_ = 0;
  due_at_ = Interval();
  taken_.reset();
  milestones_.clear();
  forgotten_bytes_ = delivered_bytes_;
}

void Compaction::OnInstalledBelow(const SnapshotInfo& snapshot, Slot prefix) {
  newest_ = snapshot;
  is_newest_damaged_ = false;
  forgotten_ = snapshot.mark;
  damaged_up_to_ = prefix;
  since_mark_ = 0;
}

}  // namespace paxos
