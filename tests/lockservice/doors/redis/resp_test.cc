#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lockservice/doors/redis/wire/resp_parser.h"
#include "lockservice/doors/redis/wire/resp_writer.h"

namespace lockservice::doors::redis::resp_test {

// Such as "GET|k;PING;", with "!" and the error at the end if there is one.
std::string Parse(std::string_view bytes, std::size_t piece_size = std::string_view::npos) {
  RespParser parser;
  std::string parsed;
  while (!bytes.empty()) {
    std::string_view piece = bytes.substr(0, piece_size);
    bytes.remove_prefix(piece.size());
    while (!piece.empty()) {
      const RespParser::Progress progress = parser.Feed(piece);
      if (progress == RespParser::Progress::kError)
        return parsed + "!" + std::string(parser.error());
      if (progress == RespParser::Progress::kNeedsMore) continue;
      for (const std::string_view word : parser.words()) parsed.append(word).append("|");
      parsed.back() = ';';
    }
  }
  return parsed;
}

TEST(RespParserTest, ReadsTheSameCommandsFromAnyPieces) {
  const std::string bytes =
      "*3\r\n$3\r\nSET\r\n$0\r\n\r\n$4\r\na\r\nb\r\nPING  x\r\n*1\r\n$1\r\nq\r\n";
  for (std::size_t size = 1; size <= bytes.size(); ++size)
    EXPECT_EQ(Parse(bytes, size), "SET||a\r\nb;PING|x;q;") << size;
}

TEST(RespParserTest, JudgesAWholeCommandAsItJudgesSingleBytes) {
  const std::string good = "*2\r\n$03\r\nGET\r\n$1\r\nk\r\n*1\r\n$0\r\n\r\n";
  for (std::size_t at = 0; at < good.size(); ++at) {
    for (const char other : std::string_view("09-$*\r\nx")) {
      std::string bytes = good;
      bytes[at] = other;
      EXPECT_EQ(Parse(bytes), Parse(bytes, 1)) << bytes;
    }
  }
  EXPECT_EQ(Parse("*1\r\n$131073\r\n" + std::string(131073, 'a') + "\r\n"),
            "!a command has at most 128 KiB");
}

TEST(RespParserTest, SkipsEmptyCommands) {
  EXPECT_EQ(Parse("\r\n*0\r\n*-1\r\n \nPING\n"), "PING;");
}

TEST(RespParserTest, UnquotesInlineWords) {
  EXPECT_EQ(Parse(R"(a "b c" "" "\x41\n\"\xg" 'd\'\n' e"f")"
                  "\n"),
            "a|b c||A\n\"xg|d'\\n|ef;");
}

TEST(RespParserTest, RefusesUnbalancedQuotes) {
  for (const char* line : {"a \"b\n", "a 'b\n", "a \"b\"c\n", "a \"b\\\n"})
    EXPECT_EQ(Parse(line), "!unbalanced quotes in request") << line;
}

TEST(RespParserTest, RefusesWhatBreaksTheFormat) {
  EXPECT_EQ(Parse("*x\r\n"), "!invalid multibulk length");
  EXPECT_EQ(Parse("*\r\n"), "!invalid multibulk length");
  EXPECT_EQ(Parse("*1\n"), "!invalid multibulk length");
  EXPECT_EQ(Parse("*99999999999999999999\r\n"), "!invalid multibulk length");
  EXPECT_EQ(Parse("*1\r\n:1\r\n"), "!expected '$'");
  EXPECT_EQ(Parse("*1\r\n$-1\r\n"), "!invalid bulk length");
  EXPECT_EQ(Parse("*1\r\n$1\r\nab\r\n"), "!a word is longer than its length says");
  EXPECT_EQ(Parse("*1\r\n$1\r\na\rb"), "!a word is longer than its length says");
}

TEST(RespParserTest, RefusesWhatIsTooLargeBeforeItComes) {
  EXPECT_EQ(Parse("*4097\r\n"), "!a command has at most 4096 words");
  EXPECT_EQ(Parse("*1\r\n$131073\r\n"), "!a command has at most 128 KiB");
  EXPECT_EQ(Parse("*2\r\n$1\r\na\r\n$131072\r\n"), "!a command has at most 128 KiB");
  EXPECT_EQ(Parse("*" + std::string(40, '0')), "!invalid multibulk length");
  EXPECT_EQ(Parse(std::string(kInlineBytesMax, 'a'), 1000),
            "!too big inline request: at most 64 KiB");
}

TEST(RespParserTest, BoundsTheWordsOfAnInlineCommand) {
  std::string line;
  while (line.size() < 2 * kWordsMax) line += "a ";
  EXPECT_EQ(Parse(line + "\n").size(), 2 * kWordsMax);
  EXPECT_EQ(Parse(line + "a\n"), "!a command has at most 4096 words");
}

std::string WriteEachKind(Resp version) {
  std::string bytes;
  RespWriter out(bytes, version);
  out.Map(1);
  out.Nil();
  out.Text("a");
  out.Integer(-2);
  return bytes;
}

TEST(RespWriterTest, WritesBothVersions) {
  EXPECT_EQ(WriteEachKind(Resp::k2), "*2\r\n$-1\r\n$1\r\na\r\n:-2\r\n");
  EXPECT_EQ(WriteEachKind(Resp::k3), "%1\r\n_\r\n=5\r\ntxt:a\r\n:-2\r\n");
}

TEST(RespWriterTest, KeepsAnErrorOnOneLine) {
  std::string bytes;
  RespWriter(bytes, Resp::k2).Error("ERR a\r\n+OK\x1b");
  EXPECT_EQ(bytes, "-ERR a  +OK \r\n");
}

}  // namespace lockservice::doors::redis::resp_test
