#include "sim/real/run.h"

#include "paxos/codec/archive.h"
#include "sim/real/director.h"
#include "sim/real/narrow.h"
#include "sim/tools/run.h"

namespace paxos::sim::real {
namespace {

// Crosses from the director's process to its parent.
struct Report {
  SeedResult result{};
  std::vector<Fault> faults{};
  std::vector<std::string> lines{};
  std::vector<Deal> deals{};
  std::vector<Belief> beliefs{};
};
PAXOS_SERIALIZE(Report, result, faults, lines, deals, beliefs);

// Runs the world to its end, and reports what only it knows.
using Script = std::function<Report(World& world, const RunAudience& audience)>;

// Nothing is destroyed: other processes may still use it, and the director's process ends soon.
Report DirectFaults(const MakeDeployment& make, World& world, const RunAudience& audience) {
  Deployment& deployment = *make(world).release();
  Director& director = *new Director(world, deployment);
  director.Run();
  History history = audience.history != nullptr ? deployment.history() : History{};
  return {.faults = director.faults_begun(),
          .deals = std::move(history.deals),
          .beliefs = std::move(history.beliefs)};
}

Report Direct(const Plan& plan, const Script& script, const RunAudience& audience) {
  World& world = *new World(plan);
  Report report = script(world, audience);
  const os::Kernel& kernel = os::kernel();
  const Counts& counts = world.counts;
  report.result = {.hash = kernel.trace.hash(),
                   .nodes = world.servers.size(),
                   .simulated = World::now().time_since_epoch() - counts.frozen,
                   .events = kernel.scheduler.turns(),
                   .leader_changes = counts.leads,
                   .crashes = counts.crashes,
                   .commands = counts.calls,
                   .figures = {counts.calls, counts.answers},
                   .marks = world.marks,
                   .member_changes = counts.member_changes,
                   .handovers = counts.handovers};
  if (world.violation) {
    report.result.tag = world.violation->tag;
    report.result.what = world.violation->what;
    report.result.at = world.violation->at.time_since_epoch();
  }
  if (audience.lines) report.lines = kernel.trace.lines();
  return report;
}

Report ReportOf(const Plan& plan, const Script& script, const RunAudience& audience) {
  const Result<std::string> bytes =
      os::RunWithKernel(plan.kernel, [&] { return Encode(Direct(plan, script, audience)); });
  Result<Report> report = bytes ? Decode<Report>(*bytes) : bytes.error();
  if (report) return *std::move(report);
  return {.result = {.figures = {0, 0}, .tag = "SIMULATOR", .what = report.error().message()},
          .faults = plan.faults};
}

WorkloadKind KindOf(std::string name, Plan (*plan_of)(const Recipe&), Script script) {
  const auto marks = MarksOf(kRealMarks);
  WorkloadKind kind{.name = name};
  kind.figures = {{"calls", "calls acknowledged", 0, "no call was acknowledged"},
                  {"answers", "answers"}};
  kind.marks.assign(marks.begin(), marks.end());
  kind.run = [name = std::move(name), plan_of, script = std::move(script)](
                 const Recipe& recipe, const RunAudience& audience) {
    const Plan plan = plan_of(recipe);
    Report report = ReportOf(plan, script, audience);
    report.result.seed = recipe.seed;
    report.result.workload = name;
    report.result.faults = ShortText(plan.classes);
    for (const std::string& line : report.lines) audience.lines(line);
    if (audience.faults != nullptr) *audience.faults = std::move(report.faults);
    if (!report.deals.empty())
      *audience.history = History{std::move(report.deals), std::move(report.beliefs)};
    return report.result;
  };
  return kind;
}

// The simulated TCP has no congestion control, so all of a socket's buffer queues on a narrow link.
Plan NarrowPlanOf(const Recipe& recipe) {
  Plan plan{.chance = Chance(recipe.seed), .kernel = PlanOf(recipe).kernel};
  plan.kernel.network.buffer_bytes = std::min(plan.kernel.network.buffer_bytes, 128UZ << 10);
  return plan;
}

}  // namespace

WorkloadKind RealKind(std::string name, MakeDeployment make) {
  return KindOf(std::move(name), PlanOf, std::bind_front(DirectFaults, std::move(make)));
}

WorkloadKind NarrowKind() {
  return KindOf("narrow", NarrowPlanOf, [](World& world, const RunAudience& /*audience*/) {
    RunNarrow(world);
    return Report{};
  });
}

}  // namespace paxos::sim::real
