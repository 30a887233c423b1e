#include "sim/tools/run.h"

#include <fmt/format.h>

#include <memory>

#include "paxos/check.h"
#include "sim/judges/history.h"
#include "sim/judges/paxos_marks.h"
#include "sim/simulation.h"
#include "sim/tools/picture.h"

namespace paxos::sim {
namespace {

double SecondsOf(Duration duration) { return static_cast<double>(duration.count()) / 1e9; }

void Fill(const RunReport& report, SeedResult& result) {
  result.hash = report.hash;
  result.faults = ShortText(report.swarm.classes);
  result.nodes = report.swarm.nodes;
  result.simulated = report.end.time_since_epoch();
  result.events = report.events;
  result.leader_changes = report.cluster.leader_changes;
  result.crashes = report.cluster.crashes;
  result.member_changes = report.cluster.member_changes;
  result.handovers = report.cluster.handovers;
  result.commands = report.commands;
  result.void_entries = report.void_entries;
  if (!report.violation) return;
  result.tag = report.violation->tag;
  result.what = report.violation->what;
  result.at = report.violation->at.time_since_epoch();
}

// What the kind has no name for would count as something else, or as nothing.
void CheckCounts(const WorkloadKind& kind, const Workload& workload) {
  const std::size_t figures = workload.figures().size();
  PAXOS_CHECK("FIGURES", figures == kind.figures.size(), kind.name, figures, kind.figures.size());
  const MarkSet marks = workload.marks();
  std::size_t named = 0;
  for (std::size_t i = 0; i < kind.marks.size(); ++i) named += marks.Has(i) ? 1U : 0U;
  PAXOS_CHECK("MARKS", marks.size() == named, kind.name, marks.size(), named);
}

// Null: it has failed already, as when a machine cannot open its database.
std::unique_ptr<Workload> MakeWorkload(const WorkloadKind& kind, const Swarm& swarm,
                                       SeedResult& result) {
  try {
    return kind.make(swarm);
  } catch (const Violation& violation) {
    result.nodes = swarm.nodes;
    result.tag = violation.tag;
    result.what = violation.what;
    result.figures.resize(kind.figures.size());
    return nullptr;
  }
}

std::string FlagsOf(const Workloads& workloads, const Recipe& recipe, std::uint64_t seed) {
  std::string flags =
      fmt::format("--seed {} --workload {}", seed, workloads.RecipeFor(recipe, seed).workload);
  if (recipe.nodes != 0) flags += fmt::format(" --nodes {}", recipe.nodes);
  // With a list of faults it was shortened for that list.
  if (recipe.noise && !recipe.faults)
    flags += fmt::format(" --noise {}", *recipe.noise / seconds{1});
  if (recipe.allowed != FaultClasses::All())
    flags += " --without " + ShortText(recipe.allowed.Others());
  return flags;
}

}  // namespace

Swarm SwarmOf(const Recipe& recipe) {
  SwarmOptions options;
  options.allowed = recipe.allowed;
  if (recipe.nodes != 0) options.nodes = recipe.nodes;
  if (recipe.noise) options.noise_min = options.noise_max = *recipe.noise;
  Swarm swarm = DrawSwarm(recipe.seed, options);
  if (!recipe.faults) return swarm;
  swarm.faults.clear();
  swarm.strikes.emplace();
  for (const Fault& fault : *recipe.faults) {
    (HitsOneMessage(fault) ? *swarm.strikes : swarm.faults).push_back(fault);
  }
  return swarm;
}

SeedResult RunRecipe(const Workloads& workloads, const Recipe& recipe,
                     const RunAudience& audience) {
  const Swarm swarm = SwarmOf(recipe);
  SeedResult result;
  result.seed = recipe.seed;
  result.workload = workloads.NameOf(recipe);
  const WorkloadKind* kind = workloads.Find(result.workload);
  PAXOS_CHECK("WORKLOAD", kind != nullptr, result.workload);
  if (kind->run) return kind->run(recipe, audience);
  const std::unique_ptr<Workload> workload = MakeWorkload(*kind, swarm, result);
  if (workload == nullptr) return result;
  PaxosMarks marks;
  std::vector<Spectator*> spectators = marks.spectators();
  spectators.insert(spectators.end(), audience.spectators.begin(), audience.spectators.end());
  if (audience.picture != nullptr) {
    spectators.push_back(audience.picture);
    workload->OnPicture(*audience.picture);
  }
  if (audience.calls != nullptr) workload->OnHistory(*audience.calls);
  const RunReport report = Simulate(swarm, *workload, spectators);
  Fill(report, result);
  CheckCounts(*kind, *workload);
  result.figures = workload->figures();
  result.marks = marks.hits();
  result.marks.AddBehind(workloads.MarksBefore(*kind), workload->marks());
  if (audience.faults != nullptr) *audience.faults = report.faults;
  if (audience.history != nullptr && workload->history() != nullptr)
    *audience.history = *workload->history();
  return result;
}

std::string HexText(std::uint64_t hash) { return fmt::format("{:016x}", hash); }

std::string FailureLine(const SeedResult& result) {
  return fmt::format("[{}] at {:.6f} s: {}", result.tag, SecondsOf(result.at), result.what);
}

std::string FailureText(const Workloads& workloads, const Recipe& recipe,
                        const SeedResult& result) {
  const std::string what = fmt::format("FAILED {}\n  {} nodes, faults: {}\n", FailureLine(result),
                                       result.nodes, result.faults);
  if (recipe.faults) return what;
  const std::string flags = FlagsOf(workloads, recipe, result.seed);
  const std::string look =
      workloads.HaveOwnWorld()
          ? fmt::format("logs:   {} run {} --verbose", workloads.program(), flags)
          : fmt::format("draw:   {0} explain seed{1}.case -o seed{1}.html", workloads.program(),
                        result.seed);
  return what + fmt::format(
                    "  replay: {0} replay {1} --hash {2}\n"
                    "  shrink: {0} shrink {1} --out seed{3}\n"
                    "  {4}\n",
                    workloads.program(), flags, HexText(result.hash), result.seed, look);
}

std::string ReplayCommand(const Workloads& workloads, const Recipe& recipe, std::uint64_t seed) {
  return workloads.program() + " replay " + FlagsOf(workloads, recipe, seed);
}

std::string SummaryText(const Workloads& workloads, const SeedResult& result) {
  std::string text = fmt::format(
      "seed {} hash {}: {}, {:.1f} s simulated, {} events, {} nodes, {} leader changes, "
      "{} crashes, {} commands",
      result.seed, HexText(result.hash), result.workload, SecondsOf(result.simulated),
      result.events, result.nodes, result.leader_changes, result.crashes, result.commands);
  if (result.member_changes > 0)
    text += fmt::format(", {} changes of members", result.member_changes);
  const std::vector<Figure>& figures = workloads.Find(result.workload)->figures;
  for (std::size_t i = 0; i < figures.size(); ++i)
    text += fmt::format(", {} {}", result.figures.at(i), figures[i].title);
  return text + "; faults: " + result.faults;
}

}  // namespace paxos::sim
