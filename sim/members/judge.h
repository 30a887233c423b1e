// INV-27: what nodes do about members agrees with the specification (member_log.h).
//
//  - A node learns a slot only once the voters of that slot have chosen it, and it knows the same
//    members at each prefix as the specification. So does each snapshot.
//  - A leader proposes in a slot, or answers a read behind the one before, only if a quorum of
//    that slot's voters has promised its ballot.
//    If they became voters while it led, none of that quorum may have reported a vote in their
//    slots.
//  - A voter is dropped only when a quorum of the remaining ones has durably learned all the slots
//    that it voted on, and no node ends as removed before it is dropped.
//
// M2: a read replica takes no ballot, and is not handed the lead. No starting node waits for it.
// A node that was promoted before it started in doubt does not end that doubt as a read replica.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/members/member_log.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class MembersJudge final : public Observer {
 public:
  // Among machines 1..`machines`. Both must outlive it, and `members` must hear of a stored batch
  // first.
  MembersJudge(std::size_t machines, const MemberLog& members, const NodeViews& views)
      : members_(members), views_(views), seen_(machines) {}

  void OnStart(NodeId node, const DiskImage& image) override;
  void OnArrive(const Envelope& envelope) override;
  void OnSend(const Envelope& envelope) override;
  void OnRead(NodeId node, const Done& outcome) override;
  void OnTurnEnd(NodeId id, const Node& node) override;
  void OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override;
  void OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                       const std::string& state) override;
  void OnRemoved(NodeId node) override;

 private:
  struct Seen {
    Slot learned{};                               // the most that its disk has ever shown
    std::uint64_t compared = 0;                   // the version that it was last seen to know
    std::pair<Ballot, std::uint64_t> prepared{};  // and the one for which its ballot was
    std::set<std::pair<ReadId, Slot>> told{};     // by other leaders, for its reads
    bool was_promoted = false;                    // as some node knew when this one started
    bool was_in_doubt = false;                    // at the end of its last turn
  };

  Seen& SeenOf(NodeId node) { return seen_[node.value() - 1]; }
  void CheckPrepared(const Ballot& ballot, Slot slot);
  void CheckRead(NodeId node, Slot slot);
  void CheckKnowledge(NodeId node, const Replica& replica);
  void CheckReadReplicas(const Envelope& envelope) const;
  void CheckEndOfDoubt(NodeId node, const Replica& replica);
  void CheckDropped(const MemberLog::Version& before, const MemberLog::Version& after);

  const MemberLog& members_;
  const NodeViews& views_;
  std::vector<Seen> seen_;  // [node - 1]
  // Whose promises have reached the ballot's node, and the last slot that all of them report.
  std::map<Ballot, std::map<NodeId, Slot>> promised_;
  std::uint64_t known_ = 0;  // the newest version that a node has learned
  std::size_t judged_ = 1;   // versions
};

}  // namespace paxos::sim
