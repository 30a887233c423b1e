// The contract suite for a storage on ordinary files. Say how yours is opened:
//
//   struct MyOpener {
//     // `directory` exists, and is empty the first time. Reports go to `events` through `post`.
//     static Result<std::unique_ptr<MyStorage>> Open(const std::string& directory, Post post,
//                                                    StorageEvents& events);
//   };
//   INSTANTIATE_TYPED_TEST_SUITE_P(MyStorage, StorageContract, FileDisk<MyOpener>);
//
// docs/embed/parts.md says what the suite sees of a storage's syncs, and what it does not.
//
// After a loss of power the storage is opened on what was synced. To demand a sync of every changed
// file would be simpler, but a storage may have files that it can lose, such as LevelDB's LOG.
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "storage/contract/contract.h"
#include "storage/contract/sync_watch.h"

namespace paxos::storage {

// A temporary directory that never loses anything and never fails. For a storage whose syncs
// FileDisk cannot see: all rules are tested but those about syncs and failures.
template <class Opener>
class UnwatchedDisk {
 public:
  UnwatchedDisk() {
    if (::mkdtemp(directory_.data()) == nullptr)
      EndTest("cannot make " + directory_ + ": set TEST_TMPDIR to a folder that can be written");
  }
  ~UnwatchedDisk() {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }
  UnwatchedDisk(const UnwatchedDisk&) = delete;
  UnwatchedDisk& operator=(const UnwatchedDisk&) = delete;

  std::unique_ptr<Storage> Open(Post post, StorageEvents& events) {
    auto storage = Opener::Open(directory_, std::move(post), events);
    if (!storage) EndTest("the storage did not open: " + storage.error().ToString());
    return *std::move(storage);
  }

  void LosePower(std::unique_ptr<Storage> storage) { storage.reset(); }

  const std::string& directory() const { return directory_; }

 private:
  std::string directory_ = testing::TempDir() + "quorate-contract-XXXXXX";
};

// A temporary directory of which a loss of power leaves only what was synced.
template <class Opener>
class FileDisk {
 public:
  std::unique_ptr<Storage> Open(Post post, StorageEvents& events) {
    return disk_.Open(watch_.Follow(std::move(post)), events);
  }

  void CutPowerAtNextReport(EventLog& events) {
    watch_.HoldSyncs();
    events.at_next_report = [this] { watch_.CutPower(); };
  }

  void LosePower(std::unique_ptr<Storage> storage) {
    watch_.CutPower();
    unsynced_.clear();
    if (std::filesystem::is_empty(disk_.directory())) {
      unsynced_ = "no file was in " + disk_.directory() +
                  ": write there, or use UnwatchedDisk for a storage that is not on files";
    }
    storage.reset();
    for (const std::string& sentence : watch_.RestorePower())
      unsynced_ += (unsynced_.empty() ? "" : ";\nand ") + sentence;
  }

  void FailWrites() { watch_.FailNextSync(); }

  // What the last loss of power took, and how to keep it; empty if nothing.
  const std::string& unsynced() const { return unsynced_; }

 private:
  UnwatchedDisk<Opener> disk_;
  SyncWatch watch_{disk_.directory()};
  std::string unsynced_;
};

}  // namespace paxos::storage
