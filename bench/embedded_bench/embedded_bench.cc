// How many commits does the library make for the program that embeds it? Three processes with real
// disks talk over loopback, and the leader's own program keeps commands in flight: first with a
// bare Node, and then with a Service. Prints a JSON line for each, with the keys of lockbench.
//
// This folder uses only what release 0.4 has, so that a copy of it measures that release too.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <getopt.h>
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>

#include "bench/embedded_bench/member.h"
#include "net/runtime.h"
#include "tests/rig/free_ports.h"
#include "tests/rig/process.h"

namespace bench {
namespace {

constexpr const char* kHelp =
    R"(Commits of the embedded library: three processes on loopback, every sync real.
It measures a bare Node, and then a Service with its defaults, whose calls have sessions.
Usage: embedded_bench [OPTIONS]

  --c N         commands or reads in flight, 1 to 65536 (256)
  --bytes N     of a command, or of a value of the store, 1 to 200000 (100);
                at most 131000 unless --only node is given
  --reads       measure linearizable reads instead of commands
  --warm S      warm-up seconds (2)
  --secs S      measured seconds (10)
  --dir DIR     where the data is kept meanwhile; must be on a real disk (/var/tmp)
  --only KIND   node or service; or store, the typed store of README.md, which a client in a
                fourth process fills with up to 100,000 keys and then calls
  --help

Exit codes: 0; 64 usage; 69 the nodes do not finish; 70 they applied different commands, or a read
of the store was wrong; 71 they could not be started, or one failed.
)";

constexpr int kUsage = 64;
constexpr int kStalled = 69;
constexpr int kViolation = 70;
constexpr int kSystem = 71;

constexpr std::size_t kCallBytesMax =
    131'000;  // leaves room for a key within the 128 KiB of a call

using RealSeconds = std::chrono::duration<double>;

struct MemberKind {
  std::string_view name;
  const char* workload;
  decltype(&RunNodeMember) run;
  bool has_client = false;
};
constexpr std::array<MemberKind, 3> kKinds{{{"node", "embedded", RunNodeMember},
                                            {"service", "embedded-service", RunServiceMember},
                                            {"store", "remote-store", RunStoreMember, true}}};

int Fail(int code, const std::string& why) {
  fmt::print(stderr, "embedded_bench: {}\n", why);
  return code;
}

// False: `word` is no number in the range of that flag.
bool SetNumber(int flag, const char* word, EmbeddedRun& run) {
  char* end = nullptr;
  const double number = std::strtod(word, &end);
  const double least = flag == 'w' ? 0 : flag == 's' ? 0.01 : 1;
  const double most = flag == 'c' ? 65'536 : 200'000;
  if (end == word || *end != '\0' || !(least <= number && number <= most)) return false;
  const auto time = std::chrono::duration_cast<paxos::Duration>(RealSeconds(number));
  if (flag == 'c') run.in_flight = static_cast<std::size_t>(number);
  if (flag == 'b') run.command_bytes = static_cast<std::size_t>(number);
  if (flag == 'w') run.warm_up = time;
  if (flag == 's') run.measured = time;
  return true;
}

// The exit code, if there is nothing to run.
std::optional<int> ReadFlags(int argc, char** argv, EmbeddedRun& run,
                             std::vector<MemberKind>& kinds) {
  constexpr std::array<option, 9> kFlags{{{"c", required_argument, nullptr, 'c'},
                                          {"bytes", required_argument, nullptr, 'b'},
                                          {"warm", required_argument, nullptr, 'w'},
                                          {"secs", required_argument, nullptr, 's'},
                                          {"dir", required_argument, nullptr, 'd'},
                                          {"only", required_argument, nullptr, 'o'},
                                          {"reads", no_argument, nullptr, 'r'},
                                          {"help", no_argument, nullptr, 'h'},
                                          {}}};
  for (int flag = 0; (flag = ::getopt_long(argc, argv, "h", kFlags.data(), nullptr)) != -1;) {
    if (flag == '?') return Fail(kUsage, "--help lists the flags");
    if (flag == 'h') return std::fputs(kHelp, stdout) < 0 ? kSystem : 0;
    if (flag == 'd') {
      run.directory = optarg;
    } else if (flag == 'r') {
      run.reads = true;
    } else if (flag == 'o') {
      std::erase_if(kinds, [](const MemberKind& kind) { return kind.name != optarg; });
      if (kinds.empty()) return Fail(kUsage, "--only takes node, service or store, once");
    } else if (!SetNumber(flag, optarg, run)) {
      return Fail(kUsage, fmt::format("{} is no number in the range that --help names", optarg));
    }
  }
  if (optind < argc) return Fail(kUsage, fmt::format("{} is no flag; see --help", argv[optind]));
  if (kinds.size() > 1)
    std::erase_if(kinds, [](const MemberKind& kind) { return kind.has_client; });
  if (kinds.back().name != "node" && run.command_bytes > kCallBytesMax)
    return Fail(kUsage, fmt::format("--bytes must be at most {} for a Service", kCallBytesMax));
  return std::nullopt;
}

// Time and latencies are those of the client, or else of the member that led for longest.
const MemberReport& CallerOf(const Reports& reports) {
  if (reports.client.answered > 0) return reports.client;
  return *std::ranges::max_element(reports.members, {}, &MemberReport::answered);
}

std::uint64_t OperationsOf(const EmbeddedRun& run, const Reports& reports) {
  std::uint64_t count = reports.client.answered;
  if (!run.reads) return count + reports.members[0].commands;
  for (const MemberReport& report : reports.members) count += report.answered;
  return count;
}

double OperationsPerSecond(const EmbeddedRun& run, const Reports& reports) {
  return static_cast<double>(OperationsOf(run, reports)) /
         RealSeconds(CallerOf(reports).wall).count();
}

// `node_per_s` is what the bare Node has made before, if it was measured.
std::string JsonLineOf(const EmbeddedRun& run, const MemberKind& kind, const Reports& reports,
                       std::optional<double> node_per_s) {
  const MemberReport& caller = CallerOf(reports);
  const double per_s = OperationsPerSecond(run, reports);
  const std::string ratio =
      node_per_s ? fmt::format(R"("ratio_to_node":{:.3f},)", per_s / *node_per_s) : "";
  double cpu_s = 0;
  double written_bytes = 0;
  std::uint64_t errors = reports.client.errors;
  std::vector<double> resident_mb;
  std::vector<double> peak_mb;
  for (const MemberReport& report : reports.members) {
    cpu_s += report.cpu_s;
    written_bytes += report.written_bytes;
    errors += report.errors;
    resident_mb.push_back(report.resident_mb);
    peak_mb.push_back(report.peak_mb);
  }
  const auto operations = static_cast<double>(OperationsOf(run, reports));
  // What one member writes, on average.
  const double written_per_op =
      written_bytes / static_cast<double>(reports.members.size()) / operations;
  const double written_per_byte =
      run.reads ? 0 : written_per_op / static_cast<double>(run.command_bytes);
  const std::string rest =
      kind.has_client
          ? fmt::format(R"("client_cpu_s":{:.4f},"client_peak_mb":{:.1f},"right_values":true)",
                        reports.client.cpu_s, reports.client.peak_mb)
          : ratio + R"("same_commands":true)";
  constexpr RealSeconds kUs{1e-6};
  return fmt::format(
      R"({{"system":"quorate","workload":"{}{}","c":{},"bytes":{},"secs":{:.2f},"ops":{:.0f},)"
      R"("ops_per_s":{:.1f},"p50_us":{:.1f},"p90_us":{:.1f},"p99_us":{:.1f},"max_us":{:.1f},)"
      R"("errors":{},"server_cpu_s":{:.4f},"server_cpu_s_per_10k":{:.4f},"rss_mb":[{:.1f}],)"
      R"("peak_mb":[{:.1f}],"written_per_op":{:.1f},"written_per_byte":{:.3f},{}}})",
      kind.workload, run.reads ? "-read" : "", run.in_flight, run.command_bytes,
      RealSeconds(caller.wall).count(), operations, per_s, caller.p50 / kUs, caller.p90 / kUs,
      caller.p99 / kUs, caller.slowest / kUs, errors, cpu_s, 1e4 * cpu_s / operations,
      fmt::join(resident_mb, ","), fmt::join(peak_mb, ","), written_per_op, written_per_byte, rest);
}

// 0 when all reports are complete.
int AwaitReports(const EmbeddedRun& run, const std::vector<rig::Process>& members,
                 const Reports& reports) {
  paxos::net::Runtime runtime;
  int signal = 0;
  runtime.OnSignals({SIGINT, SIGTERM}, [&](int caught) { signal = caught; });
  const auto deadline = paxos::net::Now() + run.warm_up + run.measured + std::chrono::minutes{1};
  const auto are_complete = [&] {
    return std::ranges::all_of(reports.members, [](auto& each) { return each.is_complete.load(); });
  };
  while (!are_complete()) {
    if (runtime.RunUntil([&] { return signal != 0; }, std::chrono::milliseconds{100}))
      return Fail(128 + signal, "interrupted");
    if (std::ranges::any_of(members, &rig::Process::HasEnded) && !are_complete())
      return Fail(kSystem, "a node or the client has ended");
    if (paxos::net::Now() > deadline) return Fail(kStalled, "the nodes are a minute late");
  }
  return 0;
}

int MeasureKind(const EmbeddedRun& run, const MemberKind& kind, Reports& reports) {
  std::vector<rig::Process> members;
  for (std::size_t i = 0; i < reports.members.size(); ++i) {
    auto member = rig::Process::Fork(
        [&] { return Fail(kSystem, kind.run(run, i, reports.members[i]).message()); });
    if (!member) return Fail(kSystem, member.error().message());
    members.push_back(*std::move(member));
  }
  if (kind.has_client) {
    auto client = rig::Process::Fork([&] {
      const paxos::Status ended = RunStoreClient(run, members, reports);
      return ended.ok() ? 0 : Fail(kSystem, ended.message());
    });
    if (!client) return Fail(kSystem, client.error().message());
    members.push_back(*std::move(client));
  }
  if (const int code = AwaitReports(run, members, reports); code != 0) return code;
  const MemberReport& first = reports.members[0];
  for (const MemberReport& report : reports.members) {
    if (report.commands != first.commands || report.digest != first.digest)
      return Fail(kViolation, "the nodes have applied different commands");
  }
  if (reports.wrong_reads > 0) return Fail(kViolation, "a read did not return the last write");
  return 0;
}

int MeasureEmbedded(const EmbeddedRun& run, const std::vector<MemberKind>& kinds) {
  void* const shared =
      ::mmap(nullptr, sizeof(Reports), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return Fail(kSystem, fmt::format("mmap: {}", std::strerror(errno)));
  std::optional<double> node_per_s;
  for (const MemberKind& kind : kinds) {
    Reports& reports = *new (shared) Reports;
    if (const int code = MeasureKind(run, kind, reports); code != 0) return code;
    fmt::print("{}\n", JsonLineOf(run, kind, reports, node_per_s));
    std::fflush(stdout);
    node_per_s = OperationsPerSecond(run, reports);
  }
  return 0;
}

int EmbeddedMain(int argc, char** argv) {
  constexpr std::size_t kMembers = std::tuple_size_v<decltype(Reports::members)>;
  EmbeddedRun run{.directory = "/var/tmp", .ports = rig::FreePorts(2 * kMembers)};
  std::vector<MemberKind> kinds(kKinds.begin(), kKinds.end());
  if (const std::optional<int> code = ReadFlags(argc, argv, run, kinds)) return *code;
  if (run.ports.size() < 2 * kMembers) return Fail(kSystem, "no free ports on 127.0.0.1");
  run.client_ports.assign(run.ports.begin() + kMembers, run.ports.end());
  run.ports.resize(kMembers);
  const std::string parent = run.directory;
  run.directory += "/embedded-bench-XXXXXX";
  if (::mkdtemp(run.directory.data()) == nullptr)
    return Fail(kSystem, fmt::format("make a directory in {}: {}", parent, std::strerror(errno)));
  if (rig::IsInMemory(parent))
    Fail(0, parent + " is in memory: syncs cost nothing there, and the figures mean nothing");
  const int code = MeasureEmbedded(run, kinds);
  std::error_code ignored;
  std::filesystem::remove_all(run.directory, ignored);
  return code;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) { return bench::EmbeddedMain(argc, argv); }
