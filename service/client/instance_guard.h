// [N3] Keeps a client to the cluster that it has used. Another one may come to have its name and
// its addresses:
//   - A *successor* has a higher epoch, so an operator has restored the group, or has deleted it
//     and made it again. The client follows it, after one error.
//   - Any other is a *stranger*: it is older, or was made by somebody who knew nothing of the data.
//     The client sends it no request.
// A server tells its epoch first, and then its instance id.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos::service::detail {

class InstanceGuard {
 public:
  // 0: it has not been told one in this epoch.
  [[nodiscard]] InstanceId instance() const { return instance_; }
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }

  // After an error, leave the server at `endpoint`.
  Status OnEpoch(const std::string& endpoint, std::uint64_t epoch);
  Status OnInstance(const std::string& endpoint, InstanceId told);
  // Also for a server that has refused the name of the client's cluster.
  Status OnStranger(const std::string& endpoint);

  // If the client has requests, all of them must end with this error.
  [[nodiscard]] bool has_error() const { return has_successor_ || !dead_end_.empty(); }
  [[nodiscard]] bool has_successor() const { return has_successor_; }
  Status TakeError();

 private:
  InstanceId instance_{};
  std::uint64_t epoch_ = 0;
  std::set<std::string> strangers_;  // met since the last server of its own cluster
  std::string dead_end_;  // one that it has met again, so its other servers were of no use
  bool has_successor_ = false;
};

}  // namespace paxos::service::detail
