// Until the log agrees on a program's shapes, the former program loads its snapshots.
#include <gtest/gtest.h>

#include <boost/serialization/export.hpp>

#include "paxos/typed/machine.h"

namespace going_back_test {

using paxos::Result;
using paxos::Since;
using paxos::Status;
using paxos::Typed;

// How version 2 of the program differs from version 1.
enum class Is : std::uint8_t {
  kOld,
  kByVersion,
  kSince,
  kResetting,   // it gives the new field its default if the version is older
  kSplit,       // `save` looks at the version
  kSplitBlind,  // only `load` does
  kScaling,     // it counts cents in the old field
  kScalingOnLoad,
  kMoving,     // it keeps the sum in the new field only
  kWidening,   // so does this one, which leaves the old field as it is and converts only on loading
  kDeriving,   // the new field follows from the old one
  kReplacing,  // it reads the old field into a variable
};

template <Is kIs>
struct Account {
  void Add(int amount) {
    if (kIs == Is::kMoving || kIs == Is::kWidening)
      calls += amount;
    else if (kIs == Is::kDeriving)
      calls = 2 * (sum += amount);
    else
      sum += amount, calls += kIs == Is::kOld ? 0 : 1;
  }
  void save(auto& archive, unsigned version) const {
    archive << sum;
    if (version >= 1 || kIs == Is::kSplitBlind) archive << calls;
  }
  void load(auto& archive, unsigned version) {
    archive >> sum;
    if (version >= 1) archive >> calls;
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned version) {
    if (kIs == Is::kSplit || kIs == Is::kSplitBlind)
      return boost::serialization::split_member(archive, *this, version);
    int former = 0;
    archive&(kIs == Is::kReplacing && version == 0 ? former : sum);
    if constexpr (kIs == Is::kSince) archive& Since<2>(calls);
    if (version >= 1) return void(archive & calls);
    if (kIs == Is::kResetting) calls = 0;
    if (kIs == Is::kScaling || (kIs == Is::kScalingOnLoad && Archive::is_loading::value))
      sum *= 100;
    if (kIs == Is::kMoving) calls += std::exchange(sum, 0);
    if (kIs == Is::kWidening && Archive::is_loading::value) calls = sum;
    if (kIs == Is::kDeriving) calls = 2 * sum;
    if (kIs == Is::kReplacing) sum = former;
  }
  int sum = 0;
  int calls = 0;
};

}  // namespace going_back_test

template <going_back_test::Is kIs>
struct boost::serialization::version<going_back_test::Account<kIs>>
    : mpl::int_<kIs != going_back_test::Is::kOld && kIs != going_back_test::Is::kSince> {};

namespace going_back_test {

// It has accounts by value, in containers and behind pointers.
template <Is kIs>
struct Bank {
  static constexpr std::uint32_t kLevel = kIs == Is::kOld ? 1 : 2;
  using Call = int;
  void Apply(int amount) {
    total.Add(amount);
    history.emplace_back().Add(amount);
    last = std::make_shared<Account<kIs>>(total);
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& total& history& last; }
  Account<kIs> total;
  std::vector<Account<kIs>> history;
  std::shared_ptr<Account<kIs>> last;
};
using Old = Typed<Bank<Is::kOld>>;

template <class Logic>
void Add(Typed<Logic>& machine, int amount, std::uint32_t level = 1) {
  machine.BeforeCommand({.levels = {.machine = level}});
  machine.Apply({.levels = {.machine = level}}, paxos::EncodeCall<Logic>(amount));
}

Result<std::string> Save(const paxos::SessionStateMachine& machine) {
  return paxos::ReadAll([&](const auto& sink) { return machine.SaveTo(sink); });
}

// It has added 7 in a cluster that has agreed on the shapes of `Former`.
template <class Logic, class Former = Bank<Is::kOld>>
std::unique_ptr<Typed<Logic>> Upgraded() {
  auto machine = std::make_unique<Typed<Logic>>();
  EXPECT_EQ(machine->CheckShapes(Typed<Former>().Shapes()), Status::Ok());
  machine->UseShapes(Typed<Former>().Shapes());
  Add(*machine, 7);
  return machine;
}

std::string OldSnapshot() { return *Save(*Upgraded<Bank<Is::kOld>>()); }

testing::AssertionResult IsRefused(const Result<std::string>& saved, const std::string& words) {
  const std::string why = saved ? "it is saved" : saved.error().message();
  if (why.find(words) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << why;
}

// ---- added fields

template <class T>
class GoingBackTest : public testing::Test {};
using WaysToAdd =
    testing::Types<Bank<Is::kByVersion>, Bank<Is::kSince>, Bank<Is::kResetting>, Bank<Is::kSplit>>;
TYPED_TEST_SUITE(GoingBackTest, WaysToAdd, );

TYPED_TEST(GoingBackTest, U3_OldAndNewProgramsWriteEqualBytesUntilTheAgreement) {
  const auto machine = Upgraded<TypeParam>();
  EXPECT_EQ(*Save(*machine), OldSnapshot());
  EXPECT_EQ(machine->logic().total.calls, 1);
}

TYPED_TEST(GoingBackTest, U3_AtTheAgreementAllServersGetTheSameState) {
  const auto early = Upgraded<TypeParam>();
  Typed<TypeParam> late;
  const auto second = late.MakeEmpty();
  ASSERT_EQ(second->Restore(OldSnapshot()), Status::Ok());
  second->UseShapes(Old().Shapes());
  late.Swap(*second);
  for (Typed<TypeParam>* machine : {early.get(), &late}) {
    Add(*machine, 1);
    machine->OnNewShapes(machine->Shapes());
    Add(*machine, 2);
    Add(*machine, 3, 2);
    EXPECT_EQ(machine->logic().total.sum, 13);
    EXPECT_EQ(machine->logic().total.calls, 2);
  }
  EXPECT_EQ(*Save(*early), *Save(late));
}

TYPED_TEST(GoingBackTest, U3_AfterTheAgreementASnapshotHasTheNewFields) {
  const auto machine = Upgraded<TypeParam>();
  machine->OnNewShapes(machine->Shapes());
  Add(*machine, 1);
  machine->OnNewShapes(machine->Shapes());
  Typed<TypeParam> restored;
  ASSERT_EQ(restored.Restore(*Save(*machine)), Status::Ok());
  EXPECT_EQ(restored.logic().total.calls, 1);
  EXPECT_EQ(Old().Restore(*Save(*machine)).code(), paxos::ErrorCode::kForeign);
}

// ---- conversions

template <Is kIs>
void ExpectToLoseNothing(const std::string& refusal) {
  const auto machine = Upgraded<Bank<kIs>>();
  const Account<kIs> before = machine->logic().total;
  EXPECT_TRUE(IsRefused(Save(*machine), refusal));
  EXPECT_TRUE(IsRefused(Save(*machine), "once all servers run this version"));
  machine->OnNewShapes(machine->Shapes());
  Typed<Bank<kIs>> restored;
  ASSERT_EQ(restored.Restore(*Save(*machine)), Status::Ok());
  EXPECT_EQ(restored.logic().total.sum, before.sum);
  if (kIs != Is::kScalingOnLoad) {
    EXPECT_EQ(restored.logic().total.calls, before.calls);
  }
}

TEST(ConvertedStateTest, U3_WhatWouldNotComeBackIsSavedOnlyAfterTheAgreement) {
  ExpectToLoseNothing<Is::kScaling>("former class version of going_back_test::Account");
  ExpectToLoseNothing<Is::kScalingOnLoad>("which serialize converts");
  ExpectToLoseNothing<Is::kMoving>("which serialize converts");
}

TEST(ConvertedStateTest, U3_WhatCannotBeWrittenIsSavedOnlyAfterTheAgreement) {
  ExpectToLoseNothing<Is::kReplacing>("cannot write version 0 of going_back_test::Account");
  ExpectToLoseNothing<Is::kSplitBlind>("cannot write version 0");
}

TEST(ConvertedStateTest, U3_ANewFieldThatIsComputedOnLoadingIsNeverDropped) {
  Typed<Bank<Is::kWidening>> machine;
  ASSERT_EQ(machine.Restore(OldSnapshot()), Status::Ok());
  machine.UseShapes(Old().Shapes());
  EXPECT_EQ(*Save(machine), OldSnapshot());
  Add(machine, 3);
  EXPECT_TRUE(IsRefused(Save(machine), "which serialize converts"));
  machine.OnNewShapes(machine.Shapes());
  EXPECT_EQ(machine.logic().total.calls, 10);
}

TEST(ConvertedStateTest, U3_AConversionThatLosesNothingAllowsGoingBack) {
  EXPECT_EQ(*Save(*Upgraded<Bank<Is::kDeriving>>()), OldSnapshot());
}

TEST(ConvertedStateTest, C4_SuchARefusalRaisesNoAlarmInAComparison) {
  const paxos::detail::SavingFor comparison({.is_compared = true});
  EXPECT_EQ(Save(*Upgraded<Bank<Is::kMoving>>()).error().reason(),
            paxos::ErrorReason::kNotComparable);
  EXPECT_EQ(Save(*Upgraded<Bank<Is::kReplacing>>()).error().reason(),
            paxos::ErrorReason::kNotComparable);
}

template <Is kIs>
struct Hashed {
  using Call = int;
  void Apply(int count) {
    for (int key = 0; key < count; ++key) (all[key] = std::make_shared<Account<kIs>>())->Add(key);
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& all; }
  std::unordered_map<int, std::shared_ptr<Account<kIs>>> all;
};

TEST(ConvertedStateTest, U3_AnUnorderedContainerIsNoConversion) {
  Typed<Hashed<Is::kOld>> old;
  const auto saved = Save(*Upgraded<Hashed<Is::kByVersion>, Hashed<Is::kOld>>());
  ASSERT_EQ(old.Restore(*saved), Status::Ok());
  EXPECT_EQ(old.logic().all.at(6)->sum, 6);
}

// ---- what the former program lacks

template <class... Alternatives>
struct Choice {
  using Call = int;
  void Apply(int call) {
    boost::serialization::EmplaceAlternative(value, call == 0 ? sizeof...(Alternatives) - 1 : 0);
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& value; }
  std::variant<Alternatives...> value;
};

TEST(FormerProgramTest, U3_AnAlternativeThatItLacksIsNotSaved) {
  const auto machine = Upgraded<Choice<int, long>, Choice<int>>();
  EXPECT_TRUE(Save(*machine));
  Add(*machine, 0);
  EXPECT_TRUE(IsRefused(Save(*machine), "lacks alternative 2 of std::variant<int, long>"));
}

template <int kProgram>
struct Base {
  virtual ~Base() = default;
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Derived : Base<2> {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Base<2>>(*this);
  }
};
template <class Pointee, class Made>
struct Pointing {
  using Call = int;
  void Apply(int /*call*/) { pointer = std::make_unique<Made>(); }
  void serialize(auto& archive, unsigned /*version*/) { archive& pointer; }
  std::unique_ptr<Pointee> pointer;
};

TEST(FormerProgramTest, U3_AClassThatItDoesNotExportIsNotSaved) {
  const auto machine = Upgraded<Pointing<Base<2>, Derived>, Pointing<Base<1>, Base<1>>>();
  EXPECT_TRUE(IsRefused(Save(*machine), "does not export going_back_test::Derived"));
}

TEST(FormerProgramTest, U3_ItRefusesAClassVersionThatItLacks) {
  Typed<Hashed<Is::kByVersion>> machine;
  Add(machine, 1);
  EXPECT_TRUE(Typed<Hashed<Is::kOld>>()
                  .Restore(*Save(machine))
                  .message()
                  .starts_with("it has version 1 of going_back_test::Account"));
}

// ---- a log without shapes

TEST(LogWithoutShapesTest, U3_ASnapshotHasTheLogsLevelIfNoClassHasAVersion) {
  Typed<Bank<Is::kSince>> machine;
  Add(machine, 7);
  EXPECT_EQ(*Save(machine), OldSnapshot());
}

TEST(LogWithoutShapesTest, C4_ARestoredMachineSavesWhatItHasLoaded) {
  Typed<Bank<Is::kSince>> machine;
  ASSERT_EQ(machine.Restore(OldSnapshot()), Status::Ok());
  EXPECT_EQ(*Save(machine), OldSnapshot());
}

TEST(LogWithoutShapesTest, U3_ClassVersionsAreSavedAtTheProgramsLevelAndNeverDropped) {
  Typed<Bank<Is::kByVersion>> machine;
  ASSERT_EQ(machine.Restore(OldSnapshot()), Status::Ok());
  Add(machine, 1);
  EXPECT_NE(Old().Restore(*Save(machine)).message().find("machine level 2"), std::string::npos);
  machine.OnNewShapes(machine.Shapes());
  EXPECT_EQ(machine.logic().total.calls, 1);
}

TEST(LogWithoutShapesTest, U3_AFieldBeginsAtTheFirstAgreementOrWithItsLevel) {
  Typed<Bank<Is::kSince>> agreeing;
  Add(agreeing, 7);
  agreeing.OnNewShapes(agreeing.Shapes());
  Add(agreeing, 1);
  Add(agreeing, 1, 2);
  EXPECT_EQ(agreeing.logic().total.calls, 2);

  Typed<Bank<Is::kSince>> rising;
  Add(rising, 7);
  Add(rising, 1, 2);
  rising.OnNewShapes(rising.Shapes());
  EXPECT_EQ(rising.logic().total.calls, 1);
}

TEST(LogWithoutShapesTest, U3_AFieldOfALevelThatTheProgramLacksIsNotDropped) {
  Typed<Hashed<Is::kSince>> machine;
  Add(machine, 1);
  EXPECT_TRUE(IsRefused(Save(machine), "Give the state machine a kLevel of 2"));
}

}  // namespace going_back_test

BOOST_CLASS_EXPORT(going_back_test::Derived)
