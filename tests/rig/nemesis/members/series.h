// The changes of members in a run, one after the other, and what each did to the service.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/rig/nemesis/members/changer.h"
#include "tests/rig/nemesis/members/gauge.h"

namespace rig {

struct ChangeReport {
  Change change{};
  std::string title{};      // with the strike that came with it, if any
  bool was_struck = false;  // before it was over
  paxos::Duration took{0};
  paxos::Duration gap{0};   // the longest, until the strike was over too
  paxos::Duration wait{0};  // the same
};

struct SeriesReport {
  Reading calm{};                            // of a second before anything happened
  std::vector<paxos::Duration> elections{};  // the gaps after the leader was paused
  std::vector<ChangeReport> changes{};
  paxos::Duration gap_between{0};  // the longest one outside of changes and strikes
};

struct SeriesOptions {
  std::vector<Change> changes{};  // made again and again
  std::uint32_t repeat = 1;       // at least
  std::uint64_t seed = 0;
  std::function<bool()> is_interrupted = [] { return false; };
};

class ChangeSeries {
 public:
  // All must outlive it.
  ChangeSeries(paxos::net::Runtime& runtime, Cluster& cluster, ClusterWatch& watch,
               Striker& striker, SeriesOptions options);

  // Measures what the changes are compared with: a calm second, and a few elections.
  paxos::Status Start();
  paxos::Status BeginNext();
  // Runs the loop until just after the change has begun, or one of its first two entries is chosen.
  void WaitForAMomentToStrike(std::string_view strike);
  // Runs the loop until the change is over. Says in a line what it did.
  paxos::Result<std::string> FinishIt();

  // All changes were made equally often, and often enough.
  [[nodiscard]] bool IsThrough() const;
  [[nodiscard]] const Changer& changer() const { return changer_; }
  [[nodiscard]] const SeriesReport& report() const { return report_; }

 private:
  paxos::Status MeasureAnElection();

  paxos::net::Runtime& runtime_;
  ClusterWatch& watch_;
  Striker& striker_;
  const SeriesOptions options_;
  paxos::Random random_;
  Changer changer_;
  Gauge gauge_;
  SeriesReport report_;
};

// Fields of a result line, each followed by a comma.
std::string SeriesKeys(const SeriesReport& report);

}  // namespace rig
