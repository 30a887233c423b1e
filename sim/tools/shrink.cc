#include "sim/tools/shrink.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "sim/audit/mistakes.h"
#include "sim/replay/delta_debugging.h"

namespace paxos::sim {
namespace {

using WallClock = std::chrono::steady_clock;

// How much longer than to the failure a shorter run may go on: what is left out may delay it.
constexpr Duration kGrace = std::chrono::seconds{1};

class Shrinker {
 public:
  Shrinker(const Runner& run, const Recipe& recipe, const ShrinkOptions& options)
      : run_(run), options_(options), deadline_(WallClock::now() + options.time_limit) {
    shrunk_.recipe = recipe;
  }

  std::optional<Shrunk> Run() {
    if (!Begin()) return std::nullopt;
    TakeFewerNodes();
    std::size_t before = 0;
    do {
      before = Faults().size() + Classes();
      Shorten();
      DropClasses();
      DropFaults();
    } while (!IsLate() && Faults().size() + Classes() < before);
    shrunk_.is_minimal = !IsLate();
    return std::move(shrunk_);
  }

 private:
  [[nodiscard]] const std::vector<Fault>& Faults() const { return *shrunk_.recipe.faults; }
  [[nodiscard]] bool IsLate() const { return WallClock::now() >= deadline_; }
  [[nodiscard]] bool Has(FaultClass fault) const {
    // A workload with its own world names only the classes that it knows.
    const std::string& named = shrunk_.result.faults;
    return SwarmOf(shrunk_.recipe).classes.Has(fault) &&
           (named.empty() || named.find(ShortText(fault)) != std::string::npos);
  }
  [[nodiscard]] std::size_t Classes() const {
    std::size_t count = 0;
    for (std::size_t i = 0; i < kFaultClasses; ++i) count += Has(static_cast<FaultClass>(i));
    return count;
  }

  // The failure itself, its faults written out.
  bool Begin() {
    std::vector<Fault> faults;
    shrunk_.result = run_(shrunk_.recipe, faults);
    ++shrunk_.runs;
    shrunk_.faults_before = faults.size();
    shrunk_.recipe.faults = std::move(faults);
    return !shrunk_.result.tag.empty();
  }

  // Takes the candidate if it fails alike.
  bool Try(Recipe candidate) {
    std::vector<Fault> happened;
    SeedResult result = run_(candidate, happened);
    ++shrunk_.runs;
    if (result.tag != shrunk_.result.tag) return false;
    candidate.faults = std::move(happened);
    shrunk_.recipe = std::move(candidate);
    shrunk_.result = std::move(result);
    if (options_.on_progress) options_.on_progress(Faults().size(), shrunk_.runs);
    return true;
  }

  void TakeFewerNodes() {
    if (shrunk_.recipe.nodes != 0) return;
    for (const std::uint64_t nodes : {3U, 5U}) {
      if (nodes >= SwarmOf(shrunk_.recipe).nodes || IsLate()) return;
      Recipe candidate = shrunk_.recipe;
      candidate.nodes = nodes;
      candidate.faults.reset();
      if (Try(std::move(candidate))) return;
    }
  }

  // The healing right behind the failure: runs that do not fail end soon.
  void Shorten() {
    const Duration noise = shrunk_.result.at + kGrace;
    if (noise >= SwarmOf(shrunk_.recipe).noise) return;
    Recipe candidate = shrunk_.recipe;
    candidate.noise = noise;
    Try(std::move(candidate));
  }

  void DropClasses() {
    for (std::size_t i = 0; i < kFaultClasses && !IsLate(); ++i) {
      const auto fault_class = static_cast<FaultClass>(i);
      if (!Has(fault_class)) continue;
      Recipe candidate = shrunk_.recipe;
      candidate.allowed.Remove(fault_class);
      std::erase_if(*candidate.faults, [&](const Fault& each) { return each.what == fault_class; });
      Try(std::move(candidate));
    }
  }

  void DropFaults() {
    Reduce({[&] { return Faults().size(); },
            [&](std::size_t from, std::size_t count) {
              Recipe candidate = shrunk_.recipe;
              const auto begin = candidate.faults->begin() + static_cast<std::ptrdiff_t>(from);
              candidate.faults->erase(begin, begin + static_cast<std::ptrdiff_t>(count));
              return Try(std::move(candidate));
            },
            [&] { return IsLate(); }});
  }

  const Runner& run_;
  const ShrinkOptions& options_;
  WallClock::time_point deadline_;
  Shrunk shrunk_;
};

// The rules that the judges of the exhaustive search know (exhaust.h), and those of the core.
bool IsSeenByReplicas(const std::string& tag) {
  static const std::set<std::string> seen = {
      "INV-1",  "INV-2",  "INV-3",  "INV-4",  "INV-5",  "INV-6", "INV-7", "INV-8",
      "INV-10", "INV-11", "INV-18", "INV-21", "INV-23", "A1",    "A2",    "P0",
      "P1",     "P2",     "P3",     "C1",     "C2",     "V1",    "D1",    "M1"};
  return seen.count(tag) > 0;
}

}  // namespace

Runner RunnerForFaults(const Workloads& workloads) {
  return [&workloads](const Recipe& recipe, std::vector<Fault>& happened) {
    RunAudience audience;
    audience.faults = &happened;
    return RunRecipe(workloads, recipe, audience);
  };
}

std::optional<Shrunk> Shrink(const Runner& run, const Recipe& recipe,
                             const ShrinkOptions& options) {
  return Shrinker(run, recipe, options).Run();
}

std::optional<Retelling> RetellRun(const Workloads& workloads, const Shrunk& shrunk) {
  const Recipe& recipe = shrunk.recipe;
  const Swarm swarm = SwarmOf(recipe);
  if (swarm.nodes > kExhaustNodesMax || IsTagOfMachine(shrunk.result.tag) ||
      workloads.HaveOwnWorld())
    return std::nullopt;
  Chronicle chronicle;
  RunRecipe(workloads, recipe, {{&chronicle}});
  const std::chrono::seconds limit{IsSeenByReplicas(shrunk.result.tag) ? 20 : 2};
  RetellingOptions options;
  options.nodes = static_cast<std::uint32_t>(swarm.nodes);
  options.alpha = swarm.replica.alpha;
  options.is_late = [end = WallClock::now() + limit] { return WallClock::now() >= end; };
  return Retell(chronicle.happenings(), options);
}

}  // namespace paxos::sim
