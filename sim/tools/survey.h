// `marks`: what there is to hit, who hits it, and the corpus of those who hit what is rare.
#pragma once

#include <cstdint>
#include <string>

#include "sim/replay/recording.h"
#include "sim/tools/marks.h"
#include "sim/tools/workloads.h"

namespace paxos::sim {

struct SurveyOptions {
  Recipe recipe{};  // but for the seed
  std::uint64_t first = 1;
  std::uint64_t seeds = 0;  // 0: only lists the marks
  unsigned jobs = 1;
  std::string corpus{};  // a file to write; empty: none
};

// Prints the table to stdout. False if the corpus cannot be written.
bool SurveyMarks(const Workloads& workloads, const SurveyOptions& options);

// The seeds that hit the rare marks, into the file `name`. False: it could not be written.
bool WriteCorpus(const Workloads& workloads, const std::string& name, const CorpusPicker& picker);

}  // namespace paxos::sim
