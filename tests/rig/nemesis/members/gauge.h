// Measures how long a cluster does not serve, with clients that commit every few milliseconds:
//
//   gap    the time in which none of them gets an answer. Some are impatient, and leave a silent
//   server
//          after 100 ms, so a gap is what the servers need to serve again.
//   wait   the time until one client with the default options has its answer.
//
// Only the time in which a majority is up and connected counts.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/rig/load/load.h"

namespace rig {

struct Reading {
  paxos::Duration gap{0};  // the longest
  LatencyHistogram waits{};
};

class Gauge {
 public:
  // `runtime` must outlive it.
  Gauge(paxos::net::Runtime& runtime, const std::vector<std::string>& endpoints, std::uint64_t seed,
        std::function<bool()> has_majority);

  paxos::Status Start();
  void SetServers(const std::vector<std::string>& addresses);

  // Runs the loop until the cluster has answered a commit that began after this call.
  paxos::Status WaitForService();
  // What was measured since the last reading. Runs the loop until the waits under way have ended.
  paxos::Result<Reading> Read();

 private:
  void OnServed(paxos::Instant begin, paxos::Instant now);
  void OnOrdinaryServed(UserNumber client, paxos::Instant begin, paxos::Instant now);
  void NoteGapUntil(paxos::Instant now);
  void WatchMajority();

  paxos::net::Runtime& runtime_;
  std::function<bool()> has_majority_;
  paxos::net::Timer timer_;
  paxos::Instant majority_since_ = paxos::kNever;
  paxos::Instant served_at_{};     // the last answer
  paxos::Instant served_begin_{};  // when the latest answered commit began
  std::vector<paxos::Instant> ordinary_served_at_;
  Reading reading_;
  Load impatient_;
  Load ordinary_;
};

}  // namespace rig
