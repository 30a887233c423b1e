// What a server believes about the leader. It only tells a client where to ask: no answer rests on
// it, and it extends no session (S01).
#pragma once

#include <string>

#include "paxos/codec/archive.h"
#include "paxos/types.h"

namespace paxos::detail {

struct LeaderNews {
  InstanceId instance{};  // 0: the server knows of none
  Ballot ballot{};        // the highest that the server has promised
  NodeId leader{};        // 0: it knows none
  std::string address{};  // where clients reach the leader; may be empty
  friend bool operator==(const LeaderNews&, const LeaderNews&) = default;
  friend PAXOS_SERIALIZE(LeaderNews, instance, ballot, leader, address);
};

}  // namespace paxos::detail
