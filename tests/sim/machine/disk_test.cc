#include <unordered_map>

#include "paxos/typed/machine.h"
#include "tests/sim/machine/filed_tally.h"
#include "tests/sim/machine/tally.h"

namespace paxos::sim::machine_disk_test {

using namespace machine_testing;

template <class Machine>
std::string FailureInSeeds(const MachineTest<Machine>& test, std::uint64_t seeds) {
  const Workloads workloads("tally", {MachineKind(WithoutClass(test))});
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const SeedResult result = RunRecipe(workloads, ShortRun(seed));
    if (!result.tag.empty()) return FailureText(workloads, ShortRun(seed), result);
  }
  return "";
}

TEST(DiskMachineTest, K1_ASoundOnePasses) {
  EXPECT_EQ(FailureInSeeds(FiledTestOf<FiledTally>(), 30), "");
}

struct CommitsEachCall : FiledTally {
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    CallOutcome outcome = FiledTally::Apply(context, call);
    EXPECT_EQ(Commit(), Status::Ok());
    return outcome;
  }
};

TEST(DiskMachineTest, K1_OneThatComesBackAheadOfItsCheckpointIsFound) {
  EXPECT_TRUE(Says(FailureInSeeds(FiledTestOf<CommitsEachCall>(), 10),
                   {"[CHECKPOINT]", "would apply calls twice"}));
}

struct CannotOpen : FiledTally {
  Status Open(const std::string& /*directory*/) override {
    return {ErrorCode::kIo, "no such table"};
  }
};

TEST(DiskMachineTest, AnErrorOfItsOwnIsNamed) {
  EXPECT_TRUE(Says(FailureInSeeds(FiledTestOf<CannotOpen>(), 1), {"[DATABASE]", "no such table"}));
}

struct RefusesAStatement : FiledTally {
  void PointOutMistakesTo(const std::function<void(const std::string&)>& tell) override {
    tell("ADD COLUMN owner");
  }
};

TEST(DiskMachineTest, AStatementThatAServerWouldOnlyLogIsNamed) {
  EXPECT_TRUE(Says(FailureInSeeds(FiledTestOf<RefusesAStatement>(), 1),
                   {"[DATABASE]", "ADD COLUMN owner"}));
}

// As a copy of a database's pages does.
struct DiffersInItsBytes : FiledTally {
  Status Commit() override {
    padding += ' ';
    return FiledTally::Commit();
  }
  std::unique_ptr<FrozenState> FreezeCommitted() override { return FrozenCopy(Bytes() + padding); }
  std::string padding;
};

TEST(DiskMachineTest, EqualStatesNeedNotHaveEqualBytes) {
  auto test = FiledTestOf<DiffersInItsBytes>();
  EXPECT_TRUE(Says(FailureInSeeds(test, 1), {"FAILED"}));
  test.compares_snapshots = false;
  EXPECT_EQ(FailureInSeeds(test, 20), "");
}

struct Hashed {
  using Call = int;
  int Apply(int key, Context& context) {
    context.Emit("key", key);
    return ++counts[key];
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& counts; }
  std::unordered_map<int, int> counts;
};

TEST(TypedInTheSimulatorTest, AMachineWithAnUnorderedContainerIsJudgedByItsReplies) {
  MachineTest<Typed<Hashed>> test{.draw_call = [](Random& random) {
    return EncodeCall<Hashed>(static_cast<int>(random.Below(50)));
  }};
  EXPECT_TRUE(Says(FailureInSeeds(test, 1), {"[SNAPSHOT]", "compares_snapshots"}));
  test.compares_snapshots = false;
  EXPECT_EQ(FailureInSeeds(test, 10), "");
}

}  // namespace paxos::sim::machine_disk_test
