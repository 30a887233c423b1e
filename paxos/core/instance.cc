#include "paxos/core/instance.h"

#include <map>
#include <string>

#include "paxos/base/random.h"
#include "paxos/codec/archive.h"
#include "paxos/codec/crc32c.h"
#include "paxos/core/learner.h"
#include "paxos/options.h"

namespace paxos::detail {
namespace {

Instance InstanceWithoutId(const ReplicaOptions& options, Slot slot) {
  std::map<NodeId, std::string> addresses;
  for (const MemberInfo& member : options.known_members)
    if (options.membership.Lists(member.node)) addresses.emplace(member.node, member.peer_address);
  if (addresses.empty()) {  // it has joined after all founders had left
    for (const MemberInfo& member : options.known_members)
      addresses.emplace(member.node, member.peer_address);
  }
  return {.addresses = Crc32c(Encode(addresses)), .slot = slot};
}

}  // namespace

Instance InstanceToTell(const ReplicaOptions& options, const Learner& learner) {
  const Instance& logged = learner.position().instance;
  return logged.HasId() ? logged : InstanceWithoutId(options, learner.delivered());
}

Instance DrawInstance(const ReplicaOptions& options, Slot slot) {
  Instance instance = InstanceWithoutId(options, slot);
  instance.id = InstanceId{Mix(options.life, options.seed) | 1U};
  return instance;
}

bool AreStrangers(const Instance& one, const Instance& other) {
  if (one.id == other.id || one.addresses == other.addresses) return false;
  if (!one.HasId()) return one.slot >= other.slot;
  return other.HasId() || other.slot >= one.slot;
}

}  // namespace paxos::detail
