// What a member of embedded_bench measures, and when it moves on to the next phase.
#pragma once

#include <unistd.h>

#include "bench/embedded_bench/member.h"
#include "bench/embedded_bench/tally.h"
#include "net/clock.h"
#include "tests/rig/load/latency.h"
#include "tests/rig/process.h"

namespace bench {

class Meter {
 public:
  Meter(const EmbeddedRun& run, MemberReport& report) : run_(run), report_(report) {}

  void OnPhase(const Tally& tally) {
    phase_ = tally.phase();
    if (phase_ == Phase::kOver) return Report(tally);
    phase_begin_ = paxos::net::Now();
    cpu_before_s_ = rig::OwnCpuSeconds();
    phase_end_ = phase_begin_ + (phase_ == Phase::kWarmUp ? run_.warm_up : run_.measured);
  }
  void OnChosen(paxos::Duration latency) {
    if (phase_ == Phase::kMeasured) latency_.Add(latency);
  }
  void OnError() {
    if (phase_ == Phase::kMeasured) ++report_.errors;
  }

  [[nodiscard]] bool IsOver() const { return phase_ == Phase::kOver; }
  // That of a command which is made at this time.
  [[nodiscard]] Phase PhaseAt(paxos::Instant now) const {
    return now >= phase_end_ ? PhaseAfter(phase_) : phase_;
  }

 private:
  void Report(const Tally& tally) {
    report_.commands = tally.measured();
    report_.digest = tally.digest();
    report_.wall = paxos::net::Now() - phase_begin_;
    report_.cpu_s = rig::OwnCpuSeconds() - cpu_before_s_;
    report_.resident_mb = rig::ResidentMegabytes(::getpid());
    report_.chosen = latency_.count();
    report_.p50 = latency_.Percentile(0.5);
    report_.p90 = latency_.Percentile(0.9);
    report_.p99 = latency_.Percentile(0.99);
    report_.slowest = latency_.max();
    report_.is_complete = true;
  }

  const EmbeddedRun& run_;
  MemberReport& report_;
  Phase phase_ = Phase::kElection;
  rig::LatencyHistogram latency_;
  paxos::Instant phase_begin_{};
  paxos::Instant phase_end_ = paxos::Instant::min();
  double cpu_before_s_ = 0;
};

}  // namespace bench
