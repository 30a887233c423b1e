// Mistakes in the functions of a MachineTest: the machine is not blamed for them.
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "sim/tools/fuzz.h"
#include "tests/sim/machine/tally.h"

namespace paxos::sim::machine_test_functions_test {
namespace {

using namespace machine_testing;  // NOLINT: the helpers of these tests

std::string DrawNothing(Random& /*random*/) { throw std::out_of_range("no keys"); }

std::string DrawInTurn(Random& /*random*/) {
  static int drawn = 0;
  return std::to_string(++drawn);
}

// What a fuzz of seed 20 prints, which must fail. Every 20th seed runs twice.
std::string FailedFuzzOf(const MachineTest<Tally>& test) {
  const Workloads workloads("tally", {MachineKind(WithoutClass(test))});
  testing::internal::CaptureStdout();
  const FuzzVerdict verdict =
      Fuzz(workloads, {.recipe = ShortRun(0), .first = 20, .seeds = 1, .is_brief = true});
  std::string text = testing::internal::GetCapturedStdout();
  EXPECT_EQ(verdict, FuzzVerdict::kFailures) << text;
  return text;
}

TEST(TestFunctionsTest, ACheckThatThrowsIsShownWithItsCall) {
  MachineTest<Tally> test = TestOf<Tally>();
  test.check = [](const auto& made) {
    if (made.call == "2") throw std::out_of_range("not in the model");
  };
  EXPECT_TRUE(Says(FailureOf(test), {"[TEST-THROWS]", "your check throws:", "not in the model",
                                     "at the call:", "\"2\""}));
}

TEST(TestFunctionsTest, ADrawThatThrowsIsNamed) {
  EXPECT_TRUE(Says(FailureOf<Tally>({.draw_call = DrawNothing}),
                   {"[TEST-THROWS]", "your draw_call throws:", "no keys"}));
  EXPECT_TRUE(Says(FailureOf<Tally>({.draw_call = DrawDigit, .draw_question = DrawNothing}),
                   {"[TEST-THROWS]", "your draw_question throws:", "no keys"}));
}

TEST(TestFunctionsTest, ATextOfThatThrowsDoesNotHideTheFailure) {
  MachineTest<Tally> test = TestOf<Tally>();
  test.check = [](const auto& made) { made.Expect(made.call != "2", "never two"); };
  test.text_of = [](Payload, std::string_view) -> std::string { throw std::out_of_range("mute"); };
  EXPECT_TRUE(Says(FailureOf(test), {"[CHECK]", "\"2\" (your text_of throws: mute)"}));
}

TEST(TestFunctionsTest, AllCopiesGetTheSameQuestionOfADrawWithState) {
  struct Echo : Tally {
    [[nodiscard]] std::string Answer(std::string_view question) const override {
      return std::string(question) + (counts.empty() || is_warm ? "" : " (cold)");
    }
    bool is_warm = true;
  };
  EXPECT_EQ(FailureOf<Echo>({.draw_call = DrawDigit, .draw_question = DrawInTurn}), "");

  struct Cooling : Echo {
    Status Restore(std::string_view snapshot) override {
      is_warm = false;
      return Echo::Restore(snapshot);
    }
  };
  EXPECT_TRUE(Says(FailureOf<Cooling>({.draw_call = DrawDigit, .draw_question = DrawInTurn}),
                   {"[SNAPSHOT]", "(cold)"}));
}

TEST(TestFunctionsTest, AStaticVariableInADrawGetsAdvice) {
  EXPECT_TRUE(
      Says(FailedFuzzOf({.draw_call = DrawInTurn}), {"[DETERMINISM]", "static", "draw_call"}));
}

TEST(TestFunctionsTest, AFuzzInWhichNoCallIsAppliedFails) {
  const std::string text =
      FailedFuzzOf({.draw_call = [](Random&) { return std::string(200'000, 'x'); }});
  EXPECT_TRUE(Says(text, {"FAILED [LOAD] no call was applied", "refused", "draw_call"}));
  EXPECT_FALSE(Has(text, "0 violations")) << text;
}

TEST(TestFunctionsTest, AClientSendsUpTo128KiB) {
  const auto answers_to = [](std::size_t bytes) {
    MachineTest<Tally> test = TestOf<Tally>();
    test.draw_question = [bytes](Random&) { return std::string(bytes, 'x'); };
    Recipe recipe = ShortRun(1);
    recipe.noise = seconds{1};
    return RunRecipe(Workloads("tally", {MachineKind(WithoutClass(test))}), recipe).figures.at(2);
  };
  constexpr std::size_t kLimit = (std::size_t{128} << 10) - 4;  // less a question's header
  EXPECT_GT(answers_to(kLimit), 0U);
  EXPECT_EQ(answers_to(kLimit + 1), 0U);
}

}  // namespace
}  // namespace paxos::sim::machine_test_functions_test
