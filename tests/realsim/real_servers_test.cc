// A user's machines on real servers: the judges find their mistakes, and only those.
#include <gtest/gtest.h>
#include <unistd.h>

#include <future>
#include <set>
#include <thread>

#include "sim/real/machine_deployment.h"
#include "sim/real/run.h"
#include "sim/tools/shrink.h"

namespace paxos::sim::real::real_servers_test {
namespace {

struct Counter : ServiceMachine {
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

template <class Machine>
Workloads WorkloadsOf(MachineTest<Machine> test = {}) {
  test.draw_call = [](Random& /*random*/) { return std::string(200, '+'); };
  test.draw_question = [](Random& /*random*/) { return "count"; };
  const auto make = [plain = WithoutClass(test)](World& world) {
    return MakeServices(world, plain);
  };
  return Workloads("test", {RealKind("counter", make)});
}

Recipe RecipeOf(std::uint64_t seed) {
  Recipe recipe{.workload = "counter", .seed = seed, .allowed = {}, .noise = seconds{10}};
  recipe.allowed.Add(FaultClass::kCrash);
  recipe.allowed.Add(FaultClass::kSnapshots);
  return recipe;
}

// The first failure of so many seeds, or the last seed's result.
SeedResult FirstFailure(const Workloads& workloads, std::uint64_t seeds) {
  SeedResult result;
  for (std::uint64_t seed = 1; seed <= seeds && result.tag.empty(); ++seed)
    result = RunRecipe(workloads, RecipeOf(seed));
  return result;
}

TEST(RealServersTest, AMachineWithThreadsOfItsOwnPassesAndRepeatsToTheByte) {
  struct Parallel : Counter {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      return std::async(std::launch::async,
                        [&] {
                          std::this_thread::sleep_for(milliseconds{1});
                          return Counter::Apply(context, call);
                        })
          .get();
    }
  };
  const Workloads workloads = WorkloadsOf<Parallel>();
  const SeedResult result = FirstFailure(workloads, 2);
  EXPECT_EQ(result.what, "");
  EXPECT_GT(result.commands, 20);
  EXPECT_EQ(result, RunRecipe(workloads, RecipeOf(2)));
}

TEST(RealServersTest, SeedsHaveLocalReadsSubscribersAndReadReplicas) {
  const Workloads workloads = WorkloadsOf<Counter>();
  std::set marks = {RealMark::kLocalRead, RealMark::kEventHeard, RealMark::kReadReplica};
  for (std::uint64_t seed = 1; !marks.empty(); ++seed) {
    ASSERT_LE(seed, 30U) << "a mark is never hit";
    const SeedResult result = RunRecipe(workloads, RecipeOf(seed));
    ASSERT_EQ(result.what, "") << "seed " << seed;
    std::erase_if(marks,
                  [&](RealMark mark) { return result.marks.Has(static_cast<std::size_t>(mark)); });
  }
}

TEST(RealServersTest, AReplyThatDependsOnTheServerIsFound) {
  struct Local : Counter {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      return {std::to_string(::getpid())};
    }
  };
  EXPECT_EQ(FirstFailure(WorkloadsOf<Local>(), 1).tag, "DIFFERS");
}

TEST(RealServersTest, R1_AnAnswerFromAnOldStateIsFound) {
  struct Caching : Counter {
    [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
      if (::gethostname(host.data(), host.size()) != 0 || host[0] == 'o') return Snapshot();
      return std::to_string(count / 2 * 2);  // only the operator's machine, which judges, is right
    }
    mutable std::array<char, 16> host{};
  };
  EXPECT_EQ(FirstFailure(WorkloadsOf<Caching>(), 1).tag, "STALE");
}

TEST(RealServersTest, ABrokenRuleIsNamed) {
  const auto check = [](const CheckedCall<Counter>& made) {
    made.Expect(made.after.count <= 10, "it counts to ten");
  };
  const SeedResult result = FirstFailure(WorkloadsOf<Counter>({.check = check}), 1);
  EXPECT_EQ(result.tag, "CHECK");
  EXPECT_TRUE(result.what.ends_with("it counts to ten")) << result.what;
}

TEST(RealServersTest, ACrashOfTheMachineIsFoundWithItsLastWords) {
  struct Fragile : Counter {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      PAXOS_CHECK("FRAGILE", count < 5);
      return Counter::Apply(context, call);
    }
  };
  const SeedResult result = FirstFailure(WorkloadsOf<Fragile>(), 1);
  EXPECT_EQ(result.tag, "CRASH");
  EXPECT_NE(result.what.find("FRAGILE"), std::string::npos) << result.what;
}

TEST(RealServersTest, AMachineThatHangsIsFound) {
  struct Hanging : Counter {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      if (count == 5) std::this_thread::sleep_for(std::chrono::hours{1});
      return Counter::Apply(context, call);
    }
  };
  EXPECT_EQ(FirstFailure(WorkloadsOf<Hanging>(), 1).tag, "NO-SERVICE");
}

TEST(RealServersTest, AnExceptionIsFoundWithItsCall) {
  struct Throwing : Counter {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      throw std::runtime_error("out of numbers");
    }
  };
  const auto text_of = [](Payload /*what*/, std::string_view /*bytes*/) { return "plus one"; };
  const SeedResult result = FirstFailure(WorkloadsOf<Throwing>({.text_of = text_of}), 1);
  EXPECT_EQ(result.tag, "THROWS");
  for (const char* words : {"plus one", "out of numbers"})
    EXPECT_NE(result.what.find(words), std::string::npos) << result.what;
}

TEST(RealServersTest, AStateThatASnapshotLosesIsFoundAndShrunk) {
  struct Forgetful : Counter {
    Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
  };
  const Workloads workloads = WorkloadsOf<Forgetful>();
  const SeedResult result = FirstFailure(workloads, 40);
  ASSERT_EQ(result.tag, "DIFFERS");
  const auto shrunk = Shrink(RunnerForFaults(workloads), RecipeOf(result.seed),
                             {.time_limit = std::chrono::hours{1}});
  ASSERT_TRUE(shrunk.has_value());
  EXPECT_LE(shrunk->recipe.faults->size(), 2);
  EXPECT_EQ(RunRecipe(workloads, shrunk->recipe), shrunk->result);
}

}  // namespace
}  // namespace paxos::sim::real::real_servers_test
