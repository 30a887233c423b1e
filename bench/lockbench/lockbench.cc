// Load on a real cluster, and what it makes of it: operations per second, latencies, CPU. Prints
// one JSON line per result, with the keys of bench/peers; what it is doing goes to stderr.
//
//   lockbench --spawn 3                                all workloads on a cluster of its own
//   lockbench --endpoints A,B,C --workload lock --c 64
//   lockbench --spawn 3 --nemesis kill-leader          kills the leader 20 times, checks everything
//   lockbench --spawn 3 --nemesis all                  the same with all that it can do to servers
//   lockbench --spawn 3 --nemesis all --updates 100000 and counts the lost updates of a store
//   lockbench --spawn 3 --members all --nemesis all    changes the members while it strikes
//   lockbench --spawn 3 --mass sessions                what 100,000 sessions cost
//
// Exit codes: 0; 64 usage; 69 the cluster does not serve; 70 lockcheck found a violation, or a
// fenced update is lost; 71 the servers could not be started.
#include <CLI/CLI.hpp>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "bench/lockbench/cluster.h"
#include "bench/lockbench/load.h"
#include "bench/lockbench/mass/mass.h"
#include "bench/lockbench/measurement.h"
#include "bench/lockbench/nemesis.h"
#include "bench/lockbench/result.h"
#include "lockservice/program.h"
#include "net/address.h"
#include "net/runtime.h"

namespace bench {
namespace {

using std::chrono::milliseconds;

constexpr int kUsage = 64;
constexpr int kUnreachable = 69;
constexpr int kViolation = 70;
constexpr int kSystem = 71;

// As in bench/peers: enough to keep one lock busy, few enough to see each one's share.
constexpr std::uint32_t kContenders = 8;

struct Flags {
  std::uint32_t spawn = 0;
  std::vector<std::string> endpoints{};
  std::vector<std::string> workloads{"commit", "lock", "contend", "read"};
  std::vector<std::uint32_t> clients{1, 16, 64, 256};
  std::uint32_t conns = 16;
  double warm_up = 2;
  double seconds = 10;
  double every = 0;
  double rate = 0;
  std::uint64_t held = 0;
  std::int64_t ttl_ms = 10'000;
  std::uint64_t seed = 0;
  std::uint32_t round = 0;
  std::string directory = "/var/tmp";
  std::string histogram{};
  std::string nemesis{};
  std::uint32_t strikes = 20;
  std::string upgrade_from{};
  std::string history{};
  bool keep = false;
  std::uint64_t updates = 0;
  bool unfenced = false;
  std::uint32_t updater = 0;
  std::string mass{};
  std::uint32_t count = 100'000;
  std::vector<std::string> members{};
  std::uint32_t repeat = 1;
  bool idle_joiner = false;
};

int g_interrupted_by = 0;  // a signal; set by the loop, not by a signal handler

bool IsInterrupted() { return g_interrupted_by != 0; }

int Fail(int code, const std::string& why) {
  std::cerr << "lockbench: " << why << '\n';
  return code;
}

std::string OwnDirectory() {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path().string();
}

// ---- workloads ------------------------------------------------------------------------------

// The cluster is null if its processes are not ours to look at.
int RunWorkloads(paxos::net::Runtime& runtime, const Flags& flags, const Cluster* cluster) {
  LoadOptions load;
  load.endpoints = cluster != nullptr ? cluster->endpoints() : flags.endpoints;
  load.conns = flags.conns;
  load.ttl = milliseconds{flags.ttl_ms};
  load.seed = flags.seed;
  std::optional<HeldLocks> held;
  if (flags.held > 0) {
    std::cerr << "lockbench: taking " << flags.held << " locks\n";
    held.emplace(runtime, load, flags.held);
    if (const auto taken = held->Take(IsInterrupted); !taken.ok())
      return Fail(kUnreachable, taken.message());
  }
  load.rate = flags.rate;
  MeasurementOptions options;
  options.warm_up_s = flags.warm_up;
  options.measured_s = flags.seconds;
  options.round = flags.round;
  options.cluster = cluster;
  options.is_interrupted = IsInterrupted;
  options.window_s = flags.every;
  options.on_window = [](const LoadResult& window) {
    std::cout << ToJsonLine(window) << std::endl;
  };
  std::ofstream histogram;
  if (!flags.histogram.empty()) histogram.open(flags.histogram);
  for (const std::string& workload : flags.workloads) {
    const std::vector<std::uint32_t> contenders{kContenders};
    for (const std::uint32_t clients : workload == "contend" ? contenders : flags.clients) {
      std::cerr << "lockbench: " << workload << ", " << clients << " clients\n";
      options.workload = workload;
      load.clients = clients;
      const auto result = Measure(runtime, load, options);
      if (IsInterrupted()) return Fail(128 + g_interrupted_by, "interrupted");
      if (!result) return Fail(kUnreachable, result.error().message());
      std::cout << ToJsonLine(*result) << std::endl;
      histogram << "# " << workload << ' ' << clients << '\n';
      result->figures.latency.WriteTo(histogram);
    }
  }
  return 0;
}

int RunMass(paxos::net::Runtime& runtime, const Flags& flags, Cluster& cluster) {
  const LoadOptions load{.endpoints = cluster.endpoints(),
                         .conns = flags.conns,
                         .ttl = milliseconds{flags.ttl_ms},
                         .seed = flags.seed,
                         .rate = flags.rate};
  const auto measured =
      std::chrono::ceil<milliseconds>(std::chrono::duration<double>(flags.seconds));
  const auto line = MeasureMass(
      runtime, cluster,
      {flags.mass, flags.count, load, measured, IsInterrupted, flags.repeat, flags.idle_joiner});
  if (IsInterrupted()) return Fail(128 + g_interrupted_by, "interrupted");
  if (!line) return Fail(kUnreachable, line.error().message());
  std::cout << *line << std::endl;
  return 0;
}

// ---- strikes --------------------------------------------------------------------------------

int RunStrikes(paxos::net::Runtime& runtime, const Flags& flags, Cluster& cluster) {
  NemesisOptions options;
  options.kinds = StrikesNamed(flags.nemesis);
  options.strikes = flags.strikes;
  options.begins_with_upgrade = !flags.upgrade_from.empty();
  options.conns = flags.conns;
  options.ttl = milliseconds{flags.ttl_ms};
  options.seed = flags.seed;
  options.history = flags.history.empty() ? cluster.directory() + "/history" : flags.history;
  options.lockcheck = OwnDirectory() + "/lockcheck";
  options.is_interrupted = IsInterrupted;
  options.updates = flags.updates;
  options.is_fenced = !flags.unfenced;
  options.changes = ChangesOf(flags.members, flags.spawn);
  options.repeat = flags.repeat;
  const auto report = RunNemesis(runtime, cluster, options);
  if (IsInterrupted()) return Fail(128 + g_interrupted_by, "interrupted");
  if (!report) return Fail(kUnreachable, report.error().message());
  std::cerr << report->verdict;
  std::cout << ToJsonLine(*report, options) << std::endl;
  if (report->is_sound && (flags.unfenced || report->updates.lost == 0)) return 0;
  cluster.KeepDirectory();
  if (report->is_sound) return Fail(kViolation, "updates are lost; see " + cluster.directory());
  return Fail(kViolation, "lockcheck found a violation; see " + cluster.directory());
}

int RunAsUpdater(const Flags& flags) {
  const paxos::Status status =
      RunUpdater({flags.endpoints, flags.directory, milliseconds{flags.ttl_ms}, !flags.unfenced},
                 flags.updater);
  return status.ok() ? 0 : Fail(kSystem, status.message());
}

// ---- flags ----------------------------------------------------------------------------------

void Define(CLI::App& app, Flags& flags) {
  auto* spawn = app.add_option("--spawn", flags.spawn, "start so many lockd of the same folder")
                    ->check(CLI::Range(1, 9));
  auto* endpoints = app.add_option("--endpoints", flags.endpoints, "use a cluster that runs")
                        ->delimiter(',')
                        ->excludes(spawn);
  app.add_option("--workload", flags.workloads,
                 "commit, lock, contend, read, shared, semaphore, watch")
      ->delimiter(',')
      ->check(CLI::IsMember({"commit", "lock", "contend", "read", "shared", "semaphore", "watch"}));
  app.add_option("--c", flags.clients, "closed-loop clients; contend has 8")
      ->delimiter(',')
      ->check(CLI::Range(1, 100'000));
  app.add_option("--conns", flags.conns, "most connections, shared by the clients")
      ->check(CLI::Range(1, 4096));
  app.add_option("--warm", flags.warm_up, "warm-up seconds");
  app.add_option("--secs", flags.seconds, "measured seconds");
  app.add_option("--every", flags.every, "also a result for every so many seconds");
  app.add_option(
      "--rate", flags.rate,
      "operations per second of all clients together, at fixed times; latencies count from "
      "those (0: each client begins the next when one is done)");
  app.add_option("--held", flags.held, "locks with notes that are held meanwhile")
      ->check(CLI::Range(std::uint64_t{0}, std::uint64_t{1'000'000}));
  app.add_option("--ttl-ms", flags.ttl_ms, "of the sessions");
  app.add_option("--seed", flags.seed, "of everything drawn at random");
  app.add_option("--round", flags.round, "a number for the results");
  app.add_option("--dir", flags.directory, "where --spawn keeps its data; must be on a real disk")
      ->check(CLI::ExistingDirectory);
  app.add_option("--histogram", flags.histogram, "write all latencies to this file");
  app.add_option("--nemesis", flags.nemesis, "strike the servers so, instead of workloads")
      ->check(CLI::IsMember(StrikeNames()))
      ->needs(spawn)
      ->excludes(endpoints);
  app.add_option("--strikes", flags.strikes, "how often");
  app.add_option("--upgrade-from", flags.upgrade_from,
                 "an older lockd to begin with; the first strike replaces it, server by server")
      ->check(CLI::ExistingFile)
      ->needs("--nemesis");
  app.add_option("--history", flags.history, "where to keep the history of strikes");
  app.add_flag("--keep", flags.keep, "leave the servers' logs and data behind")->needs(spawn);
}

void DefineUpdatesAndMass(CLI::App& app, Flags& flags) {
  app.add_option("--updates", flags.updates,
                 "strike on until processes have updated a store so often under locks")
      ->needs("--nemesis");
  app.add_flag("--unfenced", flags.unfenced, "with --updates: without guards, which loses updates");
  app.add_option("--updater", flags.updater, "be one of the processes of --updates")
      ->needs("--endpoints")
      ->group("");
  app.add_option("--mass", flags.mass, "measure what very many cost, instead of workloads")
      ->check(CLI::IsMember({"sessions", "expiry", "locks", "replace"}))
      ->needs("--spawn")
      ->excludes("--nemesis");
  app.add_option("--count", flags.count, "how many")
      ->check(CLI::Range(1, 1'000'000))
      ->needs("--mass");
}

void DefineMembers(CLI::App& app, Flags& flags) {
  app.add_option("--members", flags.members,
                 "change the members so, instead of workloads; also with --nemesis")
      ->delimiter(',')
      ->check(CLI::IsMember(ScenarioNames()))
      ->needs("--spawn")
      ->excludes("--mass")
      ->excludes("--upgrade-from");
  app.add_option("--repeat", flags.repeat, "with --members or --mass replace: at least so often")
      ->check(CLI::Range(1, 1000));
  app.add_flag("--idle-joiner", flags.idle_joiner,
               "with --mass replace: the new server gets only processor time that nobody wants")
      ->needs("--mass");
}

int RunOnOwnCluster(paxos::net::Runtime& runtime, const Flags& flags) {
  if (IsInMemory(flags.directory))
    std::cerr << "lockbench: " << flags.directory << " is in memory: syncs cost nothing there, and"
              << " the figures mean nothing; use --dir\n";
  const bool with_faults = StrikesLinksOrDisks(StrikesNamed(flags.nemesis));
  auto cluster = Cluster::Start(
      {OwnDirectory() + "/lockd", flags.directory, flags.spawn, with_faults, flags.upgrade_from});
  if (!cluster) return Fail(kSystem, cluster.error().message());
  if (flags.keep) {
    cluster->KeepDirectory();
    std::cerr << "lockbench: files are in " << cluster->directory() << '\n';
  }
  if (!flags.mass.empty()) return RunMass(runtime, flags, *cluster);
  return flags.nemesis.empty() && flags.members.empty() ? RunWorkloads(runtime, flags, &*cluster)
                                                        : RunStrikes(runtime, flags, *cluster);
}

int Main(int argc, char** argv) {
  Flags flags;
  CLI::App app{"Load on a real cluster; one JSON line per result."};
  app.option_defaults()->always_capture_default();
  Define(app, flags);
  DefineUpdatesAndMass(app, flags);
  DefineMembers(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kUsage;
  }
  if (flags.spawn == 0 && flags.endpoints.empty())
    return Fail(kUsage, "--spawn or --endpoints is needed; --help says more");
  if (!flags.nemesis.empty() && flags.spawn < 3)
    return Fail(kUsage,
                "--nemesis needs --spawn 3 or more: with fewer, one server's end stops all");
  if ((!flags.members.empty() || flags.mass == "replace") && (flags.spawn < 3 || flags.spawn > 7))
    return Fail(kUsage, "changes of members need --spawn with 3 to 7 servers");
  for (const std::string& endpoint : flags.endpoints)
    if (const auto address = paxos::net::ParseAddress(endpoint); !address)
      return Fail(kUsage, address.error().message());
  if (app.count("--updater") > 0) return RunAsUpdater(flags);
  lockservice::RaiseFileLimit();
  paxos::net::Runtime runtime;
  runtime.OnSignals({SIGINT, SIGTERM}, [&](int signal) {
    g_interrupted_by = signal;
    runtime.Stop();
  });
  return flags.spawn > 0 ? RunOnOwnCluster(runtime, flags) : RunWorkloads(runtime, flags, nullptr);
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) { return bench::Main(argc, argv); }
