// paxsim: runs the shipped code in simulated worlds, from seeds.
//
//   paxsim run --seed 7 --verbose        one seed, as a transcript
//   paxsim fuzz --seeds 5000 --jobs 2    many
//   paxsim replay --seed 7 --hash ...    one that failed, and is it still the same run?
//   paxsim replay FILE                   one that was recorded with run --record FILE
//   paxsim shrink --seed 7 --out x       which of its faults does a failure take?
//   paxsim explain --seed 7 -o x.html    a space-time diagram
//   paxsim marks --seeds 1000            which rare events do seeds hit?
//   paxsim check FILE                    a history, of run --history FILE or of real processes
//   paxsim exhaust                       every history of clusters small enough for that
//
// The last two are of this program; the others work for any state machine (tools/command_line.h,
// which lists the exit codes too).
#include <CLI/CLI.hpp>
#include <chrono>
#include <string>

#include "sim/locks/order.h"
#include "sim/paxsim/check.h"
#include "sim/paxsim/exhaust.h"
#include "sim/paxsim/workloads.h"
#include "sim/tools/command_line.h"
#include "sim/tools/commands.h"

namespace paxos::sim {
namespace {

struct Arguments {
  std::string file{};
  std::uint64_t order_steps = kOrderStepsMax;
  ExhaustCommand exhaust{};
  std::string change{};
  bool is_long = false;
  bool has_instant_disks = false;
  int time_limit = 0;
};

void AddCheck(CLI::App& app, Arguments& arguments, Actions& actions) {
  CLI::App& check = *app.add_subcommand("check", "a history of clients");
  check.add_option("FILE", arguments.file, "the history")->required();
  check.add_option("--steps", arguments.order_steps,
                   "a lock whose calls take more to be put into order counts as unknown");
  for (CLI::Option* option : check.get_options()) option->capture_default_str();
  actions[&check] = [&arguments] { return CheckHistory(arguments.file, arguments.order_steps); };
}

int RunExhaust(const CLI::App& exhaust, Arguments& arguments) {
  const bool is_given = exhaust.count("--nodes") + exhaust.count("--ballots") +
                            exhaust.count("--slots") + exhaust.count("--crashes") +
                            exhaust.count("--beats") + exhaust.count("--window") +
                            exhaust.count("--snapshots") + exhaust.count("--instant-disks") >
                        0;
  if (arguments.is_long) arguments.exhaust.set = ExhaustSet::kLong;
  if (is_given) arguments.exhaust.set = ExhaustSet::kGiven;
  if (!arguments.change.empty()) arguments.exhaust.set = ExhaustSet::kGivenChange;
  if (arguments.change == "grow-and-shrink")
    arguments.exhaust.change.story = ChangeStory::kGrowAndShrink;
  if (arguments.has_instant_disks) arguments.exhaust.bounds.disks = ExhaustDisks::kInstant;
  if (arguments.time_limit > 0)
    arguments.exhaust.time_limit = std::chrono::seconds{arguments.time_limit};
  return RunExhaust(arguments.exhaust) ? 0 : kFound;
}

void AddChangeOfMembers(CLI::App& exhaust, Arguments& arguments) {
  CLI::Option* change =
      exhaust.add_option("--change", arguments.change, "members change 3 -> 4 -> 3, in this way")
          ->check(CLI::IsMember({"replace", "grow-and-shrink"}));
  for (const char* other : {"--nodes", "--ballots", "--slots", "--crashes", "--beats",
                            "--snapshots", "--window", "--instant-disks", "--long"})
    change->excludes(other);
  const auto add = [&](const char* name, std::uint32_t& bound, const char* help) {
    return exhaust.add_option(name, bound, help)->capture_default_str()->needs(change);
  };
  ChangeBounds& bounds = arguments.exhaust.change;
  add("--alpha", bounds.alpha, "slots until a configuration is in force")->check(CLI::Range(1, 8));
  add("--campaigns", bounds.campaigns, "that nothing called for");
  add("--splits", bounds.splits, "of the network into two sides");
  add("--restarts", bounds.crashes, "crashes, after which the node starts again");
  add("--losses", bounds.losses, "of single messages");
}

void AddExhaust(CLI::App& app, Arguments& arguments, Actions& actions) {
  CLI::App& exhaust = *app.add_subcommand("exhaust", "every history within bounds");
  ExhaustBounds& bounds = arguments.exhaust.bounds;
  exhaust.add_option("--nodes", bounds.nodes)->check(CLI::Range(1U, unsigned{kExhaustNodesMax}));
  exhaust.add_option("--ballots", bounds.ballots, "campaigns, of all nodes");
  exhaust.add_option("--slots", bounds.slots, "the last one proposed for");
  exhaust.add_option("--crashes", bounds.crashes, "of all nodes");
  exhaust.add_option("--beats", bounds.beats, "heartbeats of all leaders")->check(CLI::Range(0, 2));
  exhaust.add_option("--snapshots", bounds.snapshots, "saved states, of all nodes");
  exhaust.add_option("--window", bounds.window, "alpha; 0: room for all slots");
  for (CLI::Option* option : exhaust.get_options()) option->capture_default_str();
  exhaust.add_flag("--instant-disks", arguments.has_instant_disks,
                   "what is written is durable at once: fewer states, so wider bounds");
  exhaust.add_flag("--long", arguments.is_long, "the searches that take hours, instead of these");
  exhaust.add_option("--states", arguments.exhaust.states_max, "stop after so many states");
  exhaust.add_option("--time-limit", arguments.time_limit, "stop after so many seconds");
  AddChangeOfMembers(exhaust, arguments);
  exhaust.footer("Without bounds: the searches that every change goes through.");
  actions[&exhaust] = [&exhaust, &arguments] { return RunExhaust(exhaust, arguments); };
}

}  // namespace
}  // namespace paxos::sim

int main(int argc, char** argv) {
  using namespace paxos::sim;  // NOLINT: a program
  Arguments arguments;
  return RunCommandLine(PaxsimWorkloads(), {argv + 1, argv + argc},
                        [&](CLI::App& app, Actions& actions) {
                          AddCheck(app, arguments, actions);
                          AddExhaust(app, arguments, actions);
                        });
}
