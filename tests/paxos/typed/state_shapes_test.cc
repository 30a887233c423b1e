// Which changes of a state's types are refused, and which are harmless.
#include <gtest/gtest.h>

#include <boost/serialization/binary_object.hpp>
#include <boost/serialization/export.hpp>

#include "paxos/typed/machine.h"

namespace state_shapes_test {

using paxos::Since;
using paxos::Status;
using std::variant;
using std::vector;

template <class Value, std::uint32_t kMachineLevel = 1>
struct Holder {
  static constexpr std::uint32_t kLevel = kMachineLevel;
  using Call = int;
  void Apply(int /*call*/) {}
  void serialize(auto& archive, unsigned /*version*/) { archive& value; }
  Value value{};
};

// What a program with a state of `New` says to the shapes of one with a state of `Old`.
template <class Old, class New, std::uint32_t kNewLevel = 1>
Status Change() {
  return paxos::Typed<Holder<New, kNewLevel>>().CheckShapes(paxos::Typed<Holder<Old>>().Shapes());
}

testing::AssertionResult IsRefused(const Status& checked, const std::string& words) {
  if (checked.code() == paxos::ErrorCode::kForeign &&
      checked.message().find(words) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << (checked.ok() ? "it is accepted" : checked.message());
}

template <class Amount>
struct Account {
  void serialize(auto& archive, unsigned /*version*/) { archive& owner& amount; }
  std::string owner;
  Amount amount{};
};
using Plain = Account<int>;

struct Renamed {
  std::string holder;
  std::int32_t sum = 5;
  friend PAXOS_SERIALIZE(Renamed, holder, sum);
};

enum class Added : std::uint8_t {
  kBare,
  kByVersion,
  kWithoutIf,
  kSince,
  kInLoadOnly,
  kAndConverted,
  kAndNoLongerRead
};

template <Added kHow>
struct Grown {
  template <class Archive>
  void serialize(Archive& archive, unsigned version) {
    if (kHow == Added::kAndNoLongerRead && version == 0) throw std::runtime_error("too old");
    archive& owner;
    if (kHow == Added::kAndConverted && version == 0) {
      std::unique_ptr<Plain> unused;
      int former = 0;
      archive& former;
      amount = former + unused->amount;  // only a load may come here, and none does
      return;
    }
    archive& amount;
    if constexpr (kHow == Added::kSince) {
      archive& Since<2>(limit);
    } else if (version >= 1 || kHow == Added::kBare || kHow == Added::kWithoutIf ||
               (kHow == Added::kInLoadOnly && Archive::is_saving::value)) {
      archive& limit;
    }
  }
  std::string owner;
  int amount = 0;
  long limit = 0;
};

template <class Amount>
struct Split {
  void save(auto& archive, unsigned /*version*/) const { archive << owner << amount; }
  void load(auto& archive, unsigned /*version*/) { archive >> owner >> amount; }
  BOOST_SERIALIZATION_SPLIT_MEMBER()
  std::string owner;
  Amount amount{};
};

// Its default state is only fit for being loaded into.
struct NeverEmpty {
  void save(auto& archive, unsigned /*version*/) const { archive << text->substr(1); }
  void load(auto& archive, unsigned /*version*/) {
    text = std::make_unique<std::string>();
    archive >> *text;
  }
  BOOST_SERIALIZATION_SPLIT_MEMBER()
  std::unique_ptr<std::string> text;
};

template <int kProgram>
struct Event {
  virtual ~Event() = default;
  virtual void Happen() = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& time; }
  std::conditional_t<kProgram == 3, double, long> time{};
};
template <int kProgram, class Amount>
struct Payment : Event<kProgram> {
  void Happen() override {}
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Event<kProgram>>(*this) & amount;
  }
  Amount amount{};
};
using OldPayment = Payment<0, int>;
using ChangedPayment = Payment<1, float>;
using SamePayment = Payment<2, int>;
using FurtherPayment = Payment<2, std::string>;
using PaymentOfChangedBase = Payment<3, int>;

}  // namespace state_shapes_test

template <state_shapes_test::Added kHow>
struct boost::serialization::version<state_shapes_test::Grown<kHow>>
    : mpl::int_<kHow != state_shapes_test::Added::kBare &&
                kHow != state_shapes_test::Added::kSince> {};

// Boost lets several classes have one key, as long as nobody loads by it.
BOOST_CLASS_EXPORT_GUID(state_shapes_test::OldPayment, "payment")
BOOST_CLASS_EXPORT_GUID(state_shapes_test::ChangedPayment, "payment")
BOOST_CLASS_EXPORT_GUID(state_shapes_test::SamePayment, "payment")
BOOST_CLASS_EXPORT_GUID(state_shapes_test::FurtherPayment, "a further payment")
BOOST_CLASS_EXPORT_GUID(state_shapes_test::PaymentOfChangedBase, "payment")

namespace state_shapes_test {

// ---- refused

TEST(StateShapesTest, U3_ARefusalNamesTheTypeTheChangeAndTheWayOn) {
  const Status checked = Change<Plain, Account<float>>();
  EXPECT_TRUE(IsRefused(checked, "field 2 of Account<int>"));
  EXPECT_TRUE(IsRefused(checked, "int32 in the cluster, and float32 in this program"));
  EXPECT_TRUE(IsRefused(checked, "Keep the old fields as they are"));
}

template <class T>
using Nested =
    std::map<int, std::optional<variant<int, vector<std::array<std::shared_ptr<T>, 2>>>>>;

TEST(StateShapesTest, U3_AChangeInsideWhatIsEmptyIsRefused) {
  EXPECT_TRUE(IsRefused(Change<Nested<Plain>, Nested<Account<float>>>(), "field 2 of Account"));
}

TEST(StateShapesTest, U3_AFieldThatTheOlderVersionWouldReadIsRefused) {
  EXPECT_TRUE(IsRefused(Change<Plain, Grown<Added::kBare>>(), "number of fields"));
  EXPECT_TRUE(IsRefused(Change<Plain, Grown<Added::kWithoutIf>>(), "number of fields"));
}

TEST(StateShapesTest, U3_AFieldOfALevelThatTheProgramLacksIsRefused) {
  EXPECT_TRUE(IsRefused(Change<Plain, Grown<Added::kSince>>(), "a kLevel of 2"));
}

TEST(StateShapesTest, U3_AReorderedVariantIsRefused) {
  EXPECT_TRUE(IsRefused(Change<variant<Plain, Renamed>, variant<Renamed, Plain>>(), "position of"));
}

TEST(StateShapesTest, U3_AContainerOrAUnitWithOtherBytesOrAnotherMeaningIsRefused) {
  EXPECT_TRUE(IsRefused(Change<vector<int>, std::deque<int>>(), "vector<int32>"));
  EXPECT_TRUE(IsRefused(Change<std::map<int, int>, std::unordered_map<int, int>>(), "hashed map"));
  EXPECT_TRUE(IsRefused(Change<std::chrono::seconds, std::chrono::milliseconds>(), "1/1000 s"));
}

TEST(StateShapesTest, U3_OneTypeInPlaceOfTwoIsRefusedAndTwoInPlaceOfOne) {
  using One = std::pair<Plain, Plain>;
  using Two = std::pair<Plain, Renamed>;
  EXPECT_TRUE(IsRefused(Change<One, Two>(), "the one type Account<int>"));
  EXPECT_TRUE(IsRefused(Change<Two, One>(), "and only Account<int>"));
}

TEST(StateShapesTest, U3_AChangeOfASplitClassIsRefused) {
  EXPECT_TRUE(IsRefused(Change<Split<int>, Split<float>>(), "field 2 of Split<int>"));
}

template <int kProgram>
using Events = vector<std::unique_ptr<Event<kProgram>>>;

TEST(StateShapesTest, U3_AChangeOfAnExportedClassOrOfItsAbstractBaseIsRefused) {
  EXPECT_TRUE(IsRefused(Change<Events<0>, Events<1>>(), "field 2 of Payment"));
  EXPECT_TRUE(IsRefused(Change<Events<0>, Events<3>>(), "field 1 of Event"));
}

// ---- harmless

TEST(StateShapesTest, U3_OtherNamesAndTypesWithTheSameBytesAreAccepted) {
  EXPECT_EQ((Change<vector<Plain>, std::deque<Renamed>>()), Status::Ok());
  EXPECT_EQ((Change<std::pair<long, int>, std::tuple<long long, int>>()), Status::Ok());
  EXPECT_EQ((Change<Plain, Split<int>>()), Status::Ok());
}

TEST(StateShapesTest, U3_EachWayToAddAFieldIsAccepted) {
  EXPECT_EQ((Change<vector<Plain>, vector<Grown<Added::kByVersion>>>()), Status::Ok());
  EXPECT_EQ((Change<vector<Plain>, vector<Grown<Added::kSince>>, 2>()), Status::Ok());
  EXPECT_EQ((Change<Plain, Grown<Added::kInLoadOnly>>()), Status::Ok());
  EXPECT_EQ((Change<Plain, Grown<Added::kAndConverted>>()), Status::Ok());
  EXPECT_EQ((Change<Plain, Grown<Added::kAndNoLongerRead>>()), Status::Ok());
}

TEST(StateShapesTest, U3_AFurtherAlternativeOrExportedClassIsAccepted) {
  EXPECT_EQ((Change<variant<Plain>, variant<Plain, Renamed>>()), Status::Ok());
  EXPECT_EQ((Change<Events<0>, Events<2>>()), Status::Ok());
}

template <int kDefault>
struct DependsOnValues {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& has_note;
    if (has_note) archive& note;
    std::size_t count = all.size();
    archive& count;
    all.resize(count);
    for (int& each : all) archive& each;
  }
  bool has_note = kDefault > 0;
  std::string note;
  vector<int> all = vector<int>(kDefault);
};

TEST(StateShapesTest, U3_OtherDefaultValuesAreAccepted) {
  EXPECT_EQ((Change<DependsOnValues<0>, DependsOnValues<2>>()), Status::Ok());
}

// ---- unseen

TEST(StateShapesTest, U3_NoSaveIsCalledForAnObjectThatNoStateHas) {
  EXPECT_EQ((Change<vector<Plain>, vector<NeverEmpty>>()), Status::Ok());
}

struct NamesAGlobal {
  void serialize(auto& archive, unsigned /*version*/) { archive& global; }
  static inline DependsOnValues<1> global;
};

TEST(StateShapesTest, U3_FindingAShapeChangesNoObjectOfTheProgram) {
  EXPECT_NE(paxos::Typed<Holder<NamesAGlobal>>().Shapes(), "");
  EXPECT_TRUE(NamesAGlobal::global.has_note);
}

template <class First, class Last>
struct WritesBytes {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& first& boost::serialization::make_binary_object(&first, 1) & last;
  }
  First first{};
  Last last{};
};

TEST(StateShapesTest, U3_OnlyTheFieldsBeforeRawBytesAreCompared) {
  EXPECT_EQ((Change<WritesBytes<int, int>, WritesBytes<int, long>>()), Status::Ok());
  EXPECT_TRUE(IsRefused(Change<WritesBytes<int, int>, WritesBytes<long, int>>(), "field 1"));
}

// ---- the same everywhere

enum class Colour : std::uint64_t { kRed };
enum Unscoped { kFirst };

struct Tree {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& children& parent& letters& wide& colour& unscoped& pairs& time& grown& events;
  }
  std::multimap<std::string, std::shared_ptr<Tree>> children;
  Tree* parent = nullptr;
  char letters[2] = {};
  variant<std::monostate, wchar_t, long double> wide;
  Colour colour{};
  Unscoped unscoped{};
  vector<std::pair<bool, float>> pairs;
  std::optional<std::chrono::sys_seconds> time;
  std::pair<Grown<Added::kByVersion>, Grown<Added::kSince>> grown;
  Events<0> events;
};

// These words stand in logs. The test runs with each compiler, and on each processor.
TEST(StateShapesTest, U3_TheShapeOfAStateIsTheSameInEveryBuild) {
  const auto shapes = paxos::detail::DecodeShapes(paxos::Typed<Holder<Tree, 2>>().Shapes());
  std::string text = "\n";
  for (const paxos::detail::TypeShape& type : shapes->types) {
    if (type.kind == paxos::detail::ShapeKind::kPointer && type.form.starts_with("export"))
      text += type.form + "\n";
    for (const auto& fields : type.versions) {
      text += type.name + "\n";
      for (const auto field : fields) {
        const std::string& form = shapes->types[field].form;
        const bool has_both = !form.empty() && !shapes->types[field].name.empty();
        text += "  " + NameOfShape(*shapes, field) + (has_both ? ": " + form : "") + "\n";
      }
    }
  }
  EXPECT_EQ(text, R"(
Holder<Tree,2u>
  Tree
Tree
  multimap<tuple<string,shared_ptr<Tree>>>
  plain pointer<Tree>
  plain array<char,2>
  variant<nothing,wchar_t,float128>
  Colour: enum of 64 bits
  Unscoped: int32
  vector<plain pair<bool,float32>>
  optional<time<duration of 1/1 s<int64>>>
  tuple<Grown<(Added)1>,Grown<(Added)3>>
  sequence<unique_ptr<Event<0>>>
Grown<(Added)1>
  string
  int32
Grown<(Added)1>
  string
  int32
  int64
Grown<(Added)3>
  string
  int32
  Since<int64,2>
Payment<0,int>
  Event<0>
  int32
Event<0>
  int64
export payment
)");
}

}  // namespace state_shapes_test
