#include "storage/files/direct_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <string>
#include <utility>

#include "paxos/base/random.h"
#include "storage/files/durable_file.h"

namespace paxos::storage::files_direct_writer_test {
namespace {

// Not in memory, where few systems take direct writes.
class DirectWriterTest : public testing::Test {
 protected:
  ~DirectWriterTest() override { ::unlink(path_.c_str()); }

  const std::string path_ = testing::TempDir() + "quorate-direct-" + std::to_string(::getpid());
};

// Most writes go past the cache. Long ones into zeros and the reads go through it. The longest
// record stops the zeros for a while.
TEST_F(DirectWriterTest, ALogHasEveryByteThatWasAppendedAndZerosBehind) {
  DurableFiles all;
  DurableFile log(*FileSystem::Posix().Create(path_), {.zeroed_step = 256 * 1024}, all);
  Random random(1);
  std::string appended;
  for (int nth = 0; nth < 150; ++nth) {
    const std::size_t to_next_block = File::kBlockBytes - appended.size() % File::kBlockBytes;
    const std::size_t size =
        nth % 9 == 0 ? to_next_block : 1 + random.Next() % (nth % 10 == 0 ? 100'000 : 3000);
    const std::string record(nth == 50 ? 3'000'000 : size, static_cast<char>('a' + nth % 26));
    ASSERT_TRUE(log.Append(record).ok() && log.Sync().ok());
    appended += record;
    if (nth % 7 != 0 && nth != 149) continue;
    const std::string stored = *ReadFile(path_);
    ASSERT_EQ(stored.size() % File::kBlockBytes, 0U) << nth;
    ASSERT_TRUE(stored.starts_with(appended)) << nth;
    ASSERT_EQ(stored.find_first_not_of('\0', appended.size()), std::string::npos) << nth;
  }
}

TEST_F(DirectWriterTest, WritesWholeBlocksWhereTheFileSystemAllowsIt) {
  const int fd = ::open(path_.c_str(), O_CREAT | O_WRONLY | O_DIRECT | O_CLOEXEC, 0600);
  if (fd < 0) GTEST_SKIP() << "no direct writes in " << testing::TempDir();
  DirectWriter writer(path_, fd);
  EXPECT_TRUE(*writer.Write(3, "new", "old"));
  EXPECT_EQ(*ReadFile(path_), "oldnew" + std::string(File::kBlockBytes - 6, '\0'));
  ::close(fd);
}

TEST_F(DirectWriterTest, WritesNothingToAnotherFileThatHasTakenTheName) {
  const auto file = FileSystem::Posix().Create(path_);
  ::unlink(path_.c_str());
  ASSERT_TRUE(FileSystem::Posix().Create(path_).has_value());
  EXPECT_TRUE((*file)->WriteIntoZeros(0, "bytes", "").ok());
  EXPECT_EQ(*ReadFile(path_), "");
}

}  // namespace
}  // namespace paxos::storage::files_direct_writer_test
