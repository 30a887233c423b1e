// A member of bench/libraries that runs on Canonical's libraft. That script describes its words,
// its commands and its report.
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <fstream>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "tests/rig/load/latency.h"

extern "C" {
#include <raft.h>
#include <raft/uv.h>
}

namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;
using Request = struct raft_apply;  // a function has that name too
using Barrier = struct raft_barrier;

enum class Phase : std::uint8_t { kElection, kWarmUp, kMeasured, kOver };

struct Load {
  raft_id self = 0;
  std::size_t in_flight = 0;
  std::size_t bytes = 0;  // a multiple of 8, as libraft's log demands
  Seconds warm_up{};
  Seconds measured{};
  bool reads = false;
};

struct Tally {
  std::uint64_t commands = 0;
  std::uint64_t digest = 0;
  std::uint64_t phase = 0;
};

void Check(int code, const char* what) {
  if (code == 0) return;
  std::fprintf(stderr, "libraft_bench: %s: %s\n", what, raft_strerror(code));
  std::exit(71);
}

double CpuSeconds() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

// The number after `label` in a file of /proc, or 0 if the kernel does not count it.
double Counter(const char* file, std::string_view label) {
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(label)) return std::stod(line.substr(label.size()));
  return 0;
}

double WrittenBytes() { return Counter("/proc/self/io", "write_bytes:"); }

class Member {
 public:
  Member(const Load& load, raft& node) : load_(load), node_(node), filler_(load.self) {}

  // All idle lanes share one call, since libraft writes and sends once for each call.
  void FillIdleLanes() {
    if (raft_state(&node_) != RAFT_LEADER) {
      if (phase() == Phase::kMeasured) errors_ += sent_.size();
      return sent_.clear();
    }
    if (phase() == Phase::kOver || is_reading_ || sent_.size() == load_.in_flight) return;
    const Clock::time_point now = Clock::now();
    if (load_.reads && now < phase_end_) return Read(now);
    const std::uint64_t next = tally_.phase + (now >= phase_end_ ? 1 : 0);
    std::vector<raft_buffer> commands;
    for (; sent_.size() < load_.in_flight; sent_.push_back(now))
      commands.push_back(CommandOf(next));
    Check(raft_apply(&node_, new Request{}, commands.data(), static_cast<unsigned>(commands.size()),
                     [](Request* request, int /*status*/, void* /*result*/) { delete request; }),
          "apply");
  }

  void Apply(std::string_view command) {
    Enter(static_cast<std::uint64_t>(command[0]));
    if (phase() == Phase::kMeasured) ++tally_.commands;
    if (phase() != Phase::kOver)
      tally_.digest = tally_.digest * 31 + std::hash<std::string_view>{}(command);
    if (static_cast<raft_id>(command[1]) != load_.self || sent_.empty()) return;
    if (phase() == Phase::kMeasured && !load_.reads) latency_.Add(Clock::now() - sent_.front());
    sent_.pop_front();
  }

  [[nodiscard]] raft_buffer Snapshot() const {
    return {std::memcpy(raft_malloc(sizeof tally_), &tally_, sizeof tally_), sizeof tally_};
  }
  void Restore(const Tally& saved) {
    tally_ = {saved.commands, saved.digest, tally_.phase};
    Enter(saved.phase);
  }

 private:
  [[nodiscard]] Phase phase() const { return static_cast<Phase>(tally_.phase); }

  // libraft has no read index, so a linearizable read waits for a barrier in the log. All lanes
  // share one.
  void Read(Clock::time_point now) {
    is_reading_ = true;
    read_at_ = now;
    barrier_.data = this;
    Check(raft_barrier(&node_, &barrier_,
                       [](Barrier* self, int status) {
                         static_cast<Member*>(self->data)->OnBarrier(status);
                       }),
          "barrier");
  }

  void OnBarrier(int status) {
    is_reading_ = false;
    if (phase() != Phase::kMeasured) return;
    if (status != 0) {
      errors_ += load_.in_flight;
      return;
    }
    for (std::size_t lane = 0; lane < load_.in_flight; ++lane)
      latency_.Add(Clock::now() - read_at_);
  }

  // libraft frees it.
  raft_buffer CommandOf(std::uint64_t phase) {
    auto* const words = static_cast<std::uint64_t*>(raft_malloc(load_.bytes));
    std::generate_n(words, load_.bytes / sizeof *words, std::ref(filler_));
    const char head[] = {static_cast<char>(phase), static_cast<char>(load_.self)};
    return {std::memcpy(words, head, sizeof head), load_.bytes};
  }

  void Enter(std::uint64_t next) {
    if (next <= tally_.phase) return;
    tally_.phase = next;
    if (phase() == Phase::kOver) return Report();
    phase_begin_ = Clock::now();
    cpu_before_s_ = CpuSeconds();
    written_before_ = WrittenBytes();
    phase_end_ = phase_begin_ + std::chrono::duration_cast<Clock::duration>(
                                    phase() == Phase::kWarmUp ? load_.warm_up : load_.measured);
  }

  void Report() {
    const double wall_s = Seconds(Clock::now() - phase_begin_).count();
    const double cpu_s = CpuSeconds() - cpu_before_s_;
    constexpr Seconds kUs{1e-6};
    std::printf(R"({"commands":%lu,"digest":%lu,"wall_s":%f,"cpu_s":%f,"answered":%zu,)"
                R"("errors":%zu,"p50_us":%f,"p99_us":%f,"max_us":%f,"written":%f,"peak_mib":%f})"
                "\n",
                tally_.commands, tally_.digest, wall_s, cpu_s, latency_.count(), errors_,
                latency_.Percentile(0.5) / kUs, latency_.Percentile(0.99) / kUs,
                latency_.max() / kUs, WrittenBytes() - written_before_,
                Counter("/proc/self/status", "VmHWM:") / 1024);
    std::fflush(stdout);
  }

  const Load load_;
  raft& node_;
  std::mt19937_64 filler_;
  Tally tally_;
  std::deque<Clock::time_point> sent_;  // of its own commands, in the order of the log
  Barrier barrier_{};
  bool is_reading_ = false;
  Clock::time_point read_at_{};
  rig::LatencyHistogram latency_;
  std::size_t errors_ = 0;
  Clock::time_point phase_begin_{};
  Clock::time_point phase_end_{};
  double cpu_before_s_ = 0;
  double written_before_ = 0;
};

raft_fsm MachineOf(Member& member) {
  raft_fsm machine{};
  machine.version = 1;
  machine.data = &member;
  machine.apply = [](raft_fsm* self, const raft_buffer* command, void** result) {
    static_cast<Member*>(self->data)
        ->Apply({static_cast<const char*>(command->base), command->len});
    *result = nullptr;
    return 0;
  };
  machine.snapshot = [](raft_fsm* self, raft_buffer** parts, unsigned* count) {
    *parts = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
    **parts = static_cast<Member*>(self->data)->Snapshot();
    *count = 1;
    return 0;
  };
  machine.restore = [](raft_fsm* self, raft_buffer* snapshot) {
    static_cast<Member*>(self->data)->Restore(*static_cast<const Tally*>(snapshot->base));
    raft_free(snapshot->base);
    return 0;
  };
  return machine;
}

void Serve(const Load& load, const std::string& directory,
           const std::vector<std::string>& addresses) {
  uv_loop_t* const loop = uv_default_loop();
  raft_uv_transport transport{};
  raft_io io{};
  raft node{};
  Member member(load, node);
  raft_fsm machine = MachineOf(member);
  Check(raft_uv_tcp_init(&transport, loop), "make the transport");
  Check(raft_uv_init(&io, loop, directory.c_str(), &transport), "open the directory");
  Check(raft_init(&node, &io, &machine, load.self, addresses.at(load.self - 1).c_str()), "init");
  raft_configuration members{};
  raft_configuration_init(&members);
  for (raft_id id = 1; id <= addresses.size(); ++id)
    Check(raft_configuration_add(&members, id, addresses[id - 1].c_str(), RAFT_VOTER),
          "add a member");
  Check(raft_bootstrap(&node, &members), "bootstrap");
  raft_set_heartbeat_timeout(&node, 50);
  raft_set_election_timeout(&node, 250);  // it draws from there to twice that
  raft_set_pre_vote(&node, true);
  raft_uv_set_connect_retry_delay(&io, 50);
  // By default it takes a snapshot every 1,024 commands. These are about Quorate's 64 and 16 MiB.
  // At least two batches stay, so that a follower that is one batch behind needs no snapshot.
  const std::size_t entry_bytes = load.bytes + 30;
  raft_set_snapshot_threshold(&node, static_cast<unsigned>((64 << 20) / entry_bytes));
  raft_set_snapshot_trailing(
      &node, static_cast<unsigned>(std::max((16 << 20) / entry_bytes, 2 * load.in_flight)));
  Check(raft_start(&node), "start");

  uv_prepare_t before_waiting{};
  uv_prepare_init(loop, &before_waiting);
  before_waiting.data = &member;
  uv_prepare_start(&before_waiting,
                   [](uv_prepare_t* self) { static_cast<Member*>(self->data)->FillIdleLanes(); });
  uv_run(loop, UV_RUN_DEFAULT);
}

}  // namespace

int main(int argc, char** argv) try {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const Load load{std::stoul(words.at(0)),         std::stoul(words.at(2)),
                  std::stoul(words.at(3)),         Seconds(std::stod(words.at(4))),
                  Seconds(std::stod(words.at(5))), words.at(9) == "read"};
  if (words.size() != 10 || load.bytes == 0 || load.bytes % 8 != 0) throw std::invalid_argument("");
  std::signal(SIGPIPE, SIG_IGN);
  Serve(load, words[1],
        {"127.0.0.1:" + words[6], "127.0.0.1:" + words[7], "127.0.0.1:" + words[8]});
} catch (const std::logic_error&) {
  std::fputs(
      "usage: libraft_bench NUMBER DIR IN_FLIGHT BYTES WARM_S MEASURED_S PORT PORT PORT "
      "commit|read\n",
      stderr);
  return 64;
}
