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
// fenced update is lost; 71 the servers could not be started, or did not stop cleanly.
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "bench/lockbench/flags.h"
#include "bench/lockbench/mass/mass.h"
#include "bench/lockbench/measurement.h"
#include "bench/lockbench/result.h"
#include "net/loop/address.h"
#include "net/runtime.h"
#include "service/program/program.h"
#include "tests/rig/cluster.h"
#include "tests/rig/load/load.h"
#include "tests/rig/nemesis/nemesis.h"

namespace bench {
namespace {

using std::chrono::milliseconds;

constexpr int kUsage = 64;
constexpr int kUnreachable = 69;
constexpr int kViolation = 70;
constexpr int kSystem = 71;

// As in bench/peers: enough to keep one lock busy, few enough to see each one's share.
constexpr std::uint32_t kContenders = 8;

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

// Taking the locks has filled the log. The snapshot that follows is no cost of the workload.
void AwaitSnapshots(paxos::net::Runtime& runtime, const rig::Cluster& cluster) {
  const paxos::Instant end = paxos::net::Now() + std::chrono::minutes{1};
  while (cluster.is_saving() && !IsInterrupted() && paxos::net::Now() < end)
    runtime.RunUntil(IsInterrupted, milliseconds{50});
}

// The cluster is null if its processes are not ours to look at.
int RunWorkloads(paxos::net::Runtime& runtime, const Flags& flags, const rig::Cluster* cluster) {
  rig::LoadOptions load;
  load.endpoints = cluster != nullptr ? cluster->endpoints() : flags.endpoints;
  load.conns = flags.conns;
  load.ttl = milliseconds{flags.ttl_ms};
  load.seed = flags.seed;
  if (flags.idle > 0) {
    std::cerr << "lockbench: opening " << flags.idle << " sessions\n";
    if (const auto opened = OpenIdleSessions(runtime, load, flags.idle); !opened.ok())
      return Fail(IsInterrupted() ? 128 + g_interrupted_by : kUnreachable, opened.message());
  }
  std::optional<HeldLocks> held;
  if (flags.held > 0) {
    std::cerr << "lockbench: taking " << flags.held << " locks\n";
    held.emplace(runtime, load, flags.held);
    if (const auto taken = held->Take(IsInterrupted); !taken.ok())
      return Fail(kUnreachable, taken.message());
    if (cluster != nullptr) AwaitSnapshots(runtime, *cluster);
  }
  load.rate = flags.rate;
  load.burst = flags.burst;
  MeasurementOptions options;
  options.warm_up_s = flags.warm_up;
  options.measured_s = flags.seconds;
  options.note_bytes = flags.note_bytes;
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

int RunMass(paxos::net::Runtime& runtime, const Flags& flags, rig::Cluster& cluster) {
  const rig::LoadOptions load{.endpoints = cluster.endpoints(),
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

int RunStrikes(paxos::net::Runtime& runtime, const Flags& flags, rig::Cluster& cluster) {
  rig::NemesisOptions options;
  options.kinds = rig::StrikesNamed(flags.nemesis);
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
  options.changes = rig::ChangesOf(flags.members, flags.spawn);
  options.repeat = flags.repeat;
  const auto report = rig::RunNemesis(runtime, cluster, options);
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
  const paxos::Status status = rig::RunUpdater(
      {flags.endpoints, flags.directory, milliseconds{flags.ttl_ms}, !flags.unfenced},
      flags.updater);
  return status.ok() ? 0 : Fail(kSystem, status.message());
}

// ---- the whole run --------------------------------------------------------------------------

// 0 if what a server takes from one address by default is enough.
std::uint32_t ClientsMaxFor(const Flags& flags) {
  constexpr std::uint32_t kEnough = 2000;
  constexpr std::uint32_t kSpare = 400;  // for held locks, and those that are just closing
  const std::uint32_t clients = flags.mass.empty() ? std::ranges::max(flags.clients) : flags.count;
  const std::uint32_t conns = std::min(flags.conns, clients);
  return conns > kEnough ? conns + kSpare : 0;
}

int RunOnOwnCluster(paxos::net::Runtime& runtime, const Flags& flags) {
  if (rig::IsInMemory(flags.directory))
    std::cerr << "lockbench: " << flags.directory << " is in memory: syncs cost nothing there, and"
              << " the figures mean nothing; use --dir\n";
  const bool with_faults = rig::StrikesLinksOrDisks(rig::StrikesNamed(flags.nemesis));
  const std::string lockd = OwnDirectory() + "/lockd";
  rig::ClusterOptions options{lockd, flags.directory, flags.spawn, with_faults,
                              ClientsMaxFor(flags)};
  options.founder = flags.upgrade_from;
  auto cluster = rig::Cluster::Make(options);
  if (!cluster) return Fail(kSystem, cluster.error().message());
  const auto started = cluster->StartAll(flags.upgrade_from.empty() ? lockd : flags.upgrade_from);
  if (!started.ok()) return Fail(kSystem, started.message());
  if (flags.keep) {
    cluster->KeepDirectory();
    std::cerr << "lockbench: files are in " << cluster->directory() << '\n';
  }
  if (!flags.nemesis.empty() || !flags.members.empty()) return RunStrikes(runtime, flags, *cluster);
  const int code = flags.mass.empty() ? RunWorkloads(runtime, flags, &*cluster)
                                      : RunMass(runtime, flags, *cluster);
  if (code != 0 || !flags.stops_cleanly) return code;
  const paxos::Status stopped = cluster->StopAll();
  return stopped.ok() ? 0 : Fail(kSystem, stopped.message());
}

int Main(int argc, char** argv) {
  Flags flags;
  if (const std::optional<int> code = ReadFlags(argc, argv, flags)) return *code == 0 ? 0 : kUsage;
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
  if (flags.is_updater) return RunAsUpdater(flags);
  if (paxos::cli::RaiseFileLimit() < ClientsMaxFor(flags))
    return Fail(kUsage, "--conns needs more open files than `ulimit -Hn` allows");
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
