#include "paxos/typed/machine.h"

#include <gtest/gtest.h>

#include "paxos/session/table.h"

namespace typed_machine_test {

// Two programs of one service. The second adds a field to a call, a reply and the state, and a
// call.
namespace first {

struct Add {
  int amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
struct Sum {
  int sum = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& sum; }
};
struct Counter {
  using Call = Add;
  Sum Apply(const Add& add) { return {sum += add.amount}; }
  void serialize(auto& archive, unsigned /*version*/) { archive& sum& last; }
  int sum = 0;
  std::optional<std::variant<int, std::string>> last = "none";
};

}  // namespace first
namespace second {

struct Add {
  int amount = 0;
  int times = 1;
  void serialize(auto& archive, unsigned version) {
    archive& amount;
    if (version >= 1) archive& times;
  }
};
struct Sum {
  int sum = 0;
  int calls = 0;
  void serialize(auto& archive, unsigned version) {
    archive& sum;
    if (version >= 1) archive& calls;
  }
};
struct Reset {
  static constexpr std::uint32_t kLevel = 2;
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Counter {
  static constexpr std::uint32_t kLevel = 2;
  using Call = std::variant<Add, Reset>;
  Sum Apply(const Add& add) { return {sum += add.amount * add.times, ++calls}; }
  void Apply(const Reset& /*reset*/) { sum = 0; }
  void serialize(auto& archive, unsigned version) {
    archive& sum& last;
    if (version >= 1) archive& calls;
  }
  int sum = 0;
  std::optional<std::variant<int, std::string>> last;
  int calls = 0;
};

}  // namespace second
}  // namespace typed_machine_test

BOOST_CLASS_VERSION(typed_machine_test::second::Add, 1)
BOOST_CLASS_VERSION(typed_machine_test::second::Sum, 1)
BOOST_CLASS_VERSION(typed_machine_test::second::Counter, 1)

namespace typed_machine_test {

using namespace paxos;

std::string ReplyOf(ServiceMachine& machine, std::uint32_t level, const std::string& call) {
  return machine.Apply({.levels = {.machine = level}}, call).reply.value_or("waits");
}

TEST(TypedMachineTest, U1_OldAndNewProgramsReplyAlikeUntilTheLevelIsRaised) {
  Typed<first::Counter> older;
  Typed<second::Counter> newer;
  for (const std::string& call :
       {EncodeCall<first::Counter>(first::Add{5}), EncodeCall<second::Counter>(second::Add{1, 2}),
        EncodeCall<second::Counter>(second::Reset{}), std::string("\xff\xff"), std::string()})
    EXPECT_EQ(ReplyOf(older, 1, call), ReplyOf(newer, 1, call));
  EXPECT_EQ(newer.logic().sum, 5);

  const auto sum =
      DecodeReply<second::Sum>(ReplyOf(newer, 2, EncodeCall<second::Counter>(second::Add{1, 2})));
  EXPECT_EQ(std::pair(sum->sum, sum->calls), std::pair(7, 2));
  EXPECT_TRUE(
      DecodeReply<std::monostate>(ReplyOf(newer, 2, EncodeCall<second::Counter>(second::Reset{}))));
  EXPECT_EQ(newer.logic().sum, 0);
}

TEST(TypedMachineTest, ACallThatCannotBeReadHasNoEffectAndSaysWhy) {
  Typed<first::Counter> machine;
  const Status error = DecodeReply<first::Sum>(ReplyOf(machine, 1, "nonsense")).error();
  EXPECT_FALSE(error.MayHaveTakenEffect());
  EXPECT_NE(error.message().find("upgrade all servers"), std::string::npos);
}

TEST(TypedMachineTest, ANewVersionOfAClassReadsOldSnapshots) {
  Typed<first::Counter> older;
  ReplyOf(older, 1, EncodeCall<first::Counter>(first::Add{5}));
  Typed<second::Counter> newer;
  ASSERT_EQ(newer.Restore(older.Snapshot()), Status::Ok());
  EXPECT_EQ(newer.logic().sum, 5);
  EXPECT_EQ(newer.logic().last, older.logic().last);
}

TEST(TypedMachineTest, AnOldProgramRefusesANewSnapshotAndKeepsItsState) {
  Typed<first::Counter> older;
  ReplyOf(older, 1, EncodeCall<first::Counter>(first::Add{5}));
  EXPECT_EQ(
      older.Restore(Typed<second::Counter>().Snapshot()).message(),
      "it was written by a program of machine level 2, and this one has level 1: upgrade this "
      "server");
  EXPECT_EQ(older.logic().sum, 5);
}

Status RestoreWrittenBy(const detail::StateWriter& writer, const std::string& more = {}) {
  Typed<first::Counter> machine;
  const std::string own = machine.Snapshot();
  StateSource rest(own);
  static_cast<void>(rest.ReadRecord());
  const auto head = ReadAll([&](const auto& sink) { return WriteRecord(sink, Encode(writer)); });
  return machine.Restore(*head + *rest.ReadRest() + more);
}

TEST(TypedMachineTest, RefusesWhatBoostWouldMisread) {
  const auto says = [](const Status& status, const char* words) {
    return status.message().find(words) != std::string::npos;
  };
  EXPECT_EQ(RestoreWrittenBy({}), Status::Ok());
  EXPECT_TRUE(says(RestoreWrittenBy({.archive_version = 999}), "newer Boost"));
  EXPECT_TRUE(says(RestoreWrittenBy({.abi = {1, 4, 4, 8, 4}}), "one architecture"));
  EXPECT_TRUE(says(RestoreWrittenBy({.format = "other"}), "not written by a typed machine"));
  EXPECT_TRUE(says(RestoreWrittenBy({}, "field"), "raise its BOOST_CLASS_VERSION"));
}

TEST(TypedMachineTest, U1_ANewClientCallsOldServersWhileItLeavesNewFieldsAlone) {
  Typed<first::Counter> older;
  EXPECT_EQ(
      DecodeReply<second::Sum>(ReplyOf(older, 1, EncodeCall<second::Counter>(second::Add{5})))->sum,
      5);
}

struct Answering : second::Counter {
  using Question = std::variant<int, second::Reset>;
  [[nodiscard]] static second::Sum Answer(const auto& /*question*/) { return {3, 4}; }
};

TEST(TypedMachineTest, U1_QuestionsAndAnswersKeepToTheLevel) {
  const auto answer = [](std::uint32_t level, const auto& question) {
    return Typed<Answering>().AnswerAtLevels({.machine = level},
                                             EncodeQuestion<Answering>(question));
  };
  EXPECT_EQ(DecodeReply<first::Sum>(answer(1, 0))->sum, 3);
  EXPECT_FALSE(DecodeReply<second::Sum>(answer(1, second::Reset{})));
  EXPECT_EQ(DecodeReply<second::Sum>(answer(2, second::Reset{}))->calls, 4);
}

struct Careless {
  using Call = int;
  static MayWait<int> Apply(int /*call*/, Context& context) {
    context.Emit("said", "a literal");
    return kWaits;
  }
  [[nodiscard]] static std::optional<LogTime> NextTickDue() { return LogTime{}; }
  static void OnTick(auto& context) { context.template Reply<std::string>({}, "no number"); }
  static void OnCancel(const CallKey& /*call*/, Context& /*context*/) {}
  static void OnSessionsEnd(const std::vector<SessionId>& /*ended*/, Context& /*context*/) {}
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};

TEST(TypedMachineTest, AStringLiteralIsEmittedAsAString) {
  Typed<Careless> machine;
  ReplyOf(machine, 1, EncodeCall<Careless>(0));
  std::vector<EmittedEvent> events;
  machine.TakeEvents(events);
  EXPECT_EQ(*DecodeValue<std::string>(events.at(0).data), "a literal");
}

TEST(TypedMachineTest, ALateReplyOfAnotherTypeIsPointedOut) {
  Typed<Careless> machine;
  std::string told;
  machine.TellMistakesTo([&](const std::string& line) { told = line; });
  ReplyOf(machine, 1, EncodeCall<Careless>(0));
  EXPECT_EQ(machine.OnTick({}).size(), 1U);
  EXPECT_NE(told.find("MayWait<int> gets Reply<std::"), std::string::npos) << told;
}

struct Hookless {
  using Call = int;
  void Apply(int /*call*/) {}
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Unequal : Hookless {
  static constexpr bool kHasEqualSnapshots = false;
};

TEST(TypedMachineTest, C4_ItCanSayThatItsSnapshotsAreNotEqual) {
  EXPECT_TRUE(Typed<Hookless>().HasEqualSnapshots());
  EXPECT_FALSE(Typed<Unequal>().HasEqualSnapshots());
}

struct Pile {
  using Call = std::string;
  void Apply(const std::string& text, Context& context) {
    texts.push_back(text);
    context.Emit("by " + std::string(context.user), texts.size());
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& texts; }
  std::vector<std::string> texts;
};

class TypedInSessionsTest : public testing::Test {
 protected:
  TypedInSessionsTest() { Apply(EncodeCommand(OpenSession{{1, 2}, std::chrono::seconds{9}})); }
  void Apply(const std::string& command) { table_.Apply({++index_}, command); }
  SessionCall CallWith(const std::string& text) {
    return {SessionId{1}, index_.value(), index_.value(), EncodeCall<Pile>(text)};
  }

  Typed<Pile> machine_;
  SessionTable table_{{}, machine_};
  CommandIndex index_{};
};

TEST_F(TypedInSessionsTest, TheStateIsSavedAndRestoredInSmallPieces) {
  for (int i = 0; i < 50; ++i) Apply(EncodeCommand(CallWith(std::string(100'000, 'x'))));
  std::string saved;
  std::size_t largest = 0;
  ASSERT_EQ(table_.SaveTo([&](std::string_view piece) {
    largest = std::max(largest, piece.size());
    saved += piece;
    return Status::Ok();
  }),
            Status::Ok());
  StateSource source(saved.size(), [&](std::uint64_t offset, std::size_t count) {
    largest = std::max(largest, count);
    return saved.substr(offset, count);
  });
  Typed<Pile> machine;
  SessionTable table({}, machine);
  ASSERT_EQ(table.RestoreFrom(source), Status::Ok());
  EXPECT_TRUE(table.Snapshot() == saved);
  EXPECT_EQ(machine.logic().texts.size(), 50U);
  EXPECT_LE(largest, 1024U * 1024);
}

// A call with a user, and a table in version 2, as they stand in logs and snapshots.
TEST_F(TypedInSessionsTest, U1_TheBytesOfUsersAndEventsStay) {
  using namespace std::string_literals;
  Apply("\x40\x03"s + "ann\x01\x01\x01\x03\x00\x01x\x00"s);
  const std::string own =
      "\x00\x01\x01\x01\x02\xd0\x8c\x01\x80\x92\xf3\xdc\x43\x01\x01\x01\x01\x03\x05\x01\x00"s +
      "\x00\x00\x01\x0b\x02\x00\x06"s + "by ann\x01\x01";
  const std::string head = "\x80\x00\x02"s + static_cast<char>(own.size()) + std::string(7, '\0');
  EXPECT_EQ(table_.Snapshot(), head + own + machine_.Snapshot());
}

}  // namespace typed_machine_test
