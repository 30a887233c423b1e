// The state machine of the lock service: the commands that it applies, and the states that it
// loads. And the calls and shapes of typed machines.
#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"
#include "paxos/typed/shapes/program.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

using namespace lockservice;
using std::chrono::seconds;

constexpr std::uint64_t kSessions = 3;  // opened by the first commands, whose indexes are their ids

struct Machine {
  LockTable locks{LockTableOptions{}};
  paxos::SessionTable sessions{paxos::SessionTableOptions{}, locks};
};

// A step is two bytes, for its kind and for a length or a number. A call has its operation behind.
enum class Step : std::uint8_t { kCall, kCancel, kTick, kClose, kRestore };
constexpr std::uint8_t kSteps = 5;

paxos::SessionCommand CommandOf(Input& input, Step step, paxos::SessionId session,
                                paxos::ApplyContext& now) {
  const std::uint8_t number = input.Byte();
  const std::uint64_t seq = now.index.value();
  switch (step) {
    case Step::kCall:
      return paxos::SessionCall{session, seq, 1, std::string(input.Take(number))};
    case Step::kCancel:
      return paxos::CancelCall{session, seq, 1, number};
    case Step::kClose:
      return paxos::CloseSession{session};
    default:
      now.log_time += number * std::chrono::milliseconds{100};
      return paxos::Tick{};
  }
}

// A machine that is saved and loaded on the way answers as one that is not.
std::string RunCommands(std::string_view bytes) {
  Machine steady;
  auto restored = std::make_unique<Machine>();
  paxos::ApplyContext now{.levels = {paxos::kCoreLevel, kLockTableLevel}};
  const auto apply = [&](const paxos::SessionCommand& command) {
    const std::string encoded = paxos::EncodeCommand(command);
    PAXOS_CHECK("FUZZ",
                steady.sessions.Apply(now, encoded) == restored->sessions.Apply(now, encoded));
  };
  for (std::uint64_t i = 1; i <= kSessions; ++i) {
    ++now.index;
    apply(paxos::OpenSession{{i, i}, i * seconds{20}});
  }
  for (Input input(bytes); !input.empty();) {
    const std::uint8_t kind = input.Byte();
    const auto step = static_cast<Step>(kind % kSteps);
    if (step == Step::kRestore) {
      const std::string state = restored->sessions.Snapshot();
      restored = std::make_unique<Machine>();
      PAXOS_CHECK("FUZZ", restored->sessions.Restore(state).ok());
    }
    ++now.index;
    apply(CommandOf(input, step, paxos::SessionId{1 + kind / kSteps % kSessions}, now));
  }
  std::string state = steady.sessions.Snapshot();
  PAXOS_CHECK("FUZZ", state == restored->sessions.Snapshot());
  return state;
}

std::string CallBy(int session, const Operation& operation) {
  const std::string payload = paxos::Encode(operation);
  return std::string{static_cast<char>(kSteps * (session - 1)), static_cast<char>(payload.size())} +
         payload;
}

Seeds Commands() {
  const std::string restore_and_tick{static_cast<char>(Step::kRestore), 60};
  const Take plain{{Claim{"a"}}, OwnerId{1}, Queueing::kWait, "n"};
  const Take several{{Claim{"a/b", Mode::kShared, 0, 0, true}, Claim{"p", Mode::kPermits, 2, 3}}};
  Take durable = plain;
  durable.terms = {"job", seconds{1}, seconds{1}, seconds{9}};
  const LeaseId lease{kSessions + 1};
  const EditKeys contends{
      .steps = {Branch{{CompareKeys{{"a/1"}}}, 1, 0},
                PutKey{.name = "a/1", .lease = lease, .claim = KeyClaim{"a", "a/w"}},
                ListKeys{{"", ""}, KeyField::kCreated}}};
  const EditKeys creates{KeySpace::kTree,
                         {PutKey{"/p", "", 0, LeaseId{}, KeyKind::kContainer},
                          PutKey{"/p/", "x", 0, lease, KeyKind::kPlain, KeyClaim{"b"}, true}}};
  const auto of_lease = [](int session, LeaseAction action) {
    return CallBy(session, LeaseCall{{Door::kRedis}, std::move(action)});
  };
  return {
      CallBy(1, Acquire{"a"}) + CallBy(2, several) + restore_and_tick +
          CallBy(1, Release{"a", {}, Token{1}}) + CallBy(2, Give{several.claims, {}, Token{2}}),
      CallBy(1, durable) + CallBy(1, Confirm{plain.claims, plain.owner, Token{1}}) +
          CallBy(2, durable) + CallBy(3, Break{"a", "why"}) + restore_and_tick,
      CallBy(1, Transact{{}, {VersionIs{"v"}}, {PutValue{"v", "1", true}, AddToValue{"w"}}, plain}),
      of_lease(1, OpenLease{seconds{5}}) + of_lease(1, TakeInLease{lease, plain}) +
          of_lease(2, OpenLease{kEndless, "", plain}) + of_lease(3, TakeInLease{lease, several}) +
          of_lease(1, RenewLease{lease}) + of_lease(1, KeepHeld{{"a"}, {{}, "n"}, seconds{1}}) +
          restore_and_tick + of_lease(1, FreeHeld{{"a"}, {Token{3}}}) +
          of_lease(2, CloseLease{lease}),
      of_lease(1, OpenLease{seconds{5}}) + CallBy(2, plain) + of_lease(1, contends) +
          of_lease(1, creates) + of_lease(1, ResumeLease{lease}) +
          of_lease(1, EditKeys{.steps = {DeleteKeys{{"a/", "a0"}, true}}}) + restore_and_tick,
      of_lease(1, EnterHold{{"a"}, {}, {"n"}, seconds{5}}) +
          of_lease(2, EnterHold{{"a"}, {}, {"m"}, seconds{5}, Reentry::kCounts, true}) +
          of_lease(1, LeaveHold{"a", {}, "n", Mode::kExclusive, 7}) +
          of_lease(1, DrawPermits{"a"}) +
          of_lease(3,
                   EnterHold{
                       {"p", Mode::kPermits, 1, 3}, {}, {"n", "m"}, kEndless, Reentry::kReplaces}) +
          of_lease(3, ActTogether{{{"b"}},
                                  {OpenLease{seconds{1}, "", Take{{{"b"}}, {}, Queueing::kTry}},
                                   FreeHeld{{"a"}}}}) +
          restore_and_tick,
  };
}

void RunState(std::string_view state) {
  Machine machine;
  if (!machine.sessions.Restore(state).ok()) return;
  for (const LockView& held : machine.locks.Held()) {
    static_cast<void>(machine.locks.Answer(DescribeLock{held.name}));
    static_cast<void>(machine.locks.Answer(DescribeLease{held.name}));
  }
  static_cast<void>(machine.locks.Answer(ListModes{.all = true}));
  static_cast<void>(machine.locks.Answer(ReadEvents{"", true}));
  static_cast<void>(
      machine.locks.Read({.list = {{"", ""}}, .at = machine.locks.key_history().forgotten()}));
  static_cast<void>(machine.sessions.Snapshot());
}

// Those after each step of the commands above.
Seeds States() {
  Seeds states;
  for (const std::string& commands : Commands()) {
    for (std::size_t length = 0; length <= commands.size(); length += 8)
      states.push_back(RunCommands(commands.substr(0, length)));
  }
  return states;
}

struct TypedCall {
  std::vector<TypedCall> children{};
  std::map<std::string, std::optional<double>> weights{};
  std::variant<std::monostate, std::tuple<char, Step, bool>, std::set<std::int16_t>> either{};
  void serialize(auto& archive, unsigned /*version*/) { archive& children& weights& either; }
};

// Sets forgive a wrong order, so only the second reading must give the same bytes.
void RunTypedCall(std::string_view bytes) {
  const paxos::Result<TypedCall> call = paxos::DecodeValue<TypedCall>(bytes);
  if (!call) return;
  const std::string again = paxos::EncodeValue(*call);
  PAXOS_CHECK("FUZZ", paxos::EncodeValue(*paxos::DecodeValue<TypedCall>(again)) == again);
}

Seeds TypedCalls() {
  const TypedCall leaf{{}, {{"a", 1.5}, {"b", {}}}, std::set<std::int16_t>{-1, 2}};
  return {paxos::EncodeValue(TypedCall{{leaf, leaf}, {}, std::tuple('x', Step::kTick, true)})};
}

struct TypedEcho {
  using Call = std::variant<TypedCall, int>;
  static TypedCall Apply(const auto& /*call*/) { return {}; }
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};

// What a server does with the shapes that a client announces, and with those in the log.
void RunShapes(std::string_view bytes) {
  using paxos::detail::ProgramShapes;
  const paxos::detail::OwnShapes& own = paxos::detail::ShapesOfServer<TypedEcho>();
  const paxos::Result<ProgramShapes> other = paxos::detail::DecodeShapes(bytes);
  if (!other) return;
  PAXOS_CHECK("FUZZ", paxos::detail::EncodeShapes(*other) == bytes);
  static_cast<void>(paxos::detail::CheckReads(own.shapes, *other));
  if (other->calls.empty() || !CheckClientKind(own.shapes, *other, &ProgramShapes::calls, 0))
    return;
  paxos::detail::ShapeCursor cursor(own, *other, &ProgramShapes::calls, 0,
                                    &paxos::detail::KindShape::reply);
  const std::string reply = paxos::detail::kUnderstood + TypedCalls().front();
  PAXOS_CHECK("FUZZ", own.rewrite_reply.front()(reply, cursor) == reply);
}

Seeds EchoShapes() { return {paxos::detail::ShapesOfServer<TypedEcho>().encoded}; }

}  // namespace

std::vector<Target> MachineTargets() {
  return {{"commands", [](std::string_view bytes) { RunCommands(bytes); }, Commands},
          {"state", RunState, States},
          {"typed-call", RunTypedCall, TypedCalls},
          {"shapes", RunShapes, EchoShapes}};
}

}  // namespace fuzz
