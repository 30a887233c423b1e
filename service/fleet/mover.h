// Takes one ReplicaMove to its end. It looks at the hosts and at the group again and again, and
// takes the one step that is due. So it does not matter who has taken the earlier steps, or when.
//
//   the new host has nothing      it is told to join, in place of the old member
//   the group lists the new node  the leader lets it catch up, and swaps the two in one entry [M1]
//   the old node is not listed    its host sets it aside, unless it has done so by itself
//
// The members are read linearizably, so nothing happens to a group without a majority.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "quorate/admin.h"
#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

// Waits for a change of members, and gives the errors of admin_client.h.
Result<std::string> AwaitChange(const Future<std::string>& change, Duration patience);

class Mover {
 public:
  // The first two must outlive it.
  Mover(const Surveyor& surveyor, const FleetSurvey& survey, ReplicaMove move)
      : surveyor_(surveyor), survey_(survey), move_(std::move(move)) {}
  // Waits for as long as a joiner's log grows, 60 times the patience for its snapshot, and three
  // times for anything else.
  Status Run();

 private:
  // A step returns kUnavailable with what it waits for, until its goal is reached.
  using Step = Status (Mover::*)(HostLink* host);

  Status TellOfNewAddresses() const;
  Status Repeat(Step step, const HostInfo* host);
  Status Look(HostLink* host);
  Status Arrive(HostLink* target);
  Status FollowMember(const MemberInfo& member, const std::string& state);
  Status MakeRoom(HostLink& target);
  Status Join(HostLink& target);
  Status Leave(HostLink* source);
  Status SetAside(HostLink& host);
  Status Change(const MemberChange& change);
  [[nodiscard]] bool IsCatchingUp() const;
  [[nodiscard]] Status RefuseSecondReplica() const;
  Status CheckMajorityWithout(const MemberInfo& member);

  const Surveyor& surveyor_;
  const FleetSurvey& survey_;
  const ReplicaMove move_;
  std::unique_ptr<Client> group_;
  bool is_read_replica_ = move_.from.empty() && move_.adds_read_replica;
  bool has_joined_ = false;  // by an order of this object

  // ---- as of the last look
  std::optional<ReplicaInfo> replica_;
  bool is_host_drained_ = false;
  MembersStatus members_;
  std::map<NodeId, PersistSeq> durable_;  // of the other voters that were ready
};

}  // namespace paxos::service::detail
