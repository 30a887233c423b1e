// What the clients and the operator of lockd do to see what has outlived a disaster. Beside FENCE
// (instance_judge.h), a run fails with:
//
//   OUTLIVED  A grant of an earlier instance is renewed, or is said to be valid.
//   EVENTS    A watcher goes on from a position of an earlier instance, and is not told that events
//             are forgotten. Or it is told so at a position of the same instance.
//   FORGOT    A value is missing that the backup or the survivors must have.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/client/session_io.h"
#include "sim/real/instance_judge.h"

namespace paxos::sim::real {

// It is in the shared heap.
class LockInstances {
 public:
  explicit LockInstances(World& world) : world_(world), tokens_(world) {}

  // For a client whose session is of that instance.
  void OnGranted(lockservice::Session& session, std::size_t instance, lockservice::Token token);
  // The newest instance must have the values that were acknowledged before `keeps_until`.
  Status CheckValues(lockservice::Observer& observer, Time keeps_until);

 private:
  struct Value {
    std::string name{};
    std::size_t instance = 0;
    Time acknowledged{};
  };
  // As a door's client keeps it, which has no session.
  struct Lease {
    lockservice::LeaseId id{};
    lockservice::Token token{};
    std::size_t instance = 0;
  };
  struct Watched {
    EventPosition position{};
    std::size_t instance = 0;
  };

  void Watch(lockservice::Observer& observer);
  void Write(lockservice::Session& session, std::size_t instance, const std::string& name);
  void TakeLease(lockservice::Session& session, std::size_t instance);
  void TryOld(lockservice::Session& session, const Lease& old);

  World& world_;
  FenceJudge tokens_;
  std::vector<Value> values_;  // that the cluster has
  std::vector<Lease> leases_;
  std::optional<Watched> watched_;  // how far the clients together have read the events
};

}  // namespace paxos::sim::real
