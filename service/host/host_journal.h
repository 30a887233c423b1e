// The journal of a Host: what its start replays, and how a group gets on it. A host without
// HostOptions::has_journal has one too, for as long as an earlier run has left shares in it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "paxos/base/threads.h"
#include "quorate/host.h"
#include "service/files/host_directory.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"

namespace paxos::service::detail {

class HostJournal {
 public:
  // Both must outlive it. `options.log` is not null.
  HostJournal(const HostOptions& options, const HostDirectory& directory)
      : options_(options), directory_(directory) {}

  // Replays every group. One that cannot be opened is logged, and keeps its share. If the disk
  // has no room for the journal, groups can be deleted, but none starts until OpenIfPostponed
  // works.
  Status Open(std::function<void(const Status&)> on_failure);
  // Why the first of those could not.
  [[nodiscard]] const Status& unreplayed() const { return unreplayed_; }
  // When all groups have ended: why the journal has failed or still cannot be opened, or which
  // directory still needs it.
  [[nodiscard]] Status Outcome();

  // ---- from any thread, for a group that is taken and does not run
  // Tries again to open a journal for which there was no room.
  Status OpenIfPostponed();
  // Replays the share that a failure has left, if there is one.
  Status Replay(const std::string& group);
  // Its directory is deleted, or has all.
  void Forget(const std::string& group);
  // Null if groups are not to attach.
  [[nodiscard]] storage::detail::Journal* for_groups() const {
    return options_.has_journal ? opened() : nullptr;
  }

 private:
  // Null until it is open. Then it stays.
  [[nodiscard]] storage::detail::Journal* opened() const;
  [[nodiscard]] Result<storage::Identity> IdentityOf(const std::string& group) const;
  Status SetAsideIfUnneeded(const Status& damage, const std::vector<std::string>& groups) const;
  // Leaves the shares that are still needed.
  void ReplayAll(storage::detail::JournalShares& shares, const std::vector<std::string>& groups);
  Status ReplayFrom(storage::detail::JournalShares& shares, const std::string& group) const;
  // Returns the last batch of its log.
  Result<PersistSeq> OpenOnce(const std::string& group, const storage::Identity& identity,
                              const storage::detail::JournalShare* share) const;

  const HostOptions& options_;
  const Log log_ = WithoutExceptions(options_.log);
  const HostDirectory& directory_;
  Status unreplayed_;
  std::function<void(const Status&)> on_failure_;
  mutable paxos::detail::Mutex mutex_;
  // What the journal is to begin with, until it is open.
  std::optional<storage::detail::JournalContent> postponed_ PAXOS_GUARDED_BY(mutex_);
  std::unique_ptr<storage::detail::Journal> journal_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::service::detail
