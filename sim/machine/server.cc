#include "sim/machine/server.h"

#include "sim/machine/events.h"
#include "sim/world/slow_machine.h"

namespace paxos::sim {

MachineServer::MachineServer(const Seams& seams, const SessionServerOptions& options,
                             std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing,
                             const detail::Slicing& slicing)
    : self_(seams.options.self),
      send_(seams.send),
      drawing_(drawing),
      machine_(std::move(machine)),
      plain_(slicing.plain),
      server_(options, guarded_, seams.storage, seams.transport, *this, &seams.observer),
      apply_(server_, guarded_, slices_, options, slicing,
             std::bind_front(&MachineServer::Tell, this)),
      subscriptions_(
          server_, apply_.real(), options.requests,
          [this](const Asker& to, SessionAnswer answer) { Tell(to, std::move(answer)); },
          [](ConnectionId /*connection*/) { return true; }) {
  gate_.LookUpBy(apply_.real());
}

Status MachineServer::Start(Instant now) {
  Status started = server_.Start(now);
  apply_.Start();
  return started;
}

bool MachineServer::LendMachine(detail::SlowMachine& pace) {
  apply_.PaceBy(pace);
  pace.OnLending();
  return true;
}

void MachineServer::OnClosed(SocketId socket) {
  server_.OnDisconnect(ConnectionId{socket.value()});
  gate_.OnDisconnect(ConnectionId{socket.value()});
  subscriptions_.OnDisconnect(ConnectionId{socket.value()});
  apply_.OnDisconnect(ConnectionId{socket.value()});
  answers_.OnDisconnect(ConnectionId{socket.value()});
}

void MachineServer::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  const SessionRequest request = *Decode<SessionRequest>(bytes);
  const Asker asker{ConnectionId{from.value()}, request.id};
  now_ = now;
  if (request.id == paxos::detail::kTieRequest)
    return gate_.OnTies(asker.connection, std::get<Question>(request.body).payload);
  answers_.OnRequest(asker, request.body);
  const std::optional<SessionId> session = paxos::detail::SessionNamedIn(request.body);
  if (!session || gate_.Admits(asker.connection, {*session})) return Serve(asker, request.body);
  if (server_.IsLeading() && !apply_.Admit(asker.connection, bytes.size()))
    return OnAnswer(asker, RetryReason::kOverloaded);
  using GateFinding = paxos::detail::SessionGate::Finding;
  gate_.Examine(
      now, asker, {*session}, [this, request, session](const Asker& to, GateFinding finding) {
        if (finding == GateFinding::kOwn) return Serve(to, request.body);
        // All clients are of this cluster, so only a session that has ended may be turned away.
        PAXOS_CHECK(
            "X1",
            session->value() <= server_.applied().value() && !server_.sessions().IsAlive(*session),
            *session);
        OnAnswer(to, EncodedResult{EncodeResult(SessionError::kExpired), server_.applied()});
      });
}

void MachineServer::Serve(const Asker& asker, const SessionRequestBody& request) {
  std::visit([&](const auto& body) { On(now_, asker, body); }, request);
}

// Clients have no certificates, so no call names a user.
void MachineServer::On(Instant now, const Asker& asker, const SessionCall& call) {
  if (!apply_.real().NeedsUsers().has_value()) return OnAnswer(asker, RetryReason::kOverloaded);
  server_.SubmitEncoded(now, asker, {call.session, call.seq}, EncodeCommand(call));
}

void MachineServer::On(Instant now, const Asker& asker, const KeepAlive& keep_alive) {
  server_.OnKeepAlive(now, asker, keep_alive.session);
}

void MachineServer::On(Instant now, const Asker& asker, const Question& question) {
  if (std::optional<ReadEmitted> read = detail::EventsAskedBy(question)) {
    answers_.OnPassedOn(asker);
    return subscriptions_.OnRequest(now, asker, *std::move(read));
  }
  if (!apply_.AdmitQuestion(asker.connection, question.payload))
    return OnAnswer(asker, RetryReason::kOverloaded);
  server_.Read(now, asker, [this, question](const Asker& to) {
    answers_.OnPassedOn(to);
    apply_.Ask(to, question.payload);
  });
}

void MachineServer::Tell(const Asker& to, SessionAnswer answer) {
  std::holds_alternative<CallWaits>(answer) ? answers_.OnWaits(to) : answers_.OnFinalAnswer(to);
  responses_.emplace_back(to.connection, Encode(SessionResponse{to.request, std::move(answer)}));
}

void MachineServer::OnAnswer(const Asker& asker, ServerAnswer answer) {
  if (std::holds_alternative<RetryReason>(answer)) apply_.real().OnPushedBack(asker.connection);
  const auto* result = std::get_if<EncodedResult>(&answer);
  if (result != nullptr && result->index > server_.applied() && plain_ != nullptr)
    plain_->OnToldAhead(result->index, *Decode<SessionResult>(result->result));
  std::holds_alternative<CallWaits>(answer) ? answers_.OnWaits(asker)
                                            : answers_.OnFinalAnswer(asker);
  responses_.emplace_back(asker.connection, EncodeResponse(asker.request, answer));
}

Instant MachineServer::next_wakeup() const {
  return std::min({server_.next_wakeup(), subscriptions_.next_wakeup(), apply_.next_wakeup()});
}

void MachineServer::Drain(Instant now) {
  now_ = now;
  apply_.Turn(now, [this] {
    gate_.TellOfNewInstance();
    subscriptions_.EndTurn(now_);
  });
  if (!node().failed() && !node().replica().IsHandingOver()) answers_.OnTurnEnd(server_.requests());
  for (auto& [connection, bytes] : std::exchange(responses_, {})) {
    const SocketId to{connection.value()};
    drawing_.OnResponseSent(self_, to, bytes);
    send_(to, std::move(bytes));
  }
}

}  // namespace paxos::sim
