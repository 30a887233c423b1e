// What a member of embedded_bench measures, and when it moves on to the next phase.
#pragma once

#include <unistd.h>

#include <fstream>
#include <string>
#include <string_view>

#include "bench/embedded_bench/member.h"
#include "bench/embedded_bench/tally.h"
#include "net/loop/clock.h"
#include "tests/rig/load/latency.h"
#include "tests/rig/process.h"

namespace bench {

class Meter {
 public:
  Meter(const EmbeddedRun& run, MemberReport& report, pid_t process = ::getpid())
      : run_(run), report_(report), process_(process) {}

  void OnPhase(const Tally& tally) {
    Enter(tally.phase());
    report_.commands = tally.measured();
    report_.digest = tally.digest();
    report_.is_complete = IsOver();
  }
  void Enter(Phase phase) {
    phase_ = phase;
    if (IsOver()) return Report();
    phase_begin_ = paxos::net::Now();
    cpu_before_s_ = rig::CpuSeconds(process_);
    written_before_ = WrittenBytes();
    phase_end_ = phase_begin_ + (phase_ == Phase::kWarmUp ? run_.warm_up : run_.measured);
  }
  void OnAnswered(paxos::Duration latency) {
    if (phase_ == Phase::kMeasured) latency_.Add(latency);
  }
  void OnError() {
    if (phase_ == Phase::kMeasured) ++report_.errors;
  }

  [[nodiscard]] bool IsOver() const { return phase_ == Phase::kOver; }
  [[nodiscard]] bool HasAnswers() const { return latency_.count() > 0; }
  // That of a command which is made at this time.
  [[nodiscard]] Phase PhaseAt(paxos::Instant now) const {
    return now >= phase_end_ ? PhaseAfter(phase_) : phase_;
  }
  // Whether an operation that begins at this time is a read, and not a command. However slow the
  // machine is, one read is measured.
  [[nodiscard]] bool ReadsAt(paxos::Instant now) const {
    return run_.reads && (now < phase_end_ || (phase_ == Phase::kMeasured && !HasAnswers()));
  }

 private:
  // The number after `label` in a file of /proc/PID, or 0 if the kernel does not count it.
  [[nodiscard]] double Counter(const char* file, std::string_view label) const {
    std::ifstream lines("/proc/" + std::to_string(process_) + "/" + file);
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with(label)) return std::stod(line.substr(label.size()));
    return 0;
  }
  [[nodiscard]] double WrittenBytes() const { return Counter("io", "write_bytes:"); }

  void Report() {
    report_.wall = paxos::net::Now() - phase_begin_;
    report_.cpu_s = rig::CpuSeconds(process_) - cpu_before_s_;
    report_.resident_mb = rig::ResidentMegabytes(process_);
    report_.peak_mb = Counter("status", "VmHWM:") / 1024;
    report_.written_bytes = WrittenBytes() - written_before_;
    report_.answered = latency_.count();
    report_.p50 = latency_.Percentile(0.5);
    report_.p90 = latency_.Percentile(0.9);
    report_.p99 = latency_.Percentile(0.99);
    report_.slowest = latency_.max();
  }

  const EmbeddedRun& run_;
  MemberReport& report_;
  pid_t process_;
  Phase phase_ = Phase::kElection;
  rig::LatencyHistogram latency_;
  paxos::Instant phase_begin_{};
  paxos::Instant phase_end_ = paxos::Instant::min();
  double cpu_before_s_ = 0;
  double written_before_ = 0;
};

}  // namespace bench
