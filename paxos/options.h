// How a replica is set up. Every bound of the core stands here, with its default and what happens
// when it is reached.
#pragma once

#include <cstdint>
#include <vector>

#include "paxos/core/configuration.h"
#include "paxos/core/program.h"
#include "paxos/core/quorum.h"
#include "paxos/levels.h"
#include "paxos/time.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos {

using std::chrono::milliseconds;

struct Genesis;  // genesis.h

inline constexpr Duration kReadLeaseMax = std::chrono::minutes{1};

struct ReplicaOptions {
  NodeId self{};
  // The founders: the members that the cluster was made with. Like alpha they stay the same for
  // ever, and a disk refuses a node that is started with others. Later members are in the log (M1).
  // Lists `self`, unless `has_joined`.
  Membership membership{};

  // What this program understands [U1]; the log is at a level only once all nodes are. Set `core`
  // to kCoreLevel if Snapshot and Restore of your state machine do what they say: the log is cut
  // then, and does not grow for ever [F1], and members can change [M1]. When commands of your state
  // machine get a new meaning, raise `machine`, and heed ApplyContext::levels.
  Levels levels{.core = 1, .machine = 1};

  // [U1] Peers whose programs understand less are refused. So a node that leads has a quorum at the
  // floor, and raises the log to it without the other members. Only a core level below
  // kMembersLevel waits for all of them. At most `levels`.
  Levels floor{.core = 1, .machine = 1};

  // Seeds the election's random time-outs. Two nodes of a cluster should differ.
  std::uint64_t seed = 0;

  // Drawn at random at each start of the process (not 0, which nobody has drawn): tells this life's
  // reads from an earlier one's. [R1]
  std::uint64_t life = 0;

  // How often a leader says that it lives. Smaller finds a dead leader sooner and costs messages.
  Duration heartbeat_interval = milliseconds{50};

  // A follower that heard nothing for a random time in between campaigns. Keep the minimum at 4
  // heartbeats or more, or a lost packet deposes a leader.
  Duration election_timeout_min = milliseconds{250};
  Duration election_timeout_max = milliseconds{500};

  // Added to this node's election time-outs: a node with 0 usually wins against one with more.
  Duration election_handicap = milliseconds{0};

  // An Accept or a fetch without an answer is sent again after this long. For an Accept the time
  // counts from when the voter has acknowledged a later heartbeat, so nothing is repeated that
  // still waits on a slow link. A fetch waits at least twice as long as the last answer took.
  Duration retransmit_interval = milliseconds{100};

  // A node that starts takes no part before all its peers have connected, since one of them may
  // know that its disk was rolled back [N1]; or before this has passed. At least the time that a
  // peer in reach needs for that (TcpTransportOptions::connect_time_max and redial_last). Only a
  // cluster that lacks a node pays it: whoever starts there votes so much later. 0: nobody is
  // waited for.
  Duration introductions_max = milliseconds{1500};

  // A leader whose own disk has not finished a batch for this long steps down.
  Duration own_disk_stall_max = milliseconds{2000};

  // What was handed to the own disk and is not yet durable, in batches and in bytes; from there on,
  // Accepts and Prepares are ignored and nothing is fetched until the disk has caught up.
  std::uint64_t disk_batches_max = 1024;
  std::size_t disk_bytes_max = 64 * 1024 * 1024;

  // Slots in flight beyond the chosen prefix (rule M1: from the genesis record, the same on every
  // node of a cluster). A full window makes commands gather into one slot.
  std::uint32_t alpha = 64;

  // Commands of one slot: encoded bytes, and number. Larger single commands are refused
  // (kTooLarge).
  std::size_t batch_bytes_max = 256 * 1024;
  std::size_t batch_commands_max = 4096;

  // The most that is under way on a link: encoded bytes of all slots in flight, or of the answers
  // that a lagging node awaits. Below this, each window follows what its link is measured to carry.
  // The parts of a snapshot may take twice as much. A lagging node holds up to four times as much
  // in memory, of entries that have come early.
  std::size_t window_bytes_max = 4 * 1024 * 1024;

  // Commands waiting for the window; more are refused (kOverloaded).
  std::size_t pending_bytes_max = 8 * 1024 * 1024;
  std::size_t pending_commands_max = 65536;

  // Reads waiting for a heartbeat round; more are refused (kOverloaded).
  std::size_t reads_max = 65536;

  // Entries in one ChosenRange.
  std::size_t fetch_bytes_max = 512 * 1024;

  // Chosen entries kept in memory to bring followers up to date without reading the disk.
  std::size_t tail_bytes_max = 4 * 1024 * 1024;

  // [F1] The state is saved once the entries since the last snapshot take more than this, and more
  // than that snapshot; at an eighth of `log_bytes_max` in any case. Less means faster starts and
  // more writing.
  std::uint64_t snapshot_log_bytes = std::uint64_t{64} << 20;

  // Of the entries that a snapshot covers, so much is kept for peers that are a little behind. Who
  // is further behind gets the snapshot.
  std::uint64_t covered_log_bytes = std::uint64_t{16} << 20;

  // State in one SnapshotPart.
  std::size_t snapshot_part_bytes = 512 * 1024;

  // Nodes compare what they have replied whenever so many commands were applied. Nodes with
  // different values compare at the multiples that they have in common.
  std::uint64_t commands_per_reply_check = 64;

  // Entries in the log; above this, commands are refused (kOverloaded), but for a sixteenth more
  // that is kept for what gives back and for duties (Urgency). Only a log that cannot be shortened
  // gets there: some node's program, or its storage, knows no snapshots.
  std::uint64_t log_bytes_max = std::uint64_t{16} << 30;

  // This node is no founder. It waits until a leader that was asked to add it sends it the log.
  bool has_joined = false;

  // Names and addresses of members, as far as they are known at the start. The first change writes
  // those of the founders into the log, for the nodes that join. An address that is given here
  // counts more than that in the log, until UpdateMember changes it. Priorities count until the
  // first change, and must be the same on all founders.
  std::vector<MemberInfo> known_members{};

  // [L1] 0: every read waits for a round of heartbeats. Otherwise this node, with each heartbeat
  // that it acknowledges, undertakes to promise no higher ballot for so long, and a leader with
  // such grants from a quorum answers reads at once. Reads then depend on clocks (read_lease.h),
  // and replacing a dead leader can take so much longer. From two heartbeat intervals up to
  // election_timeout_max; election_timeout_min is a good choice. Nodes may differ. Needs
  // levels.core = kCoreLevel.
  Duration read_lease{};

  // After a slot with at least `gather_commands_min` commands, the next one waits for up to
  // `gather_max` until it is nearly as full (gathering.h). With many clients, this saves about half
  // of the syncs. 0: commands get a slot as soon as one is free. At most one heartbeat interval, or
  // a millisecond if that is longer.
  Duration gather_max = milliseconds{1};
  std::size_t gather_commands_min = 8;

  // An Accept also says that the slot before it is chosen. If that one has at least so many
  // commands, a follower first syncs and sends its vote, and applies them in a turn of its own. So
  // the leader does not wait for that work. 0: it always applies first.
  std::size_t vote_first_commands_min = 16;

  // NodeEvents::OnProposal is called right after its command is applied, so the owner can answer
  // while the rest of the slot is applied. Outcomes keep their order: after a read, a refusal or a
  // command without a reply, they wait until all is applied. False: they always wait, and the
  // callback never sees a slot half applied.
  bool reports_while_applying = false;

  // [K1] A machine on disk (disk_state.h) commits once it has applied so many commands, or so many
  // bytes of entries. More means fewer syncs, but longer pauses for them, and a longer replay.
  std::uint64_t checkpoint_commands = 1024;
  std::uint64_t checkpoint_bytes = std::uint64_t{1} << 20;
  // It stands in each checkpoint beside the founders, so that another cluster's database is
  // refused.
  ClusterId cluster{};

  // Chosen commands wait in a backlog until they are applied. Once the oldest has waited so long,
  // on the leader or on followers that its quorum needs, users' commands are refused (kOverloaded).
  // What gives back, and duties, still get through (Urgency). Users' commands are also refused if
  // they would wait so long for a full link, and large ones at half of that, or once they have
  // waited so long for room on a host's trunks.
  Duration backlog_wait_max = milliseconds{1000};
  // From half of this on, users' commands and reads are refused. A full node does not vote.
  std::uint64_t backlog_bytes_max = std::uint64_t{64} << 20;

  // Heartbeats leave at multiples of their interval, so a process with many leaders wakes once for
  // all of them.
  bool aligns_heartbeats = false;

  // [C5] Nodes of one program outvote each other. A Service sets it.
  detail::ProgramId program{};

  // What a transport tells the node's peers as it connects (Node::OnPeerLevels) [U1].
  [[nodiscard]] Levels announced_levels() const;

  // The members and alpha: what all nodes of a cluster must have in common (M1).
  [[nodiscard]] Genesis genesis() const;

  // The first option that makes no sense, and why.
  [[nodiscard]] Status Validate() const;

  friend bool operator==(const ReplicaOptions&, const ReplicaOptions&) = default;
};

}  // namespace paxos
