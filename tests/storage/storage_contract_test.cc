#include "storage/contract/file_disk.h"
#include "storage/contract/snapshot_contract.h"
#include "storage/memory_storage.h"
#include "tests/storage/journal/journaled_host.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::storage_contract_test {
namespace {

class MemoryDiskUnderTest {
 public:
  std::unique_ptr<MemoryStorage> Open(Post post, StorageEvents& events) {
    auto storage = std::make_unique<MemoryStorage>(disk_, std::move(post));
    storage->Start(events);
    return storage;
  }
  void LosePower(std::unique_ptr<Storage> storage) {
    storage.reset();
    disk_->FailWrites(Status::Ok());
  }
  void FailWrites() { disk_->FailWrites({ErrorCode::kIo, "as asked"}); }

 private:
  std::shared_ptr<MemoryDisk> disk_ = std::make_shared<MemoryDisk>();
};

// As a foreign storage is tested: on the real file system, of which only the syncs are seen.
struct LevelDbOpener {
  static Result<std::unique_ptr<LevelDbStorage>> Open(const std::string& directory, Post post,
                                                      StorageEvents& events) {
    if (std::filesystem::is_empty(directory)) {
      if (Status made = InitDirectory(directory, kIdentity, kGroup); !made.ok()) return made;
    }
    auto storage = OpenNode(directory, std::move(post), FileSystem::Posix());
    if (storage) (*storage)->Start(events);
    return storage;
  }
};

class DiskOnJournal {
 public:
  DiskOnJournal() { JournaledHost::Init(root_, 1, files_); }

  std::unique_ptr<LevelDbStorage> Open(const Post& post, StorageEvents& events) {
    host_.emplace(root_, 1, post, files_).Attach();
    (*host_->groups[0])->Start(events);
    return *std::move(host_->groups[0]);
  }
  // The process ends without another write. JournalTest loses what is not synced.
  void LosePower(std::unique_ptr<Storage> storage) {
    files_.FailAll();
    storage.reset();
    host_.reset();
    files_.Heal();
  }
  void FailWrites() { files_.FailAll(); }

 private:
  TempDirectory temp_;
  std::string root_ = temp_ / "host";
  FailingFileSystem files_{QuickFileSystem::Get()};
  std::optional<JournaledHost> host_;
};

INSTANTIATE_TYPED_TEST_SUITE_P(Journal, StorageContract, DiskOnJournal);
INSTANTIATE_TYPED_TEST_SUITE_P(Journal, SnapshotContract, DiskOnJournal);
INSTANTIATE_TYPED_TEST_SUITE_P(Memory, StorageContract, MemoryDiskUnderTest);
INSTANTIATE_TYPED_TEST_SUITE_P(LevelDb, StorageContract, LevelDbDisk);
INSTANTIATE_TYPED_TEST_SUITE_P(Memory, SnapshotContract, MemoryDiskUnderTest);
INSTANTIATE_TYPED_TEST_SUITE_P(LevelDb, SnapshotContract, LevelDbDisk);
INSTANTIATE_TYPED_TEST_SUITE_P(LevelDbOnFiles, StorageContract, FileDisk<LevelDbOpener>);
INSTANTIATE_TYPED_TEST_SUITE_P(LevelDbOnFiles, SnapshotContract, FileDisk<LevelDbOpener>);

}  // namespace
}  // namespace paxos::storage::storage_contract_test
