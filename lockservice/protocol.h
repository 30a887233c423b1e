// What a client and a server say to each other. One connection carries any number of sessions and
// calls; `id` pairs a response with its request on that connection. Frames: paxos/codec/frame.h,
// kClientRequest and kClientResponse.
//
//   client                      server (leader)                 cluster
//     | OpenRequest{nonce,ttl}  ->  Submit -> command  ------------> chosen
//     | <- Opened{session}          <- Applied  <-------------------- applied
//     | CallRequest{session,seq,answered_below,Operation} -> ...      a waiting acquire is answered
//     | <- Result{..}                   when granted, on the connection that asked for it last;
//     |                                 until then Waiting
//     | KeepAlive{session}      ->  gathered into one Renew           answered after it is applied
//     | Read{Query}             ->  quorum read (R1)
//
// The group of a request's frame is what its client understands (kClientLevel), that of a response
// how it is encoded. A server's hello has its kClientLevel in Levels::machine. Neither side serves
// the other below kClientFloor, so a request that is newer than the floor must check that hello.
//
// A server that does not lead answers NotLeader with a hint; the client goes there and asks again
// with the same (session, seq) (rule X1).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "lockservice/objects/levels.h"
#include "lockservice/objects/operation.h"
#include "lockservice/objects/query.h"
#include "paxos/codec/archive.h"
#include "paxos/members/change.h"
#include "paxos/session/protocol.h"
#include "paxos/status/status_fields.h"
#include "paxos/types.h"
#include "paxos/verdict.h"

namespace lockservice {

// What every service with sessions says.
using paxos::CommandResult;
using paxos::IsKnown;
using paxos::Name;
using paxos::NotLeader;
using paxos::Refused;
using paxos::RequestId;
using paxos::RetryReason;
using paxos::ShortText;
using Waiting = paxos::CallWaits;
using OpenRequest = paxos::OpenSession;
using CancelRequest = paxos::CancelCall;
using KeepAliveRequest = paxos::KeepAlive;
using CloseRequest = paxos::CloseSession;

// `answered_below` and `unanswered`: see paxos::SessionCall.
struct CallRequest {
  static constexpr const char* kName = "Call";
  paxos::SessionId session{};
  std::uint64_t seq = 0;
  std::uint64_t answered_below = 0;
  Operation operation{};
  std::vector<std::uint64_t> unanswered{};
  friend bool operator==(const CallRequest&, const CallRequest&) = default;
};
struct ReadRequest {
  static constexpr const char* kName = "Read";
  Query query{};
  friend bool operator==(const ReadRequest&, const ReadRequest&) = default;
};
// S23: answered at once by any server, from the state that it has, with a StaleResult.
struct StaleReadRequest {
  static constexpr const char* kName = "StaleRead";
  Query query{};
  friend bool operator==(const StaleReadRequest&, const StaleReadRequest&) = default;
};
// About this server alone; answered by any node, leading or not.
struct StatusRequest {
  static constexpr const char* kName = "Status";
  friend bool operator==(const StatusRequest&, const StatusRequest&) = default;
};

// Says who sends the requests that follow on this connection (docs/operate/security.md). It comes
// first, at most once, and gets no answer: if the token is wrong, those requests are refused.
struct LoginRequest {
  static constexpr const char* kName = "Login";
  std::string token{};  // a secret: never log it
  friend bool operator==(const LoginRequest&, const LoginRequest&) = default;
};
inline constexpr std::size_t kTokenBytesMax = 1024;

// [M1] client/members_io.h sends the next three.
//
// Any server answers at once with a MembersResult, from what its own log says.
struct MembersRequest {
  static constexpr const char* kName = "Members";
  friend bool operator==(const MembersRequest&, const MembersRequest&) = default;
};
// A MembersRequest with this id is answered again whenever the members change. Clients look for the
// leader among those, so it leaves out read replicas, which may be far away or dead [M2].
inline constexpr RequestId kStandingRequest{~std::uint64_t{0}};
// The leader answers these two at once with a ChangeResult, and others with NotLeader. Send the
// same request again while the answer is "under way" (paxos/members/change.h).
struct ChangeMembersRequest {
  static constexpr const char* kName = "ChangeMembers";
  paxos::MemberChange change{};
  friend bool operator==(const ChangeMembersRequest&, const ChangeMembersRequest&) = default;
};
struct HandOverRequest {
  static constexpr const char* kName = "HandOver";
  paxos::NodeId to{};  // 0: the best of the other voters
  // If `to` is 0: it is done when another one than this leads. 0: the leader that is asked.
  paxos::NodeId from{};
  friend bool operator==(const HandOverRequest&, const HandOverRequest&) = default;
};

// S23: a stale read if the server's state is known to be younger than `max_age`, and a linearizable
// one otherwise. Both are answered with a StaleResult, the second with the age 0.
struct LocalReadRequest {
  static constexpr const char* kName = "LocalRead";
  Query query{};
  paxos::Duration max_age{};
  friend bool operator==(const LocalReadRequest&, const LocalReadRequest&) = default;
};

// Says which process sends the calls that follow on this connection, for the origins of its
// sessions (objects/origin.h). It gets no answer, and counts only before the first call.
struct IntroduceRequest {
  static constexpr const char* kName = "Introduce";
  std::string program{};
  std::string host{};
  std::uint32_t pid = 0;
  friend bool operator==(const IntroduceRequest&, const IntroduceRequest&) = default;
};

// The version in which a value is described to whoever understands `level`.
constexpr unsigned VersionFor(std::uint32_t level) { return paxos::kFormatVersion + level; }
static_assert(VersionFor(kReasonsClientLevel) == paxos::detail::kReasonsVersion);

// The largest honest request: an acquire with the longest name and note, and room for the numbers,
// those of a session's window of waiting calls among them.
inline constexpr std::uint32_t kRequestBytesMax = kNameBytesMax + kNoteBytesMax + 32 * 1024;

using RequestBody =
    std::variant<OpenRequest, CallRequest, CancelRequest, KeepAliveRequest, CloseRequest,
                 ReadRequest, StatusRequest, StaleReadRequest, LoginRequest, MembersRequest,
                 ChangeMembersRequest, HandOverRequest, LocalReadRequest, IntroduceRequest>;
struct Request {
  static constexpr const char* kName = "Request";
  RequestId id{};
  RequestBody body{};
  friend bool operator==(const Request&, const Request&) = default;
};

// The words of refusals, for people. Programs ask paxos::ReasonOf.
// How a refusal begins that an operator can end, by making room in the log.
inline constexpr std::string_view kLogIsFull = "the log is full";
// And one that ends when every server runs a version that knows the request [U1].
inline constexpr std::string_view kNotUpgraded =
    "not all servers are upgraded yet: this works once all of them have run this version together";
// How a refusal for lack of permission begins.
inline constexpr std::string_view kForbidden = "not permitted: ";
// How it begins if the client may not use the session at all. Then the server does not say what
// became of earlier sendings, and renews the session no more.
inline constexpr std::string_view kSessionForbidden = "not permitted: the session cannot be used: ";

// The session that a request acts in; none if there is no such thing.
inline std::optional<paxos::SessionId> SessionUsedBy(const RequestBody& body) {
  if (const auto* call = std::get_if<CallRequest>(&body)) return call->session;
  if (const auto* cancel = std::get_if<CancelRequest>(&body)) return cancel->session;
  if (const auto* keep_alive = std::get_if<KeepAliveRequest>(&body)) return keep_alive->session;
  if (const auto* close = std::get_if<CloseRequest>(&body)) return close->session;
  return std::nullopt;
}

namespace detail {
inline Refused NotUpgraded() {
  return {std::string(kNotUpgraded), paxos::ErrorReason::kOldServers};
}
inline Refused ForbidCall(std::string_view why) {
  return {std::string(kForbidden).append(why), paxos::ErrorReason::kForbidden};
}
inline Refused ForbidSession(std::string_view why,
                             paxos::ErrorReason reason = paxos::ErrorReason::kSessionForbidden) {
  return {std::string(kSessionForbidden).append(why), reason};
}
constexpr bool ForbidsSession(paxos::ErrorReason reason) {
  return reason == paxos::ErrorReason::kSessionForbidden ||
         reason == paxos::ErrorReason::kOfAnotherUser;
}
}  // namespace detail

// For a client that may not ask this at all, such as one with a wrong token.
inline Refused Forbid(const RequestBody& body, std::string_view why) {
  return SessionUsedBy(body) ? detail::ForbidSession(why) : detail::ForbidCall(why);
}

struct ReadResult {
  static constexpr const char* kName = "ReadResult";
  QueryReply reply{};
  paxos::CommandIndex index{};  // the state's
  // For "since when": the leader's estimate of the log's time, elsewhere the last one applied.
  paxos::LogTime log_time{};
  friend bool operator==(const ReadResult&, const ReadResult&) = default;
};
struct StaleResult : ReadResult {
  static constexpr const char* kName = "StaleResult";
  // The state has everything that was acknowledged more than this before the server was asked [R2].
  // None: the server cannot tell.
  std::optional<paxos::Duration> age{};
  friend bool operator==(const StaleResult&, const StaleResult&) = default;
};
struct StatusResult {
  static constexpr const char* kName = "StatusResult";
  paxos::NodeId node{};
  std::string name{};
  std::string role{};  // leader | candidate | follower | failed
  std::optional<paxos::NodeId> leader{};
  std::string leader_address{};
  paxos::Ballot promised{};
  paxos::Slot chosen_prefix{};
  paxos::CommandIndex applied{};
  paxos::PersistSeq durable{};
  std::uint64_t log_bytes = 0;
  paxos::LogTime log_time{};
  std::uint64_t sessions = 0;
  std::uint64_t connections = 0;
  std::uint64_t log_bytes_max = 0;
  paxos::Slot snapshot{};  // the state behind it is saved; 0: none is
  bool has_details =
      true;  // false: the client may not administer, so `promised` and all behind it are 0
  std::string http_url{};  // "http://10.0.0.1:7280"; empty: it has no such door. It is no detail
  std::string redis_address{};  // "10.0.0.1:6379"; likewise
  // Its reason and next step are details.
  std::optional<paxos::ServerVerdict> verdict{};
  // All that any server tells of itself. None without details.
  std::optional<paxos::NodeStatus> whole{};
  friend bool operator==(const StatusResult&, const StatusResult&) = default;
};

struct MembersResult {
  static constexpr const char* kName = "MembersResult";
  paxos::ClusterId cluster{};
  paxos::MembersStatus members{};
  bool has_details = true;  // false: the client may not administer, so each `chosen` is 0
  friend bool operator==(const MembersResult&, const MembersResult&) = default;
};
struct ChangeResult {
  static constexpr const char* kName = "ChangeResult";
  paxos::ChangeAnswer answer{};    // never kNotLeader
  paxos::MembersStatus members{};  // as the leader sees them at that moment
  friend bool operator==(const ChangeResult&, const ChangeResult&) = default;
};

using ResponseBody =
    std::variant<CommandResult, Waiting, NotLeader, RetryReason, Refused, ReadResult, StatusResult,
                 StaleResult, MembersResult, ChangeResult>;
struct Response {
  static constexpr const char* kName = "Response";
  RequestId id{};
  ResponseBody body{};
  friend bool operator==(const Response&, const Response&) = default;
};

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(CallRequest, session, seq, answered_below, operation, unanswered);
PAXOS_SERIALIZE(ReadRequest, query);
PAXOS_SERIALIZE(StaleReadRequest, query);
PAXOS_SERIALIZE(LocalReadRequest, query, max_age);
PAXOS_SERIALIZE(StatusRequest);
PAXOS_SERIALIZE(LoginRequest, token);
PAXOS_SERIALIZE(IntroduceRequest, program, host, pid);
PAXOS_SERIALIZE(MembersRequest);
PAXOS_SERIALIZE(ChangeMembersRequest, change);
PAXOS_SERIALIZE(HandOverRequest, to, from);
PAXOS_SERIALIZE(Request, id, body);
PAXOS_SERIALIZE(ReadResult, reply, index, log_time);
template <class Archive>
void serialize(Archive& ar, StaleResult& r, unsigned version) {
  serialize(ar, static_cast<ReadResult&>(r), version);
  ar& paxos::Named("age", r.age);
}
template <class Archive>
void serialize(Archive& ar, StatusResult& r, unsigned version) {
  ar& paxos::Named("node", r.node) & paxos::Named("name", r.name) & paxos::Named("role", r.role) &
      paxos::Named("leader", r.leader) & paxos::Named("leader_address", r.leader_address) &
      paxos::Named("promised", r.promised) & paxos::Named("chosen_prefix", r.chosen_prefix) &
      paxos::Named("applied", r.applied) & paxos::Named("durable", r.durable) &
      paxos::Named("log_bytes", r.log_bytes) & paxos::Named("log_time", r.log_time) &
      paxos::Named("sessions", r.sessions) & paxos::Named("connections", r.connections) &
      paxos::Named("log_bytes_max", r.log_bytes_max) & paxos::Named("snapshot", r.snapshot) &
      paxos::Named("has_details", r.has_details) & paxos::Named("http_url", r.http_url) &
      paxos::Named("redis_address", r.redis_address) & paxos::Named("verdict", r.verdict);
  paxos::detail::SerializeFields(ar, r.whole, version);
}
PAXOS_SERIALIZE(MembersResult, cluster, members, has_details);
PAXOS_SERIALIZE(ChangeResult, answer, members);
PAXOS_SERIALIZE(Response, id, body);

}  // namespace lockservice

// These codecs are compiled once, in protocol.cc: they would take seconds in each file that uses
// them.
extern template void paxos::EncodeTo(const lockservice::Request&, std::string*);
extern template void paxos::EncodeTo(const lockservice::Response&, std::string*);
extern template void paxos::EncodeTo(const lockservice::Operation&, std::string*);
extern template void paxos::EncodeTo(const lockservice::OperationReply&, std::string*);
extern template paxos::Result<lockservice::Request> paxos::Decode(std::string_view, unsigned);
extern template paxos::Result<lockservice::Response> paxos::Decode(std::string_view, unsigned);
extern template paxos::Result<lockservice::Operation> paxos::Decode(std::string_view, unsigned);
extern template paxos::Result<lockservice::OperationReply> paxos::Decode(std::string_view,
                                                                         unsigned);
