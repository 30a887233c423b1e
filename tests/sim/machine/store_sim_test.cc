// The example's store through the real command line, sound and with a planted bug.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "test_paths.h"
#include "tests/sim/execute.h"

namespace paxos::sim::machine_store_sim_test {
namespace {

bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// The rest of the line.
std::string Behind(const std::string& text, const std::string& label) {
  const std::size_t at = text.find(label);
  if (at == std::string::npos) return "false";
  return text.substr(at + label.size(), text.find('\n', at) - at - label.size());
}

class StoreSimTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string name = testing::TempDir() + "quorate_store_sim_XXXXXX";
    ASSERT_NE(::mkdtemp(name.data()), nullptr) << name;
    folder_ = name;
  }
  void TearDown() override {
    if (!folder_.empty()) std::filesystem::remove_all(folder_);
  }

  [[nodiscard]] Finished Type(const std::string& command) const {
    return Execute("cd " + folder_ + " && " + command);
  }
  [[nodiscard]] std::string Read(const std::string& name) const {
    std::ifstream file(folder_ + "/" + name);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::string folder_;
};

TEST_F(StoreSimTest, SomeSeedsPass) {
  const Finished fuzz = Type(STORE_SIM_WORD " fuzz --seeds 6 --noise 30 --brief");
  EXPECT_EQ(fuzz.text, "6 seeds, 0 violations\n");
  EXPECT_EQ(fuzz.exit_code, 0);
}

TEST_F(StoreSimTest, APlantedBugIsFoundShrunkAndDrawnByTheCommandsThatItPrints) {
  const Finished found = Type(FAULTY_STORE_SIM_WORD);
  EXPECT_EQ(found.exit_code, 1);
  EXPECT_TRUE(Has(found.text, "FAILED [CHECK]")) << found.text;
  EXPECT_TRUE(Has(found.text, "a swap succeeds only over the expected value")) << found.text;
  EXPECT_TRUE(Has(found.text, "breaks the rule with 2 of the ")) << found.text;
  ASSERT_TRUE(found.text.ends_with(".html\n")) << found.text;

  const Finished replay = Type(Behind(found.text, "replay: "));
  EXPECT_TRUE(Has(replay.text, "FAILED [CHECK]") && !Has(replay.text, "DIFFERS")) << replay.text;

  const Finished shrink = Type(Behind(found.text, "shrink: "));
  EXPECT_TRUE(Has(shrink.text, "\n0 faults of ")) << shrink.text;

  const std::string draw = Behind(found.text, "draw:   ");
  EXPECT_EQ(Type(draw).exit_code, 0);
  const std::string page = Read(Behind(draw + "\n", "-o "));
  EXPECT_TRUE(Has(page, "\"tag\":\"CHECK\""));
  EXPECT_TRUE(Has(page, " calls k2="));
  EXPECT_TRUE(Has(page, " is told ok"));
}

TEST_F(StoreSimTest, AHistoryIsLinearizableUntilAReplyInItIsChanged) {
  EXPECT_EQ(Type(STORE_SIM_WORD " run --seed 2 --noise 10 --history h").exit_code, 0);
  const Finished sound = Type(STORE_SIM_WORD " check h");
  EXPECT_TRUE(Has(sound.text, " steps: linearizable")) << sound.text;
  EXPECT_EQ(sound.exit_code, 0);

  std::string history = Read("h");
  const std::string written = R"("told_hex":"0001")";
  history.replace(history.find(written), written.size(), R"("told_hex":"0000")");
  std::ofstream(folder_ + "/h") << history;
  const Finished spoiled = Type(STORE_SIM_WORD " check h");
  EXPECT_TRUE(Has(spoiled.text, "NOT linearizable: no order explains line ")) << spoiled.text;
  EXPECT_TRUE(Has(spoiled.text, "\"beyond_calls\"")) << spoiled.text;
  EXPECT_EQ(spoiled.exit_code, 1);

  history.insert(history.find("\"version\""), R"("beyond_calls":"leases expire",)");
  std::ofstream(folder_ + "/h") << history;
  const Finished doubted = Type(STORE_SIM_WORD " check h");
  EXPECT_TRUE(Has(doubted.text, "unknown: ") && Has(doubted.text, "leases expire")) << doubted.text;
}

TEST_F(StoreSimTest, AFileThatIsNoHistoryIsRefused) {
  EXPECT_EQ(Type(STORE_SIM_WORD " check nothing").exit_code, 65);
  std::ofstream(folder_ + "/h") << R"({"CallHistory":{"version":1,"workload":"bank"}})";
  EXPECT_TRUE(Has(Type(STORE_SIM_WORD " check h").text, "there is no model of bank"));
}

}  // namespace
}  // namespace paxos::sim::machine_store_sim_test
