#include "sim/machine/server.h"

#include "sim/machine/events.h"

namespace paxos::sim {

MachineServer::MachineServer(const Seams& seams, const SessionServerOptions& options,
                             std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing)
    : self_(seams.options.self),
      send_(seams.send),
      drawing_(drawing),
      machine_(std::move(machine)),
      server_(options, *machine_, seams.storage, seams.transport, *this, &seams.observer),
      subscriptions_(
          server_, options.requests,
          [this](const Asker& to, SessionAnswer answer) { Tell(to, std::move(answer)); },
          [](ConnectionId /*connection*/) { return true; }) {}

void MachineServer::OnClosed(SocketId socket) {
  server_.OnDisconnect(ConnectionId{socket.value()});
  subscriptions_.OnDisconnect(ConnectionId{socket.value()});
}

void MachineServer::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  const SessionRequest request = *Decode<SessionRequest>(bytes);
  const Asker asker{ConnectionId{from.value()}, request.id};
  std::visit([&](const auto& body) { On(now, asker, body); }, request.body);
}

void MachineServer::On(Instant now, const Asker& asker, const KeepAlive& keep_alive) {
  server_.OnKeepAlive(now, asker, keep_alive.session);
}

void MachineServer::On(Instant now, const Asker& asker, const Question& question) {
  if (std::optional<ReadEmitted> read = detail::EventsAskedBy(question))
    return subscriptions_.OnRequest(now, asker, *std::move(read));
  server_.Read(now, asker, [this, question](const Asker& to) {
    std::string answer = machine_->Answer(question.payload);
    if (server_.HasDatabaseFailed()) return Tell(to, NotLeader{});  // [K3]
    Tell(to, QuestionAnswered{std::move(answer)});
  });
}

void MachineServer::Tell(const Asker& to, SessionAnswer answer) {
  responses_.emplace_back(to.connection, Encode(SessionResponse{to.request, std::move(answer)}));
}

void MachineServer::OnAnswer(const Asker& asker, ServerAnswer answer) {
  responses_.emplace_back(asker.connection, EncodeResponse(asker.request, answer));
}

void MachineServer::Drain(Instant now) {
  server_.Drain(now);
  subscriptions_.EndTurn(now);
  for (auto& [connection, bytes] : std::exchange(responses_, {})) {
    const SocketId to{connection.value()};
    drawing_.OnResponseSent(self_, to, bytes);
    send_(to, std::move(bytes));
  }
}

}  // namespace paxos::sim
