#include "sim/machine/server.h"

namespace paxos::sim {

MachineServer::MachineServer(const Seams& seams, const SessionServerOptions& options,
                             std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing)
    : self_(seams.options.self),
      send_(seams.send),
      drawing_(drawing),
      machine_(std::move(machine)),
      server_(options, *machine_, seams.storage, seams.transport, *this, &seams.observer) {}

void MachineServer::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  const SessionRequest request = *Decode<SessionRequest>(bytes);
  const Asker asker{ConnectionId{from.value()}, request.id};
  std::visit([&](const auto& body) { On(now, asker, body); }, request.body);
}

void MachineServer::On(Instant now, const Asker& asker, const KeepAlive& keep_alive) {
  server_.OnKeepAlive(now, asker, keep_alive.session);
}

void MachineServer::On(Instant now, const Asker& asker, const Question& question) {
  server_.Read(now, asker, [this, question](const Asker& to) {
    const SessionResponse response{to.request,
                                   QuestionAnswered{machine_->Answer(question.payload)}};
    responses_.emplace_back(to.connection, Encode(response));
  });
}

void MachineServer::OnAnswer(const Asker& asker, ServerAnswer answer) {
  responses_.emplace_back(asker.connection, EncodeResponse(asker.request, answer));
}

void MachineServer::Drain(Instant now) {
  server_.Drain(now);
  for (auto& [connection, bytes] : std::exchange(responses_, {})) {
    const SocketId to{connection.value()};
    drawing_.OnResponseSent(self_, to, bytes);
    send_(to, std::move(bytes));
  }
}

}  // namespace paxos::sim
