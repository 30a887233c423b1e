#include "service/host/host_journal.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "net/runtime.h"
#include "service/common/in_parallel.h"
#include "service/common/names.h"
#include "service/files/setup.h"
#include "service/host/budgets.h"
#include "storage/data_directory.h"
#include "storage/files/file_system.h"
#include "storage/journal/replay.h"
#include "storage/seal.h"
#include "storage/witness.h"

namespace paxos::service::detail {

using paxos::detail::MutexLock;
using storage::detail::Journal;
using storage::detail::JournalShare;
using storage::detail::JournalShares;
using storage::detail::ShareId;

Status HostJournal::Open(std::function<void(const Status&)> on_failure) {
  const Result<std::vector<std::string>> groups = directory_.List();
  if (!groups) return groups.error();
  const std::string folder = directory_.JournalPath();
  auto content = storage::detail::ReadJournal(folder);
  if (!content) {
    if (Status moved = SetAsideIfUnneeded(content.error(), *groups); !moved.ok()) return moved;
    content = storage::detail::JournalContent{};
  }
  ReplayAll(content->shares, *groups);
  for (const auto& [id, share] : content->shares)
    log_(Severity::kWarning, "the journal keeps the end of the log of cluster " +
                                 ShortText(share.cluster) +
                                 ", until its directory is here and can be opened");
  if (!options_.has_journal && content->last_number == 0) return Status::Ok();
  on_failure_ = std::move(on_failure);
  {
    const MutexLock lock(mutex_);
    postponed_ = *std::move(content);
  }
  const Status begun = OpenIfPostponed();
  return begun.reason() == ErrorReason::kDiskFull ? Status::Ok() : begun;
}

Status HostJournal::OpenIfPostponed() {
  const MutexLock lock(mutex_);
  if (!postponed_) return Status::Ok();
  auto journal = Journal::Open({.folder = directory_.JournalPath(),
                                .free_bytes_min = options_.free_bytes_min,
                                .on_failure = on_failure_},
                               *postponed_);
  if (!journal) {
    ++postponed_->last_number;  // the failed try may have anchored a generation with its number
    return journal.error();
  }
  journal_ = *std::move(journal);
  postponed_.reset();
  return Status::Ok();
}

Journal* HostJournal::opened() const {
  const MutexLock lock(mutex_);
  return journal_.get();
}

// A replay mostly waits for syncs, so several run at a time.
void HostJournal::ReplayAll(JournalShares& shares, const std::vector<std::string>& groups) {
  std::map<ClusterId, JournalShares> by_cluster;
  for (auto& [id, share] : std::exchange(shares, {}))
    by_cluster[share.cluster].emplace(id, std::move(share));
  std::vector<std::pair<JournalShares, Status>> replays;
  replays.reserve(groups.size());
  for (const std::string& group : groups)
    replays.emplace_back(std::exchange(by_cluster[ClusterIdOf(group)], {}), Status::Ok());
  InParallel("q-log", options_.disk_threads, groups.size(), [&](std::size_t i) {
    replays[i].second = ReplayFrom(replays[i].first, groups[i])
                            .Annotate(groups[i] + ": the journal is not replayed");
  });
  for (auto& [cluster, left] : by_cluster) shares.merge(left);
  for (auto& [left, replayed] : replays) {
    shares.merge(left);
    if (!replayed.ok()) log_(Severity::kError, replayed.message());
    if (unreplayed_.ok()) unreplayed_ = replayed;
  }
}

Status HostJournal::Outcome() {
  if (Status begun = OpenIfPostponed(); !begun.ok()) return begun;
  const MutexLock lock(mutex_);
  if (!journal_) return Status::Ok();
  if (Status failure = journal_->failure(); !failure.ok()) return failure;
  const Result<std::vector<std::string>> groups = directory_.List();
  if (!groups) return groups.error();
  for (const std::string& group : *groups) {
    // A crash may have left the share of a replica that was set aside. The next start drops it.
    const auto is_needed = [&](const auto& each) {
      const Result<storage::Identity> identity = IdentityOf(group);
      return !identity || identity->node == each.second.node;
    };
    if (std::ranges::none_of(journal_->SharesOf(ClusterIdOf(group)), is_needed)) continue;
    return {ErrorCode::kIo,
            "group " + group + " could not be flushed, so its directory still needs " +
                directory_.JournalPath() + ". The next start or Host::FlushJournal tries again"};
  }
  return Status::Ok();
}

// A copy of a group's directory under another name must not take the group's share.
Result<storage::Identity> HostJournal::IdentityOf(const std::string& group) const {
  Result<storage::Identity> identity = storage::ReadIdentity(directory_.PathOf(group));
  if (!identity || identity->cluster == ClusterIdOf(group)) return identity;
  return Status(ErrorCode::kForeign, "its directory belongs to a cluster of another name");
}

Status HostJournal::SetAsideIfUnneeded(const Status& damage,
                                       const std::vector<std::string>& groups) const {
  if (damage.code() != ErrorCode::kDamaged) return damage;
  for (const std::string& group : groups) {
    if (const auto identity = IdentityOf(group); identity && identity->journal_share == 0) continue;
    return damage.WithMessage(damage.message() +
                              ". To go on without it, move that folder away, and replace this "
                              "host's server in each group that is then refused, such as " +
                              group);
  }
  // A directory that is away at the moment may need it.
  const std::string aside =
      directory_.JournalPath() + ".damaged-" + std::to_string(net::DrawFromSystem() % 1'000'000);
  log_(Severity::kWarning, damage.message() + ". No group here needs it, so it becomes " + aside);
  return storage::FileSystem::Posix().Rename(directory_.JournalPath(), aside);
}

// A crash may also have left shares that the directory did not name yet, or no longer names.
Status HostJournal::ReplayFrom(JournalShares& shares, const std::string& group) const {
  const auto is_its = [cluster = ClusterIdOf(group)](const auto& each) {
    return each.second.cluster == cluster;
  };
  const Result<storage::Identity> identity = IdentityOf(group);
  const ShareId named{identity ? identity->journal_share : 0};
  if (named == ShareId{} && std::ranges::none_of(shares, is_its)) return Status::Ok();
  if (!identity) return identity.error();
  const Result<PersistSeq> end =
      OpenOnce(group, *identity, shares.contains(named) ? &shares.at(named) : nullptr);
  if (!end) return end.error();
  const std::string path = directory_.PathOf(group);
  const auto is_ahead = [&](const auto& each) {
    return is_its(each) && each.second.node == identity->node && each.second.last > *end;
  };
  if (std::ranges::any_of(shares, is_ahead)) {  // [N1]
    return {ErrorCode::kDamaged, path +
                                     " is older than the host's journal remembers it. Put the "
                                     "right directory back, or replace this server"};
  }
  // A killed process may not have synced the identity that frees it.
  Status synced = storage::FileSystem::Posix().SyncDirectory(path);
  if (synced.ok()) std::erase_if(shares, is_its);
  return synced;
}

namespace {

// It has never had a peer, or all its peers were removed.
bool IsAlone(const std::string& directory, const JournalShare& share) {
  const std::string name = "witnessed";
  const Result<std::string> sealed =
      share.files.contains(name) ? share.files.at(name) : storage::ReadFile(directory + "/" + name);
  const auto seen = sealed ? storage::Unseal<storage::Witnessed>(name, *sealed) : sealed.error();
  if (seen) return seen->durable.empty() && seen->serials.empty();
  const Result<Setup> setup = ReadSetup(directory);
  return setup && setup->others.empty();
}

}  // namespace

Result<PersistSeq> HostJournal::OpenOnce(const std::string& group,
                                         const storage::Identity& identity,
                                         const JournalShare* share) const {
  if (share != nullptr) log_(Severity::kInfo, group + ": replaying the journal");
  ServiceOptions options;
  FitToBudgets(options_, /*groups=*/1, options);
  options.storage.heals = true;
  // Going on past a gap drops entries that only a peer can give back, and that Salvage could save.
  const bool is_alone = share != nullptr && IsAlone(directory_.PathOf(group), *share);
  const auto disk = storage::OpenStorage(
      directory_.PathOf(group), identity.cluster, identity.node, GroupId{}, options.storage,
      [](const std::function<void()>& /*news*/) {}, storage::FileSystem::Posix(),
      {.journal_share = share, .refuses_journal_gaps = is_alone});
  if (!disk && is_alone && disk.error().code() == ErrorCode::kDamaged) {
    return disk.error().WithMessage(disk.error().message() +
                                    ". No other server has a copy: restore a backup, or Salvage");
  }
  if (!disk) return disk.error();
  if ((*disk)->was_mended())
    log_(Severity::kWarning, group + ": the disk is damaged: the log goes on with what is left");
  return (*disk)->Recover()->persisted;
}

Status HostJournal::Replay(const std::string& group) {
  if (Status begun = OpenIfPostponed(); !begun.ok()) return begun;
  const Journal* const journal = opened();
  if (journal == nullptr || !IdentityOf(group)) return Status::Ok();  // Join may make the directory
  JournalShares shares = journal->SharesOf(ClusterIdOf(group));
  Status replayed = ReplayFrom(shares, group);
  if (replayed.ok()) Forget(group);
  return replayed;
}

void HostJournal::Forget(const std::string& group) {
  const ClusterId cluster = ClusterIdOf(group);
  const MutexLock lock(mutex_);
  if (postponed_)
    std::erase_if(postponed_->shares,
                  [&](const auto& each) { return each.second.cluster == cluster; });
  if (!journal_) return;
  for (const auto& [id, share] : journal_->SharesOf(cluster)) journal_->Forget(id);
}

}  // namespace paxos::service::detail
