// Asks a cluster who its members are, and changes them [M1]. These functions block, and need no
// session.
//
//   const MembersCall call{.endpoints = {"10.0.0.1:7201", "10.0.0.2:7201"}};
//   const auto result = ChangeMembers(call, paxos::RemoveMember{node});
//   if (!result.has_value()) return result.error();              // it may or may not have begun
//   if (result->answer.state == paxos::ChangeState::kRefused) ...  // paxos::ReasonOf says why
//
// One endpoint that answers is enough, since it names the other members.
//
// Errors: kUnavailable, no server or no leader answered within the patience. kForeign, the servers
// are older than release 0.6. kNotPermitted. kInvalidArgument, a name or an address
// that no member may have. kTimeout, the time is over or the call was interrupted.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/client/identity_io.h"
#include "lockservice/protocol.h"

namespace lockservice {

struct MembersCall {
  std::vector<std::string> endpoints{};  // client addresses
  // With `cluster` 0, the first server that answers decides which cluster is meant.
  ClientIdentity identity{};
  // How long to look for a server that answers, or during a change for a leader. With 0, each
  // server is asked once.
  std::chrono::milliseconds patience{10'000};
  // For the whole call; none: a change is waited for however long it takes.
  std::optional<std::chrono::milliseconds> timeout{};
  // Asked at least every 50 ms.
  std::function<bool()> is_interrupted{};
  // Told each answer that says "under way": several times a second.
  std::function<void(const ChangeResult&)> progress{};
};

// As the leader sees them. If no leader answers, as the server with the newest log does: then
// `members.leader` is not `members.node`, and no member has a health.
paxos::Result<MembersResult> AskMembers(const MembersCall& call);
// Waits for a leader. If servers answer but none leads, the error has the reason kNoLeader, and
// begins with kNoLeaderAnswers.
paxos::Result<MembersResult> AskLeaderForMembers(const MembersCall& call);
inline constexpr std::string_view kNoLeaderAnswers = "no leader answers";
// As the first of the endpoints to answer sees them. No other server is asked.
paxos::Result<MembersResult> AskServerForMembers(const MembersCall& call);

// Both ask whoever leads, again and again, until the answer is kDone or kRefused. After an error, a
// change that has begun goes on by itself, and the same call takes up waiting for it.
paxos::Result<ChangeResult> ChangeMembers(const MembersCall& call,
                                          const paxos::MemberChange& change);
// `to` 0: the best of the voters that do not lead at first.
paxos::Result<ChangeResult> HandOver(const MembersCall& call, paxos::NodeId to);

}  // namespace lockservice
