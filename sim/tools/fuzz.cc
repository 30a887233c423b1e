#include "sim/tools/fuzz.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <memory>
#include <set>
#include <utility>

#include "sim/faults/swarm.h"
#include "sim/tools/marks.h"
#include "sim/tools/progress.h"
#include "sim/tools/results.h"
#include "sim/tools/survey.h"
#include "sim/tools/totals.h"
#include "sim/tools/workers.h"

namespace paxos::sim {
namespace {

std::set<std::uint64_t> SeedsOf(const Corpus& corpus) {
  std::set<std::uint64_t> seeds;
  for (const Corpus::Seed& each : corpus.seeds) seeds.insert(each.seed);
  return seeds;
}

bool DrawsWhatIsRequired(const FuzzOptions& options, std::uint64_t seed) {
  return std::all_of(options.required.begin(), options.required.end(), [seed](FaultClass fault) {
    return DrawSwarm(seed, SwarmOptions{}).classes.Has(fault);
  });
}

// The corpus, then as many seeds as wanted, from the first on, that the results do not have yet.
std::vector<std::uint64_t> Plan(const FuzzOptions& options, const std::set<std::uint64_t>& corpus,
                                const EarlierResults& earlier) {
  std::vector<std::uint64_t> plan(corpus.begin(), corpus.end());
  const std::size_t seeds = plan.size() + options.seeds;
  for (std::uint64_t seed = options.first; plan.size() < seeds; ++seed) {
    if (!DrawsWhatIsRequired(options, seed)) continue;
    if (earlier.seeds.count(seed) == 0 && corpus.count(seed) == 0) plan.push_back(seed);
  }
  return plan;
}

class Fuzzer {
 public:
  Fuzzer(const Workloads& workloads, const FuzzOptions& options, const Corpus& corpus,
         const EarlierResults& earlier)
      : workloads_(workloads),
        options_(options),
        corpus_(corpus),
        corpus_seeds_(SeedsOf(corpus)),
        plan_(Plan(options, corpus_seeds_, earlier)),
        totals_(workloads),
        progress_(plan_.size()) {
    totals_.AddKnown(earlier.marks);
    if (!options.results.empty())
      results_ =
          std::make_unique<ResultsFile>(workloads, options.results, options.recipe, earlier.marks);
  }

  FuzzVerdict Run() {
    if (results_ && !results_->good()) return FuzzVerdict::kCannotWrite;
    const auto deadline = options_.time_limit ? WallClock::now() + *options_.time_limit
                                              : WallClock::time_point::max();
    Workers workers(
        RunnerOf(workloads_, options_.recipe), plan_, options_.jobs, deadline,
        {[&](const SeedResult& result) { OnResult(result, workers); },
         [&](std::uint64_t seed, const std::string& of_what) { OnDeath(seed, of_what, workers); }});
    while (workers.ReadSome()) progress_.Show(totals_);
    progress_.Clear();
    ReportTotals();
    if (!corpus_.seeds.empty()) ReportCorpus();
    if (options_.renews_corpus && !WriteCorpus(workloads_, options_.corpus, picker_))
      return FuzzVerdict::kCannotWrite;
    if (results_ && !results_->good()) return FuzzVerdict::kCannotWrite;
    const bool has_load = ReportLoad();
    return Failures() == 0 && has_load ? FuzzVerdict::kNothingFound : FuzzVerdict::kFailures;
  }

 private:
  // Nothing was left out that the load depends on, and somebody said how much there must be.
  [[nodiscard]] bool IsWholeWorld() const {
    const Recipe whole;
    const bool has_floor = std::any_of(
        workloads_.kinds().begin(), workloads_.kinds().end(), [this](const WorkloadKind& kind) {
          const std::string& runs = options_.recipe.workload;
          return (runs == kBothWorkloads || runs == kind.name) &&
                 std::any_of(kind.figures.begin(), kind.figures.end(),
                             [](const Figure& figure) { return figure.median_min > 0; });
        });
    return has_floor && options_.required.empty() && options_.recipe.nodes == whole.nodes &&
           options_.recipe.allowed == whole.allowed && !options_.recipe.noise;
  }

  void ReportTotals() const {
    if (!options_.is_brief) {
      std::fputs(totals_.Table(CoreSecondsOfChildren()).c_str(), stdout);
      std::fputs(totals_.marks().Summary().c_str(), stdout);
    } else if (Failures() == 0 && totals_.WhyNothingWasTested().empty()) {
      fmt::print("{} seeds, 0 violations\n", totals_.seeds());
    }
  }

  bool ReportLoad() const {
    std::vector<std::string> shortfalls;
    if (Failures() == 0) shortfalls = totals_.WhyNothingWasTested();  // a failure ends a run early
    if (shortfalls.empty() && IsWholeWorld()) shortfalls = totals_.Shortfalls();
    for (const std::string& each : shortfalls) fmt::print("FAILED [LOAD] {}\n", each);
    return shortfalls.empty();
  }

  void OnResult(const SeedResult& result, Workers& workers) {
    totals_.Add(result);
    if (options_.renews_corpus) picker_.Add(result);
    if (corpus_seeds_.count(result.seed) != 0) corpus_hits_.Add(result.marks);
    if (results_) results_->Add(result);
    if (result.tag.empty()) return;
    progress_.Clear();
    std::fputs(FailureText(workloads_, options_.recipe, result).c_str(), stdout);
    std::fflush(stdout);
    if (Failures() >= options_.failures_max) workers.Stop();
  }

  void OnDeath(std::uint64_t seed, const std::string& of_what, Workers& workers) {
    ++deaths_;
    progress_.Clear();
    fmt::print("FAILED [CRASH] the process died of {} at seed {}\n  replay: {}\n", of_what, seed,
               ReplayCommand(workloads_, options_.recipe, seed));
    if (Failures() >= options_.failures_max) workers.Stop();
  }

  [[nodiscard]] std::uint64_t Failures() const { return totals_.failures() + deaths_; }

  void ReportCorpus() const {
    const std::vector<std::string> missing =
        MissingMarks(workloads_.marks(), corpus_, corpus_hits_);
    fmt::print(
        "corpus: {} seeds, chosen {}; {} of their marks missing{}\n", corpus_.seeds.size(),
        corpus_.world == HexText(WorldHash(workloads_)) ? "for this build" : "for another build",
        missing.size(), missing.empty() ? "" : ":");
    for (const std::string& name : missing) fmt::print("  {}\n", name);
  }

  const Workloads& workloads_;
  const FuzzOptions& options_;
  const Corpus& corpus_;
  const std::set<std::uint64_t> corpus_seeds_;
  MarkSet corpus_hits_;
  const std::vector<std::uint64_t> plan_;
  FuzzTotals totals_;
  CorpusPicker picker_{workloads_.marks()};
  Progress progress_;
  std::unique_ptr<ResultsFile> results_;  // null: none wanted
  std::uint64_t deaths_ = 0;              // of processes
};

}  // namespace

FuzzVerdict Fuzz(const Workloads& workloads, const FuzzOptions& options) {
  Corpus corpus;
  if (!options.corpus.empty() && (!options.renews_corpus || std::ifstream(options.corpus))) {
    Result<Corpus> loaded = LoadCorpus(options.corpus);
    if (!loaded.has_value()) {
      fmt::print(stderr, "{}: {}\n", workloads.program(), loaded.error().ToString());
      return FuzzVerdict::kDamagedFile;
    }
    corpus = *std::move(loaded);
  }
  EarlierResults earlier;
  if (options.resumes) {
    Result<EarlierResults> loaded = LoadResults(workloads, options.results, options.recipe);
    if (!loaded.has_value()) {
      fmt::print(stderr, "{}: {}\n", workloads.program(), loaded.error().ToString());
      return FuzzVerdict::kDamagedFile;
    }
    earlier = *std::move(loaded);
    fmt::print("{} has {} seeds, {} violations{}\n", options.results, earlier.seeds.size(),
               earlier.failures, earlier.is_of_another_build ? ", some of another build" : "");
  }
  return Fuzzer(workloads, options, corpus, earlier).Run();
}

}  // namespace paxos::sim
