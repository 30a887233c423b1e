// No decision of the product depends on the words of a message. Reasons are numbers
// (paxos/core/reasons.h).
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <regex>

#include "test_paths.h"
#include "tests/layering.h"

namespace wording_test {
namespace {

namespace fs = std::filesystem;

// The files that read messages, and in how many places.
const std::map<std::string, int> kReaders{
    // One file for each library.
    {"storage/log/leveldb_terms.cc", 2},
    {"storage/sqlite/forbidden_words.h", 2},
    // No messages of ours: formats on disk, and what Redisson publishes.
    {"lockservice/doors/redis/locks/subscriptions.cc", 1},
    {"storage/verdict.cc", 2},
    {"storage/identity.cc", 2},
    // These only shape a message for people: they add advice, or leave out what would be said
    // twice.
    {"lockservice/cluster_file/json_file.cc", 1},
    {"lockservice/lockd/help/own_words.h", 1},
    {"lockservice/member_rules.cc", 1},
    {"net/peers/dial.cc", 1},
    {"net/clients/server_walk.h", 1},
    {"service/client/call_errors.cc", 1},
    {"service/host/host_link.cc", 1},
};

// A search in a message or for a phrase, or a comparison with a fixed message.
int CountReadings(const std::string& code) {
  static const std::string kSearch = R"((\.|->)(r?find|starts_with|ends_with|contains|compare)\()";
  static const std::string kMessage =
      R"(\b(message\(\)|what\(\)|ToString\(\)|message|why|next_step|no_progress|refusal|trouble_?))";
  static const std::regex kReading(
      R"(HasAnyOf\(sqlite3_errmsg|()" + kMessage + R"(|(\.|->)(reason|text)\b))" + kSearch + "|" +
      kSearch + R"re(\s*("[^"]*[a-z] [a-z]|[a-z_:]*k\w+Words\b))re" + "|" + kMessage +
      R"re(\s*[!=]=\s*("[^"]|[a-z_:]*(k[A-Z]\w*\b(?!::)|[A-Z]\w+\(\)))(?!\w*::))re");
  return static_cast<int>(std::distance(std::sregex_iterator(code.begin(), code.end(), kReading),
                                        std::sregex_iterator()));
}

TEST(WordingTest, FindsEachKindOfReading) {
  for (const char* code :
       {"if (why.message().starts_with(prefix))", "answer.text.find(words)",
        "verdict->next_step.find(kRepairOfFork)", "line.ends_with(\"no such group\")",
        "last.ends_with(detail::kNoSuchGroupWords)", "error.message == detail::kAbandoned",
        "why == NoTlsAnswer()", "status.message() != \"closed\""})
    EXPECT_EQ(CountReadings(code), 1) << code;
  for (const char* code :
       {"why.reason() == ErrorReason::kNoTls", "error.why == CallFailure::kRefused",
        "name.starts_with(\"backlog_\")", "why.message().empty()"})
    EXPECT_EQ(CountReadings(code), 0) << code;
}

TEST(WordingTest, OnlyTheListedFilesReadMessages) {
  const fs::path root = QUORATE_SOURCE_DIR;
  std::map<std::string, int> readers;
  for (const char* folder :
       {"quorate", "paxos", "storage", "net", "service", "cli", "lockservice"}) {
    for (const auto& entry : fs::recursive_directory_iterator(root / folder)) {
      const std::string path = fs::relative(entry.path(), root).generic_string();
      if (!path.ends_with(".h") && !path.ends_with(".cc")) continue;
      std::ifstream in(entry.path(), std::ios::binary);
      const std::string text{std::istreambuf_iterator<char>(in), {}};
      if (const int count = CountReadings(layering::WithoutComments(text)); count > 0)
        readers[path] = count;
    }
  }
  EXPECT_EQ(readers, kReaders);
}

}  // namespace
}  // namespace wording_test
