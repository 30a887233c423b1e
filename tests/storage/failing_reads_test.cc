// A read that fails says nothing about the data: whichever it is, the node hears of an I/O failure
// and never that its disk is damaged, for then it would be thrown away (N1).
#include "tests/storage/failing_reads.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "storage/contract/contract.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::failing_reads_test {
namespace {

constexpr std::uint64_t kSlots = 150;

class FailingReadsTest : public testing::Test {
 protected:
  FailingReadsTest() {
    EXPECT_TRUE(InitDirectory(directory_, kIdentity, kGroup, QuickFileSystem::Get()).ok());
    for (std::uint64_t slot = 1; slot <= kSlots; ++slot)
      batches_.push_back(AcceptSlots(slot, slot, 4000));
    const auto storage = Open();
    EventLog events;
    (*storage)->Start(events);
    for (std::uint64_t i = 0; i < kSlots; ++i) (*storage)->Write(batches_[i], PersistSeq{i + 1});
    EXPECT_TRUE(loop_.RunUntil([&] { return events.durable() == PersistSeq{kSlots}; }));
  }

  Result<std::unique_ptr<LevelDbStorage>> Open() { return OpenNode(directory_, loop_.post()); }

  void ExpectAllThere() {
    const auto storage = Open();
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    const auto state = (*storage)->Recover();
    ASSERT_EQ(ReadAll(**storage, *state), ExpectedAfter(batches_, PersistSeq{kSlots}));
  }

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  OwnerLoop loop_;
  std::vector<Batch> batches_;
};

TEST_F(FailingReadsTest, OpeningNeverTakesOneForDamage) {
  const std::string copy = temp_ / "copy";
  int failures = 0;
  bool was_reached = true;
  for (int call = 1; was_reached && !HasFailure(); ++call) {
    std::filesystem::remove_all(copy);
    std::filesystem::copy(directory_ + "/db", copy);
    DurableEnv durable(QuickFileSystem::Get(), FileGrowth{});
    FailingReads env(durable);
    env.Fail(call);
    const auto log = LevelDbLog::Open(copy, env, kGroup, SmallFiles());
    was_reached = env.has_failed();
    if (log) continue;  // the read was of no consequence
    ++failures;
    EXPECT_EQ(log.error().code(), ErrorCode::kIo) << call << ": " << log.error().ToString();
  }
  EXPECT_GT(failures, 30);
}

TEST_F(FailingReadsTest, ReadingChosenSlotsNeverTakesOneForDamage) {
  DurableEnv durable(QuickFileSystem::Get(), FileGrowth{});
  FailingReads env(durable);
  const auto log = LevelDbLog::Open(directory_ + "/db", env, kGroup, SmallFiles());
  ASSERT_TRUE(log.has_value()) << log.error().ToString();
  const auto whole = (*log)->ReadChosen(Slot{1}, Slot{kSlots}, std::size_t{1} << 30);
  ASSERT_TRUE(whole.has_value());
  int failures = 0;
  bool was_reached = true;
  for (int call = 1; was_reached; ++call) {
    env.Fail(call);
    const auto chosen = (*log)->ReadChosen(Slot{1}, Slot{kSlots}, std::size_t{1} << 30);
    was_reached = env.has_failed();
    if (chosen) {
      EXPECT_EQ(*chosen, *whole) << call;
    } else {
      ++failures;
      EXPECT_EQ(chosen.error().code(), ErrorCode::kIo) << chosen.error().ToString();
    }
  }
  EXPECT_GT(failures, 30);
}

// As many open files as are left, or less.
class FileLimit {
 public:
  explicit FileLimit(::rlim_t left) {
    ::getrlimit(RLIMIT_NOFILE, &before_);
    const int lowest_free = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    ::close(lowest_free);
    const ::rlimit low = {static_cast<::rlim_t>(lowest_free) + left, before_.rlim_max};
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  }
  ~FileLimit() { ::setrlimit(RLIMIT_NOFILE, &before_); }
  FileLimit(const FileLimit&) = delete;
  FileLimit& operator=(const FileLimit&) = delete;

 private:
  ::rlimit before_ = {};
};

// UBSan opens a pipe to look at an object's type. Without one it reports a wrong type.
#if defined(__has_feature)
constexpr bool kNeedsPipes = __has_feature(undefined_behavior_sanitizer);
#else
constexpr bool kNeedsPipes = false;
#endif

TEST_F(FailingReadsTest, AFullTableOfOpenFilesIsNoDamage) {
  if (kNeedsPipes) GTEST_SKIP() << "the sanitizer needs open files itself";
  bool is_open = false;
  ::rlim_t left = 0;
  for (; !is_open && left < 200; ++left) {
    const FileLimit limit(left);
    const auto storage = Open();
    is_open = storage.has_value();
    if (is_open) continue;
    EXPECT_EQ(storage.error().code(), ErrorCode::kIo) << left << storage.error().ToString();
    EXPECT_NE(storage.error().message().find("Too many open files"), std::string::npos)
        << storage.error().ToString();
  }
  EXPECT_TRUE(is_open);
  EXPECT_GT(left, 8U);
  ExpectAllThere();
}

}  // namespace
}  // namespace paxos::storage::failing_reads_test
