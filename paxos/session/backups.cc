#include "paxos/session/backups.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace paxos::detail {

namespace {

constexpr std::size_t kBackupPartBytes = 512 * 1024;
// Parts are read on the node's thread, and a client that follows the protocol wants a few at a
// time.
constexpr std::size_t kBackupsMax = 16;
constexpr std::size_t kPartsOfAllMax = 6 * kBackupsMax;
constexpr const char* kTooMany = "too many backups are being made at once: try again later";
constexpr const char* kOutvoted =
    "its state differs from that of the cluster: take the backup from another server";
constexpr Duration kUpgradeTime = std::chrono::seconds{5};

// [U1] See backups.h.
SnapshotInfo WithoutMembers(SnapshotInfo snapshot) {
  std::uint32_t& core = snapshot.position.levels.core;
  const bool names_instance = core >= kTermsLevel;
  core = std::min(core, names_instance ? kInstanceLevel : kSnapshotLevel);
  snapshot.members = {};
  snapshot.position.digest = 0;
  snapshot.position.kept_from = {};
  if (!names_instance) snapshot.position.instance = {};
  return snapshot;
}

}  // namespace

void Backups::OnRequest(Instant now, ConnectionId from, const BackupRequest& request) {
  now_ = now;
  if (calls_.node().replica().Differs()) return Refuse(from, kOutvoted);  // [C4]
  if (request.snapshot.mark == Slot{}) {
    // [R1] What was acknowledged before now is to be in it.
    return calls_.Read(now, Asker{from, RequestId{}},
                       [this](const Asker& to) { Await(to.connection); });
  }
  const auto own = std::ranges::count(answers_, from, [](const auto& each) { return each.first; });
  if (std::cmp_greater_equal(own, kBackupsMax) || answers_.size() >= kPartsOfAllMax)
    return Refuse(from, kTooMany);
  Result<std::string> bytes =
      calls_.node().ReadSnapshot(now, AsStored(request.snapshot), request.offset, kBackupPartBytes);
  if (!bytes.has_value()) return Refuse(from, bytes.error().message());
  answers_.emplace_back(from, BackupPart{request.snapshot, request.offset, *std::move(bytes), {}});
}

BackupPart Backups::Answer(const ComparisonRequest& request) {
  if (compares_) return {.bytes = Encode(AnswerComparison(calls_.node(), request))};
  const char* const why = "the state machine says that equal states may have different snapshots";
  return {.bytes = Encode(ComparisonAnswer{.obstacle = why, .is_final = true})};
}

void Backups::Await(ConnectionId from) {
  if (waiting_.size() >= kBackupsMax) return Refuse(from, kTooMany);
  waiting_.push_back({from, calls_.applied(), now_});
  calls_.node().AskForSnapshot();
}

void Backups::Offer(ConnectionId to, const SnapshotInfo& snapshot) {
  if (offered_.empty() || offered_.back() != snapshot) offered_.push_back(snapshot);
  if (offered_.size() > kBackupsMax) offered_.erase(offered_.begin());
  answers_.emplace_back(to, BackupPart{WithoutMembers(snapshot), 0, {}, {}});
}

SnapshotInfo Backups::AsStored(const SnapshotInfo& offered) const {
  const auto found = std::ranges::find(offered_, offered, WithoutMembers);
  return found == offered_.end() ? offered : *found;
}

void Backups::Refuse(ConnectionId to, std::string why) {
  answers_.emplace_back(to, BackupPart{{}, 0, {}, std::move(why)});
}

void Backups::OnDisconnect(ConnectionId connection) {
  std::erase_if(waiting_, [&](const Waiting& each) { return each.from == connection; });
}

// A cluster that has just been upgraded raises its log within a few heartbeats.
Backups::Answers Backups::TakeAnswers(Instant now) {
  now_ = now;
  if (waiting_.empty()) return std::exchange(answers_, {});
  const Replica& replica = calls_.node().replica();
  const SnapshotInfo& newest = replica.compaction().newest();
  const bool is_possible = replica.learner().position().levels.core >= kSnapshotLevel;
  std::erase_if(waiting_, [&](const Waiting& each) {
    const bool is_usable =
        replica.compaction().HasState() && !replica.compaction().is_newest_damaged();
    if (is_usable && each.index <= newest.position.last_index) {
      // The read tells the node to keep this snapshot, although others wait for a later one.
      static_cast<void>(calls_.node().ReadSnapshot(now, newest, 0, 0));
      Offer(each.from, newest);
      return true;
    }
    if (replica.compaction().IsPausing(now)) {
      Refuse(each.from, "it cannot save its state: " + calls_.node().snapshot_failure().message());
      return true;
    }
    if (is_possible || now - each.since < kUpgradeTime) return false;
    Refuse(each.from,
           "a backup can be taken once all servers have run this version together: start or "
           "upgrade the others");
    return true;
  });
  if (!waiting_.empty()) calls_.node().AskForSnapshot();  // the last one was too old
  return std::exchange(answers_, {});
}

}  // namespace paxos::detail
