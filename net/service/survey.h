// What hosts and their groups are like at one moment, as AdminClient::TakeSurvey finds it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "paxos/members/change.h"
#include "paxos/status_fields.h"
#include "paxos/verdict.h"

namespace paxos::service {

// The server of one group on one host.
struct ReplicaInfo {
  std::string group{};
  NodeId node{};  // 0: its directory is being made, or cannot be read
  ServerVerdict verdict{};
  std::optional<MembersStatus> members{};  // as it knows them; none while it does not run
  std::string replaces{};                  // the member in whose place it has joined, or is joining
  // None while it does not run, and from a host of release 0.5.
  std::optional<NodeStatus> status{};
  template <class Archive>
  friend void serialize(Archive& ar, ReplicaInfo& r, unsigned version) {
    ar& Named("group", r.group) & Named("node", r.node) & Named("verdict", r.verdict) &
        Named("members", r.members) & Named("replaces", r.replaces);
    paxos::detail::SerializeFields(ar, r.status, version);
  }
};

// A Host. A lone Service is shown as a host with one replica.
struct HostInfo {
  std::string address{};  // at which it was asked
  Status trouble{};       // why it has not answered. All below is empty then, except perhaps `self`
  bool is_lone = false;   // it answers for single groups only, as a host of release 0.4 does too

  MemberInfo self{};  // its name and addresses
  bool has_factory = false;

  std::vector<ReplicaInfo> replicas{};   // sorted by group
  std::vector<std::string> given_up{};   // groups that it has deleted or set aside, sorted
  std::vector<std::string> set_aside{};  // those whose old data it keeps
  std::uint64_t hidden = 0;              // groups that the caller's certificate does not name

  // It has had groups, and has none left.
  [[nodiscard]] bool IsDrained() const { return replicas.empty() && !given_up.empty(); }
  // Null if it has none.
  [[nodiscard]] const ReplicaInfo* ReplicaOf(const std::string& group) const;
  friend PAXOS_SERIALIZE(HostInfo, self, has_factory, replicas, given_up, set_aside, hidden);
};

struct GroupInfo {
  // The newest list that any replica has. It is empty if none of them runs.
  MembersStatus members{};
  std::string leader{};  // its name; empty: no replica that is ready knows one
  std::size_t voters = 0;
  std::size_t ready_voters = 0;
};

struct Survey {
  std::vector<HostInfo> hosts{};  // sorted by name
  // The cluster of lone services has the empty name, unless the caller has named it.
  std::map<std::string, GroupInfo> groups{};

  // One that answers, if there are several of this name. Null if there is none.
  [[nodiscard]] const HostInfo* FindHost(const std::string& name) const;
  // Null if no host that answers has that member's directory.
  [[nodiscard]] const ReplicaInfo* FindReplica(const std::string& group, NodeId node) const;
};

namespace detail {
// Null if there is none. Of two with one name, it is the one that joins.
const MemberInfo* MemberNamed(const MembersStatus& members, const std::string& name);
const MemberInfo* MemberWithId(const MembersStatus& members, NodeId node);
// All its founders have run together, so none of them must get a new directory [N1].
bool IsFounded(const MembersStatus& members);
// Only a new directory will make it serve.
bool IsBroken(const ReplicaInfo& replica);
// A group is not seen at all if none of its hosts answers. This fails if so many are silent that
// they could have all voters of a group like those that are seen.
Status CheckNoGroupIsMissed(const Survey& survey);
// Sorts the hosts, and works out the groups.
Survey SurveyOf(std::vector<HostInfo> hosts);
}  // namespace detail

}  // namespace paxos::service
