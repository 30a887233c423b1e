// A few real replicas on a table, moved one step at a time: the test decides which message arrives,
// what is durable, how late it is and who crashes. Everything the replicas want is written down in
// the papers' words.
//
// It carries out outputs in the order of Node::Drain (persist, send, apply, report), but shows the
// gate: "after #3" is a message that waits for batch 3. A node's messages to itself arrive as soon
// as their gate opens; all others lie on the wire until told.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "paxos/replica/replica.h"
#include "tests/paxos/scenario_disk.h"

namespace paxos::scenario {

// "n1"
std::string Name(NodeId node);

// Messages that a command means: "n1->n2 Accept slot=5", "*->n3".
struct Pattern {
  NodeId from{};                      // 0 = any
  NodeId to{};                        // 0 = any
  std::string kind{};                 // "" = any
  std::vector<std::string> fields{};  // each stands in the message's text
  [[nodiscard]] bool Matches(const Envelope& envelope) const;
};

// How much of what happens is written down.
enum class Telling : std::uint8_t {
  kEverything,
  kQuietly,  // what is applied and answered, and who leads
  kBriefly,  // the same, but each slot only where it is applied first
  kSilently,
};

// With a configuration in words, "v1: 1 2 3, 4 learns for 3", in place of its bytes.
SharedEntry Readable(const SharedEntry& entry);
Message Readable(Message message);
Record Readable(Record record);

class World {
 public:
  // Nodes 1..count with empty disks, running. `options` holds everything but self, seed and life.
  World(const ReplicaOptions& options, std::uint64_t count);

  // ---- before the story: what a node's disk holds. Starts the node anew.
  void Remember(NodeId node, const std::vector<Record>& records);
  void Forget(NodeId node, Slot up_to);

  // ---- inputs
  void Campaign(NodeId node);
  void Resign(NodeId node);
  void Propose(NodeId node, const std::vector<std::string>& commands);  // in one turn
  void Read(NodeId node);
  void Sleep(NodeId node, Duration time);  // its clock runs, its process does not
  void Tick(NodeId node, Duration time);
  void LinkDown(NodeId node, NodeId peer);
  void Sync(NodeId node, std::size_t batches);
  void Crash(NodeId node, std::size_t batches_kept);
  void Restart(NodeId node);

  // ---- the wire. The oldest match, or all of them in order; says so if there is none.
  void Deliver(const Pattern& pattern);
  void DeliverAll(const Pattern& pattern);
  void Repeat(const Pattern& pattern);  // delivers a copy
  void Drop(const Pattern& pattern);    // all matches
  // What is held takes no part until it is released.
  void Hold(const Pattern& pattern);
  void Release(const Pattern& pattern);
  // From now on what the one sends the other is lost.
  void Cut(NodeId from, NodeId to);
  void Heal(NodeId from, NodeId to);
  // A stuck disk is not synced by Settle.
  void Stick(NodeId node, bool is_stuck);
  // The node campaigns and is promised its ballot by itself and `voters` alone; what it sends to
  // others is lost. Likewise for one entry that is accepted.
  void Elect(NodeId node, const std::vector<NodeId>& voters);
  void Choose(NodeId node, const std::string& command, const std::vector<NodeId>& voters);
  // Disks sync and messages arrive until nothing is left to do. Time stands still.
  void Settle();

  // ---- members and snapshots (scenario_members.cc)
  // One more node, with an empty disk, which waits to be added.
  void Join(NodeId node);
  void ChangeMembers(NodeId node, const MemberChange& change);
  void HandOver(NodeId node, NodeId to);
  // A heartbeat's time passes for all, `node` looks at its timers, and everything settles.
  void Beat(NodeId node);
  void Save(NodeId node);
  void ShowMembers(NodeId node);

  void Show(NodeId node);

  void SetTelling(Telling telling) { telling_ = telling; }
  // The lines since the last call.
  std::string TakeTranscript() { return std::exchange(transcript_, {}); }

 private:
  struct Member {
    NodeId id{};
    std::uint64_t life = 0;
    Instant now{};
    Disk disk{};
    bool is_stuck = false;
    std::optional<Replica> replica{};
    std::vector<Outgoing> gated{};
    std::string role{};
    std::uint64_t proposals = 0;  // a new life numbers from 1 again
    std::uint64_t reads = 0;
    std::optional<SnapshotInfo> saved{};  // the replica is to be told of it
  };

  Member& At(NodeId node);
  Replica& Running(NodeId node);
  void Create(NodeId node);
  void Start(Member& member);
  void StartSilently(Member& member);
  void Drain(Member& member);
  [[nodiscard]] bool OpenGate(Member& member);
  void CarryOut(Member& member, Output output);
  void CarryOut(Member& member, const SnapshotWork& work);
  [[nodiscard]] ChosenRange ReadChosen(const Member& member, const ServeChosen& wish) const;
  void Send(Member& member, const std::vector<Outgoing>& send);
  void Depart(Member& member, const Outgoing& outgoing);
  void Arrive(const Envelope& envelope);
  void Apply(const Member& member, const Delivery& delivery);
  void ReportRole(Member& member);
  std::vector<Envelope>::iterator Find(const Pattern& pattern);
  void Exchange(NodeId node, const std::vector<NodeId>& voters, const char* question);
  void SyncAll(NodeId node);
  void Lose(NodeId from);
  void Complain(const std::string& line) { transcript_ += line + "\n"; }
  void Say(const std::string& line);
  void Detail(const std::string& line);

  ReplicaOptions options_;
  std::map<NodeId, Member> members_;
  std::vector<Envelope> wire_;
  std::vector<Envelope> held_;
  std::set<std::pair<NodeId, NodeId>> cut_;  // from, to
  std::map<Slot, Delivery> applied_;         // by anybody: no two may differ
  Telling telling_ = Telling::kEverything;
  std::string transcript_;
};

}  // namespace paxos::scenario
