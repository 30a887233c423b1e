// Two versions of a machine on real servers [U3].
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "sim/real/machine_deployment.h"
#include "sim/real/run.h"
#include "sim/tools/run.h"
#include "tests/sim/machine/unfit_banks.h"

namespace paxos::sim::real::versions_test {
namespace {

using Deploy = decltype(&MakeServices);

SeedResult RunPair(const MachineTest<>& test, std::uint64_t seed, Deploy deploy = MakeServices) {
  const Workloads workloads(
      "test", {RealKind("versions", [&](World& world) { return deploy(world, test); })});
  Recipe recipe{.workload = "versions", .seed = seed, .allowed = {}, .noise = seconds{12}};
  recipe.allowed.Add(FaultClass::kCrash);
  recipe.allowed.Add(FaultClass::kSnapshots);
  return RunRecipe(workloads, recipe);
}

bool Says(const SeedResult& result, const char* words) {
  return result.what.find(words) != std::string::npos;
}

void ExpectPassesWithAllMarks(const MachineTest<>& test, Deploy deploy) {
  using enum RealMark;
  std::set marks{kNewCallRefused, kNewCallServed, kWentBack, kFormerRefused};
  for (std::uint64_t seed = 1; !marks.empty(); ++seed) {
    ASSERT_LE(seed, 40U) << "a mark is never hit";
    const SeedResult result = RunPair(test, seed, deploy);
    ASSERT_EQ(result.what, "") << "seed " << seed;
    std::erase_if(marks,
                  [&](RealMark mark) { return result.marks.Has(static_cast<std::size_t>(mark)); });
  }
}

TEST(RealVersionsTest, U3_ANewCallWithoutALevelWaitsForTheUpgradeAndIsThenServed) {
  ExpectPassesWithAllMarks(banks::UpgradeToBonus(), MakeServices);
}

TEST(RealVersionsTest, U3_SoDoNewFieldsOnHosts) {
  ExpectPassesWithAllMarks(banks::UpgradeToFields(), MakeHosts);
}

TEST(RealVersionsTest, U3_AReorderedVariantIsRefusedAndNeverServed) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    const SeedResult result = RunPair(unfit_banks::UpgradeTo<unfit_banks::Reordered>(), seed);
    EXPECT_EQ(result.tag, "UPGRADE") << result.what;
    EXPECT_TRUE(Says(result, "does not serve with the new version") && Says(result, "Deposit"))
        << result.what;
  }
}

// No server can know of a changed Apply before it has replayed a call or compared its replies.
TEST(RealVersionsTest, U3_AChangedApplyIsAlwaysReportedAndIsRefusedAtAReplay) {
  bool was_refused = false;
  for (std::uint64_t seed = 1; seed <= 3 || !was_refused; ++seed) {
    ASSERT_LE(seed, 20U);
    const SeedResult result = RunPair(unfit_banks::UpgradeTo<unfit_banks::WithFee>(), seed);
    ASSERT_TRUE(result.tag == "UPGRADE" || result.tag == "U3") << result.what;
    EXPECT_TRUE(Says(result, "deposit +")) << result.what;
    was_refused = was_refused || (result.tag == "UPGRADE" && Says(result, "replay"));
  }
}

// The servers have no shapes, and see no reply that differs.
TEST(RealVersionsTest, U3_AContradictionThatReachesAClientIsFound) {
  struct Former : ServiceMachine {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      return {std::to_string(++count)};
    }
    [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
      return Snapshot();
    }
    [[nodiscard]] std::string Snapshot() const override { return std::to_string(count); }
    Status Restore(std::string_view snapshot) override {
      count = std::stoi(std::string(snapshot));
      return Status::Ok();
    }
    int count = 0;
  };
  struct Negative : Former {
    [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
      return "-" + Snapshot();
    }
  };
  const auto any = [](Random& /*random*/) { return "x"; };
  const MachineTest<> test =
      WithoutClass<Negative>({.draw_call = any,
                              .draw_question = any,
                              .former = {.make = [] { return std::make_unique<Former>(); }}});
  SeedResult result;
  for (std::uint64_t seed = 1; seed <= 20 && result.tag != "U3"; ++seed)
    result = RunPair(test, seed);
  EXPECT_EQ(result.tag, "U3");
  EXPECT_TRUE(Says(result, "contradicts what a client was told")) << result.what;
}

}  // namespace
}  // namespace paxos::sim::real::versions_test
