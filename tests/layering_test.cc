#include "tests/layering.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "test_paths.h"

namespace layering::layering_test {
namespace {

namespace fs = std::filesystem;

bool Passes(std::string_view path, std::string_view text) { return Violations(path, text).empty(); }

TEST(WithoutCommentsTest, BlanksBothKindsAndKeepsLines) {
  EXPECT_EQ(WithoutComments("a // b\nc /* d\ne */ f"), "a     \nc     \n     f");
}

TEST(WithoutCommentsTest, LeavesCommentMarksInsideLiteralsAlone) {
  for (const std::string text : {R"(f("//x", '"', "\"/*");)", "g(R\"-(\"//)-\", 1'000);"}) {
    EXPECT_EQ(WithoutComments(text), text);
  }
}

TEST(WithoutCommentsTest, DoesNotTakeADigitSeparatorForAQuote) {
  EXPECT_EQ(WithoutComments("1'000; // x'"), "1'000;      ");
}

TEST(LayeringTest, IncludesPointInward) {
  EXPECT_TRUE(Passes("paxos/node.h", "#include \"paxos/replica/replica.h\"\n#include <vector>\n"));
  EXPECT_TRUE(Passes("storage/log/keys.h", "#include \"paxos/types.h\"\n#include <leveldb/env.h>"));
  EXPECT_TRUE(
      Passes("net/wire/a.cc", "#include <boost/asio/ip/tcp.hpp>\n#include <sys/timerfd.h>"));
  EXPECT_TRUE(Passes("lockservice/server/server_io.h", "#include \"net/tcp_transport.h\""));
  EXPECT_TRUE(Passes("sim/world/disk.h", "#include <boost/serialization/access.hpp>"));
}

TEST(LayeringTest, RefusesIncludesThatPointOutward) {
  EXPECT_FALSE(Passes("paxos/node.h", "#include \"storage/log/keys.h\""));
  EXPECT_FALSE(Passes("storage/log/keys.h", "#include \"net/wire.h\""));
  EXPECT_FALSE(Passes("net/wire/a.h", "#include \"storage/log/keys.h\""));
  EXPECT_FALSE(Passes("net/wire/a.h", "#include \"lockservice/server/server.h\""));
  EXPECT_FALSE(Passes("lockservice/objects/lock_table.h", "#include \"net/wire.h\""));
  EXPECT_FALSE(Passes("lockservice/server/server.cc", "#include \"net/wire.h\""));
  EXPECT_FALSE(Passes("lockservice/lockd/lockd.cc", "#include \"sim/world/cluster.h\""));
  EXPECT_FALSE(Passes("sim/world/cluster.h", "#include \"tests/layering.h\""));
}

TEST(LayeringTest, KeepsTheSubfoldersOfTheLockTablePure) {
  EXPECT_FALSE(Passes("lockservice/objects/locks/grant.cc", "#include \"net/wire.h\""));
  EXPECT_FALSE(Passes("lockservice/objects/keys/editor.h", "std::unordered_map<int, int> m;"));
  EXPECT_TRUE(Passes("lockservice/client/members/link_io.h", "#include \"net/wire.h\""));
}

TEST(LayeringTest, OnlyTheRulesOfTheLockTableCompareLevels) {
  for (const char* code : {"now_.levels.machine >= 7", "level < detail::kExcusesLevel",
                           "kKeysLevel <= known", "level == 4"}) {
    EXPECT_FALSE(Passes("lockservice/objects/keys/editor.cc", code)) << code;
    EXPECT_TRUE(Passes("lockservice/objects/rules.h", code)) << code;
  }
  EXPECT_TRUE(Passes("lockservice/objects/operation.cc", "level = kKeysLevel;"));
}

TEST(LayeringTest, NamesEachPatternAndExceptionThatMatchesNothing) {
  const Files files = Files({"a/.*", "moved/.*"}).Except({"a/x", "a/gone"});
  EXPECT_EQ(files.Unmatched({"a/x", "a/y", "b/z"}),
            (std::vector<std::string>{"moved/.*", "a/gone"}));
}

TEST(LayeringTest, KeepsTheFoldersOfEachLibraryInTheirOrder) {
  EXPECT_TRUE(Passes("service/host/a.h", "#include \"service/group/group.h\""));
  EXPECT_FALSE(Passes("service/group/a.h", "#include \"service/host/groups.h\""));
  EXPECT_FALSE(Passes("service/client/a.h", "#include \"net/service/shell.h\""));
  EXPECT_FALSE(Passes("net/loop/a.h", "#include \"net/connection.h\""));
  EXPECT_FALSE(Passes("net/homeless.h", ""));
  EXPECT_TRUE(Passes("paxos/core/message.h", "#include \"paxos/core/snapshot.h\""));
  EXPECT_FALSE(Passes("paxos/core/learner.h", "#include \"paxos/catch_up/fetcher.h\""));
  EXPECT_FALSE(Passes("paxos/reads/read_index.h", "#include \"paxos/replica/replica.h\""));
  EXPECT_FALSE(Passes("paxos/replica/replica.h", "#include \"paxos/apply/backlog.h\""));
}

TEST(LayeringTest, RefusesAnIncludeWithUnusualSpacing) {
  EXPECT_FALSE(Passes("paxos/node.h", "int x;\n  #  include\t\"net/wire.h\"\n"));
}

TEST(LayeringTest, IgnoresAnIncludeInAComment) {
  EXPECT_TRUE(Passes("paxos/node.h", "// as in\n// #include \"net/wire.h\"\n"));
}

TEST(LayeringTest, KeepsThirdPartiesInTheirFolders) {
  EXPECT_FALSE(Passes("paxos/codec/archive.h", "#include <boost/crc.hpp>"));
  EXPECT_FALSE(Passes("storage/log/keys.h", "#include <boost/crc.hpp>"));
  EXPECT_FALSE(Passes("net/wire/a.h", "#include <leveldb/slice.h>"));
  EXPECT_FALSE(Passes("lockservice/lockd/lockd.cc", "#include <leveldb/db.h>"));
  EXPECT_FALSE(Passes("sim/world/network.h", "#include <boost/asio/ip/tcp.hpp>"));
}

TEST(LayeringTest, WantsTheHeaderOfAFilesNameFirst) {
  EXPECT_TRUE(Passes("paxos/node.cc", "#include \"paxos/node.h\"\n#include <vector>\n"));
  EXPECT_FALSE(Passes("paxos/node.cc", "#include <vector>\n#include \"paxos/node.h\"\n"));
  EXPECT_TRUE(Passes("paxos/status/health.cc", "#include <vector>\n#include \"paxos/types.h\""));
}

TEST(LayeringTest, KeepsFmtOutOfTheCore) {
  EXPECT_FALSE(Passes("paxos/node.h", "#include <fmt/format.h>"));
}

TEST(LayeringTest, AllowsTheCoreIntrinsics) {
  EXPECT_TRUE(Passes("paxos/codec/crc32c.cc", "#include <nmmintrin.h>"));
}

TEST(LayeringTest, JoinsSimulatorAndLockServiceInTheProgramOnly) {
  EXPECT_TRUE(Passes("sim/paxsim/paxsim.cc", "#include \"lockservice/server/server.h\""));
  EXPECT_TRUE(Passes("sim/tools/workers.cc", "#include <sys/wait.h>\n#include <CLI/CLI.hpp>"));
  EXPECT_FALSE(Passes("sim/tools/run.cc", "#include \"lockservice/protocol.h\""));
  EXPECT_TRUE(Passes("sim/locks/world.h", "#include \"lockservice/server/server.h\""));
  EXPECT_FALSE(Passes("sim/world/cluster.h", "#include \"lockservice/server/server.h\""));
  EXPECT_TRUE(Passes("sim/locks/greeting.cc", "#include \"net/wire/hello.h\""));
  EXPECT_FALSE(Passes("sim/locks/greeting.cc", "#include \"net/runtime.h\""));
  EXPECT_FALSE(Passes("sim/world/cluster.cc", "#include \"net/wire/hello.h\""));
}

TEST(LayeringTest, KeepsThreadsAndFilesOutOfTheCore) {
  EXPECT_FALSE(Passes("paxos/node.h", "#include <mutex>"));
  EXPECT_FALSE(Passes("paxos/node.h", "#include <fstream>"));
  EXPECT_FALSE(Passes("paxos/node.h", "#include <unistd.h>"));
  EXPECT_TRUE(Passes("storage/leveldb_storage.h", "#include <mutex>"));
}

TEST(LayeringTest, WantsEachThreadNamed) {
  EXPECT_FALSE(Passes("net/loop/lookup.cc", "std::thread(run).detach();"));
  EXPECT_FALSE(Passes("paxos/node.h", "#include \"paxos/base/threads.h\""));
}

TEST(LayeringTest, RefusesBannedWordsInCode) {
  for (const char* code :
       {"std::chrono::system_clock::now();", "int x = rand();", "std::this_thread::sleep_for(x);",
        "std::unordered_map<int, int> m;", "std::mutex m;"}) {
    EXPECT_FALSE(Passes("paxos/node.cc", code)) << code;
    EXPECT_FALSE(Passes("sim/world/cluster.cc", code)) << code;
    EXPECT_TRUE(Passes("tests/net/runtime_test.cc", code)) << code;
  }
}

TEST(LayeringTest, KeepsTheLockServiceOutOfTheLibrarysMessages) {
  for (const char* code : {R"(f("run `lockd init`");)", R"(f("see lockctl");)",
                           "f(\"their cluster \"\n  \"files differ\");"}) {
    for (const char* path : {"paxos/node.cc", "net/tls/tls.cc", "storage/anchor.cc"})
      EXPECT_FALSE(Passes(path, code)) << path << ": " << code;
    EXPECT_TRUE(Passes("lockservice/lockd/run.cc", code)) << code;
  }
  EXPECT_TRUE(Passes("paxos/node.cc", "ClockDrift drift;  // as in lockd\n"));
}

TEST(LayeringTest, KeepsTheContractSuiteAndTheLibraryStorageApart) {
  EXPECT_TRUE(Passes("storage/contract/fixture.h", "#include <gtest/gtest.h>"));
  EXPECT_FALSE(Passes("storage/contract/fixture.h", "#include \"storage/memory_storage.h\""));
  EXPECT_FALSE(Passes("storage/anchor.h", "#include <gtest/gtest.h>"));
  EXPECT_FALSE(Passes("storage/anchor.h", "#include \"storage/contract/fixture.h\""));
}

TEST(LayeringTest, MatchesWholeWordsOnly) {
  EXPECT_TRUE(Passes("paxos/node.cc", "auto s = make_strand(x); Draw(operand(3));"));
  EXPECT_TRUE(Passes("paxos/node.cc", "int mutexes = 0; bool is_unordered = false;"));
}

TEST(LayeringTest, AllowsBannedWordsInComments) {
  EXPECT_TRUE(Passes("paxos/node.cc", "// no mutex: one thread\nint x; /* no rand() */\n"));
}

TEST(LayeringTest, LetsDocumentsNameBannedWords) {
  EXPECT_TRUE(Passes("paxos/README.md", "The core knows no thread and no mutex."));
}

TEST(LayeringTest, RefusesWorkLeftForLaterEvenInComments) {
  EXPECT_FALSE(Passes("tests/paxos/node_test.cc",
                      "// TO"
                      "DO: more\n"));
  EXPECT_FALSE(Passes("dev",
                      "# FIX"
                      "ME\n"));
  EXPECT_TRUE(Passes("net/wire/a.cc", "int METHODO = 1;\n"));
}

TEST(LayeringTest, RefusesUmbrellaHeadersEverywhere) {
  EXPECT_FALSE(Passes("net/runtime.h", "#include <boost/asio.hpp>"));
  EXPECT_FALSE(Passes("tests/net/runtime_test.cc", "#include <boost/beast.hpp>"));
}

TEST(LayeringTest, RefusesHeadersNamedLikeSystemOnes) {
  EXPECT_FALSE(Passes("net/if.h", "#pragma once\n"));
  EXPECT_TRUE(Passes("net/wire/a.h", "#pragma once\n"));
}

bool IsText(const fs::path& path) {
  for (const char* extension : {".h", ".cc", ".txt", ".md", ".json", ".sh", ".py", ".patch", ""}) {
    if (path.extension() == extension) return true;
  }
  return false;
}

std::string Read(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

int CountViolations(const fs::path& root, const fs::path& file) {
  const std::string path = fs::relative(file, root).generic_string();
  const std::vector<std::string> violations = Violations(path, Read(file));
  for (const std::string& violation : violations) ADD_FAILURE() << path << ": " << violation;
  return static_cast<int>(violations.size());
}

// Without this nothing would compile the header alone.
void ExpectOwnHeaderIncluded(const fs::path& root, const fs::path& file) {
  fs::path header = file;
  if (file.extension() != ".cc" || !fs::exists(header.replace_extension(".h"))) return;
  // An example is compiled outside the tree too, and finds its own header beside it.
  if (Read(file).find("#include \"" + header.filename().string() + '"') != std::string::npos)
    return;
  const std::string include = "#include \"" + fs::relative(header, root).generic_string() + '"';
  EXPECT_NE(Read(file).find(include), std::string::npos) << file << " has no " << include;
}

TEST(LayeringTest, EveryFileOfTheTreeKeepsTheRules) {
  const fs::path root = QUORATE_SOURCE_DIR;
  std::vector<std::string> paths;
  for (const char* folder : {"quorate", "paxos", "storage", "net", "service", "cli", "lockservice",
                             "sim", "examples", "tests", "bench", ".ci"}) {
    for (const auto& entry : fs::recursive_directory_iterator(root / folder)) {
      if (!entry.is_regular_file() || !IsText(entry.path())) continue;
      CountViolations(root, entry.path());
      ExpectOwnHeaderIncluded(root, entry.path());
      paths.push_back(entry.path().lexically_relative(root).generic_string());
    }
  }
  for (const char* name : {"CMakeLists.txt", "CMakePresets.json", "dev", "README.md"}) {
    EXPECT_TRUE(fs::exists(root / name)) << name;
    CountViolations(root, root / name);
  }
  EXPECT_EQ(UnmatchedPatterns(paths), std::vector<std::string>{});
}

}  // namespace
}  // namespace layering::layering_test
