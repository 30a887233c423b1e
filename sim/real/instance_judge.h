// The judge of what outlives an instance of a cluster (disaster.h).
//
//   FENCE     A lock's token or a leader's fence is not above all those of earlier instances.
//   OUTLIVED  A client that has used an earlier instance is served by a later one. If the operator
//             has restored the group, or has deleted it first, that may happen after a request has
//             failed with kForeign. The end of a subscription does not count as that error. Or a
//             client is told of another cluster, although there has been none.
//
// A client must be told of the new cluster within 5 s. It may take the client's time-out if a
// Service has got another name, and the TTL for a session of lockd. A client of lockd may read from
// a later instance if `cluster_changes` tells it so. If the operator makes an empty cluster at
// once, a lock may have two holders until the old holder's TTL is over.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/real/world.h"

namespace paxos::sim::real {

// Of one sequence of tokens or fences. It is in the shared heap.
class FenceJudge {
 public:
  explicit FenceJudge(World& world) : world_(world) {}

  // `what`: "the token", or "in group 1, the fence".
  void OnGiven(std::size_t instance, const std::string& what, std::uint64_t number);

 private:
  World& world_;
  std::map<std::size_t, std::uint64_t> highest_;  // by instance
};

// Of one client object, in its process.
class ClientJudge {
 public:
  explicit ClientJudge(World& world) : world_(world) {}

  void OnServed();
  // An error has said that the cluster is another one.
  void OnToldOfAnother(const Status& error);
  [[nodiscard]] bool WasServed() const { return used_.has_value(); }

 private:
  World& world_;
  // Until all is ready, it may meet what is left of the instance before.
  const bool is_made_in_disaster_ = world_.is_in_disaster;
  const std::size_t made_in_ = world_.instance();
  const int fleet_losses_ = world_.fleet_losses;
  std::optional<std::size_t> used_;
  bool was_told_ = false;  // since it was served by that instance
};

}  // namespace paxos::sim::real
