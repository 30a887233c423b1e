// S05 for holders that are not exclusive: a mark for each mode, and who may be inside together.
#include <gtest/gtest.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <thread>

#include "lockservice/guard/guard.h"
#include "lockservice/guard/marks.h"
#include "test_paths.h"
#include "tests/storage/temp_directory.h"
#include "tests/storage/wrapped_file_system.h"

namespace lockservice::guard_modes_test {
namespace {

using paxos::ErrorCode;
using paxos::storage::Call;
using std::chrono::milliseconds;

std::string TextIn(const std::string& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

GuardEntry As(Mode mode, std::uint32_t token) {
  GuardEntry entry{Token(token), mode};
  if (mode == Mode::kPermits) entry.places = {token};
  return entry;
}

// Runs `work` before each call of one kind, in the middle of a decision.
class InterruptedFiles final : public paxos::storage::WrappedFileSystem {
 public:
  InterruptedFiles(Call call, std::function<void()> work)
      : WrappedFileSystem(&Posix()), call_(call), work_(std::move(work)) {}

 private:
  paxos::Status Around(const Intent& intent, const std::function<paxos::Status()>& act) override {
    if (intent.call == call_) work_();
    return act();
  }

  Call call_;
  std::function<void()> work_;
};

class GuardModesTest : public testing::Test {
 protected:
  paxos::Result<Guard> Enter(const GuardEntry& entry) {
    return Guard::EnterAs(file_, entry, paxos::Duration{0});
  }
  ErrorCode Try(const GuardEntry& entry) {
    const auto guard = Enter(entry);
    return guard.has_value() ? ErrorCode::kOk : guard.error().code();
  }

  paxos::storage::TempDirectory directory_;
  std::string file_ = directory_ / "mark";
};

TEST_F(GuardModesTest, S05_OnlyIncompatibleModesWaitForEachOtherAndMakeEachOtherStale) {
  for (const Mode first : kModes) {
    for (const Mode second : kModes) {
      file_ = directory_ / (ShortText(first) + "-" + ShortText(second));
      const bool go_together = AreCompatible(first, second);
      {
        const auto inside = Enter(As(first, 1));
        EXPECT_EQ(Try(As(second, 2)), go_together ? ErrorCode::kOk : ErrorCode::kTimeout) << file_;
      }
      EXPECT_EQ(Try(As(second, 2)), ErrorCode::kOk) << file_;
      EXPECT_EQ(Try(As(first, 1)), go_together ? ErrorCode::kOk : ErrorCode::kConflict) << file_;
    }
  }
}

TEST_F(GuardModesTest, S05_AWriterWaitsForAReaderWhoseFileWasReplacedAndKeepsStaleOnesOut) {
  auto reader = Enter(As(Mode::kShared, 1));
  ASSERT_EQ(Try(As(Mode::kShared, 2)), ErrorCode::kOk);
  EXPECT_EQ(Try(As(Mode::kExclusive, 3)), ErrorCode::kTimeout);
  EXPECT_EQ(Try(As(Mode::kShared, 2)), ErrorCode::kConflict);
  const std::jthread leaving([&] { const Guard left = std::move(*reader); });
  const auto writer = Guard::Enter(file_, Token(3));
  EXPECT_TRUE(writer.has_value());
  EXPECT_EQ(Try(As(Mode::kExclusive, 3)), ErrorCode::kTimeout);
}

TEST_F(GuardModesTest, S05_ReadersThatDoNotWaitAllEnterAtOnce) {
  std::vector<std::jthread> readers(8);
  std::uint32_t token = 0;
  for (std::jthread& reader : readers)
    reader = std::jthread(
        [this, own = ++token] { EXPECT_EQ(Try(As(Mode::kShared, own)), ErrorCode::kOk); });
  readers.clear();
  EXPECT_EQ(TextIn(file_), GuardMarksText({{Mode::kShared, Token(8)}}));
}

TEST_F(GuardModesTest, S05_EachPlaceHasAGuardOfItsOwn) {
  ASSERT_EQ(Try({Token(5), Mode::kPermits, {2, 0}}), ErrorCode::kOk);
  EXPECT_EQ(Try({Token(4), Mode::kPermits, {1}}), ErrorCode::kOk);
  EXPECT_EQ(Try({Token(4), Mode::kPermits, {1, 2}}), ErrorCode::kConflict);
  EXPECT_EQ(Try({Token(6), Mode::kPermits}), ErrorCode::kInvalidArgument);
}

TEST_F(GuardModesTest, S28_ARowIsStaleOnceItsTableHasBeenEntered) {
  const std::string table = directory_ / "table";
  const GuardEntry row{.token = Token(1), .ancestors = {table}};
  ASSERT_TRUE(Guard::EnterAs(directory_ / "sibling", {.token = Token(2), .ancestors = {table}})
                  .has_value());
  EXPECT_EQ(Try(row), ErrorCode::kOk);
  ASSERT_TRUE(Guard::EnterAs(table, As(Mode::kShared, 3)).has_value());
  EXPECT_EQ(Try(row), ErrorCode::kConflict);
  EXPECT_EQ(Try({Token(1), Mode::kShared, {}, {table}}), ErrorCode::kOk);
  EXPECT_EQ(Try({.token = Token(9), .ancestors = {file_}}), ErrorCode::kInvalidArgument);
}

TEST_F(GuardModesTest, S05_TheFileHasFormat1UntilAReaderEnters) {
  ASSERT_EQ(Try(As(Mode::kExclusive, 2)), ErrorCode::kOk);
  ASSERT_EQ(Try(As(Mode::kShared, 1)), ErrorCode::kConflict);
  EXPECT_EQ(TextIn(file_), GuardFileText(Token(2)));
  ASSERT_EQ(Try(As(Mode::kShared, 3)), ErrorCode::kOk);
  EXPECT_FALSE(ParseGuardFile(TextIn(file_)).has_value());
  EXPECT_EQ(Try(As(Mode::kShared, 1)), ErrorCode::kConflict);
}

TEST_F(GuardModesTest, AChildThatIsForkedDuringADecisionDoesNotShutTheGuard) {
  pid_t child = -1;
  InterruptedFiles files(Call::kSyncDirectory, [&] {
    child = fork();
    while (child == 0) pause();
  });
  EXPECT_TRUE(Guard::EnterAs(file_, As(Mode::kShared, 1), std::nullopt, files).has_value());
  ASSERT_GT(child, 0);
  EXPECT_EQ(Try(As(Mode::kExclusive, 2)), ErrorCode::kOk);
  kill(child, SIGKILL);
  waitpid(child, nullptr, 0);
}

TEST_F(GuardModesTest, WhoDoesNotWaitIsRefusedAtOnceInFormat1DespiteALeftoverSecondFile) {
  std::ofstream(file_ + ".inside").close();
  const auto inside = Enter(As(Mode::kExclusive, 1));
  const auto began = std::chrono::steady_clock::now();
  EXPECT_EQ(Try(As(Mode::kExclusive, 2)), ErrorCode::kTimeout);
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds{9});
}

TEST_F(GuardModesTest, AReaderThatDoesNotWaitEntersWhileAnotherChangesTheFormat) {
  ASSERT_EQ(Try(As(Mode::kExclusive, 1)), ErrorCode::kOk);
  std::future<ErrorCode> second;
  InterruptedFiles files(Call::kRename, [&] {
    second = std::async(std::launch::async, [&] { return Try(As(Mode::kShared, 3)); });
    EXPECT_EQ(second.wait_for(milliseconds{50}), std::future_status::timeout);
  });
  EXPECT_TRUE(Guard::EnterAs(file_, As(Mode::kShared, 2), std::nullopt, files).has_value());
  EXPECT_EQ(second.get(), ErrorCode::kOk);
}

TEST_F(GuardModesTest, AWriterSyncsNothingWhileItWaits) {
  const auto reader = Enter(As(Mode::kShared, 1));
  int syncs = 0;
  InterruptedFiles files(Call::kSyncDirectory, [&] { ++syncs; });
  EXPECT_FALSE(Guard::Enter(file_, Token(2), milliseconds{200}, files).has_value());
  EXPECT_EQ(syncs, 1) << "only for its mark";
}

TEST_F(GuardModesTest, TheLongestWaitDoesNotOverflow) {
  auto inside = Enter(As(Mode::kExclusive, 1));
  auto next = std::async(std::launch::async, [&] {
    return Guard::Enter(file_, Token(2), paxos::Duration::max()).has_value();
  });
  EXPECT_EQ(next.wait_for(milliseconds{50}), std::future_status::timeout);
  { const Guard left = std::move(*inside); }
  EXPECT_TRUE(next.get());
}

// So a process that is killed cannot leave one that other users may not open.
TEST_F(GuardModesTest, TheSecondFileIsReadableByAllBeforeItHasItsName) {
  const int changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  ASSERT_GE(inotify_add_watch(changes, std::string(directory_ / ".").c_str(), IN_ATTRIB), 0);
  const mode_t before = umask(077);
  EXPECT_EQ(Try(As(Mode::kShared, 1)), ErrorCode::kOk);
  umask(before);
  std::string changed(4096, '\0');
  EXPECT_GT(read(changes, changed.data(), changed.size()), 0);
  close(changes);
  EXPECT_EQ(changed.find("mark.inside"), std::string::npos);
  EXPECT_EQ(std::filesystem::status(file_ + ".inside").permissions(), std::filesystem::perms{0644});
}

TEST(GuardMarksTest, Format2IsPinnedAndEveryDamageShows) {
  const std::string text = TextIn(QUORATE_SOURCE_DIR "/tests/lockservice/guard/format2.mark");
  GuardMarks marks;
  for (const Mode mode : kModes) marks.emplace(mode, Token(marks.size() + 1));
  marks[Mode::kPermits] = Token(281474976710657);
  EXPECT_EQ(GuardMarksText(marks), text);
  EXPECT_TRUE(*ParseGuardMarks(text) == marks);
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string flipped = text;
    flipped[i] ^= 1;
    EXPECT_FALSE(ParseGuardMarks(flipped).has_value() ||
                 ParseGuardMarks(text.substr(0, i)).has_value())
        << i;
  }
}

}  // namespace
}  // namespace lockservice::guard_modes_test
