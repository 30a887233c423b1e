// Turns the requests of a service's clients into responses (inquiries.h). It has the node, the
// sessions and the state machine's scheduler, and no clock, socket or thread. So a Group and the
// simulator run the same one.
//
//   call, open, cancel, close, keep-alive -> SessionGate [X1] -> SessionServer -> Node
//   question, local question ------------> a read [R1 R2] ----> ApplyScheduler -> the machine
//   ReadEmitted -------------------------> Subscriptions [E1]
//   all that is about the server itself --> its owner
//
// The owner passes requests in as they come. It ends each turn of its loop with the SessionServer's
// OnTime if that is due, then Drain, and then EndTurn.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "paxos/base/hash_index.h"
#include "paxos/dispatch/inquiries.h"
#include "paxos/dispatch/typed_clients.h"
#include "paxos/session/apply_scheduler.h"
#include "paxos/session/gate.h"
#include "paxos/session/subscriptions.h"

namespace paxos::service::detail {

// Only OnServerInquiry may call the dispatcher.
class DispatcherOwner {
 public:
  virtual ~DispatcherOwner() = default;

  [[nodiscard]] virtual Instant Now() = 0;
  // `response` is an encoded SessionResponse. The connection may have gone.
  virtual void Send(ConnectionId to, const std::string& response) = 0;
  // Whether the connection is open, and has room for the largest reply.
  [[nodiscard]] virtual bool HasRoom(ConnectionId connection) const = 0;
  // As CallContext::user.
  [[nodiscard]] virtual std::string_view UserOf(ConnectionId connection) const = 0;
  // Any inquiry that is not for the state machine or its events. The owner checks the right to it,
  // and answers with Dispatcher::Tell or Refuse.
  virtual void OnServerInquiry(const Asker& asker, const Inquiry& inquiry, bool is_admin) = 0;

  // ---- for metrics and judges
  virtual void OnCall(const Asker& /*asker*/, Instant /*now*/) {}
  virtual void OnRead() {}
  // Of all but the answers to questions.
  virtual void OnAnswer(const Asker& /*asker*/, const ServerAnswer& /*answer*/) {}
  // The gate has not found the session, or has found it to be another user's.
  virtual void OnTurnedAway(SessionId /*session*/) {}
};

struct DispatcherOptions {
  SessionServerOptions sessions{};
  // Those below it have come with the backup of a restored group. Nobody may use them, so they
  // expire.
  SessionId first_session{};
  // The digests of session/owner.h, which the core lacks. Null if no client has a user.
  paxos::detail::SessionOwner (*owner_for)(std::string_view user) = nullptr;
  paxos::detail::SessionGate::OwnNonce owned_nonce = nullptr;
};

class Dispatcher final : private SessionServerEvents {
 public:
  // All references must outlive it. `observer` is as for the SessionServer.
  Dispatcher(const DispatcherOptions& options, ServiceMachine& machine, Storage& storage,
             Transport& transport, DispatcherOwner& owner, NodeEvents* observer = nullptr);

  // The owner starts these two, in this order, and gives the node its other inputs.
  [[nodiscard]] SessionServer& sessions() { return sessions_; }
  [[nodiscard]] const SessionServer& sessions() const { return sessions_; }
  [[nodiscard]] paxos::detail::ApplyScheduler& scheduler() { return scheduler_; }

  // `bytes` is an encoded SessionRequest, or else there is an error. `is_admin`: the client may use
  // the sessions of all users.
  Status OnRequest(ConnectionId from, std::string_view bytes, bool is_admin);
  void OnDisconnect(ConnectionId connection);

  // ---- the end of a turn. Between these two the machine is free, unless a slice still runs.
  void Drain(Instant now);
  void EndTurn(Instant now);
  [[nodiscard]] Instant next_wakeup() const;

  // ---- the owner's answers
  void Tell(const Asker& asker, std::string payload);
  void Refuse(const Asker& asker, Refused why) { OnAnswer(asker, std::move(why)); }

 private:
  // ---- sessions
  bool TakeEncodedCall(const Asker& asker, const CallKey& key, std::string_view command,
                       bool is_admin);
  void OnSessionRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin);
  [[nodiscard]] bool IsAdmitted(ConnectionId connection, SessionId session, bool is_admin) const;
  void ActIfAdmitted(const Asker& asker, const SessionRequestBody& body,
                     const paxos::detail::SessionGate::Use& use);
  void Act(const Asker& asker, const SessionRequestBody& body);
  void Submit(const Asker& asker, const SessionCall& call);
  void SayExpired(const Asker& to);
  Instant TimeOfCalls();

  // ---- questions
  void OnQuestion(const Asker& asker, const Question& question, bool is_admin);
  void Read(const Asker& asker, std::string question);
  void ReadLocal(const Asker& asker, LocalInquiry inquiry);
  void AskMachine(const Asker& asker, std::string question, std::optional<LocalReport> local);

  // ---- responses. The last two are false if the response is too large.
  void OnAnswer(const Asker& asker, ServerAnswer answer) override;
  void TellIfRoom(const Asker& asker, SessionAnswer answer);
  void TellPage(const Asker& asker, const SessionAnswer& answer);
  bool SendAnswer(const Asker& asker, const SessionAnswer& answer);
  bool SendResponse(ConnectionId to);

  DispatcherOwner& owner_;
  const SessionId first_session_;
  const decltype(DispatcherOptions::owner_for) owner_for_;
  const decltype(DispatcherOptions::owned_nonce) owned_nonce_;
  SessionServer sessions_;
  paxos::detail::ApplyScheduler scheduler_;
  paxos::detail::SessionGate gate_{sessions_, *this};
  TypedClients typed_clients_;
  paxos::detail::Subscriptions subscriptions_;
  // By the connection of an ordinary user: the last session to which the gate has admitted it.
  HashIndex<ConnectionId, SessionId> admitted_;
  std::optional<Instant> called_at_;
  std::string response_;  // kept from one to the next, to save allocations
};

}  // namespace paxos::service::detail
