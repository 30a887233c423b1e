// [N3] A cluster is more than its name. The ids of a Service are hashes of names, so two
// installations of one program have the same ids, and would judge each other's disks [N1]. So
// at kInstanceLevel the leader commits a random number, which all members
// keep.
//
// A cluster that was founded again at the same addresses is no stranger to what is left of the old
// one. Their clients cannot tell the two apart, so N1 and C3 must stop one of them.
#pragma once

#include <cstdint>

#include "paxos/types.h"

namespace paxos {
class Learner;
struct ReplicaOptions;
}  // namespace paxos

namespace paxos::detail {

struct Instance {
  InstanceId id{};
  // A checksum of the founders' addresses, as the node that drew the id was given them. A node
  // without an id says its own.
  std::uint32_t addresses = 0;
  // The slot of the entry with the id. A node without an id says how far it has read its log.
  Slot slot{};

  [[nodiscard]] bool HasId() const { return id != InstanceId{}; }
  friend bool operator==(const Instance&, const Instance&) = default;
  friend PAXOS_SERIALIZE(Instance, id, addresses, slot);
};

// What a node says of itself in its hellos.
Instance InstanceToTell(const ReplicaOptions& options, const Learner& learner);
// What a leader proposes in `slot`. The id is as random as ReplicaOptions::life.
Instance DrawInstance(const ReplicaOptions& options, Slot slot);

// True: the two nodes belong to different installations. A node without an id may be a member that
// lags, unless it has passed the slot in which it would have found the id.
bool AreStrangers(const Instance& one, const Instance& other);

}  // namespace paxos::detail
