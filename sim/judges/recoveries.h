// [N2] Judges each step of a recovery from doubt, since a wrong one seldom leads to harm by chance.
//
//  - A node in doubt stores no vote, and no ballot or promise that somebody could lead with.
//  - It takes a recovery ballot only after all voters have answered a PreVote.
//  - Its doubt ends only after all voters have promised, also those of a reported configuration.
//    Only a node that has never been a voter needs no ballot.
//  - When its disk forgets the doubt, the disk has all that a voter knew to be chosen, and in each
//    later slot a new vote for the entry that was reported with the highest ballot.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "sim/members/member_log.h"
#include "sim/world/host.h"

namespace paxos::sim::detail {

class RecoveryJudge final : public Observer {
 public:
  // Both must outlive it.
  RecoveryJudge(const std::deque<Host>& hosts, const MemberLog& members)
      : hosts_(hosts), members_(members) {}

  void OnStart(NodeId node, const DiskImage& image) override;
  void OnSend(const Envelope& envelope) override;
  void OnArrive(const Envelope& envelope) override;
  void OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

  // How often a node has had to replace a vote of its own by one for another entry.
  [[nodiscard]] int replaced_votes() const { return replaced_votes_; }

 private:
  struct Recovery {
    bool was_voter = false;
    Promise own{};       // what its disk held at the start
    NodeSet voters{};    // as it knew them after its last turn
    NodeSet answered{};  // since its last ballot
    std::optional<Ballot> ballot{};
    std::map<NodeId, Promise> promises{};
    bool has_ended = false;  // in memory
  };

  [[nodiscard]] const Host& host(NodeId node) const { return hosts_[node.value() - 1]; }
  [[nodiscard]] NodeSet VotersKnownTo(NodeId node) const;
  void DropFormerVoters(NodeId node, Recovery& recovery) const;
  static std::map<Slot, AcceptedEntry> HighestReports(const Recovery& recovery);
  void CheckPromises(NodeId node, const Recovery& recovery) const;
  void CheckDisk(NodeId node, const Recovery& recovery);

  const std::deque<Host>& hosts_;
  const MemberLog& members_;
  std::map<NodeId, Recovery> recoveries_;
  int replaced_votes_ = 0;
};

}  // namespace paxos::sim::detail
