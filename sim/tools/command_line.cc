#include "sim/tools/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <utility>

#include "sim/history/call_order.h"
#include "sim/tools/case.h"
#include "sim/tools/commands.h"
#include "sim/tools/fuzz.h"
#include "sim/tools/survey.h"

namespace paxos::sim {
namespace {

std::string CheckFaultName(const std::string& name) {
  return FaultNamed(name) ? "" : "one of: " + ShortText(FaultClasses::All());
}

int ExitCodeOf(FuzzVerdict verdict) {
  switch (verdict) {
    case FuzzVerdict::kNothingFound:
      return 0;
    case FuzzVerdict::kFailures:
      return kFound;
    case FuzzVerdict::kDamagedFile:
      return kDamaged;
    case FuzzVerdict::kCannotWrite:
      return kSystem;
  }
  return kSystem;
}

class CommandLine {
 public:
  explicit CommandLine(const Workloads& workloads)
      : workloads_(workloads),
        commands_(workloads),
        app_("Runs state machines in simulated worlds, from seeds.", workloads.program()) {
    recipe_.workload = workloads.preset();
    app_.require_subcommand(1);
    AddRun();
    AddFuzz();
    AddReplay();
    AddShrink();
    if (!workloads.HaveOwnWorld()) AddExplain();
    AddMarks();
    if (std::any_of(workloads.kinds().begin(), workloads.kinds().end(),
                    [](const WorkloadKind& kind) { return kind.model != nullptr; }))
      AddCheck();
  }

  CLI::App& app() { return app_; }
  Actions& actions() { return actions_; }

  int Run(std::vector<std::string> words) {
    std::reverse(words.begin(), words.end());  // as CLI11 wants them
    try {
      app_.parse(std::move(words));
    } catch (const CLI::ParseError& error) {
      return app_.exit(error) == 0 ? 0 : kUsage;
    }
    for (const std::string& name : without_) recipe_.allowed.Remove(*FaultNamed(name));
    return actions_.at(app_.get_subcommands().front())();
  }

 private:
  void AddRecipe(CLI::App& command) {
    std::vector<std::string> names;
    for (const WorkloadKind& kind : workloads_.kinds()) names.push_back(kind.name);
    const bool seeds_draw = workloads_.preset() == kBothWorkloads;
    if (seeds_draw) names.emplace_back(kBothWorkloads);
    command
        .add_option("--workload", recipe_.workload,
                    seeds_draw ? "what runs; both: each seed draws one" : "what runs")
        ->check(CLI::IsMember(names))
        ->capture_default_str();
    if (!workloads_.HaveOwnWorld()) {
      command.add_option("--nodes", recipe_.nodes, "cluster size; 0: as the seed says")
          ->check(CLI::Range(0, 7));
    }
    command
        .add_option_function<int>(
            "--noise", [this](int length) { recipe_.noise = seconds{length}; },
            "seconds until the faults end, in place of those that the seed says")
        ->check(CLI::Range(1, 86'400));
    command.add_option("--without", without_, "fault classes to leave out")
        ->check(CLI::Validator(CheckFaultName, "FAULT"));
  }

  // The run of one seed: what it drew is written down with it.
  [[nodiscard]] Recipe OneRun() const { return workloads_.RecipeFor(recipe_, recipe_.seed); }

  static void AddJobs(CLI::App& command, unsigned& jobs) {
    command.add_option("--jobs,-j", jobs, "processes")
        ->check(CLI::Range(1, 256))
        ->capture_default_str();
  }

  void AddRun() {
    CLI::App& run = *app_.add_subcommand("run", "one seed");
    run.add_option("--seed", recipe_.seed, "the seed")->required();
    run.add_flag("--verbose,-v", outputs_.is_verbose,
                 workloads_.HaveOwnWorld() ? "print faults and logs" : "print every event");
    if (!workloads_.HaveOwnWorld())
      run.add_option("--record", outputs_.recording, "write every event to this file");
    run.add_option("--history", outputs_.history,
                   "write what the clients lived through to this file; runs " +
                       workloads_.kinds().front().name + " unless --workload is given");
    AddRecipe(run);
    actions_[&run] = [this] {
      const bool needs_clients = !outputs_.history.empty();
      if (needs_clients && recipe_.workload == kBothWorkloads)
        recipe_.workload = workloads_.kinds().front().name;
      return commands_.Run(OneRun(), outputs_);
    };
  }

  void AddFuzz() {
    CLI::App& fuzz = *app_.add_subcommand("fuzz", "many seeds");
    fuzz.add_option("--seeds", fuzz_.seeds, "how many")
        ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000'000}))
        ->capture_default_str();
    fuzz.add_option("--first,--start", fuzz_.first, "the first one")->capture_default_str();
    AddJobs(fuzz, fuzz_.jobs);
    CLI::Option* out =
        fuzz.add_option("--out", fuzz_.results, "append a line of JSON per seed to this file");
    fuzz.add_flag("--resume", fuzz_.resumes, "leave out the seeds that --out has already")
        ->needs(out);
    CLI::Option* corpus =
        fuzz.add_option("--corpus", fuzz_.corpus, "run the seeds of this file first");
    fuzz.add_flag("--renew-corpus", fuzz_.renews_corpus,
                  "then write it anew, with the seeds that hit rare marks in this run")
        ->needs(corpus);
    fuzz.add_option("--time-limit", time_limit_, "stop after so many seconds");
    fuzz.add_option("--failures", fuzz_.failures_max, "stop after so many violations")
        ->capture_default_str();
    fuzz.add_flag("--brief", fuzz_.is_brief, "print only the failures, or that there were none");
    AddRecipe(fuzz);
    fuzz.add_option("--with", with_, "run only seeds that draw all of these fault classes")
        ->check(CLI::Validator(CheckFaultName, "FAULT"));
    fuzz.callback([this] {
      for (const std::string& name : with_) {
        if (std::count(without_.begin(), without_.end(), name) > 0)
          throw CLI::ValidationError("--with and --without both name " + name);
        fuzz_.required.push_back(*FaultNamed(name));
      }
    });
    actions_[&fuzz] = [this] {
      fuzz_.recipe = recipe_;
      if (time_limit_ > 0) fuzz_.time_limit = std::chrono::seconds{time_limit_};
      return ExitCodeOf(Fuzz(workloads_, fuzz_));
    };
  }

  void AddMarks() {
    CLI::App& marks = *app_.add_subcommand("marks", "the coverage marks, and who hits them");
    marks.add_option("--seeds", survey_.seeds, "how many to run; 0: list the marks only");
    marks.add_option("--first", survey_.first, "the first one")->capture_default_str();
    AddJobs(marks, survey_.jobs);
    marks.add_option("--corpus", survey_.corpus,
                     "write a few seeds that hit the rare marks to this file");
    AddRecipe(marks);
    actions_[&marks] = [this] {
      survey_.recipe = recipe_;
      return SurveyMarks(workloads_, survey_) ? 0 : kSystem;
    };
  }

  // A seed, or a file that holds one and more.
  void AddSubject(CLI::App& command) {
    CLI::Option* file = command.add_option("FILE", file_, "a recording or a case");
    CLI::Option* seed = command.add_option("--seed", recipe_.seed, "the seed")->excludes(file);
    command.parse_complete_callback([file, seed] {
      if (file->empty() && seed->empty()) throw CLI::RequiredError("--seed or FILE");
    });
    AddRecipe(command);
  }

  void AddReplay() {
    CLI::App& replay = *app_.add_subcommand("replay", "a seed or a recording, again");
    replay.add_option("--hash", hash_, "what the trace's hash was");
    AddSubject(replay);
    actions_[&replay] = [this] {
      return file_.empty() ? commands_.Replay(OneRun(), hash_) : commands_.ReplayFile(file_);
    };
  }

  void AddShrink() {
    CLI::App& shrink =
        *app_.add_subcommand("shrink", "a failing seed's faults, as few as it takes");
    shrink.add_option("--seed", recipe_.seed, "the seed")->required();
    shrink.add_option(
        "--out", out_,
        workloads_.HaveOwnWorld()
            ? "write NAME.case, with the log of its run"
            : "write NAME.case, NAME.recording, and NAME.txt if it can be told as a scenario");
    shrink.add_option("--time-limit", time_limit_,
                      "seconds, and up to 20 more for the scenario; 0: 60");
    AddRecipe(shrink);
    actions_[&shrink] = [this] {
      const int limit = time_limit_ > 0 ? time_limit_ : 60;
      return commands_.Shrink(OneRun(), std::chrono::seconds{limit}, out_);
    };
  }

  void AddExplain() {
    CLI::App& explain = *app_.add_subcommand("explain", "a run as a page for a browser");
    explain.add_option("-o,--out", out_, "the page")->required();
    AddSubject(explain);
    actions_[&explain] = [this] {
      return file_.empty() ? commands_.Explain(OneRun(), out_) : commands_.ExplainFile(file_, out_);
    };
  }

  void AddCheck() {
    CLI::App& check = *app_.add_subcommand("check", "whether a history is linearizable");
    check.add_option("FILE", file_, "as run --history writes it")->required();
    check.add_option("--steps", steps_max_, "after so many the result is unknown")
        ->capture_default_str();
    actions_[&check] = [this] { return commands_.Check(file_, steps_max_); };
  }

  const Workloads& workloads_;
  Commands commands_;
  CLI::App app_;
  Actions actions_;
  // The flags.
  Recipe recipe_;
  std::vector<std::string> with_;
  std::vector<std::string> without_;
  RunOutputs outputs_;
  std::string file_;
  std::string hash_;
  std::string out_;
  FuzzOptions fuzz_;
  int time_limit_ = 0;
  SurveyOptions survey_;
  std::uint64_t steps_max_ = kCallOrderStepsMax;
};

}  // namespace

int RunCommandLine(const Workloads& workloads, const std::vector<std::string>& words,
                   const std::function<void(CLI::App& app, Actions& actions)>& add_others) {
  CommandLine command_line(workloads);
  if (add_others) add_others(command_line.app(), command_line.actions());
  return command_line.Run(words);
}

}  // namespace paxos::sim
