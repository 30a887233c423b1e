// Many seeds, spread over processes that share nothing: a seed that takes its process down costs
// that process alone, and is named.
//
// Threads would not do, also because the handler of failed checks is global to a process.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/replay/recording.h"
#include "sim/tools/workloads.h"

namespace paxos::sim {

struct FuzzOptions {
  Recipe recipe{};  // but for the seed
  std::uint64_t first = 1;
  std::uint64_t seeds = 1000;
  unsigned jobs = 1;
  std::optional<std::chrono::seconds> time_limit{};
  std::uint64_t failures_max = 10;  // then it stops
  std::string results{};            // a file to append one line of JSON per seed to; empty: none
  bool resumes = false;             // leaves out the seeds that the file has already
  std::string corpus{};             // a file of seeds to run first; empty: none
  // Seeds that do not draw all of these are passed over. The recipe must allow them.
  std::vector<FaultClass> required{};
  bool is_brief = false;  // no tables at the end
  // The corpus need not exist. It is written anew from the seeds of this run, its own among them.
  bool renews_corpus = false;
};

enum class FuzzVerdict : std::uint8_t { kNothingFound, kFailures, kDamagedFile, kCannotWrite };

// Prints progress to stderr, failures and totals to stdout.
FuzzVerdict Fuzz(const Workloads& workloads, const FuzzOptions& options);

}  // namespace paxos::sim
