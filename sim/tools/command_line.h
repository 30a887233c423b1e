// The commands of paxsim for any workload: run, fuzz, replay, shrink, explain and marks; and
// check, if a workload has a model. A program of your own is a `main` that calls RunCommandLine
// (examples/bank.cc); `--help` lists the flags.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/tools/workloads.h"

namespace CLI {
class App;
}

namespace paxos::sim {

// What each command does once the flags are read. Returns the exit code.
using Actions = std::map<const CLI::App*, std::function<int()>>;

// `words` are the program's arguments without its name. Returns the exit code: 0 nothing found; 1 a
// violation, a run that differs, one that cannot be judged, or a load too light to tell; 64 usage;
// 65 a damaged file; 71 a file that cannot be written. `add_others` adds commands of the program's
// own. It needs the headers of CLI11, for which find_package(quorate) does not look.
int RunCommandLine(const Workloads& workloads, const std::vector<std::string>& words,
                   const std::function<void(CLI::App& app, Actions& actions)>& add_others = {});

}  // namespace paxos::sim
