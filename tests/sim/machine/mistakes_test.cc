// Small machines with one mistake each, and what the simulator says about them.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <stdexcept>
#include <string>

#include "sim/history/call_order.h"
#include "sim/ledger.h"
#include "sim/machine/workload.h"
#include "sim/simulation.h"
#include "sim/tools/run.h"
#include "tests/sim/machine/tally.h"

namespace paxos::sim::machine_mistakes_test {
namespace {

using namespace machine_testing;  // NOLINT: the helpers of these tests

TEST(MistakesTest, ASoundMachinePasses) { EXPECT_EQ(FailureOf<Tally>(), ""); }

TEST(MistakesTest, AStaticVariableIsShownWithTheCallAndBothReplies) {
  static int calls = 0;
  struct Numbering : Tally {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      return {"number " + std::to_string(++calls)};
    }
  };
  calls = 0;
  EXPECT_TRUE(
      Says(FailureOf<Numbering>(),
           {"[NOT-DETERMINISTIC]", " call \"", "replies \"number 1\"", "replies \"number 2\"",
            "clocks", "random numbers", "unordered containers", "static", "not the same run twice",
            "tally replay --seed 1", "tally shrink --seed 1", "tally explain seed1.case"}));
}

// Whichever copy is the odd one, Snapshot and Restore are not blamed.
TEST(MistakesTest, AMachineThatIsSeldomRandomIsCalledNotDeterministic) {
  static int until_odd = 0;
  struct Seldom : Tally {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      return --until_odd == 0 ? CallOutcome{"odd"} : Tally::Apply(context, call);
    }
  };
  MachineTest<Seldom> test = TestOf<Seldom>();
  test.damaged_percent = 0;
  std::set<std::string> tags;
  for (int odd = 1; odd < 120; ++odd) {
    until_odd = odd;
    const std::string failure = FailureOf(test);
    tags.insert(failure.substr(0, failure.find(']')));
  }
  EXPECT_TRUE(tags.contains("FAILED [NOT-DETERMINISTIC"));
  EXPECT_FALSE(tags.contains("FAILED [SNAPSHOT") || tags.contains("FAILED [RESTORE"));
}

TEST(MistakesTest, AFieldThatSnapshotLeavesOutIsFound) {
  struct WithTotal : Tally {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      return {std::to_string(++total)};
    }
    int total = 0;
  };
  EXPECT_TRUE(Says(FailureOf<WithTotal>(), {"[SNAPSHOT]", "Snapshot leaves something out",
                                            "a restored copy:", "replies \"1\""}));
}

TEST(MistakesTest, SoIsOneThatOnlyAnswersShow) {
  struct WithLast : Tally {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      ++total;
      return Tally::Apply(context, call);
    }
    [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
      return std::to_string(total);
    }
    int total = 0;
  };
  EXPECT_TRUE(Says(FailureOf<WithLast>(), {"[SNAPSHOT]", "then answers \""}));
}

TEST(MistakesTest, ARestoreThatLosesAPartIsFound) {
  struct Losing : Tally {
    Status Restore(std::string_view snapshot) override {
      const Status status = Tally::Restore(snapshot);
      counts.erase("1");
      return status;
    }
  };
  EXPECT_TRUE(Says(FailureOf<Losing>(), {"[SNAPSHOT]", "gives another snapshot"}));
}

TEST(MistakesTest, ARestoreThatAddsToTheStateIsFound) {
  struct Merging : Tally {
    Status Restore(std::string_view snapshot) override {
      auto restored = *Decode<std::map<std::string, std::uint64_t>>(snapshot);
      restored.merge(counts);
      counts = restored;
      return Status::Ok();
    }
  };
  EXPECT_TRUE(Says(FailureOf<Merging>(), {"[RESTORE]", "does not replace the whole state"}));
}

TEST(MistakesTest, ARestoreThatRefusesItsOwnSnapshotIsFound) {
  struct Refusing : Tally {
    Status Restore(std::string_view /*snapshot*/) override {
      return {ErrorCode::kDamaged, "wrong magic"};
    }
  };
  EXPECT_TRUE(Says(FailureOf<Refusing>(), {"[RESTORE]", "refuses", "wrong magic"}));
}

TEST(MistakesTest, AnApplyThatThrowsIsShownWithItsCall) {
  struct Throwing : Tally {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      if (call == "2") throw std::out_of_range("no such account");
      return Tally::Apply(context, call);
    }
  };
  EXPECT_TRUE(Says(FailureOf<Throwing>(),
                   {"[THROWS]", "call \"2\"", "Apply throws:", "no such account", "reply with"}));
}

TEST(MistakesTest, AnAnswerThatThrowsIsNamed) {
  struct Throwing : Tally {
    [[nodiscard]] std::string Answer(std::string_view call) const override {
      return std::to_string(counts.at(std::string(call)));
    }
  };
  EXPECT_TRUE(Says(FailureOf<Throwing>(), {"[THROWS]", "Answer throws:"}));
}

TEST(MistakesTest, AnApplyThatTrustsItsBytesIsFoundUnlessThatIsTurnedOff) {
  struct Trusting : Tally {
    CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
      return {std::to_string(std::stoi(std::string(call)))};
    }
  };
  MachineTest<Trusting> test = TestOf<Trusting>();
  EXPECT_TRUE(Says(FailureOf(test), {"[THROWS]", "Apply gets:", "damaged_percent"}));
  test.damaged_percent = 0;
  EXPECT_EQ(FailureOf(test), "");
}

TEST(MistakesTest, ACheckMayKeepAModelAndEachRunHasItsOwn) {
  MachineTest<Tally> test = TestOf<Tally>();
  test.check = [model = std::map<std::string, int>()](const auto& made) mutable {
    const int count = ++model[std::string(made.call)];
    made.Expect(made.reply == std::to_string(count), "each call counts once");
  };
  EXPECT_EQ(FailureOf(test), "");
}

TEST(MistakesTest, ABrokenRuleIsShownWithTheFewestCallsThatBreakIt) {
  MachineTest<Tally> test = TestOf<Tally>();
  test.check = [](const auto& made) { made.Expect(made.after.Answer("1") != "3", "below three"); };
  EXPECT_TRUE(
      Says(FailureOf(test), {"[CHECK]", "below three", "with 3 of the ",
                             "\n    \"1\" -> \"1\"\n    \"1\" -> \"2\"\n    \"1\" -> \"3\"\n"}));
}

TEST(MistakesTest, ATestWithoutCallsIsRefused) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(SimulateMachine<Tally>({}, 0, nullptr), 64);
  EXPECT_TRUE(Says(testing::internal::GetCapturedStderr(), {"needs `draw_call`"}));
}

// ---- a machine that uses all of its interface -----------------------------------------------

// Each call but "0" waits for the next "0".
struct Barrier : ServiceMachine {
  using Waiting = std::set<std::pair<SessionId, std::uint64_t>>;
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (call != "0") {
      waiting.emplace(context.session, context.seq);
      return {};
    }
    CallOutcome outcome{"opened"};
    for (const auto& [session, seq] : std::exchange(waiting, {}))
      outcome.late.push_back({session, seq, "passed at " + ToText(context.index)});
    return outcome;
  }
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override {
    waiting.erase({context.session, target});
    return {};
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& /*context*/,
                                       const std::vector<SessionId>& ended) override {
    for (const SessionId id : ended)
      std::erase_if(waiting, [id](const auto& each) { return each.first == id; });
    return {};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return std::to_string(waiting.size());
  }
  [[nodiscard]] std::string Snapshot() const override { return Encode(waiting); }
  Status Restore(std::string_view snapshot) override {
    waiting = *Decode<Waiting>(snapshot);
    return Status::Ok();
  }
  Waiting waiting;
};

TEST(MistakesTest, CallsMayWait) { EXPECT_EQ(FailureOf<Barrier>(), ""); }

TEST(MistakesTest, AHistoryWithCallsThatWaitIsUnknownAndNotRefuted) {
  const WorkloadKind kind = MachineKind(WithoutClass(TestOf<Barrier>()));
  CallHistory history;
  RunAudience audience;
  audience.calls = &history;
  EXPECT_EQ(RunRecipe(Workloads("barrier", {kind}), ShortRun(1), audience).tag, "");
  const CallOrder order = FindCallOrder(history, kind.model, 1'000);
  EXPECT_EQ(order.verdict, Linearizable::kUnknown);
  EXPECT_TRUE(Says(order.why, {"calls alone do not tell"}));
}

// ---- a workload that cannot make a machine --------------------------------------------------

class Unaudited : public Workload {
 public:
  Unaudited(const MachineTest<>& test, const Swarm& swarm) : inner_(test, swarm) {}
  std::unique_ptr<Program> Start(const Seams& seams) override { return inner_.Start(seams); }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  void Begin(Cluster& cluster) override { inner_.Begin(cluster); }
  [[nodiscard]] std::string WhyNotSettled() const override { return ""; }

 private:
  MachineWorkload inner_;
};

TEST(MistakesTest, AnExceptionOfAWorkloadGoesToTheCallerUnlessItIsAudited) {
  struct Throwing : Unaudited {
    using Unaudited::Unaudited;
    void Begin(Cluster& /*cluster*/) override { throw std::out_of_range("no such teller"); }
  };
  struct Audited : Throwing {
    using Throwing::Throwing;
    [[nodiscard]] AuditedMachine audited() const override { return LedgerWorkload({}).audited(); }
  };
  const Swarm swarm = DrawSwarm(1, {});
  Throwing plain(WithoutClass(TestOf<Tally>()), swarm);
  EXPECT_THROW(Simulate(swarm, plain), std::out_of_range);

  Audited audited(WithoutClass(TestOf<Tally>()), swarm);
  const Violation violation = Simulate(swarm, audited).violation.value();
  EXPECT_EQ(violation.tag, "EXCEPTION");
  EXPECT_TRUE(Says(violation.what, {"no such teller", "the workload or Quorate"}));
}

TEST(MistakesTest, WithoutAnAuditARestoredNodeThatDiffersIsStillExplained) {
  struct Forgetting : Tally {
    Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
  };
  std::optional<Violation> violation;
  for (std::uint64_t seed = 1; !violation && seed <= 100; ++seed) {
    const Swarm swarm = DrawSwarm(seed, {});
    if (!swarm.classes.Has(FaultClass::kSnapshots) || !swarm.classes.Has(FaultClass::kCrash))
      continue;
    Unaudited workload(WithoutClass(TestOf<Forgetting>()), swarm);
    violation = Simulate(swarm, workload).violation;
  }
  ASSERT_TRUE(violation);
  EXPECT_EQ(violation->tag, "INV-9");
  EXPECT_TRUE(Says(violation->what, {"has restored a snapshot", "Restore must replace"}));
}

}  // namespace
}  // namespace paxos::sim::machine_mistakes_test
