// Typed machines whose `serialize` has one mistake each, and what the simulator says about them.
#include "paxos/typed/machine.h"
#include "sim/machine/workload.h"
#include "sim/tools/run.h"
#include "tests/sim/machine/tally.h"

namespace paxos::sim::serialize_test {

using machine_testing::FailureOf;
using machine_testing::Says;

enum class Id : std::uint64_t {};

struct Sound {
  using Call = int;
  int Apply(int /*call*/) {
    newest = Id{static_cast<std::uint64_t>(++calls) << 40U};
    return calls;
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& calls& newest; }
  bool operator==(const Sound&) const = default;
  int calls = 0;
  Id newest{};  // which no reply shows
};

template <class Logic>
MachineTest<Typed<Logic>> TestFor() {
  return {.draw_call = [](Random& /*random*/) { return EncodeCall<Logic>(0); }};
}

TEST(SerializeTest, ASoundOnePasses) { EXPECT_EQ(FailureOf(TestFor<Sound>()), ""); }

struct Forgetful : Sound {
  void serialize(auto& archive, unsigned /*version*/) { archive& calls; }
};

TEST(SerializeTest, AForgottenFieldIsShownByTheEqualityOfTheMachine) {
  EXPECT_TRUE(Says(FailureOf(TestFor<Forgetful>()), {"[SNAPSHOT]", "not equal to the original"}));
}

TEST(SerializeTest, ATestMayCompareOnlyAPartOfTheState) {
  auto test = TestFor<Forgetful>();
  test.same_state = [](auto& one, auto& other) { return one.logic().calls == other.logic().calls; };
  EXPECT_EQ(FailureOf(test), "");
}

struct Narrowing : Sound {
  void serialize(auto& archive, unsigned /*version*/) {
    auto narrow = static_cast<int>(newest);
    archive& calls& narrow;
    if (std::decay_t<decltype(archive)>::is_loading::value) newest = static_cast<Id>(narrow);
  }
};

TEST(SerializeTest, SoIsAValueThatComesBackChanged) {
  EXPECT_TRUE(Says(FailureOf(TestFor<Narrowing>()), {"[SNAPSHOT]", "in its", "own type"}));
}

struct Resetting {
  using Call = int;
  int Apply(int /*call*/) { return ++calls; }
  void serialize(auto& /*archive*/, unsigned /*version*/) { calls = 0; }
  int calls = 0;
};

TEST(SerializeTest, OneThatChangesTheStateWhileItSavesIsNamed) {
  EXPECT_TRUE(Says(FailureOf(TestFor<Resetting>()), {"[SNAPSHOT]", "saving changes the state"}));
}

struct PointingAhead : Sound {
  void serialize(auto& archive, unsigned /*version*/) { archive& pointer& part; }
  Sound part;
  Sound* pointer = &part;
};

TEST(SerializeTest, AStateThatIsRefusedIsShownWithTheReason) {
  EXPECT_TRUE(Says(FailureOf(TestFor<PointingAhead>()),
                   {"[SNAPSHOT]", "cannot be saved", "names a pointer before"}));
}

}  // namespace paxos::sim::serialize_test
