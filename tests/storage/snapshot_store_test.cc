#include "storage/snapshots/snapshot_store.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/storage/temp_directory.h"

namespace paxos::storage::snapshot_store_test {
namespace {

// A MiB.
struct SmallPieces final : FrozenState {
  Status WriteTo(const Sink& sink) override {
    Status written;
    for (int i = 0; i < 4096 && written.ok(); ++i) written = sink(std::string(256, 'x'));
    return written;
  }
};

TEST(SnapshotStoreTest, AsksForRoomByBytesAndNotForEachPiece) {
  const TempDirectory folder;
  std::filesystem::create_directory(folder / "data");
  int looks = 0;
  SnapshotStore store(FileSystem::Posix(), folder / "data", [&] { return ++looks, Status::Ok(); });
  SmallPieces state;
  ASSERT_TRUE(store.Save({.mark = Slot{1}}, state));
  EXPECT_NEAR(looks, 16, 1);
}

}  // namespace
}  // namespace paxos::storage::snapshot_store_test
