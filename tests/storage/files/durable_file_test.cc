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

TEST(DurableFileTest, LongAndShortAppendsKeepTheirOrder) {
  const TempDirectory folder;
  DurableFiles all;
  DurableFile file(*FileSystem::Posix().Create(folder / "table"), {}, all);
  std::string appended;
  for (const std::size_t bytes : {0U, 5U, 70'000U, 300'001U, 5U, 9000U, 65'536U, 1U}) {
    const std::string part(bytes, static_cast<char>('a' + bytes % 26));
    ASSERT_TRUE(file.Append(part).ok());
    appended += part;
  }
  ASSERT_TRUE(file.Close().ok());
  EXPECT_TRUE(*ReadFile(folder / "table") == appended);
}

TEST(DurableFileTest, ALogHasZerosAheadOnlyWhileItsSyncsAreSmall) {
  const TempDirectory folder;
  DurableFiles all;
  const auto size_after = [&](int syncs, std::size_t bytes) {
    DurableFile log(*FileSystem::Posix().Create(folder / "log"), {.zeroed_step = 1 << 20}, all);
    for (int i = 0; i < syncs; ++i)
      EXPECT_TRUE(log.Append(std::string(bytes, 'x')).ok() && log.Sync().ok());
    return ReadFile(folder / "log")->size();
  };
  EXPECT_EQ(size_after(1, 100), 1U << 20);
  EXPECT_EQ(size_after(10, 50 * 4096 - 1), 500U * 4096);
  EXPECT_EQ(size_after(1, 100), 4096U);  // one small sync among large ones
  EXPECT_EQ(size_after(50, 100), 1U << 20);
}

}  // namespace
}  // namespace paxos::storage::files_durable_file_test
