#include "sim/machine/server.h"

#include "paxos/core/reasons.h"
#include "sim/world/slow_machine.h"

namespace paxos::sim {

namespace {

paxos::detail::SessionOwner OwnerOfAll(std::string_view /*user*/) {
  return paxos::detail::SessionOwner(paxos::detail::kOwnerMark << paxos::detail::kOwnerDigestBits);
}

Nonce OwnedNonce(paxos::detail::SessionOwner owner, const Nonce& drawn) {
  return {owner.value(), drawn.high ^ drawn.low};
}

}  // namespace

MachineServer::MachineServer(const Seams& seams, const SessionServerOptions& options,
                             std::unique_ptr<ServiceMachine> machine, MachineDrawing& drawing,
                             const detail::Slicing& slicing)
    : self_(seams.options.self),
      send_(seams.send),
      drawing_(drawing),
      machine_(std::move(machine)),
      plain_(slicing.plain),
      is_admin_(seams.options.life % 4 < 2),
      dispatcher_({.sessions = options, .owner_for = OwnerOfAll, .owned_nonce = OwnedNonce},
                  guarded_, seams.storage, seams.transport, *this, &seams.observer),
      apply_(dispatcher_, self_, slices_, slicing,
             std::bind_front(&detail::AnswerJudge::OnPassedOn, &answers_)) {
  guarded_.WhenAnswering([this](std::string_view question, const std::string& answer) {
    local_reads_.OnAnswered(apply_.asker(), question, answer, server_.applied());
  });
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
  const ConnectionId connection{socket.value()};
  dispatcher_.OnDisconnect(connection);
  apply_.OnDisconnect(connection);
  answers_.OnDisconnect(connection);
  local_reads_.OnDisconnect(connection);
}

void MachineServer::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  const SessionRequest request = *Decode<SessionRequest>(bytes);
  const ConnectionId connection{from.value()};
  now_ = now;
  is_opening_ = std::holds_alternative<OpenSession>(request.body);
  if (request.id != paxos::detail::kTieRequest) NoteRequest({connection, request.id}, request.body);
  const Status taken = dispatcher_.OnRequest(connection, bytes, is_admin_);
  is_opening_ = false;
  PAXOS_CHECK("INV-43", taken.ok(), taken);
}

void MachineServer::NoteRequest(const Asker& asker, const SessionRequestBody& body) {
  answers_.OnRequest(asker, body);
  const auto* question = std::get_if<Question>(&body);
  if (question == nullptr) return;
  const service::Inquiry inquiry = *Decode<service::Inquiry>(question->payload);
  if (std::holds_alternative<ReadEmitted>(inquiry)) answers_.OnPassedOn(asker);
  if (const auto* local = std::get_if<service::LocalInquiry>(&inquiry))
    local_reads_.OnRequest(asker, *local);
  if (const auto* asked = std::get_if<Question>(&inquiry); asked != nullptr && plain_ != nullptr)
    local_reads_.OnQuestion(asker, *asked);
}

void MachineServer::OnServerInquiry(const Asker& asker, const service::Inquiry& inquiry,
                                    bool /*is_admin*/) {
  PAXOS_CHECK("INV-43", false, Verbatim{"no client has asked about the server"}, asker.request,
              inquiry.index());
}

// All clients are of this cluster, so only a session that has ended may be turned away.
void MachineServer::OnTurnedAway(SessionId session) {
  PAXOS_CHECK("X1", session.value() <= server_.applied().value() && !table_.IsAlive(session),
              session);
}

void MachineServer::OnAnswer(const Asker& /*asker*/, const ServerAnswer& answer) {
  const auto* result = std::get_if<EncodedResult>(&answer);
  if (result != nullptr && result->index > server_.applied() && plain_ != nullptr)
    plain_->OnToldAhead(result->index, *Decode<SessionResult>(result->result));
}

void MachineServer::Send(ConnectionId to, const std::string& response) {
  const auto [id, answer] = *paxos::detail::DecodeWithReasons<SessionResponse>(response);
  const Asker asker{to, id};
  const auto* refused = std::get_if<Refused>(&answer);
  if (refused != nullptr && refused->reason != ErrorReason::kReplyTooLarge)
    answers_.OnRefused(asker);
  std::holds_alternative<CallWaits>(answer) ? answers_.OnWaits(asker)
                                            : answers_.OnFinalAnswer(asker);
  if (local_reads_.OnResponse(asker, answer)) plain_->Hit(MachineMark::kLocalRead);
  if (plain_ != nullptr && std::holds_alternative<QuestionAnswered>(answer) &&
      node().replica().configurations().newest().IsReadReplica(self_))
    plain_->Hit(MachineMark::kReplicaAnswers);
  responses_.emplace_back(to, response);
}

Instant MachineServer::next_wakeup() const {
  return std::min(dispatcher_.next_wakeup(), apply_.next_wakeup());
}

void MachineServer::Drain(Instant now) {
  now_ = now;
  apply_.Turn(now);
  // [R2] Few local reads come at the worst moment, so every turn is judged as if one had.
  if (plain_ != nullptr && !node().failed())
    plain_->CheckAge(server_.applied(), server_.AgeAt(now), plain_->now());
  if (!node().failed() && !node().replica().IsHandingOver()) answers_.OnTurnEnd(server_.requests());
  for (auto& [connection, bytes] : std::exchange(responses_, {})) {
    const SocketId to{connection.value()};
    drawing_.OnResponseSent(self_, to, bytes);
    send_(to, std::move(bytes));
  }
}

}  // namespace paxos::sim
