// Clusters that are lost as a whole, and a sole voter whose log is damaged.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "sim/real/machine_deployment.h"
#include "sim/real/run.h"
#include "sim/tools/run.h"

namespace paxos::sim::real::disasters_test {
namespace {

// The call "wait" gets no reply.
struct Counter : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    ++count;
    return call == "wait" ? CallOutcome{} : CallOutcome{Snapshot()};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return ""; }
  [[nodiscard]] std::string Snapshot() const override { return std::to_string(count); }
  Status Restore(std::string_view snapshot) override {
    count = std::stoi(std::string(snapshot));
    return Status::Ok();
  }
  int count = 0;
};

MachineTest<> TestOfCounter(std::uint64_t percent_that_wait) {
  return WithoutClass<Counter>({.draw_call = [percent_that_wait](Random& random) {
    return random.Chance(percent_that_wait, 100) ? "wait" : "add";
  }});
}

SeedResult RunSeed(const MakeDeployment& make, std::uint64_t seed) {
  Recipe recipe{.workload = "counter", .seed = seed, .allowed = {}, .noise = seconds{8}};
  recipe.allowed.Add(FaultClass::kCrash);
  recipe.allowed.Add(FaultClass::kDamage);
  return RunRecipe(Workloads("test", {RealKind("counter", make)}), recipe);
}

void ExpectPassesWithMarks(const MakeDeployment& make, std::set<RealMark> marks) {
  for (std::uint64_t seed = 1; !marks.empty(); ++seed) {
    ASSERT_LE(seed, 60U) << "a mark is never hit";
    const SeedResult result = RunSeed(make, seed);
    ASSERT_EQ(result.what, "") << "seed " << seed;
    std::erase_if(marks,
                  [&](RealMark mark) { return result.marks.Has(static_cast<std::size_t>(mark)); });
  }
}

TEST(RealDisastersTest, AClientWhoseCallWaitsInTheNewClusterIsNotSlowToHear) {
  const auto make = [](World& world) {
    world.has_disasters = true;
    return MakeServices(world, TestOfCounter(30));
  };
  for (std::uint64_t seed = 1; seed <= 8; ++seed)
    EXPECT_EQ(RunSeed(make, seed).what, "") << "seed " << seed;
}

TEST(RealDisastersTest, N3_HostsAreSalvagedAndTheirClientsGoOnAfterAnError) {
  const auto make = [](World& world) {
    world.has_disasters = true;
    return MakeHosts(world, TestOfCounter(0));
  };
  using enum RealMark;
  ExpectPassesWithMarks(make, {kSalvagedOnHost, kOperatorAhead, kClientWentOn});
}

TEST(RealDisastersTest, N1_ASoleVoterRefusesALogThatLacksAnAnsweredCall) {
  for (const auto deploy : {MakeServices, MakeHosts}) {
    const auto make = [deploy](World& world) {
      world.has_sole_voter = true;
      return deploy(world, TestOfCounter(0));
    };
    ExpectPassesWithMarks(make, {RealMark::kSoleVoterRefused});
  }
}

}  // namespace
}  // namespace paxos::sim::real::disasters_test
