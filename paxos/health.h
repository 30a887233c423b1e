// The one place where a server's verdict is worked out: from a replica, from the end of a server,
// or from a stopped server's directory. Also how a replica's peers and its disk keep up.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "paxos/core/replica_view.h"
#include "paxos/liveness/own_disk.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/node_status.h"
#include "paxos/result.h"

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
  bool differs = false;         // [C4] equal states at a majority of all voters have outvoted it
  bool is_last_source = false;  // it differs, and a peer needs a snapshot that nobody else gives
  std::vector<NodeId> doubt_awaits{};  // [N2] the voters whose answer it lacks
  std::vector<NodeId> strangers{};     // members in whose name another cluster's server speaks
  StateComparison comparison{};
  DamageStatus damage{};
};

// Of a node that heals: "slot 7", or "the snapshot of slot 7".
std::string WhatIsLost(const Learner& learner);
// A status with only `health`, `damage`, `comparison` and `verdict`.
NodeStatus Diagnose(const ReplicaView& view, Condition condition);
MembersStatus MembersOf(const ReplicaView& view, const Followers* followers);

// Sets the verdict, and the `no_progress` that follows from it.
void SetVerdict(NodeStatus& status, ServerVerdict verdict);
// The verdict of a server that has ended for this reason; Ok if it was stopped.
ServerVerdict VerdictOfEnd(const Status& why);
ServerVerdict VerdictOfRemoval();
ServerVerdict VerdictOfReplay();

}  // namespace paxos::detail
