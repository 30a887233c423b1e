// What hosts and their groups are like at one moment, as AdminClient::TakeSurvey finds it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/members/change.h"
#include "paxos/status/status_fields.h"
#include "paxos/verdict.h"
#include "service/files/register.h"

namespace paxos::service {

// Tells a group from others that have had its name. AdminClient::Delete takes its ShortText.
using InstanceKey = detail::InstanceKey;

// The server of one group on one host.
struct ReplicaInfo {
  std::string group{};
  NodeId node{};  // 0: its directory is being made, or cannot be read
  ServerVerdict verdict{};
  std::optional<MembersStatus> members{};  // as it knows them; none while it does not run
  std::string replaces{};                  // the member in whose place it has joined, or is joining
  // None while it does not run.
  std::optional<NodeStatus> status{};
  InstanceKey instance{};
  // The members whose addresses it has from ServiceOptions::moved, and whether its log agrees.
  std::map<NodeId, bool> moved{};
  bool has_ended = false;  // its instance was deleted or replaced, as the survey has concluded

  template <class Archive>
  friend void serialize(Archive& ar, ReplicaInfo& r, unsigned version) {
    ar& Named("group", r.group) & Named("node", r.node) & Named("verdict", r.verdict) &
        Named("members", r.members) & Named("replaces", r.replaces);
    paxos::detail::SerializeFields(ar, r.status, version);
    if (version < paxos::detail::kReasonsVersion) return;
    ar& Named("instance", r.instance) & Named("moved", r.moved);
  }
};

// A Host. A lone Service is shown as a host with one replica.
struct HostInfo {
  std::string address{};  // at which it was asked
  Status trouble{};       // why it has not answered. All below is empty then, except perhaps `self`
  bool is_lone = false;   // it is no host, and answers for single groups only

  MemberInfo self{};  // its name and addresses
  bool has_factory = false;

  std::vector<ReplicaInfo> replicas{};   // sorted by group
  std::vector<std::string> given_up{};   // groups that it has deleted or set aside, sorted
  std::vector<std::string> set_aside{};  // those whose old data it keeps
  std::uint64_t hidden = 0;              // groups that the caller's certificate does not name

  // ---- A lone Service tells none of these.
  std::uint64_t register_digest = 0;  // 0: it keeps no register
  std::uint64_t room = 0;             // for so many further replicas
  bool is_draining = false;           // a command drains it at this moment
  bool is_drained = false;            // IsDrained, for an answer that is about one group
  bool has_listened = false;          // at its start, for news of groups that were replaced
  bool is_in_use = false;  // it may lack groups because they were deleted, replaced or lost

  // ---- what the survey has concluded
  bool is_retired = false;
  bool is_apart = false;  // only the register has led to it
  bool is_gone = false;   // groups list it, and another host answers at its address

  // It has had groups, and they have all left.
  [[nodiscard]] bool IsDrained() const {
    return replicas.empty() && !given_up.empty() && !is_in_use;
  }
  // Null if it has none.
  [[nodiscard]] const ReplicaInfo* ReplicaOf(const std::string& group) const;
  template <class Archive>
  friend void serialize(Archive& ar, HostInfo& h, unsigned version) {
    ar& Named("self", h.self) & Named("has_factory", h.has_factory) &
        Named("replicas", h.replicas) & Named("given_up", h.given_up) &
        Named("set_aside", h.set_aside) & Named("hidden", h.hidden);
    if (version < paxos::detail::kReasonsVersion) return;  // in the refusal of an older tool
    ar& Named("register_digest", h.register_digest) & Named("room", h.room) &
        Named("is_draining", h.is_draining) & Named("is_drained", h.is_drained) &
        Named("has_listened", h.has_listened) & Named("is_in_use", h.is_in_use);
  }
};

struct GroupInfo {
  // The newest list that any replica has. It is empty if none of them runs.
  MembersStatus members{};
  std::string leader{};  // its name; empty: no replica that is ready knows one
  std::size_t voters = 0;
  std::size_t ready_voters = 0;
  InstanceKey instance{};
};

// What the hosts have of a name is not what their register says.
struct Mismatch {
  enum class Kind : std::uint8_t {
    kLost,      // no host that answers has the group
    kTwins,     // two groups have the name
    kLeftOver,  // a host still has a replica of a group that was replaced or deleted
  };
  Kind kind{};
  // With the next step. kUnavailable if it may pass, and otherwise kDamaged.
  Status status{};
};
// "lost", "twins", "left over"
std::string ShortText(Mismatch::Kind kind);

struct Survey {
  std::vector<HostInfo> hosts{};  // sorted by name
  // The cluster of lone services has the empty name, unless the caller has named it.
  std::map<std::string, GroupInfo> groups{};
  // By name. A lost group is only here.
  std::map<std::string, Mismatch> mismatches{};
  std::set<std::string> retired_hosts{};
  std::set<std::string> retired_users{};
  Status one_fleet{};  // kConflict: the hosts belong to several fleets, which it names

  // One that answers, if there are several of this name. Null if there is none.
  [[nodiscard]] const HostInfo* FindHost(const std::string& name) const;
  // Null if no host that answers has that member's directory.
  [[nodiscard]] const ReplicaInfo* FindReplica(const std::string& group, NodeId node) const;
};

namespace detail {
// Hosts whose registers and replicas have instance ids in common, directly or through each other.
struct Fleet {
  std::vector<std::string> addresses{};  // at which they were asked
  Register known{};
};

// What the commands of an AdminClient plan from.
struct FleetSurvey : Survey {
  Register known{};  // the hosts' registers, and what the replicas add
  // Empty unless the hosts belong to several fleets. Empty hosts belong to none.
  std::vector<Fleet> fleets{};
};

// Null if there is none. Of two with one name, it is the one that joins.
const MemberInfo* MemberNamed(const MembersStatus& members, const std::string& name);
const MemberInfo* MemberWithId(const MembersStatus& members, NodeId node);
// All its founders have run together, so none of them must get a new directory [N1].
bool IsFounded(const MembersStatus& members);
// It answers, is no lone Service, and is not retired.
bool KeepsRegister(const HostInfo& host);
// Only a new directory will make it serve.
bool IsBroken(const ReplicaInfo& replica);
// A group is not seen at all if none of its hosts answers. This fails if so many are silent that
// they could have all voters of a group like those that are seen.
Status CheckNoGroupIsMissed(const Survey& survey);
// Notes its instance, if that is founded.
void NoteReplica(Register& known, const ReplicaInfo& replica);
}  // namespace detail

}  // namespace paxos::service
