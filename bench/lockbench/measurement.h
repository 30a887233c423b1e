// One figure: a workload with so many clients for so long.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "net/runtime.h"
#include "paxos/time.h"
#include "quorate/result.h"
#include "tests/rig/cluster.h"
#include "tests/rig/load/load.h"

namespace bench {

// What the servers used while it was measured.
struct ServerUse {
  double cpu_s = 0;
  std::vector<double> resident_mb{};   // by server, at the end
  std::vector<double> directory_mb{};  // the same
  bool was_saving = false;             // a server wrote a snapshot meanwhile
};

struct LoadResult {
  std::string workload{};
  std::uint32_t conns = 0;
  std::uint32_t round = 0;
  paxos::Duration opening{0};  // until all clients had their sessions
  paxos::Duration wall{0};
  double client_cpu_s = 0;
  std::optional<ServerUse> servers{};  // none if they are not ours to look at
  rig::LoadFigures figures{};

  // What came after it, too.
  void Add(const LoadResult& next);
};

struct MeasurementOptions {
  std::string workload{};      // commit, lock, contend, read, shared, semaphore or watch
  std::size_t note_bytes = 0;  // of each acquire in lock and contend
  double warm_up_s = 2;
  double measured_s = 10;
  std::uint32_t round = 0;                // for the result line
  const rig::Cluster* cluster = nullptr;  // null: the servers are not ours to look at
  std::function<bool()> is_interrupted = [] { return false; };
  // Also a result for every so many seconds within; 0: none.
  double window_s = 0;
  std::function<void(const LoadResult&)> on_window{};
};

// Locks that are held while other things are measured, so that the servers have state.
class HeldLocks {
 public:
  HeldLocks(paxos::net::Runtime& runtime, rig::LoadOptions load, std::uint64_t count);
  // Takes them all; kUnavailable: it did not come to that.
  paxos::Status Take(const std::function<bool()>& is_interrupted);

 private:
  paxos::net::Runtime& runtime_;
  std::uint64_t count_;
  rig::Load load_;
};

// Opens sessions that last for an hour, and leaves them alone.
paxos::Status OpenIdleSessions(paxos::net::Runtime& runtime, rig::LoadOptions load,
                               std::uint32_t count);

// kUnavailable: the cluster did not serve; the message says how, with the ends of its logs.
paxos::Result<LoadResult> Measure(paxos::net::Runtime& runtime, const rig::LoadOptions& load,
                                  const MeasurementOptions& options);

}  // namespace bench
