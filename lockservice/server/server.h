// One node of the lock service without its sockets. It reads no clock; the same class runs in lockd
// and in the simulator.
//
//   OnRequest     checks a request, and gives it to paxos::SessionServer
//   Drain         results of calls and answers to reads become responses
//   TakeOutgoing  the responses, to be sent
//
// paxos::SessionServer remembers who is owed which answer, and does what a leader must do for
// sessions. This class adds what is about locks: which requests make sense, how much one client may
// read, and what clients are told when the log is full.
//
// The owner passes inputs in as they come, calls Drain at the end of each turn of its loop, and
// then takes the responses. Messages from other nodes, and what the disk and the links report, go
// to node() directly.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "lockservice/backup.h"
#include "lockservice/objects/lock_table.h"
#include "lockservice/protocol.h"
#include "lockservice/server/clearance.h"
#include "lockservice/server/quorum_watch.h"
#include "lockservice/server/watchers.h"
#include "paxos/session/gate.h"
#include "paxos/session/server.h"

namespace lockservice {

using paxos::Asker;
using paxos::ConnectionId;

// How clients know a node.
struct ServerIdentity {
  std::string name{};            // "n1"
  std::string client_address{};  // "127.0.0.1:7201"; in NotLeader, so that clients need not guess
  friend bool operator==(const ServerIdentity&, const ServerIdentity&) = default;
};

struct ServerOptions {
  paxos::ReplicaOptions replica{};
  paxos::SessionTableOptions sessions{};
  paxos::SessionKeeperOptions keeper{};
  LockTableOptions locks{};
  // This node, and the others that are known at the start. The log has those that join later.
  std::map<paxos::NodeId, ServerIdentity> nodes{};
  paxos::RequestTableOptions requests{};
  // S23: as in paxos::SessionServerOptions.
  std::optional<paxos::Duration> age_check_interval{};
  // [S24] A leader whose log has no command yet asks from where on commands and tokens are to be
  // numbered: from kTokensPerEpoch at least. Null: from 1.
  std::function<paxos::CommandIndex()> first_index{};
  // Then a leader asks only if all founders have shown that they understand it [U1].
  bool may_have_older_founders = false;

  [[nodiscard]] paxos::Status Validate() const;
};

// A response and the connection it goes to.
struct AddressedResponse {
  ConnectionId to{};
  Response response{};
  friend bool operator==(const AddressedResponse&, const AddressedResponse&) = default;
};

// The same as it leaves: a result stays the bytes that the session table gave.
struct OutgoingResponse {
  ConnectionId to{};
  RequestId id{};
  std::variant<ResponseBody, paxos::ServerAnswer> body{};

  // The bytes of the Response, for a client that understands `level`.
  void AppendTo(std::string* out, std::uint32_t level = kClientLevel) const;
};

class Server final : private paxos::SessionServerEvents {
 public:
  // `observer`, if any, is told everything the node tells the server, first. All must outlive the
  // server.
  Server(const ServerOptions& options, paxos::Storage& storage, paxos::Transport& transport,
         paxos::NodeEvents* observer = nullptr);

  // Recovers and replays, telling `replay_progress` now and then how far it is. Before any input.
  paxos::Status Start(
      paxos::Instant now,
      const std::function<void(paxos::Slot at, paxos::Slot of)>& replay_progress = {});

  // ---- inputs
  void OnRequest(paxos::Instant now, ConnectionId from, Request request);
  // The same from a client that may not do everything.
  void OnRequest(paxos::Instant now, ConnectionId from, Request request, Clearance clearance);
  // For lockd's doors: a permitted call whose operation is encoded, has its origin, and passes
  // ValidateNewOperation. Its connection has no unchecked ties.
  void OnValidCall(paxos::Instant now, const Asker& asker, paxos::SessionCall&& call,
                   detail::Burden burden);
  // Where the client on this connection comes from. The log gets it with the first call of each
  // session that takes a lock, so an origin costs no command of its own.
  void SetOrigin(ConnectionId connection, Origin origin);
  // See LockTable::TellForceTo.
  void TellForceTo(detail::OnForce tell) { locks_.TellForceTo(std::move(tell)); }
  void OnDisconnect(ConnectionId connection) {
    origins_.erase(connection);
    calls_.OnDisconnect(connection);
    gate_.OnDisconnect(connection);
    backups_.OnDisconnect(connection);
    watchers_.OnDisconnect(connection);
  }
  void OnTime(paxos::Instant now) { calls_.OnTime(now); }
  // Receive, OnDurable, OnWriteFailed, OnLinkUp and OnLinkDown are the node's.
  [[nodiscard]] paxos::Node& node() { return calls_.node(); }

  // ---- the end of a turn
  void Drain(paxos::Instant now);
  // The same for an owner that can send meanwhile, with ReplicaOptions::reports_while_applying.
  // When one connection has got several answers in a row, and the next command that is applied is
  // of another, `send` is given all responses so far, and TakeOutgoing does not have them. That
  // client can then work while the rest of the slot is applied. `send` must not call the server.
  using Sender = std::function<void(std::span<OutgoingResponse>)>;
  void Drain(paxos::Instant now, Sender send);
  [[nodiscard]] std::vector<OutgoingResponse> TakeOutgoing();
  // The same, for who wants to read them.
  [[nodiscard]] std::vector<AddressedResponse> TakeResponses();
  [[nodiscard]] paxos::Instant next_wakeup() const;

  // For whoever makes a backup; its requests and answers have frames of their own.
  [[nodiscard]] Backups& backups() { return backups_; }

  // For ServerLoop and its ports.
  [[nodiscard]] paxos::detail::SessionGate& gate() { return gate_; }

  // For a paxos::service::Shell.
  [[nodiscard]] paxos::SessionServer& session_server() { return calls_; }

  // How the state is frozen for a snapshot; before Start.
  void FreezeBy(paxos::Freezer freezer) { calls_.FreezeBy(std::move(freezer)); }

  // ---- what it is like
  [[nodiscard]] const paxos::Node& node() const { return calls_.node(); }
  [[nodiscard]] const LockTable& locks() const { return locks_; }
  [[nodiscard]] const paxos::SessionTable& sessions() const { return calls_.sessions(); }
  [[nodiscard]] paxos::CommandIndex applied() const { return calls_.applied(); }
  [[nodiscard]] paxos::LogTime log_time() const { return calls_.log_time(); }
  [[nodiscard]] StatusResult DescribeNode() const { return DescribeNodeAt(now_); }
  [[nodiscard]] StatusResult DescribeNodeAt(paxos::Instant now) const;
  // What keeps this server from being ready although its node is, for Shell::WaitFor. May be empty.
  [[nodiscard]] std::string WhyItWaits() const;
  [[nodiscard]] MembersResult DescribeMembers(paxos::Instant now) const;
  // As a StaleReadRequest would be answered, for code in the same process. `query` must be valid.
  [[nodiscard]] StaleResult Peek(paxos::Instant now, const Query& query) const;
  // As StaleResult::age.
  [[nodiscard]] std::optional<paxos::Duration> AgeAt(paxos::Instant now) const {
    return calls_.AgeAt(now);
  }
  // Whether its clients should go elsewhere. WatchQuorum keeps it up to date, after each Drain,
  // and returns when it wants to be called again.
  [[nodiscard]] const detail::QuorumWatch& quorum_watch() const { return quorum_watch_; }
  paxos::Instant WatchQuorum(paxos::Instant now);
  // Requests that are owed an answer.
  [[nodiscard]] std::size_t pending() const { return calls_.pending(); }
  // For StatusResult: the shell's count of client connections.
  void set_connections(std::size_t connections) { connections_ = connections; }
  // A shell's verdict also has what the directory remembers.
  void TakeVerdictFrom(std::function<paxos::ServerVerdict()> shell) {
    shells_verdict_ = std::move(shell);
  }
  // Internal. A shell's status in place of its own. The shell must call AddWait for it.
  void TakeStatusFrom(std::function<paxos::NodeStatus()> shell) {
    shells_status_ = std::move(shell);
  }
  void AddWait(paxos::NodeStatus& status) const;
  // Internal. kUnavailable: why the log is below kLockTableFloor, which the doors need.
  [[nodiscard]] paxos::Status CheckFloor() const;
  void set_http_url(std::string url) { http_url_ = std::move(url); }
  void set_redis_address(std::string address) { redis_address_ = std::move(address); }
  // For MembersResult.
  void set_cluster(paxos::ClusterId cluster) { cluster_ = cluster; }

 private:
  [[nodiscard]] paxos::NodeStatus WholeStatusAt(paxos::Instant now) const;
  void OpenLogIfEmpty(paxos::Instant now);
  // Its numbers are about to leap, so a client must not be told the present ones.
  [[nodiscard]] bool AwaitsOpening() const;
  // ---- permissions
  void OnTies(ConnectionId from, const RequestBody& body);
  void ServeIfCleared(ConnectionId from, Request&& request, Clearance clearance);
  void OnCleared(const Asker& asker, RequestBody body, std::optional<Refused> call_refusal);

  // ---- one per request type
  void Serve(paxos::Instant now, ConnectionId from, Request&& request);
  void On(const Asker& asker, OpenRequest open);
  void On(const Asker& asker, CallRequest&& call);
  void On(const Asker& asker, CancelRequest cancel);
  void On(const Asker& asker, KeepAliveRequest keep_alive);
  void On(const Asker& asker, CloseRequest close);
  void On(const Asker& asker, ReadRequest read);
  void On(const Asker& asker, StaleReadRequest read);
  void On(const Asker& asker, LocalReadRequest read);
  void On(const Asker& asker, StatusRequest status);
  // These two are for the server's owner. One that passes them on gets a status for them.
  void On(const Asker& asker, const LoginRequest& /*login*/) { On(asker, StatusRequest{}); }
  void On(const Asker& asker, const IntroduceRequest& /*introduce*/) { On(asker, StatusRequest{}); }
  void On(const Asker& asker, MembersRequest members);
  void On(const Asker& asker, const ChangeMembersRequest& request);
  void On(const Asker& asker, HandOverRequest request);
  void AddOrigin(ConnectionId connection, CallRequest& call) const;
  // Whether the log takes this command of a user; a server that does not lead cannot tell.
  [[nodiscard]] bool HasRoomFor(const paxos::SessionCommand& command) const;
  [[nodiscard]] Refused LogIsFull() const;

  // ---- answers
  void OnAnswer(const Asker& asker, paxos::ServerAnswer answer) override;
  void AnswerRead(const Asker& asker, const Query& query);
  void ReadLocal(const Asker& asker, Query query, std::optional<paxos::Duration> max_age);
  void AnswerWatch(const Asker& asker, ReadEvents read);
  // None: the asker has read too much in this turn, and is told so.
  std::optional<ReadResult> ResultFor(const Asker& asker, const Query& query);
  void AnswerChange(const Asker& asker, paxos::ChangeAnswer answer);
  void Reply(const Asker& asker, ResponseBody body);
  [[nodiscard]] QueryReply Answer(const Query& query) const;

  const ServerOptions options_;
  LockTable locks_;
  paxos::SessionServer calls_;
  paxos::detail::SessionGate gate_{calls_, *this};
  Backups backups_{calls_};
  Watchers watchers_{options_.requests};
  detail::QuorumWatch quorum_watch_{options_.age_check_interval,
                                    options_.replica.election_timeout_max};
  paxos::Instant now_{};
  std::optional<paxos::Ballot> opened_in_;  // its last own opening
  std::function<paxos::ServerVerdict()> shells_verdict_;
  std::function<paxos::NodeStatus()> shells_status_;
  std::size_t connections_ = 0;
  std::string http_url_;
  std::string redis_address_;
  paxos::ClusterId cluster_{};
  std::map<ConnectionId, Origin> origins_;
  std::vector<OutgoingResponse> responses_;
  Sender send_;                                     // only during a Drain
  paxos::CommandIndex answered_at_{};               // what was applied at the last answer
  std::map<ConnectionId, std::size_t> read_bytes_;  // of this turn's answers to reads
  std::size_t searched_bytes_ = 0;                  // that were looked through for them
};

}  // namespace lockservice
