#include "sim/tools/commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <memory>
#include <vector>

#include "sim/audit/mistakes.h"
#include "sim/history/call_order.h"
#include "sim/tools/case.h"
#include "sim/tools/explain.h"

namespace paxos::sim {
namespace {

constexpr const char* kWhyRunsDiffer =
    "A seed is another run if the program has changed, or its state machine is not deterministic.";

void PrintLine(const std::string& line) { std::puts(line.c_str()); }

void PrintProgress(std::size_t faults, std::uint64_t runs) {
  fmt::print(stderr, "\r{} faults after {} runs\033[K", faults, runs);
}

void PrintShrunk(const Shrunk& shrunk, std::chrono::duration<double> took) {
  std::fputs(CaseText(shrunk.recipe, {FailureLine(shrunk.result)}).c_str(), stdout);
  fmt::print("{} faults of {} are left{}; {} runs, {:.1f} s\n", shrunk.recipe.faults->size(),
             shrunk.faults_before,
             shrunk.is_minimal ? ", and the failure needs each" : " at the end of --time-limit",
             shrunk.runs, took.count());
}

// Of a recording, or of a case (which people read).
Result<Recipe> RecipeIn(const Workloads& workloads, const std::string& name) {
  std::ifstream file(name);
  if (!file) return Status(ErrorCode::kNotFound, "cannot open " + name);
  const Result<Recording> recording = LoadRecording(file);
  if (recording.has_value()) return recording->recipe;
  std::ifstream again(name);
  Result<Recipe> recipe = LoadCase(again, workloads.kinds().front().name);
  if (recipe.has_value()) return recipe;
  return Status(ErrorCode::kDamaged, name + ": neither a recording (" +
                                         recording.error().ToString() + ") nor a case (" +
                                         recipe.error().ToString() + ")");
}

}  // namespace

int Commands::Complain(const Status& status, int exit_code) const {
  fmt::print(stderr, "{}: {}\n", workloads_.program(), status.ToString());
  return exit_code;
}

int Commands::Judge(const Recipe& recipe, const SeedResult& result) const {
  PrintLine(SummaryText(workloads_, result));
  if (result.tag.empty()) return 0;
  std::fputs(FailureText(workloads_, recipe, result).c_str(), stdout);
  return kFound;
}

template <class Saved>
bool Commands::SaveTo(const std::string& name, const Saved& saved) const {
  std::ofstream file(name);
  const Status status = Save(saved, file);
  if (!status.ok()) Complain(status.Annotate(name), kSystem);
  return status.ok();
}

Result<Recipe> Commands::Known(const std::string& name, Result<Recipe> recipe) const {
  if (!recipe.has_value() || workloads_.Find(workloads_.NameOf(*recipe)) != nullptr) return recipe;
  return Status(ErrorCode::kDamaged, name + ": there is no workload " + recipe->workload);
}

// ---- one run --------------------------------------------------------------------------------

int Commands::Run(const Recipe& recipe, const RunOutputs& outputs) const {
  const std::unique_ptr<Transcript> transcript =
      workloads_.Find(workloads_.NameOf(recipe))->transcript(PrintLine);
  Recorder recorder;
  std::optional<History> history;
  RunAudience audience;
  audience.history = &history;
  CallHistory calls{workloads_.NameOf(recipe)};
  if (!outputs.history.empty()) audience.calls = &calls;
  if (outputs.is_verbose) {
    audience.spectators.push_back(transcript.get());
    audience.lines = PrintLine;
  }
  if (!outputs.recording.empty()) audience.spectators.push_back(&recorder);
  const SeedResult result = RunRecipe(workloads_, recipe, audience);
  const Recording recording{recipe, result.hash, result.tag, recorder.Take()};
  if (!outputs.recording.empty() && !SaveTo(outputs.recording, recording)) return kSystem;
  if (!outputs.history.empty() && !SaveHistory(outputs.history, history, calls)) return kSystem;
  return Judge(recipe, result);
}

bool Commands::SaveHistory(const std::string& name, const std::optional<History>& of_locks,
                           const CallHistory& calls) const {
  if (of_locks) return SaveTo(name, *of_locks);
  if (!calls.exchanges.empty() || workloads_.Find(calls.workload)->model)
    return SaveTo(name, calls);
  fmt::print(stderr, "the workload {} writes no history (Workload::OnHistory): {} has no calls\n",
             calls.workload, name);
  return SaveTo(name, History{});
}

int Commands::Check(const std::string& name, std::uint64_t steps_max) const {
  std::ifstream file(name);
  const Result<CallHistory> history = LoadCallHistory(file);
  if (!history.has_value()) return Complain(history.error().Annotate(name), kDamaged);
  const WorkloadKind* kind = workloads_.Find(history->workload);
  if (kind == nullptr || !kind->model)
    return Complain({ErrorCode::kDamaged, name + ": there is no model of " + history->workload},
                    kDamaged);
  const CallOrder order = FindCallOrder(*history, kind->model, steps_max);
  fmt::print("{} calls and questions, {} steps: ", history->exchanges.size(), order.steps);
  if (order.verdict == Linearizable::kYes) {
    PrintLine("linearizable");
    return 0;
  }
  PrintLine((order.verdict == Linearizable::kNo ? "NOT linearizable: " : "unknown: ") + order.why);
  if (order.verdict == Linearizable::kNo) {
    PrintLine(
        "  This holds if only these calls changed the state. If ticks or the ends of sessions\n"
        "  did too, say so in the head of the file, as in \"beyond_calls\":\"leases expire\".");
  }
  return kFound;
}

int Commands::Replay(const Recipe& recipe, const std::string& hash) const {
  const SeedResult result = RunRecipe(workloads_, recipe);
  const bool is_same = hash.empty() || hash == HexText(result.hash);
  if (!is_same) fmt::print("DIFFERS: the hash was {}\n{}\n", hash, kWhyRunsDiffer);
  const int verdict = Judge(recipe, result);
  if (!is_same && verdict == 0) PrintLine("This run has no violation.");
  return is_same ? verdict : kFound;
}

int Commands::ReplayRecording(const Recording& recording) const {
  Recorder recorder;
  const SeedResult result = RunRecipe(workloads_, recording.recipe, {{&recorder}});
  const std::string difference = FirstDifference(recording.events, recorder.Take());
  if (!difference.empty())
    fmt::print("DIFFERS from the recording: {}\n{}\n", difference, kWhyRunsDiffer);
  const int verdict = Judge(recording.recipe, result);
  return difference.empty() ? verdict : kFound;
}

int Commands::ReplayFile(const std::string& name) const {
  std::ifstream file(name);
  const Result<Recording> recording = LoadRecording(file);
  const Result<Recipe> recipe = Known(
      name, recording.has_value() ? Result<Recipe>(recording->recipe) : RecipeIn(workloads_, name));
  if (!recipe.has_value()) return Complain(recipe.error(), kDamaged);
  return recording.has_value() ? ReplayRecording(*recording)
                               : Judge(*recipe, RunRecipe(workloads_, *recipe));
}

int Commands::Explain(const Recipe& recipe, const std::string& page) const {
  std::ofstream file(page);
  file << ExplainPage(workloads_, recipe) << std::flush;
  if (file) return 0;
  return Complain(Status(ErrorCode::kIo, page + " could not be written"), kSystem);
}

int Commands::ExplainFile(const std::string& name, const std::string& page) const {
  const Result<Recipe> recipe = Known(name, RecipeIn(workloads_, name));
  return recipe.has_value() ? Explain(*recipe, page) : Complain(recipe.error(), kDamaged);
}

// ---- a failure ------------------------------------------------------------------------------

int Commands::Shrink(const Recipe& recipe, std::chrono::seconds time_limit,
                     const std::string& name) const {
  ShrinkOptions options;
  options.time_limit = time_limit;
  if (::isatty(STDERR_FILENO) == 1) options.on_progress = PrintProgress;
  const auto begin = std::chrono::steady_clock::now();
  const std::optional<Shrunk> shrunk = sim::Shrink(RunnerForFaults(workloads_), recipe, options);
  if (options.on_progress) std::fputs("\r\033[K", stderr);
  if (!shrunk) {
    fmt::print("seed {} does not fail: nothing to shrink\n{}\n", recipe.seed, kWhyRunsDiffer);
    return 0;
  }
  PrintShrunk(*shrunk, std::chrono::steady_clock::now() - begin);
  const std::optional<Retelling> told = RetellRun(workloads_, *shrunk);
  if (told) {
    fmt::print("as a scenario: {} steps to [{}]\n", told->steps, told->violation.tag);
  } else if (!IsTagOfMachine(shrunk->result.tag) && !workloads_.HaveOwnWorld()) {
    PrintLine("no scenario found: consensus alone does not show it");
  }
  return name.empty() || SaveShrunk(name, recipe, *shrunk, told) ? kFound : kSystem;
}

// What `recipe` was shrunk to, as a case, a recording and, if it was told as one, a scenario.
bool Commands::SaveShrunk(const std::string& name, const Recipe& recipe, const Shrunk& shrunk,
                          const std::optional<Retelling>& told) const {
  std::vector<std::string> story = StoryOf(workloads_, shrunk.recipe);
  story.insert(story.begin(), FailureLine(shrunk.result));
  std::ofstream file(name + ".case");
  file << CaseText(shrunk.recipe, story) << std::flush;
  if (!file) {
    Complain({ErrorCode::kIo, name + ".case could not be written"}, kSystem);
    return false;
  }
  if (workloads_.HaveOwnWorld()) {
    fmt::print("replay: {} replay {}.case\n", workloads_.program(), name);
    return true;
  }
  if (told) std::ofstream(name + ".txt") << ScenarioText(workloads_, recipe, *told);
  Recorder recorder;
  const SeedResult result = RunRecipe(workloads_, shrunk.recipe, {{&recorder}});
  const bool is_saved = SaveTo(name + ".recording",
                               Recording{shrunk.recipe, result.hash, result.tag, recorder.Take()});
  if (!is_saved) return false;
  fmt::print("replay: {0} replay {1}.case, or {1}.recording (every event)\n", workloads_.program(),
             name);
  fmt::print("draw:   {0} explain {1}.case -o {1}.html\n", workloads_.program(), name);
  if (told) fmt::print("keep: {}.txt in tests/scenarios of Quorate's source tree\n", name);
  return true;
}

}  // namespace paxos::sim
