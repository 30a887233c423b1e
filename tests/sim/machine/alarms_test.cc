// A machine with timers and levels, which uses the optional parts of its interface.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

#include "sim/faults/program_versions.h"
#include "tests/sim/machine/tally.h"

namespace paxos::sim::machine_alarms_test {
namespace {

using namespace machine_testing;  // NOLINT: the helpers of these tests

// A call sets the alarm of its name, unless that is set. From level 2 on, it puts that alarm off.
struct Alarms : ServiceMachine {
  struct State {
    std::map<std::string, LogTime> alarms;
    std::uint64_t rung = 0;
    template <class Archive>
    friend void serialize(Archive& ar, State& s, unsigned /*version*/) {
      ar& Named("alarms", s.alarms) & Named("rung", s.rung);
    }
  };

  void BeforeCommand(const ApplyContext& context) override { command = context.index; }
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (command != context.index) throw std::logic_error("BeforeCommand was not called");
    const LogTime rings = context.log_time + milliseconds{500};
    const auto [alarm, is_new] = state.alarms.emplace(call, rings);
    if (!is_new && context.levels.machine >= 2) alarm->second = rings;
    FindDue();
    return {ToText(alarm->second)};
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override { return due; }
  std::vector<LateReply> OnTick(const ApplyContext& context) override {
    state.rung += std::erase_if(state.alarms,
                                [&](const auto& each) { return each.second <= context.log_time; });
    FindDue();
    return {};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return std::to_string(state.rung);
  }
  [[nodiscard]] std::string Snapshot() const override { return Encode(state); }
  Status Restore(std::string_view snapshot) override {
    state = *Decode<State>(snapshot);
    FindDue();
    return Status::Ok();
  }
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    return std::make_unique<Alarms>();
  }
  void Swap(SessionStateMachine& other) override {
    std::swap(state, dynamic_cast<Alarms&>(other).state);
    std::swap(due, dynamic_cast<Alarms&>(other).due);
  }

  void FindDue() {
    due.reset();
    for (const auto& each : state.alarms) due = std::min(due.value_or(each.second), each.second);
  }

  State state;
  std::optional<LogTime> due;  // the earliest alarm
  CommandIndex command{};      // that is being applied
};

struct Seen {
  std::set<std::uint32_t> levels;
  std::uint64_t rung = 0;
};

// In the first seeds that have upgrades, until one has come to the level; all of which must pass.
Seen SeenWithUpgrades(std::uint32_t level) {
  Seen seen;
  MachineTest<Alarms> test = TestOf<Alarms>();
  test.level = level;
  test.damaged_percent = 20;
  test.check = [&seen](const CheckedCall<Alarms>& made) {
    seen.levels.insert(made.context.levels.machine);
    seen.rung = std::max(seen.rung, made.after.state.rung);
    made.Expect(made.after.state.alarms.contains(std::string(made.call)), "the alarm is set");
  };
  const Workloads workloads("alarms", {MachineKind(WithoutClass(test))});
  for (std::uint64_t seed = 1, runs = 0; runs < 3 || (runs < 40 && !seen.levels.contains(level));
       ++seed) {
    if (!HasUpgrades(SwarmOf(ShortRun(seed)))) continue;
    ++runs;
    const SeedResult result = RunRecipe(workloads, ShortRun(seed));
    EXPECT_EQ(result.tag, "") << FailureText(workloads, ShortRun(seed), result);
  }
  return seen;
}

TEST(AlarmsTest, ASoundMachinePassesAtBothOfItsLevelsAndItsAlarmsRing) {
  const Seen seen = SeenWithUpgrades(2);
  EXPECT_EQ(seen.levels, (std::set<std::uint32_t>{1, 2}));
  EXPECT_GT(seen.rung, 0U);
}

TEST(AlarmsTest, AMachineOfLevelOneSeesNoOther) {
  EXPECT_EQ(SeenWithUpgrades(1).levels, std::set<std::uint32_t>{1});
}

TEST(AlarmsTest, ARestoreThatForgetsTheNextTickIsFound) {
  struct Forgetting : Alarms {
    Status Restore(std::string_view snapshot) override {
      state = *Decode<State>(snapshot);
      return Status::Ok();
    }
  };
  EXPECT_TRUE(Says(FailureOf<Forgetting>(), {"[SNAPSHOT]", "NextTickDue returns none"}));
}

TEST(AlarmsTest, SoIsASwapThatForgetsIt) {
  struct Forgetting : Alarms {
    void Swap(SessionStateMachine& other) override {
      std::swap(state, dynamic_cast<Alarms&>(other).state);
    }
  };
  EXPECT_TRUE(Says(FailureOf<Forgetting>(), {"[RESTORE]", "NextTickDue returns none"}));
}

}  // namespace
}  // namespace paxos::sim::machine_alarms_test
