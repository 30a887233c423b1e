// What an AdminClient has to do for a goal, as it follows from a survey alone. A move that is under
// way counts as made, and is listed so that it is waited for. So a call that was interrupted goes
// on where it was. kUnavailable says that a later survey may do.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "net/service/admin_client.h"
#include "net/service/epoch.h"

namespace paxos::service::detail {

struct NewGroup {
  std::string name{};
  std::vector<MemberInfo> founders{};
  Origin origin{};
};

// Chooses the founders of new groups, among hosts that have room.
class Placer {
 public:
  // `survey` must outlive it. Empty `hosts` are as in AdminClient.
  static Result<Placer> Make(const Survey& survey, const AdminClient::Names& hosts);

  struct Wishes {
    AdminClient::Names preferred{};  // all of these, if they are as many and all can take it
    bool needs_register = false;     // the group has an epoch
  };
  // Otherwise those with the fewest replicas.
  Result<std::vector<MemberInfo>> Place(const std::string& group, std::size_t replicas,
                                        const Wishes& wishes);

 private:
  Placer(const Survey& survey, std::map<std::string, std::size_t> loads)
      : survey_(&survey), loads_(std::move(loads)) {}

  const Survey* survey_;
  std::map<std::string, std::size_t> loads_;
  std::map<std::string, std::size_t> added_;  // by host
};

// Of a host that does not answer.
Status SilenceOf(const HostInfo& host);

// There is or was a host of this name. So a mistyped name does not pass for a host that is drained.
Status CheckKnown(const Survey& survey, const std::string& name);
// The host answers, is the only one of its name, and has a factory.
Status CheckTakesOrders(const Survey& survey, const std::string& host);

// Of `groups`, those that are missing, or whose founding was interrupted.
Result<std::vector<NewGroup>> PlanCreation(const Survey& survey, const AdminClient::Names& groups,
                                           const Placement& placement);
// For a group of the survey that is not founded. Its origin is left empty.
Result<NewGroup> PlanRestOfFounding(const Survey& survey, const std::string& name);
// The highest that an instance of the name has had.
std::uint64_t LastEpochOf(const Survey& survey, const std::string& name);
// For a group of the survey: nothing is chosen in it, and its silent founders are no majority.
Status CheckHasNeverServed(const Survey& survey, const std::string& name);

// Each of these has at most one move for a group, so it may take another plan to reach the goal.
// A move without `to` is for a replica that has no place to pass on, or for which no host is left.
Result<AdminClient::Moves> PlanMove(const Survey& survey, const ReplicaMove& move);
Result<AdminClient::Moves> PlanDrain(const Survey& survey, const std::string& host,
                                     const AdminClient::Names& to);
Result<AdminClient::Moves> PlanBalance(const Survey& survey, const AdminClient::Names& hosts);
Result<AdminClient::Moves> PlanRepair(const Survey& survey, const std::string& host);

// Some replica has that member's addresses from ServiceOptions::moved, and not from its log.
bool AreAddressesUnstored(const Survey& survey, const std::string& name, NodeId member);
// It starts, or has yet to learn whether it is a member.
bool IsUnsettled(const ReplicaInfo& replica);

}  // namespace paxos::service::detail
