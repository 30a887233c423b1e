// Runs a part of a test as the director of a simulated kernel.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <functional>
#include <string>

#include "sim/real/os/kernel.h"
#include "sim/real/os/memory.h"

namespace paxos::sim::os {

// It is another process, so it returns what the test is to look at.
inline std::string Direct(const std::function<std::string()>& director, std::uint64_t seed = 1,
                          const NetworkOptions& network = {}) {
  const Result<std::string> told = RunWithKernel({.seed = seed, .network = network}, director);
  EXPECT_TRUE(told.has_value()) << told.error().message();
  return told.value_or("");
}

inline Time TrueNow() { return kernel().scheduler.now(); }
inline void Pass(Duration span) { kernel().scheduler.SleepUntil(TrueNow() + span); }

// Runs `main` to its end, and returns the last line that it has written.
inline std::string RunOn(Machine& machine, const std::function<std::string()>& main) {
  machine.is_on = true;
  const Process& process = kernel().processes.Start(machine, machine.name, [main] {
    const std::string line = main() + "\n";
    return ::write(STDOUT_FILENO, line.data(), line.size()) < 0 ? 1 : 0;
  });
  while (!process.status) kernel().scheduler.Block(TrueNow() + std::chrono::seconds{1});
  return process.last_line;
}

}  // namespace paxos::sim::os
