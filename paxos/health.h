// What a replica tells its operator beyond its role: how its peers and its disk keep up, and what
// keeps it from serving. Nothing here changes anything.
#pragma once

#include <optional>

#include "paxos/core/replica_view.h"
#include "paxos/liveness/own_disk.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/node_status.h"

namespace paxos::detail {

// What the parts of a replica are busy with.
struct Condition {
  const OwnDisk& disk;
  const Followers* followers = nullptr;  // a leader's
  std::optional<CommandIndex> replies_differ_at{};
  bool is_removed = false;
  bool has_met_peers = false;
  bool fetches_snapshot = false;
  bool fetches_log = false;  // more than a window of it
  bool hands_over = false;
  bool waits_for_read_lease = false;
  bool is_in_doubt = false;
  bool is_cut_off_by_fork = false;
};

// Of a node that heals: "slot 7", or "the snapshot of slot 7".
std::string WhatIsLost(const Learner& learner);
NodeHealth HealthOf(const ReplicaView& view, const Condition& condition);
MembersStatus MembersOf(const ReplicaView& view, const Followers* followers);

}  // namespace paxos::detail
