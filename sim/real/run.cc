#include "sim/real/run.h"

#include "paxos/codec/archive.h"
#include "sim/real/director.h"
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

// Nothing is destroyed: other processes may still use it, and the director's process ends soon.
Report Direct(const Plan& plan, const MakeDeployment& make, const RunAudience& audience) {
  World& world = *new World(plan);
  Deployment& deployment = *make(world).release();
  Director& director = *new Director(world, deployment);
  director.Run();
  const os::Kernel& kernel = os::kernel();
  const Counts& counts = world.counts;
  Report report{.result = {.hash = kernel.trace.hash(),
                           .nodes = world.servers.size(),
                           .simulated = World::now().time_since_epoch() - counts.frozen,
                           .events = kernel.scheduler.turns(),
                           .leader_changes = counts.leads,
                           .crashes = counts.crashes,
                           .commands = counts.calls,
                           .figures = {counts.calls, counts.answers},
                           .marks = world.marks,
                           .member_changes = counts.member_changes,
                           .handovers = counts.handovers},
                .faults = director.faults_begun()};
  if (world.violation) {
    report.result.tag = world.violation->tag;
    report.result.what = world.violation->what;
    report.result.at = world.violation->at.time_since_epoch();
  }
  if (audience.lines) report.lines = kernel.trace.lines();
  if (audience.history != nullptr) {
    History history = deployment.history();
    report.deals = std::move(history.deals);
    report.beliefs = std::move(history.beliefs);
  }
  return report;
}

Report ReportOf(const Plan& plan, const MakeDeployment& make, const RunAudience& audience) {
  const Result<std::string> bytes =
      os::RunWithKernel(plan.kernel, [&] { return Encode(Direct(plan, make, audience)); });
  Result<Report> report = bytes ? Decode<Report>(*bytes) : bytes.error();
  if (report) return *std::move(report);
  return {.result = {.figures = {0, 0}, .tag = "SIMULATOR", .what = report.error().message()},
          .faults = plan.faults};
}

}  // namespace

WorkloadKind RealKind(std::string name, MakeDeployment make) {
  const auto marks = MarksOf(kRealMarks);
  WorkloadKind kind{.name = name};
  kind.figures = {{"calls", "calls acknowledged", 0, "no call was acknowledged"},
                  {"answers", "answers"}};
  kind.marks.assign(marks.begin(), marks.end());
  kind.run = [name = std::move(name), make = std::move(make)](const Recipe& recipe,
                                                              const RunAudience& audience) {
    const Plan plan = PlanOf(recipe);
    Report report = ReportOf(plan, make, audience);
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

}  // namespace paxos::sim::real
