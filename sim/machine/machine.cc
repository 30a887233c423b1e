#include "sim/machine/machine.h"

#include <fmt/format.h>

#include <cstdio>
#include <vector>

#include "sim/machine/workload.h"
#include "sim/tools/command_line.h"
#include "sim/tools/commands.h"

namespace paxos::sim {
namespace {

// Null: nothing.
const char* WhatTheTestLacks(const MachineTest<>& test) {
  if (test.name.empty() || test.name == kBothWorkloads ||
      test.name.find_first_of(" \t\n#") != std::string::npos)
    return "a `name` of one word, other than \"both\"";
  if (!test.make) return "`make`, or a class with a default constructor: SimulateMachine<Yours>";
  if (!test.draw_call) return "`draw_call`, which says what clients send";
  return test.level == 0 || test.former.level == 0 ? "a `level` of at least 1" : nullptr;
}

// The commands that a failure prints begin with the program, and a shell must read them.
std::string AsTyped(std::string_view program) {
  std::string word;
  for (const char each : program) {
    if (std::string_view(" !\"#$&'()*;<>?[\\]`{|}").find(each) != std::string_view::npos)
      word += '\\';
    word += each;
  }
  return word;
}

}  // namespace

int RunMachineCommandLine(const MachineTest<>& test, int argc, char** argv) {
  return detail::RunTestCommandLine({"SimulateMachine", "200", MachineKind}, test, argc, argv);
}

int detail::RunTestCommandLine(const TestRunner& runner, const MachineTest<>& test, int argc,
                               char** argv) {
  // As it was typed, so that the commands which a failure prints can be pasted.
  const std::string program = argc > 0 ? AsTyped(argv[0]) : test.name;
  if (const char* lacking = WhatTheTestLacks(test)) {
    fmt::print(stderr, "{}: {} needs {}\n", program, runner.function, lacking);
    return kUsage;
  }
  std::vector<std::string> words{"fuzz", "--seeds", runner.seeds, "--failures", "1", "--brief"};
  if (argc > 1) words.assign(argv + 1, argv + argc);
  if (words[0].starts_with("--") && words[0] != "--help") words.insert(words.begin(), "fuzz");
  return RunCommandLine(Workloads(program, {runner.kind_of(test)}), words);
}

}  // namespace paxos::sim
