#include "sim/machine/server.h"

#include "sim/machine/events.h"
#include "sim/world/slow_machine.h"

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
          [](ConnectionId /*connection*/) { return true; }),
      stall_max_(options.machine_stall_max) {}

bool MachineServer::LendMachine(detail::SlowMachine& pace) {
  pace_ = &pace;
  pace.OnLending();
  worker_.emplace(server_, stall_max_, std::bind_front(&MachineServer::Tell, this));
  gate_.LookUpBy(*worker_);
  return true;
}

void MachineServer::OnClosed(SocketId socket) {
  server_.OnDisconnect(ConnectionId{socket.value()});
  gate_.OnDisconnect(ConnectionId{socket.value()});
  subscriptions_.OnDisconnect(ConnectionId{socket.value()});
  if (worker_) worker_->OnDisconnect(ConnectionId{socket.value()});
}

void MachineServer::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  const SessionRequest request = *Decode<SessionRequest>(bytes);
  const Asker asker{ConnectionId{from.value()}, request.id};
  now_ = now;
  if (request.id == paxos::detail::kTieRequest)
    return gate_.OnTies(asker.connection, std::get<Question>(request.body).payload);
  const std::optional<SessionId> session = paxos::detail::SessionNamedIn(request.body);
  if (!session || gate_.Admits(asker.connection, {*session})) return Serve(asker, request.body);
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

void MachineServer::On(Instant now, const Asker& asker, const KeepAlive& keep_alive) {
  server_.OnKeepAlive(now, asker, keep_alive.session);
}

void MachineServer::On(Instant now, const Asker& asker, const Question& question) {
  if (std::optional<ReadEmitted> read = detail::EventsAskedBy(question))
    return subscriptions_.OnRequest(now, asker, *std::move(read));
  server_.Read(now, asker, [this, question](const Asker& to) {
    const auto work = [this, question] {
      return QuestionAnswered{machine_->Answer(question.payload)};
    };
    if (worker_) return worker_->Ask(to, question.payload.size(), work);
    QuestionAnswered answer = work();
    if (server_.HasDatabaseFailed()) return Tell(to, NotLeader{});  // [K3]
    Tell(to, std::move(answer));
  });
}

void MachineServer::Tell(const Asker& to, SessionAnswer answer) {
  responses_.emplace_back(to.connection, Encode(SessionResponse{to.request, std::move(answer)}));
}

void MachineServer::OnAnswer(const Asker& asker, ServerAnswer answer) {
  responses_.emplace_back(asker.connection, EncodeResponse(asker.request, answer));
}

Instant MachineServer::next_wakeup() const {
  return std::min({server_.next_wakeup(), subscriptions_.next_wakeup(), loan_end_,
                   worker_ ? worker_->next_wakeup() : kNever});
}

void MachineServer::DrainWithWorker(Instant now) {
  do {
    if (node().IsMachineLent() && pace_->IsLoanDue()) {
      worker_->Work([this] { return pace_->IsLoanUsedUp(); });
      worker_->TakeBack();
      loan_end_ = kNever;
    }
    loan_end_ = std::max<Instant>(loan_end_, now + microseconds{50});  // its clock may be fast
    server_.Drain(now);
    subscriptions_.EndTurn(now);
    worker_->Watch(now);
    if (worker_->Lend(now)) loan_end_ = now + pace_->BeginLoan();
  } while (node().IsMachineLent() && pace_->IsLoanDue());
}

void MachineServer::Drain(Instant now) {
  now_ = now;
  worker_ ? DrainWithWorker(now) : server_.Drain(now);
  gate_.TellOfNewInstance();
  subscriptions_.EndTurn(now);
  for (auto& [connection, bytes] : std::exchange(responses_, {})) {
    const SocketId to{connection.value()};
    drawing_.OnResponseSent(self_, to, bytes);
    send_(to, std::move(bytes));
  }
}

}  // namespace paxos::sim
