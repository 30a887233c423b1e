#include "storage/files/durable_file.h"

#include <gtest/gtest.h>

#include "tests/storage/temp_directory.h"

namespace paxos::storage::files_durable_file_test {
namespace {

TEST(SyncedStepTest, ALongFileIsSyncedWhileItGrows) {
  const TempDirectory folder;
  DurableFiles all;
  DurableFile file(*FileSystem::Posix().Create(folder / "table"), {.synced_step = 1 << 20}, all);
  const std::string block(4096, 'x');
  for (int i = 0; i < 600; ++i) ASSERT_TRUE(file.Append(block).ok());
  EXPECT_EQ(all.syncs(), 2U);
  ASSERT_TRUE(file.Close().ok());
  EXPECT_EQ(ReadFile(folder / "table")->size(), 600 * block.size());
}

}  // namespace
}  // namespace paxos::storage::files_durable_file_test
