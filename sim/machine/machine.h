// Runs a ServiceMachine in the simulator, with the shipped sessions, servers and clients around it
// and under all faults. The manual is docs/embed/simulate.md.
//
//   int main(int argc, char** argv) {
//     return paxos::sim::SimulateMachine<Counter>(
//         {.name = "counter", .draw_call = [](paxos::Random&) { return "add"; }}, argc, argv);
//   }
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "paxos/base/random.h"
#include "quorate/machine.h"

namespace paxos::sim {

// A call that was just applied, for MachineTest::check. It is valid only while that runs.
template <class Machine = ServiceMachine>
struct CheckedCall {
  const CallContext& context;
  std::string_view call;
  std::string_view reply;  // empty if the call waits
  const CallOutcome& outcome;
  const Machine& before;
  const Machine& after;
  std::string& broken_rule;

  // The run fails unless `holds`. `rule` says in your words what should have held.
  void Expect(bool holds, std::string_view rule) const {
    if (!holds && broken_rule.empty()) broken_rule = rule.empty() ? "(no words)" : rule;
  }
};

// What bytes are, for MachineTest::text_of.
enum class Payload : std::uint8_t { kCall, kReply, kQuestion, kAnswer };

// The version of a state machine that runs before an upgrade.
struct FormerVersion {
  std::function<std::unique_ptr<ServiceMachine>()> make{};
  std::uint32_t level = 1;  // as MachineTest::level
};

template <class Machine = ServiceMachine>
struct MachineTest {
  std::string name = "machine";  // one word; files of cases and histories name it
  // A new machine, as a node with an empty disk has it. Unset: Machine(). The simulator opens
  // the database of a machine on disk.
  std::function<std::unique_ptr<Machine>()> make{};
  // What a client sends next. Take all chance from `random`, and keep no state. Few keys and few
  // values make calls meet.
  std::function<std::string(Random& random)> draw_call{};

  // ---- what may be left out
  std::function<std::string(Random& random)> draw_question{};
  // Is told each call once, in the order of the log. Only this can find a machine that does the
  // wrong thing on all nodes alike. Each run has its own copy, so a mutable lambda may keep a
  // model.
  std::function<void(const CheckedCall<Machine>&)> check{};
  // For messages and pictures. Unset, or where it returns "": the bytes in quotes.
  std::function<std::string(Payload what, std::string_view bytes)> text_of{};
  // So many of a hundred calls are also tried with damaged bytes, on a spare machine, which must
  // not throw. `check` and `text_of` never see these.
  std::uint64_t damaged_percent = 5;
  // The highest CallContext::levels.machine that the machine understands [U1]. It sees no higher
  // one, unless its UnderstoodLevel is higher.
  std::uint32_t level = 1;
  // Turn it off if equal states may give different snapshots, as with unordered containers or a
  // copy of a database's pages. The machine is then judged by its replies and answers.
  bool compares_snapshots = true;
  // Whether two machines in memory have the same state. A machine that was restored from a snapshot
  // is compared with the original in this way, which shows a forgotten field even if no reply does.
  // Unset: a typed machine's operator==, if it has one.
  std::function<bool(const Machine&, const Machine&)> same_state{};
  // If it has a `make`, each run begins with that version on all servers, and upgrades them to this
  // one amid the faults [U3]. All other members describe the new version.
  FormerVersion former{};
};

// The same test for callers that do not know the class.
template <class Machine>
MachineTest<> WithoutClass(MachineTest<Machine> test) {
  MachineTest<> plain{std::move(test.name),          {},         std::move(test.draw_call),
                      std::move(test.draw_question), {},         std::move(test.text_of),
                      test.damaged_percent,          test.level, test.compares_snapshots};
  if constexpr (std::is_default_constructible_v<Machine>)
    plain.make = [] { return std::make_unique<Machine>(); };
  if (test.make) plain.make = std::move(test.make);
  plain.former = std::move(test.former);
  if (test.check) {
    plain.check = [check = std::move(test.check)](const CheckedCall<>& made) {
      check({made.context, made.call, made.reply, made.outcome,
             static_cast<const Machine&>(made.before), static_cast<const Machine&>(made.after),
             made.broken_rule});
    };
  }
  if constexpr (requires(const Machine& each) { each.logic() == each.logic(); }) {
    if (!test.same_state)
      test.same_state = [](const Machine& one, const Machine& other) {
        return one.logic() == other.logic();
      };
  }
  if (test.same_state) {
    plain.same_state = [same = std::move(test.same_state)](const ServiceMachine& one,
                                                           const ServiceMachine& other) {
      return same(static_cast<const Machine&>(one), static_cast<const Machine&>(other));
    };
  }
  return plain;
}

int RunMachineCommandLine(const MachineTest<>& test, int argc, char** argv);

struct WorkloadKind;

namespace detail {
// One way to run a MachineTest.
struct TestRunner {
  const char* function = "";  // that the program has called
  const char* seeds = "";     // that run without arguments
  WorkloadKind (*kind_of)(const MachineTest<>&) = nullptr;
};
int RunTestCommandLine(const TestRunner& runner, const MachineTest<>& test, int argc, char** argv);
}  // namespace detail

// A whole `main`, with the commands run, fuzz, replay, shrink, explain, marks and check. Without
// arguments it runs 200 seeds, and stops at the first failure. Returns the exit code: 0 nothing was
// found, 1 something was; the others are in tools/command_line.h.
template <class Machine = ServiceMachine>
int SimulateMachine(MachineTest<Machine> test, int argc, char** argv) {
  return RunMachineCommandLine(WithoutClass(std::move(test)), argc, argv);
}

}  // namespace paxos::sim
