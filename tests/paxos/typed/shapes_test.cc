#include <gtest/gtest.h>

#include <deque>
#include <list>
#include <map>
#include <set>

#include "paxos/session/kept_events.h"
#include "paxos/typed/machine.h"

namespace shapes_test {

using namespace paxos;

// Replies with `Reply{}`, and counts the calls that it has applied.
template <class Calls, class Reply = int, std::uint32_t kMachineLevel = 1>
struct Program {
  static constexpr std::uint32_t kLevel = kMachineLevel;
  using Call = Calls;
  Reply Apply(const auto& /*call*/) {
    ++applied;
    return {};
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& applied; }
  int applied = 0;
};

template <class... Fields>
struct Holds {
  std::tuple<Fields...> fields{};
  void serialize(auto& archive, unsigned /*version*/) {
    std::apply([&](auto&... field) { (static_cast<void>(archive & field), ...); }, fields);
  }
};
struct Deposit : Holds<long> {};
struct Withdraw : Holds<long> {};
struct Bonus : Holds<long> {};

struct Add {
  int amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
struct AddTimes {
  int amount = 0;
  int times = 1;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount& Since<2>(times); }
};
struct AddVersioned {
  int amount = 0;
  int times = 1;
  void serialize(auto& archive, unsigned version) {
    archive& amount;
    if (version >= 1) archive& times;
  }
};

}  // namespace shapes_test

BOOST_CLASS_VERSION(shapes_test::AddVersioned, 1)

namespace shapes_test {

template <class Old, class New>
std::string Refusal() {
  return Typed<New>().CheckShapes(Typed<Old>().Shapes()).message();
}
template <class OldCalls, class NewCalls>
std::string RefusalOfCalls() {
  return Refusal<Program<OldCalls>, Program<NewCalls, int, 2>>();
}
bool Says(const std::string& message, const char* words) {
  return message.find(words) != std::string::npos;
}

// The new program, in a cluster whose other members run the old one.
template <class Old, class New>
Typed<New> Upgraded() {
  Typed<New> machine;
  EXPECT_EQ(machine.CheckShapes(Typed<Old>().Shapes()), Status::Ok());
  machine.UseShapes(Typed<Old>().Shapes());
  return machine;
}
std::string ReplyOf(ServiceMachine&& machine, const std::string& call, std::uint32_t level = 2) {
  return machine.Apply({.levels = {.machine = level}}, call).reply.value_or("waits");
}
const std::string kRefused(1, detail::kNotUnderstood);

TEST(ShapesTest, U3_AReorderedVariantIsRefused) {
  EXPECT_EQ(
      (RefusalOfCalls<std::variant<Withdraw, Deposit>, std::variant<Deposit, Withdraw>>()),
      "this program would misread the cluster's data: the position of Withdraw in the variant "
      "of calls is 1 in the cluster, and 2 in this program. Keep each type at its position, and "
      "add new types at the end. The former version can still run");
}

TEST(ShapesTest, U3_AKindThatIsInsertedOrRemovedIsRefused) {
  EXPECT_NE((RefusalOfCalls<Deposit, std::variant<Bonus, Deposit>>()), "");
  EXPECT_TRUE(
      Says(RefusalOfCalls<std::variant<Deposit, Bonus>, Deposit>(), "lacks the call Bonus"));
  EXPECT_TRUE(Says(RefusalOfCalls<Holds<std::variant<int, Bonus>>, Holds<std::variant<int>>>(),
                   "lacks Bonus"));
}

TEST(ShapesTest, U3_AChangedFieldIsRefused) {
  EXPECT_TRUE(Says(RefusalOfCalls<Add, Deposit>(),
                   "field 1 of Add, in the call Add, is int32 in the cluster, and int64 in this "
                   "program. Keep the old fields as they are. Add a field as `quorate::Since<2>"));
  EXPECT_TRUE(Says(RefusalOfCalls<Add, Holds<int, int>>(), "the number of fields of Add"));
  EXPECT_NE((RefusalOfCalls<std::chrono::seconds, std::chrono::milliseconds>()), "");
  EXPECT_NE((RefusalOfCalls<std::vector<int>, std::set<int>>()), "");
  EXPECT_NE((RefusalOfCalls<std::array<int, 2>, std::array<int, 3>>()), "");
  EXPECT_NE((RefusalOfCalls<Holds<Deposit, Bonus>, Holds<Bonus, Deposit>>()), "");
  EXPECT_TRUE(Says(Refusal<Program<Add, int>, Program<Add, long>>(), "the reply to the call Add"));
}

TEST(ShapesTest, U3_ALowerClassVersionIsRefused) {
  EXPECT_TRUE(Says(Refusal<Program<AddTimes, int, 2>, Program<Add>>(), "class version"));
}

TEST(ShapesTest, RenamesAppendedKindsAndNewVersionsAreHarmless) {
  EXPECT_EQ((RefusalOfCalls<Deposit, std::variant<Bonus, Withdraw>>()), "");
  EXPECT_EQ((RefusalOfCalls<Add, AddTimes>()), "");
  EXPECT_EQ((RefusalOfCalls<std::vector<long>, std::list<long long>>()), "");
  EXPECT_EQ((Refusal<Program<AddVersioned, int, 2>, Program<AddTimes, int, 2>>()), "");
}

struct Tree {
  std::vector<Tree> children;
  void serialize(auto& archive, unsigned /*version*/) { archive& children; }
};
struct Forest {
  std::deque<Forest> trees;
  void serialize(auto& archive, unsigned /*version*/) { archive& trees; }
};

TEST(ShapesTest, ATypeMayContainItself) {
  EXPECT_EQ((RefusalOfCalls<Tree, Forest>()), "");
  EXPECT_NE((RefusalOfCalls<Tree, Holds<std::vector<Add>>>()), "");
}

TEST(ShapesTest, U3_ANewKindIsRefusedLikeByTheOldProgramUntilItIsAgreed) {
  using Old = Program<Deposit>;
  using New = Program<std::variant<Deposit, Bonus>>;
  const std::string bonus = EncodeCall<New>(Bonus{});
  Typed<New> machine = Upgraded<Old, New>();
  EXPECT_EQ(machine.Apply({}, bonus).reply, ReplyOf(Typed<Old>(), bonus));
  EXPECT_EQ(machine.logic().applied, 0);
  machine.Apply({}, EncodeCall<New>(Deposit{}));
  machine.OnNewShapes(machine.Shapes());
  machine.Apply({}, bonus);
  EXPECT_EQ(machine.logic().applied, 2);
}

TEST(ShapesTest, ALogWithoutShapesAdmitsEveryKind) {
  using New = Program<std::variant<Deposit, Bonus>>;
  Typed<New> machine = Upgraded<Program<Deposit>, New>();
  EXPECT_EQ(machine.CheckShapes(""), Status::Ok());
  machine.UseShapes("");
  EXPECT_NE(machine.Apply({}, EncodeCall<New>(Bonus{})).reply, kRefused);
}

TEST(ShapesTest, U3_ANestedAlternativeIsRefusedOnlyWhereTheOldProgramLacksIt) {
  using Two = std::variant<int, Deposit>;
  using Three = std::variant<int, Deposit, Bonus>;
  using Old = Program<Holds<std::map<int, Two>, Three>>;
  using New = Program<Holds<std::map<int, Three>, Three>>;
  const auto reply = [](const Three& first, const Three& second) {
    const New::Call call{{{{1, 5}, {2, first}}, second}};
    return ReplyOf(Upgraded<Old, New>(), EncodeCall<New>(call));
  };
  EXPECT_EQ(reply(Bonus{}, 0), kRefused);
  EXPECT_NE(reply(Deposit{}, Bonus{}), kRefused);
}

TEST(ShapesTest, U3_ANewFieldWithoutANewLevelIsHeldBackUntilItIsAgreed) {
  using Old = Program<Add, Add, 2>;
  using New = Program<AddTimes, AddVersioned, 2>;
  for (const AddTimes call : {AddTimes{5}, AddTimes{5, 2}}) {
    const std::string bytes = EncodeCall<New>(call);
    EXPECT_EQ(ReplyOf(Upgraded<Old, New>(), bytes), ReplyOf(Typed<Old>(), bytes));
    EXPECT_EQ(ReplyOf(Upgraded<New, New>(), bytes), std::string("\0\1\0\2", 4));
  }
}

template <class Reply>
struct Waiting : Program<int, int, 2> {
  using Question = int;
  static MayWait<Reply> Apply(int /*call*/) { return kWaits; }
  static Reply Answer(int /*question*/) { return {}; }
  static void OnCancel(const CallKey& /*call*/, Context& context) { context.Reply<Reply>({}, {}); }
  static void OnSessionsEnd(const std::vector<SessionId>& /*ended*/, Context& /*context*/) {}
};

TEST(ShapesTest, U3_LateRepliesAndAnswersKeepToTheAgreedShapes) {
  Typed<Waiting<Add>> older;
  auto newer = Upgraded<Waiting<Add>, Waiting<AddTimes>>();
  const CallContext where{.levels = {.machine = 2}};
  EXPECT_EQ(newer.OnCancel(where, 1), older.OnCancel(where, 1));
  const std::string question = EncodeQuestion<Waiting<Add>>(0);
  EXPECT_EQ(newer.Answer(question), older.Answer(question));
}

template <class Event>
struct Emitting : Program<int, int, 3> {
  using Emitted = Event;
  static void Apply(int /*call*/, Context& context) { context.Emit("event", Event{}); }
};
template <class Event>
EmittedEvent EventOf(Typed<Emitting<Event>> machine) {
  machine.Apply({.levels = {.machine = 3}}, EncodeCall<Emitting<Event>>(0));
  std::vector<EmittedEvent> events;
  machine.TakeEvents(events);
  return events.at(0);
}

TEST(ShapesTest, U3_EventsKeepToTheAgreedShapes) {
  EXPECT_TRUE(Says(Refusal<Emitting<Add>, Emitting<Deposit>>(), "in the event Add"));
  EXPECT_EQ(EventOf(Upgraded<Emitting<Add>, Emitting<AddTimes>>()).data, EncodeValue(Add{}));
}

TEST(ShapesTest, U3_AnEventIsKeptWithItsOlderDataOnceTheLogHasShapes) {
  EXPECT_TRUE(EventOf(Typed<Emitting<AddTimes>>()).older_data.empty());
  EmittedEvent event = EventOf(Upgraded<Emitting<AddTimes>, Emitting<AddTimes>>());
  EXPECT_EQ(event.DataAt(1), EncodeValue(Add{}));
  EXPECT_EQ(event.DataAt(2), EncodeValue(AddTimes{}));

  detail::KeptEvents kept;
  event.position.index = CommandIndex{7};
  kept.Keep(event, {.count = 1, .bytes = 100});
  std::string saved;
  kept.Save(saved);
  using namespace std::string_literals;
  EXPECT_EQ(saved, "\0\0\1\x11\7\0\5event\3\1\0\2\1\1\2\0\0"s);
  BinaryReader reader(saved);
  EXPECT_EQ(detail::KeptEvents().LoadAs<EmittedEvent>(reader), nullptr);
}

template <bool kFirstIsDefault>
struct Either {
  bool is_first = kFirstIsDefault;
  std::variant<int> first;
  std::variant<int, Deposit> second;
  void serialize(auto& archive, unsigned /*version*/) {
    archive& is_first;
    is_first ? archive& second : archive& first;
  }
};

TEST(ShapesTest, FieldsThatDependOnValuesCauseNoFalseRefusal) {
  using Old = Program<Either<false>, Either<false>>;
  using New = Program<std::variant<Either<true>, Bonus>, Either<true>>;
  const std::string call = EncodeCall<New>(Either<true>{.first = 0, .second = Deposit{}});
  EXPECT_NE(ReplyOf(Upgraded<Old, New>(), call), kRefused);
}

struct Validated {
  int amount = 1;
  int more = 0;
  void serialize(auto& archive, unsigned /*version*/) {
    archive& amount;
    if (amount == 0) throw std::invalid_argument("no amount");
    archive& more;
  }
};

TEST(ShapesTest, ASerializeThatThrowsAtZeroIsComparedUpToThere) {
  EXPECT_EQ((RefusalOfCalls<Holds<int, int>, Validated>()), "");
  EXPECT_NE((RefusalOfCalls<Holds<long, int>, Validated>()), "");
}

TEST(ShapesTest, SinceHasTheBytesOfAClassVersion) {
  EXPECT_EQ(EncodeValue(AddTimes{3, 4}), EncodeValue(AddVersioned{3, 4}));
  EXPECT_EQ(DecodeValue<AddTimes>(EncodeValue(Add{3}))->times, 1);
  EXPECT_EQ(DecodeValue<AddTimes>(EncodeValue(AddTimes{3, 4}))->times, 4);
  EXPECT_FALSE(DecodeValue<AddTimes>(std::string("\2\6\2")));
  EXPECT_EQ(EncodeCall<Program<AddTimes>>(AddTimes{3}), EncodeCall<Program<Add>>(Add{3}));
  using New = Program<AddTimes, AddTimes, 2>;
  EXPECT_EQ(ReplyOf(Typed<New>(), EncodeCall<New>(AddTimes{3, 4}), 1), kRefused);
  EXPECT_TRUE(DecodeReply<Add>(ReplyOf(Typed<New>(), EncodeCall<New>(AddTimes{3}), 1)));
}

struct Retiring : Holds<long> {
  static constexpr bool kIsRetired = true;
};
struct Gone : Holds<> {
  static constexpr bool kIsRetired = true;
};
struct WithoutBonus {
  using Call = std::variant<Gone, Deposit>;
  static int Apply(const Deposit& /*call*/) { return 0; }
  void serialize(auto& archive, unsigned /*version*/) { archive& applied; }
  int applied = 0;
};

TEST(ShapesTest, U3_ARetiredCallIsAppliedUntilAllMembersHaveRetiredIt) {
  using Old = Program<std::variant<Bonus, Deposit>>;
  using New = Program<std::variant<Retiring, Deposit>>;
  const std::string bonus = EncodeCall<Old>(Bonus{});
  EXPECT_NE(ReplyOf(Upgraded<Old, New>(), bonus), kRefused);
  EXPECT_EQ(ReplyOf(Upgraded<New, New>(), bonus), kRefused);
  EXPECT_EQ(ReplyOf(Upgraded<New, WithoutBonus>(), bonus), kRefused);
  EXPECT_TRUE(Says(Refusal<Old, WithoutBonus>(), "retired call for one upgrade"));
  EXPECT_EQ(Typed<WithoutBonus>().CanRead(1, bonus), std::nullopt);
}

TEST(ShapesTest, NamesLoseWhatACompilerMaySpellInItsOwnWay) {
  EXPECT_EQ(detail::UnqualifiedName("a::(anonymous namespace)::Put<b::Key, c::D<int> >"),
            "Put<Key,D<int>>");
  EXPECT_EQ(
      detail::UnqualifiedName("f[abi:cxx11](std::pair<int, a::B>)::$_0::operator()() const::Put"),
      "Put");
  EXPECT_EQ(detail::UnqualifiedName("Outer<a::B>::Inner[abi:v2]"), "Inner");
  EXPECT_EQ(detail::UnqualifiedName("Outer::{unnamed type#1}"), "");
}

enum class Colour : std::uint8_t {};

// They are stored, and members compare them: g++ and clang++ must both give these bytes.
TEST(ShapesTest, U3_TheBytesOfShapesStay) {
  using Calls = std::variant<AddTimes, Tree, Holds<Colour, SessionId>,
                             std::map<std::string, std::optional<double>>,
                             std::array<std::chrono::milliseconds, 2>>;
  std::string hex;
  for (const char byte :
       detail::EncodeShapes(detail::BuildKinds<Program<Calls, bool, 2>>().shapes()))
    hex += {"0123456789abcdef"[(byte >> 4) & 15], "0123456789abcdef"[byte & 15]};
  EXPECT_EQ(hex,
            "01020f05000841646454696d657300000201010201010005696e743332000000000004626f6f6c00000000"
            "050004547265650000010104010873657175656e6365000001030005002f486f6c64733c436f6c6f75722c"
            "5374726f6e6749643c53657373696f6e5461672c756e7369676e65646c6f6e673e3e000001020607000575"
            "696e743806436f6c6f7572000000000675696e743634215374726f6e6749643c53657373696f6e5461672c"
            "756e7369676e65646c6f6e673e00000001036d6170000001090003000000020a0b000006737472696e6700"
            "00000001086f7074696f6e616c0000010c000007666c6f617436340000000002000002010e000011696e74"
            "3634206f6620312f3130303020730000000005000201000302010005020100080201000d020100000000");
}

TEST(ShapesTest, DamagedShapesAreRefusedOrCanBeCompared) {
  const Typed<Program<std::variant<Tree, AddTimes, std::pair<int, Deposit>>, int, 2>> machine;
  const std::string whole = machine.Shapes();
  EXPECT_TRUE(Says(machine.CheckShapes("\2" + whole.substr(1)).message(), "newer release"));
  EXPECT_FALSE(detail::DecodeShapes(whole + std::string(detail::kShapesBytesMax, '\0')));
  for (std::size_t at = 1; at < whole.size(); ++at) {
    EXPECT_EQ(machine.CheckShapes(whole.substr(0, at)).code(), ErrorCode::kForeign);
    for (const int byte : {0, 1, 2, 5, 100}) {
      std::string damaged = whole;
      damaged[at] = static_cast<char>(byte);
      const Status checked = machine.CheckShapes(damaged);
      EXPECT_TRUE(checked.ok() || checked.code() == ErrorCode::kForeign);
    }
  }
}

}  // namespace shapes_test
