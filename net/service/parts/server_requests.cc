// What a Server does with the requests of its clients.
#include <utility>

#include "net/service/parts/server.h"
#include "net/service/parts/watched_machine.h"

namespace paxos::service {
namespace {

template <class... Cases>
struct Each : Cases... {
  using Cases::operator()...;
};
template <class... Cases>
Each(Cases...) -> Each<Cases...>;

std::string TooLarge(const char* what) {
  return std::string(what) + " is larger than " + std::to_string(kReplyBytesMax >> 20) +
         " MiB, and cannot be sent: let clients ask for it in parts";
}

}  // namespace

Status Server::OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin) {
  const auto inquire = [&](const Question& question) {
    const Result<Inquiry> inquiry = Decode<Inquiry>(question.payload);
    if (!inquiry) return OnAnswer(asker, Refused{kUnknownQuestion});
    const bool needs_admin = std::holds_alternative<MemberChange>(*inquiry) ||
                             std::holds_alternative<HandOverInquiry>(*inquiry);
    if (needs_admin && !is_admin)
      return OnAnswer(asker, Refused{"this takes the certificate of a server, or of user admin"});
    std::visit([&](const auto& asked) { On(asker, asked); }, *inquiry);
  };
  const auto keep_alive = [&](const KeepAlive& alive) {
    sessions_.OnKeepAlive(net::Now(), asker, alive.session);
  };
  const auto submit = [&](const auto& command) { sessions_.Submit(net::Now(), asker, command); };
  std::visit(Each{inquire, keep_alive, submit}, body);
  return Status::Ok();
}

Status Server::OnBackup(ConnectionId from, const paxos::detail::BackupRequest& request) {
  backups_.OnRequest(net::Now(), from, request);
  return Status::Ok();
}

void Server::OnClientGone(ConnectionId connection) {
  sessions_.OnDisconnect(connection);
  backups_.OnDisconnect(connection);
}

std::string Server::EncodedMembers() const {
  MembersReport report{cluster_, node().members(net::Now())};
  for (const NodeId founder : report.members.founders)
    if (node().replica().RememberedDurable(founder) > DurableAtFounding())
      report.heard_of.push_back(founder);
  return Encode(report);
}

std::string Server::MembersNews() const {
  return Encode(SessionResponse{RequestId{}, QuestionAnswered{EncodedMembers()}});
}

void Server::OnAnswer(const Asker& asker, ServerAnswer answer) {
  if (ports_.Send(asker, EncodeResponse(asker.request, answer))) return;
  const Refused refused{kCallTookEffect + TooLarge("its reply")};
  ports_.Send(asker, EncodeResponse(asker.request, refused));
}

void Server::On(const Asker& asker, const Question& question) {
  sessions_.Read(net::Now(), asker, [this, question](const Asker& to) {
    if (std::optional<std::string> answer = AnswerFor(to, question.payload))
      Tell(to, *std::move(answer));
  });
}

void Server::On(const Asker& asker, const LocalInquiry& inquiry) {
  const auto look = [this, question = inquiry.question](const Asker& to,
                                                        std::optional<Duration> age) {
    if (std::optional<std::string> answer = AnswerFor(to, question))
      Tell(to, Encode(LocalAnswer{*std::move(answer), age}));
  };
  sessions_.ReadLocal(net::Now(), asker, inquiry.max_age, look);
}

std::optional<std::string> Server::AnswerFor(const Asker& asker, const std::string& question) {
  if (!ports_.HasRoom(asker.connection)) {
    OnAnswer(asker, RetryReason::kOverloaded);
    return std::nullopt;
  }
  try {
    return machine_.Answer(question);
  } catch (const MachineThrew& threw) {
    OnAnswer(asker, Refused{threw.what()});
    return std::nullopt;
  }
}

void Server::On(const Asker& asker, const StatusInquiry& /*inquiry*/) {
  Tell(asker, Encode(StatusReport{status()}));
}

void Server::On(const Asker& asker, const MembersInquiry& inquiry) {
  const auto look = [this](const Asker& to) { Tell(to, EncodedMembers()); };
  if (!inquiry.is_linearizable) return look(asker);
  sessions_.Read(net::Now(), asker, look);
}

void Server::On(const Asker& asker, const MemberChange& change) {
  Tell(asker, sessions_.node().ChangeMembers(net::Now(), change));
}

// A successor that was asked for "anybody else" would hand over as well.
void Server::On(const Asker& asker, const HandOverInquiry& inquiry) {
  if (inquiry.to == NodeId{}) return OnAnswer(asker, Refused{"name the server that is to lead"});
  Tell(asker, sessions_.node().HandOver(net::Now(), inquiry.to));
}

void Server::Tell(const Asker& asker, const ChangeAnswer& answer) {
  if (answer.state == ChangeState::kNotLeader) return sessions_.AnswerWhereToAsk(asker);
  Tell(asker, Encode(answer));
}

void Server::Tell(const Asker& asker, std::string payload) {
  const SessionResponse response{asker.request, QuestionAnswered{std::move(payload)}};
  if (!ports_.Send(asker, Encode(response))) OnAnswer(asker, Refused{TooLarge("the answer")});
}

}  // namespace paxos::service
