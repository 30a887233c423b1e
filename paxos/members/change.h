// What an operator may ask of the members of a cluster, and what the cluster says about them.
//
// A request names a goal. Ask the leader again and again with the same request until it is done or
// refused: the answers in between say how far it is. Asking twice changes nothing twice. Once a
// change is in the log, whoever leads takes it to its end, also if nobody asks any more.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/core/configuration.h"
#include "paxos/core/reasons.h"
#include "paxos/levels.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos {

// Done when the node votes, and the one that `member.replaces` names, if any, is gone. The node
// needs a new disk, and is started with ReplicaOptions::has_joined. `has_moved` is not read. It may
// have the name and the addresses of the member that it replaces.
//
// With the `role` kReadReplica it replaces nobody, gets no vote, and is done when the node has
// caught up [M2]. Any other `role` asks for a voter. To promote a read replica, give only `node`,
// and perhaps `replaces`.
struct AddMember {
  static constexpr const char* kName = "AddMember";
  MemberInfo member{};
  friend bool operator==(const AddMember&, const AddMember&) = default;
};

// Done when the node is gone for good. Removing a learner takes back its AddMember.
struct RemoveMember {
  static constexpr const char* kName = "RemoveMember";
  NodeId node{};
  friend bool operator==(const RemoveMember&, const RemoveMember&) = default;
};

// What is not given stays as it is.
struct UpdateMember {
  static constexpr const char* kName = "UpdateMember";
  NodeId node{};
  std::optional<std::string> peer_address{};
  std::optional<std::string> client_address{};
  std::optional<std::uint32_t> priority{};
  friend bool operator==(const UpdateMember&, const UpdateMember&) = default;
};

using MemberChange = std::variant<AddMember, RemoveMember, UpdateMember>;

enum class ChangeState : std::uint8_t {
  kDone,
  kUnderWay,   // ask again in a moment
  kNotLeader,  // ask the leader
  kRefused,    // this request has changed nothing; the text says what stands in the way
};
bool IsKnown(ChangeState state);
// "done", "under way", "not leader", "refused"
std::string ShortText(ChangeState state);

struct ChangeAnswer {
  static constexpr const char* kName = "ChangeAnswer";
  ChangeState state = ChangeState::kNotLeader;
  std::string text{};  // for people: what is true, what is waited for, or why not
  ErrorReason reason{};
  friend bool operator==(const ChangeAnswer& a, const ChangeAnswer& b) {
    return a.state == b.state && a.text == b.text;
  }
};

// Why a request was refused, if that can pass by itself: kEarlierChange, kOldServers or
// kMembersNotReady. Otherwise kUnspecified.
inline ErrorReason ReasonOf(const ChangeAnswer& answer) { return answer.reason; }

namespace detail {

inline ChangeAnswer RefuseChange(std::string text, ErrorReason reason = {}) {
  return {ChangeState::kRefused, std::move(text), reason};
}

}  // namespace detail

// What a leader has heard from a member. Other nodes know none of this.
struct MemberHealth {
  Slot chosen{};          // how far its log is
  Duration silent_for{};  // since its last answer to a heartbeat, or a ping that stands for one
  bool is_ready = false;  // it answers, and its log keeps up
  friend bool operator==(const MemberHealth&, const MemberHealth&) = default;
};

struct MemberStatus {
  MemberInfo member{};
  std::optional<MemberHealth> health{};
  std::optional<Levels> levels{};  // that its program understands, while it is connected [U1]
  friend bool operator==(const MemberStatus&, const MemberStatus&) = default;
};

// The members as one node sees them.
struct MembersStatus {
  static constexpr const char* kName = "Members";
  NodeId node{};                   // that says so
  std::optional<NodeId> leader{};  // whom it believes to lead
  Slot chosen{};                   // how far its log is
  Levels levels{};                 // of the log; members change from kMembersLevel on
  std::uint64_t version = 0;       // of the newest configuration, whose members these are
  bool is_in_force = true;         // otherwise the one before it decides a few more slots
  std::vector<MemberStatus> members{};
  // The genesis. A node that joins is started with these as `alpha` and `membership`.
  std::uint32_t alpha = 0;
  std::vector<NodeId> founders{};
  friend bool operator==(const MembersStatus&, const MembersStatus&) = default;
};

PAXOS_SERIALIZE(AddMember, member);
PAXOS_SERIALIZE(RemoveMember, node);
PAXOS_SERIALIZE(UpdateMember, node, peer_address, client_address, priority);
template <class Archive>
void serialize(Archive& ar, ChangeAnswer& answer, unsigned version) {
  ar& Named("state", answer.state) & Named("text", answer.text);
  detail::SerializeReason(ar, answer.reason, version);
}
PAXOS_SERIALIZE(MemberHealth, chosen, silent_for, is_ready);
PAXOS_SERIALIZE(MemberStatus, member, health, levels);
PAXOS_SERIALIZE(MembersStatus, node, leader, chosen, levels, version, is_in_force, members, alpha,
                founders);

}  // namespace paxos
