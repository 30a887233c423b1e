// Two versions of a machine in one cluster: those that fit pass, and the others are named.
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>

#include "sim/judges/paxos_marks_table.h"
#include "sim/machine/rollout.h"
#include "sim/machine/time_of_day_judge.h"
#include "tests/sim/machine/filed_tally.h"
#include "tests/sim/machine/tally.h"
#include "tests/sim/machine/unfit_banks.h"

namespace paxos::sim::machine_versions_test {
namespace {

using namespace machine_testing;  // NOLINT: the helpers of these tests

// Runs seeds, all of which must pass, until they have hit these marks.
void ExpectPassesWith(MachineTest<> test, std::set<MachineMark> marks) {
  test.name = "machine";
  const Workloads workloads("versions", {MachineKind(test)});
  for (std::uint64_t seed = 1; seed <= 3 || !marks.empty(); ++seed) {
    ASSERT_LE(seed, 100U) << "a mark is never hit";
    const SeedResult result = RunRecipe(workloads, ShortRun(seed));
    ASSERT_EQ(result.tag, "") << FailureText(workloads, ShortRun(seed), result);
    std::erase_if(marks, [&](MachineMark mark) {
      return result.marks.Has(PaxosMarkTable().size() + static_cast<std::size_t>(mark));
    });
  }
}

std::string FailureOfPair(MachineTest<> test) {
  test.name = "machine";
  return FailureOf<ServiceMachine>(test);
}

TEST(VersionsTest, U3_ANewCallWithoutALevelWaitsForTheUpgradeAndIsThenServed) {
  using enum MachineMark;
  ExpectPassesWith(banks::UpgradeToBonus(),
                   {kNewCallRefused, kNewCallServed, kWentBack, kFormerRefused});
}

TEST(VersionsTest, U3_SoDoNewFields) {
  using enum MachineMark;
  ExpectPassesWith(banks::UpgradeToFields(),
                   {kNewCallRefused, kNewCallServed, kWentBack, kFormerRefused});
}

// From that level on, each call counts twice.
template <class Former, std::uint32_t kFromLevel>
struct Doubling : Former {
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (context.levels.machine >= kFromLevel && call == "b") Former::Apply(context, call);
    return Former::Apply(context, call);
  }
};

template <class Former, std::uint32_t kFromLevel>
MachineTest<> UpgradeToDoubling() {
  auto test = FiledTestOf<Doubling<Former, kFromLevel>>();
  test.level = 2;
  test.former = {.make = [] { return std::make_unique<Former>(); }};
  return WithoutClass(test);
}

TEST(VersionsTest, AMachineOfBytesMayChangeAtItsNewLevel) {
  ExpectPassesWith(UpgradeToDoubling<Tally, 2>(), {MachineMark::kWentBack});
}

TEST(VersionsTest, SoMayOneOnDisk) {
  ExpectPassesWith(UpgradeToDoubling<FiledTally, 2>(),
                   {MachineMark::kWentBack, MachineMark::kStartsAtCheckpoint});
}

TEST(VersionsTest, AChangeBelowThatLevelIsFound) {
  EXPECT_TRUE(Says(FailureOfPair(UpgradeToDoubling<Tally, 1>()),
                   {"[UPGRADE]", "the former version", "context.levels.machine"}));
}

TEST(VersionsTest, AChangedApplyIsShownWithItsCall) {
  EXPECT_TRUE(Says(FailureOfPair(unfit_banks::UpgradeTo<unfit_banks::WithFee>()),
                   {"[UPGRADE]", "call deposit +", "replies balance"}));
}

TEST(VersionsTest, AReorderedVariantIsRefusedByName) {
  EXPECT_TRUE(Says(FailureOfPair(unfit_banks::UpgradeTo<unfit_banks::Reordered>()),
                   {"[UPGRADE]", "refuses", "Deposit"}));
}

TEST(VersionsTest, ASnapshotThatTheFormerVersionCannotReadIsFound) {
  struct Strict : Tally {
    Status Restore(std::string_view snapshot) override {
      if (snapshot.starts_with("new")) return {ErrorCode::kForeign, "unknown layout"};
      return Tally::Restore(snapshot);
    }
  };
  struct Hasty : Tally {
    [[nodiscard]] std::string Snapshot() const override { return "new" + Tally::Snapshot(); }
    Status Restore(std::string_view snapshot) override {
      return Tally::Restore(snapshot.substr(snapshot.starts_with("new") ? 3 : 0));
    }
  };
  MachineTest<Hasty> test = TestOf<Hasty>();
  test.former = {.make = [] { return std::make_unique<Strict>(); }};
  EXPECT_TRUE(Says(FailureOf(test), {"[UPGRADE]", "is of the new version", "unknown layout"}));
}

TEST(RolloutTest, BeginsWithTheNewVersionAndLeavesItOnAllServers) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const auto rollout = detail::DrawRollout(Chance(seed), 3, seconds{30}).changes;
    EXPECT_TRUE(std::ranges::is_sorted(rollout, {}, &detail::VersionChange::after));
    std::set<std::size_t> upgraded;
    for (const detail::VersionChange& change : rollout) {
      const bool is_upgrade = change.to == detail::ProgramVersion::kNew;
      EXPECT_TRUE(is_upgrade ? upgraded.insert(change.server).second
                             : upgraded.erase(change.server) == 1);
    }
    EXPECT_EQ(upgraded.size(), 3U);
  }
}

ApplyContext At(std::uint64_t index, std::optional<int> second) {
  ApplyContext context{.index = CommandIndex{index}};
  if (second) context.time_of_day = TimeOfDay{seconds{*second}};
  return context;
}

TEST(TimeOfDayJudgeTest, U3_FindsATimeThatFallsDiffersOrGoesAway) {
  for (const ApplyContext& wrong : {At(5, 9), At(4, 11), At(5, std::nullopt), At(3, 11)}) {
    detail::TimeOfDayJudge judge;
    for (const ApplyContext& right : {At(1, std::nullopt), At(2, 10), At(4, 10), At(2, 10)})
      EXPECT_EQ(judge.Judge(right), "");
    EXPECT_NE(judge.Judge(wrong), "");
  }
}

}  // namespace
}  // namespace paxos::sim::machine_versions_test
