// S05 for holders that are not exclusive: a mark for each mode, and who may be inside together.
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <thread>

#include "lockservice/guard/guard.h"
#include "test_paths.h"
#include "tests/storage/temp_directory.h"

namespace lockservice::guard_modes_test {
namespace {

using paxos::ErrorCode;

std::string TextIn(const std::string& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

GuardEntry As(Mode mode, std::uint32_t token) {
  GuardEntry entry{Token(token), mode};
  if (mode == Mode::kPermits) entry.places = {token};
  return entry;
}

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
