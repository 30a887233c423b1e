// Three machines, each with a member of every group, one journal, and a trunk that it dials to each
// other machine. The nodes have the default time-outs.
#pragma once

#include <array>
#include <deque>
#include <map>

#include "sim/groups/bulk_transfer.h"
#include "sim/groups/group_member.h"

namespace paxos::sim::detail {

class GroupsWorld {
 public:
  static constexpr std::size_t kGroups = SharedJournal::kGroups;
  // It has read leases or a node on direct links, so its leader must not rest.
  static constexpr std::size_t kRestlessGroup = 0;

  struct Machine {
    Machine(NodeId id, Random& random, JournalRunCounts& counts)
        : site{id}, journal(random, SharedJournal::Faults::kCrashes, counts) {}

    TrunkSite site;
    SharedJournal journal;
    std::deque<GroupMember> members;  // by group
    std::map<NodeId, TrunkEnd*> dialed;
    bool is_up = false;
    bool syncs_soon = false;
  };

  // No machine runs yet.
  GroupsWorld(std::uint64_t seed, JournalRunCounts& counts);

  void Pass(Duration time);

  // ---- each does nothing where it makes no sense
  void Start(Machine& machine);
  // The other machines notice only silence, until ResetTrunks or Start.
  void Crash(Machine& machine);
  void ResetTrunks(const Machine& machine);
  void Thaw(Machine& machine);
  void StartMember(Machine& machine, std::size_t group);
  void SyncSoon(Machine& machine);

  // Dials if there is no trunk. Null if that fails.
  TrunkEnd* TrunkBetween(Machine& dialer, Machine& listener);
  // Fills in the cluster and the size of writes. Null without a trunk.
  BulkTransfer* BeginBulk(Machine& dialer, Machine& listener, BulkTransfer::Options options);

  Machine& machine(NodeId id) { return machines_.at(id.value() - 1); }
  std::deque<Machine>& machines() { return machines_; }
  Machine& AnyMachine() { return machines_.at(random_.Below(3)); }
  Machine& AnyMachineBut(const Machine& one);
  // Null if no member that is awake leads.
  GroupMember* Leader(std::size_t group);
  GroupJudge& judge(std::size_t group) { return judges_.at(group); }
  // At all ends of trunks that are not broken.
  [[nodiscard]] std::size_t CountChannels() const;
  [[nodiscard]] const WireOptions& wire() const { return wire_; }
  EventQueue& queue() { return queue_; }
  Random& random() { return random_; }

 private:
  void AddGroup(std::size_t group);
  void Sync(Machine& machine);

  Random random_;
  EventQueue queue_{random_.Next()};
  WireOptions wire_;
  std::array<GroupJudge, kGroups> judges_;
  std::deque<Machine> machines_;
  std::deque<TrunkEnd> ends_;  // broken ones too, since events point to them
  std::deque<BulkTransfer> transfers_;
};

}  // namespace paxos::sim::detail
