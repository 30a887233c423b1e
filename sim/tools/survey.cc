#include "sim/tools/survey.h"

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <numeric>

#include "sim/tools/progress.h"
#include "sim/tools/results.h"
#include "sim/tools/workers.h"

namespace paxos::sim {
namespace {

// A mark that at most one seed in so many hits is rare.
constexpr std::uint64_t kRare = 20;

void ListMarks(const MarkTable& marks) {
  for (const Mark& mark : marks) fmt::print("{:<30}{}\n", mark.name, mark.meaning);
  fmt::print("{} marks\n", marks.size());
}

}  // namespace

bool WriteCorpus(const Workloads& workloads, const std::string& name, const CorpusPicker& picker) {
  Corpus corpus = picker.Pick(kRare);
  corpus.world = HexText(WorldHash(workloads));
  std::ofstream file(name);
  file << CorpusText(corpus, workloads.program()) << std::flush;
  fmt::print("{}: {} seeds{}\n", name, corpus.seeds.size(), file ? "" : " could not be written");
  return file.good();
}

bool SurveyMarks(const Workloads& workloads, const SurveyOptions& options) {
  if (options.seeds == 0) return ListMarks(workloads.marks()), true;
  std::vector<std::uint64_t> seeds(options.seeds);
  std::iota(seeds.begin(), seeds.end(), options.first);
  FuzzTotals totals(workloads);
  CorpusPicker picker(workloads.marks());
  Progress progress(seeds.size());
  Workers workers(RunnerOf(workloads, options.recipe), seeds, options.jobs,
                  WallClock::time_point::max(),
                  {[&](const SeedResult& result) {
                     totals.Add(result);
                     picker.Add(result);
                     if (result.tag.empty()) return;
                     progress.Clear();
                     std::fputs(FailureText(workloads, options.recipe, result).c_str(), stdout);
                   },
                   [](std::uint64_t seed, const std::string& of_what) {
                     fmt::print("the process died of {} at seed {}\n", of_what, seed);
                   }});
  while (workers.ReadSome()) progress.Show(totals);
  progress.Clear();
  std::fputs(totals.marks().Table().c_str(), stdout);
  std::fputs(totals.marks().Summary().c_str(), stdout);
  fmt::print("{} seeds, {} violations\n", totals.seeds(), totals.failures());
  return options.corpus.empty() || WriteCorpus(workloads, options.corpus, picker);
}

}  // namespace paxos::sim
