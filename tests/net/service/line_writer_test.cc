#include "service/program/line_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <string>

namespace paxos::cli::line_writer_test {
namespace {

using std::chrono::milliseconds;

// Far beyond what writing takes; a test that needs it has failed.
constexpr milliseconds kLong{20'000};
// For lines that nobody reads.
constexpr milliseconds kInVain{20};

class LineWriterTest : public ::testing::Test {
 protected:
  LineWriterTest() {
    int ends[2];
    EXPECT_EQ(pipe(ends), 0);
    reader = ends[0];
    writer = ends[1];
  }
  ~LineWriterTest() override {
    close(reader);
    // The writer's thread may still use it.
  }

  // Until nothing more fits.
  void FillPipe() const {
    const int flags = fcntl(writer, F_GETFL);
    fcntl(writer, F_SETFL, flags | O_NONBLOCK);
    const std::string page(4096, '.');
    while (write(writer, page.data(), page.size()) > 0) {
    }
    while (write(writer, ".", 1) > 0) {
    }
    fcntl(writer, F_SETFL, flags);
  }
  // All that is said until `last`, without what FillPipe left.
  [[nodiscard]] std::string ReadUntil(const std::string& last) const {
    std::string text;
    char buffer[4096];
    while (text.find(last) == std::string::npos) {
      const ssize_t size = read(reader, buffer, sizeof buffer);
      if (size <= 0) break;
      text.append(buffer, static_cast<std::size_t>(size));
    }
    return text.substr(std::min(text.find_first_not_of('.'), text.size()));
  }

  int reader = -1;
  int writer = -1;
};

TEST_F(LineWriterTest, WritesLinesInTheirOrder) {
  LineWriter lines(writer, "test");
  lines.Write("one");
  lines.Write("two");
  EXPECT_TRUE(lines.Flush(kLong));
  EXPECT_EQ(ReadUntil("two\n"), "one\ntwo\n");
}

TEST_F(LineWriterTest, KeepsWhatAReaderThatStandsStillWillRead) {
  FillPipe();
  LineWriter lines(writer, "test");
  lines.Write("one");
  lines.Write("two");
  EXPECT_FALSE(lines.Flush(kInVain));
  EXPECT_EQ(ReadUntil("two\n"), "one\ntwo\n");
  EXPECT_TRUE(lines.Flush(kLong));
}

// There is room for two, and one may be on its way already.
TEST_F(LineWriterTest, DropsTheOldestLinesAndSaysHowMany) {
  FillPipe();
  LineWriter lines(writer, "test", 12);
  for (int i = 0; i < 1000; ++i) lines.Write(std::to_string(10'000 + i));
  const std::string text = ReadUntil("10999\n");
  EXPECT_TRUE(text.ends_with("\n10998\n10999\n")) << text;
  const std::string missing = "test: lines missing here: ";
  int count = 0;
  std::istringstream all(text);
  for (std::string line; std::getline(all, line);)
    count += line.starts_with(missing) ? std::stoi(line.substr(missing.size())) : 1;
  EXPECT_EQ(count, 1000) << text;
}

TEST_F(LineWriterTest, AReaderThatIsGoneIsNoSignalAndNoWait) {
  close(reader);
  LineWriter lines(writer, "test");
  lines.Write("one");
  EXPECT_FALSE(lines.Flush(kLong));
}

TEST_F(LineWriterTest, WhatAFullDiskDidNotTakeIsCounted) {
  const int full = open("/dev/full", O_WRONLY | O_CLOEXEC);
  LineWriter lines(full, "test");
  lines.Write("one");
  lines.Write("two");
  EXPECT_FALSE(lines.Flush(kLong));
  ASSERT_EQ(dup2(writer, full), full);
  lines.Write("three");
  EXPECT_TRUE(lines.Flush(kLong));
  EXPECT_TRUE(ReadUntil("three\n").starts_with("test: lines missing here: 2;"));
}

// O_NONBLOCK would be everybody's who shares the pipe; somebody else may have set it.
TEST_F(LineWriterTest, LeavesTheFlagsAloneAndTakesThemAsTheyAre) {
  for (const int flag : {0, O_NONBLOCK}) {
    const int flags = (fcntl(writer, F_GETFL) & ~O_NONBLOCK) | flag;
    fcntl(writer, F_SETFL, flags);
    FillPipe();
    LineWriter lines(writer, "test");
    lines.Write("one");
    EXPECT_FALSE(lines.Flush(kInVain));
    EXPECT_EQ(fcntl(writer, F_GETFL), flags);
    EXPECT_EQ(ReadUntil("one\n"), "one\n");
    EXPECT_TRUE(lines.Flush(kLong));
  }
}

}  // namespace
}  // namespace paxos::cli::line_writer_test
