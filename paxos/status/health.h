// The one place where a server's verdict is worked out: from a replica, from the end of a server,
// or from a stopped server's directory. Also how a replica's peers and its disk keep up.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "paxos/core/own_disk.h"
#include "paxos/members/change.h"
#include "paxos/members/followers.h"
#include "paxos/node_status.h"
#include "paxos/view/replica_view.h"
#include "quorate/result.h"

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
  bool was_interrupted = false;   // [N2] it did not stop cleanly, and does not vote yet
  bool follows_in_doubt = false;  // meanwhile it hears a leader
  bool is_cut_off_by_fork = false;
  bool differs = false;         // [C4] [C5]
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

// The program around the node waits for something, and so is not ready. Empty: it does not wait.
void AddWait(NodeStatus& status, const std::string& reason,
             VerdictCause cause = VerdictCause::kProgram);
// Nobody new can get in, so the server is not ready. It goes on with its work.
void AddBarrier(NodeStatus& status, VerdictCause cause, const std::string& reason,
                const std::string& next_step);
// `room` is what a port for clients would say to the next one.
void AddFullPort(NodeStatus& status, const Status& room);
// Something needs an operator, though the server's state and readiness stay as they are.
void AddWarning(NodeStatus& status, VerdictCause cause, const std::string& reason,
                const std::string& next_step);
// [R2] Notes the age. A server that misses three checks of its state's age in a row is not ready.
void AddAge(NodeStatus& status, std::optional<Duration> age,
            std::optional<Duration> check_interval);
// [C3] An earlier process has met a fork, which the node forgets until it meets the other side.
void AddNotedFork(NodeStatus& status);
// [U1] This server has refused `peer`, whose version is too old. `why` says what to do.
void AddTooOldPeer(NodeStatus& status, NodeId peer, const Status& why);
// [F1] Why the state machine does not save its state; ok if it does.
void AddRefusedSnapshot(NodeStatus& status, const Status& why);
// [F1] Why its own snapshot was not written, and why a peer's was not taken in; ok if they were.
void AddUnsavedSnapshot(NodeStatus& status, const Status& why);
void AddUnloadedSnapshot(NodeStatus& status, const Status& why);

// What is known of a server from its directory alone.
struct DirectoryFacts {
  Status room{};  // why a start would not find enough free space
  bool has_forked = false;
  bool differs = false;
  bool is_in_doubt = false;
  bool is_removed = false;
  Status failure{};       // why the directory cannot be used as it is
  bool can_heal = false;  // from that failure [H1]
};
ServerVerdict VerdictOfDirectory(const DirectoryFacts& facts);

}  // namespace paxos::detail
