// A simulated operating system beneath real programs. The files in calls/ replace the calls of the
// C library that block, read time or chance, or reach a network or a disk. The program above them,
// with LevelDB, SQLite, OpenSSL and Asio, runs unchanged, and a seed repeats to the byte.
//
// A run has a *director*: the code that makes machines, starts processes and injects faults. It
// takes turns with the simulated threads, always in Mode::kKernel (memory.h).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "quorate/result.h"
#include "sim/real/os/network.h"
#include "sim/real/os/processes.h"
#include "sim/real/os/scheduler.h"
#include "sim/real/os/trace.h"

namespace paxos::sim::os {

struct KernelOptions {
  std::uint64_t seed = 0;
  NetworkOptions network{};
  Duration sync_time = std::chrono::milliseconds{1};  // and up to as much again
};

struct Kernel {
  Kernel(const KernelOptions& with, const std::string& in_folder);

  // The n-th machine has the address 10.0.0.n. Its disk is the folder `../NAME` to the processes of
  // all machines. Other folders there belong to no disk, and no fault reaches them.
  Machine& AddMachine(std::string name);
  // Ends its processes and its connections, without a packet. Returns whether a write was torn.
  // Set Machine::is_on to start it again.
  bool PowerOff(Machine& machine, Unsynced unsynced, Random draws);
  // Adds what the process has written to the trace.
  void Say(Process& process, std::string_view text);

  const KernelOptions options;
  const std::string folder;
  Processes processes;
  Scheduler scheduler;
  Network network;
  Trace trace;
  Random entropy;  // for simulated code
  std::deque<Machine> machines;

  // For judges: after Process::last_line has changed, and after a forked child has ended by itself.
  std::function<void(const Process&)> on_said{};
  std::function<void(const Process&)> on_child_ended{};
};

// During a run.
inline Kernel* running_kernel = nullptr;
inline Kernel& kernel() { return *running_kernel; }

// Runs `director` in a new process with a new kernel, and returns what it returns. Nothing is left
// of the run afterwards, also if SIGINT, SIGTERM or SIGHUP ends the caller. The calling process
// must have one thread.
Result<std::string> RunWithKernel(const KernelOptions& options,
                                  const std::function<std::string()>& director);

// "ended with code 1", for a status as waitpid gives it.
std::string HowItEnded(int status);

}  // namespace paxos::sim::os
