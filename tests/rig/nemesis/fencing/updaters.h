// The updater processes of a run under faults, two for each counter, and what became of their
// updates.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/runtime.h"
#include "tests/rig/nemesis/fencing/store.h"
#include "tests/rig/nemesis/fencing/updater.h"
#include "tests/rig/process.h"

namespace rig {

struct UpdateTally {
  std::uint64_t written = 0;
  std::uint64_t lost = 0;       // written, and missing from the counters
  std::uint64_t overtaken = 0;  // holders that stood still until another one had written
  std::uint64_t refused = 0;    // by the guards
};

// Its calls run the loop while they wait, and fail if the updaters do not get on.
class Updaters {
 public:
  explicit Updaters(paxos::net::Runtime& runtime) : runtime_(runtime) {}

  paxos::Status Start(const UpdaterOptions& options);
  paxos::Status WaitForAnUpdate();
  // Stops a holder between its read and its write, until its session has expired and another holder
  // has written the same counter.
  paxos::Status OvertakeAHolder();
  // Ends the processes. The tally is exact from then on.
  paxos::Status Finish();

  [[nodiscard]] UpdateTally tally() const;

 private:
  paxos::Status WaitUntil(const std::string& what, const std::function<bool()>& is_so);
  [[nodiscard]] paxos::Status Failure(const std::string& what) const;

  paxos::net::Runtime& runtime_;
  paxos::Duration patience_{};
  std::string log_;
  std::shared_ptr<Store> store_;
  std::vector<Process> processes_;
  std::uint64_t overtaken_ = 0;
};

}  // namespace rig
