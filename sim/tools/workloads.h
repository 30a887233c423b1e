// The workloads that a program can run by name, and how its commands show them. One of your own
// needs a name and `make`: examples/bank.cc.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "quorate/machine.h"
#include "sim/faults/swarm.h"
#include "sim/judges/marks.h"
#include "sim/program.h"
#include "sim/replay/recording.h"
#include "sim/replay/transcript.h"
#include "sim/tools/words.h"

namespace paxos::sim {

struct RunAudience;
struct SeedResult;

// Something that a workload counts.
struct Figure {
  std::string name{};   // in files of results (results.h), beside their own fields: "idle_ms"
  std::string title{};  // in tables: "idle milliseconds"
  // Many seeds with a lower median are too light a load to find much, which is said as a failure.
  std::uint64_t median_min = 0;
  // If not empty: a fuzz in which no seed counts any has tested nothing, and fails with these
  // words.
  std::string if_none{};
};

struct WorkloadKind {
  std::string name{};  // as --workload has it
  // A fresh one for each run.
  std::function<std::unique_ptr<Workload>(const Swarm&)> make{};

  // ---- what may be left out
  // Of the seeds that may run any kind, so many run this one; the first kind gets the rest.
  std::uint64_t percent = 0;
  std::vector<Figure> figures{};             // what Workload::figures() counts
  std::vector<Mark> marks{};                 // rare events of its own: Workload::marks()
  CommandText text_of_command = TextAsItIs;  // for pictures
  std::function<std::unique_ptr<Transcript>(Transcript::Sink)> transcript = MakeTranscript;
  // What `check` judges histories by (history/call_order.h), if Workload::OnHistory writes them.
  std::function<std::unique_ptr<ServiceMachine>()> model{};
  // In place of `make`, for a workload that brings its own world (sim/real/). Such a run has lines
  // of text for its events, so it cannot be recorded or drawn.
  std::function<SeedResult(const Recipe&, const RunAudience&)> run{};
  // Those of `marks` that only another kind with the same table can hit.
  MarkSet marks_of_others{};
};

// As a recipe's workload: the one that its seed draws, the same wherever it is run: many seeds,
// alone, shrunk or explained.
inline constexpr const char* kBothWorkloads = "both";

class Workloads {
 public:
  // `program`: the command that people type to run one again. The names of the kinds must differ,
  // and so must those of a kind's figures, and those of all marks. But kinds may have the same
  // table of marks, and then share it.
  Workloads(std::string program, std::vector<WorkloadKind> kinds);

  [[nodiscard]] const std::string& program() const { return program_; }
  [[nodiscard]] const std::vector<WorkloadKind>& kinds() const { return kinds_; }
  // Whether the kinds have WorkloadKind::run. Either all have it, or none.
  [[nodiscard]] bool HaveOwnWorld() const { return kinds_.front().run != nullptr; }
  // What runs if nobody names a workload: the first kind, or, if seeds draw, "both".
  [[nodiscard]] std::string preset() const;

  // The name that the recipe says, or that its seed draws.
  [[nodiscard]] std::string NameOf(const Recipe& recipe) const;
  // Null: there is none of this name.
  [[nodiscard]] const WorkloadKind* Find(const std::string& name) const;
  // The recipe with this seed, whose workload is no longer open: what to run, and to write down.
  [[nodiscard]] Recipe RecipeFor(Recipe recipe, std::uint64_t seed) const;

  // Every coverage mark there is: those of consensus, then those of each kind in turn.
  [[nodiscard]] const std::vector<Mark>& marks() const { return marks_; }
  // The place in marks() of the kind's first.
  [[nodiscard]] std::size_t MarksBefore(const WorkloadKind& kind) const;

 private:
  std::string program_;
  std::vector<WorkloadKind> kinds_;
  std::vector<Mark> marks_;
};

}  // namespace paxos::sim
