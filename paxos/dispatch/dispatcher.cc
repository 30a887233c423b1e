#include "paxos/dispatch/dispatcher.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "paxos/core/reasons.h"
#include "paxos/disk_state.h"
#include "paxos/dispatch/machine_threw.h"
#include "paxos/session/call_view.h"

namespace paxos::service::detail {
namespace {

std::string TooLarge(const char* what) {
  return std::string(what) + " is larger than " + std::to_string(kReplyBytesMax >> 20) +
         " MiB, and cannot be sent: let clients ask for it in parts";
}

Result<std::string> AnswerAt(ServiceMachine& machine, const Levels& levels,
                             const std::string& question) {
  Result<std::string> answer = std::string();
  DiskState* const database = machine.disk_state();
  if (database != nullptr) database->BeginQuestion();
  try {
    answer = machine.AnswerAtLevels(levels, question);
  } catch (const MachineThrew& threw) {
    answer = Status(threw.code, threw.what());
  }
  const Status read = database != nullptr ? database->EndQuestion() : Status::Ok();
  if (read.ok()) return answer;
  return read.WithMessage("the state machine's Answer has failed: " + read.message());
}

}  // namespace

Dispatcher::Dispatcher(const DispatcherOptions& options, ServiceMachine& machine, Storage& storage,
                       Transport& transport, DispatcherOwner& owner, NodeEvents* observer)
    : owner_(owner),
      first_session_(options.first_session),
      owner_for_(options.owner_for),
      owned_nonce_(options.owned_nonce),
      sessions_(options.sessions, machine, storage, transport, *this, observer),
      scheduler_(sessions_, machine, options.sessions.machine_stall_max,
                 std::bind_front(&Dispatcher::TellIfRoom, this)),
      typed_clients_(machine.own_shapes()),
      subscriptions_(sessions_, scheduler_, options.sessions.requests,
                     std::bind_front(&Dispatcher::TellPage, this),
                     std::bind_front(&DispatcherOwner::HasRoom, &owner)) {
  gate_.LookUpBy(scheduler_);
  gate_.OwnNoncesBy(owned_nonce_);
  subscriptions_.AskForLevelsBy(std::bind_front(&TypedClients::LevelOfEvents, &typed_clients_));
}

// Most calls go into the log as they came, and are never decoded here.
Status Dispatcher::OnRequest(ConnectionId from, std::string_view bytes, bool is_admin) {
  static_assert(FirstByteOf<SessionCall, SessionRequestBody>() ==
                FirstByteOf<SessionCall, SessionCommand>());
  BinaryReader reader(bytes);
  Asker asker{from};
  reader.Read(asker.request);
  const std::string_view body = bytes.substr(bytes.size() - reader.remaining());
  paxos::detail::CallView call;
  if (paxos::detail::ReadsAlternative<SessionCall, SessionRequestBody>(reader) &&
      call.ReadRest(reader) && TakeEncodedCall(asker, {call.session, call.seq}, body, is_admin))
    return Status::Ok();
  const auto request = Decode<SessionRequest>(bytes);
  if (!request) return request.error();
  if (const auto* question = std::get_if<Question>(&request->body))
    OnQuestion(asker, *question, is_admin);
  else if (std::optional<Refused> refused = typed_clients_.OnRequest(asker, request->body))
    Refuse(asker, *std::move(refused));
  else
    OnSessionRequest(asker, request->body, is_admin);
  return Status::Ok();
}

void Dispatcher::OnDisconnect(ConnectionId connection) {
  sessions_.OnDisconnect(connection);
  admitted_.Erase(connection);
  gate_.OnDisconnect(connection);
  subscriptions_.OnDisconnect(connection);
  typed_clients_.OnDisconnect(connection);
  scheduler_.OnDisconnect(connection);
}

void Dispatcher::Drain(Instant now) {
  called_at_.reset();
  scheduler_.Drain(now);
}

void Dispatcher::EndTurn(Instant now) {
  gate_.TellOfNewInstance();
  subscriptions_.EndTurn(now);
  scheduler_.EndTurn();
}

Instant Dispatcher::next_wakeup() const {
  return std::min(
      {sessions_.next_wakeup(), subscriptions_.next_wakeup(), scheduler_.next_wakeup()});
}

// ---- sessions -------------------------------------------------------------------------------

bool Dispatcher::TakeEncodedCall(const Asker& asker, const CallKey& key, std::string_view command,
                                 bool is_admin) {
  owner_.OnCall(asker, TimeOfCalls());
  if (typed_clients_.Watches(asker.connection) || key.session < first_session_ ||
      !IsAdmitted(asker.connection, key.session, is_admin))
    return false;
  const std::optional<bool> needs_user = scheduler_.NeedsUsers();
  if (!needs_user || (*needs_user && !owner_.UserOf(asker.connection).empty())) return false;
  sessions_.SubmitEncoded(TimeOfCalls(), asker, key, command);
  return true;
}

void Dispatcher::OnSessionRequest(const Asker& asker, const SessionRequestBody& body,
                                  bool is_admin) {
  if (const std::optional<SessionId> session = paxos::detail::SessionNamedIn(body)) {
    if (*session < first_session_) return SayExpired(asker);
    if (IsAdmitted(asker.connection, *session, is_admin)) return Act(asker, body);
    if (is_admin) return ActIfAdmitted(asker, body, {*session});
    return ActIfAdmitted(asker, body, {*session, owner_for_(owner_.UserOf(asker.connection))});
  }
  OpenSession opening = std::get<OpenSession>(body);
  if (const std::string_view user = owner_.UserOf(asker.connection); !user.empty())
    opening.nonce = owned_nonce_(owner_for_(user), opening.nonce);
  sessions_.Submit(owner_.Now(), asker, opening);
}

// The gate need not be asked again.
bool Dispatcher::IsAdmitted(ConnectionId connection, SessionId session, bool is_admin) const {
  if (is_admin) return !gate_.HasUncheckedTies(connection);
  const SessionId* const admitted = admitted_.Find(connection);
  return admitted != nullptr && *admitted == session;
}

// Another user's session is called expired too. Clients of all releases then open their own, where
// a refusal would leave them without a session for ever.
void Dispatcher::ActIfAdmitted(const Asker& asker, const SessionRequestBody& body,
                               const paxos::detail::SessionGate::Use& use) {
  using Finding = paxos::detail::SessionGate::Finding;
  if (gate_.Admits(asker.connection, use)) {
    if (use.owner) admitted_[asker.connection] = use.session;
    return Act(asker, body);
  }
  const auto* call = std::get_if<SessionCall>(&body);
  if (sessions_.IsLeading() &&
      !scheduler_.Admit(asker.connection, call != nullptr ? call->payload.size() : 0))
    return OnAnswer(asker, RetryReason::kOverloaded);
  gate_.Examine(owner_.Now(), asker, use,
                [this, body, session = use.session](const Asker& to, Finding finding) {
                  if (finding != Finding::kOwn) {
                    owner_.OnTurnedAway(session);
                    return SayExpired(to);
                  }
                  Act(to, body);
                  called_at_.reset();  // the turn may be ending
                });
}

void Dispatcher::Act(const Asker& asker, const SessionRequestBody& body) {
  if (const auto* call = std::get_if<SessionCall>(&body)) return Submit(asker, *call);
  if (const auto* alive = std::get_if<KeepAlive>(&body))
    return sessions_.OnKeepAlive(owner_.Now(), asker, alive->session);
  if (const auto* cancel = std::get_if<CancelCall>(&body))
    return sessions_.Submit(owner_.Now(), asker, *cancel);
  sessions_.Submit(owner_.Now(), asker, std::get<CloseSession>(body));
}

void Dispatcher::Submit(const Asker& asker, const SessionCall& call) {
  const std::optional<bool> needs_user = scheduler_.NeedsUsers();
  if (!needs_user) return OnAnswer(asker, RetryReason::kOverloaded);
  const std::string_view user = *needs_user ? owner_.UserOf(asker.connection) : "";
  if (user.empty()) return sessions_.Submit(TimeOfCalls(), asker, call);
  sessions_.SubmitAs(TimeOfCalls(), asker, std::string(user), call);
}

void Dispatcher::SayExpired(const Asker& to) {
  OnAnswer(to, EncodedResult{EncodeResult(SessionError::kExpired), sessions_.applied()});
}

// The calls and questions of a turn share one reading of the clocks. Entries get their time when
// the turn ends.
Instant Dispatcher::TimeOfCalls() {
  if (!called_at_) called_at_ = owner_.Now();
  return *called_at_;
}

// ---- questions ------------------------------------------------------------------------------

void Dispatcher::OnQuestion(const Asker& asker, const Question& question, bool is_admin) {
  if (asker.request == paxos::detail::kTieRequest) {
    admitted_.Erase(asker.connection);
    return gate_.OnTies(asker.connection, question.payload);
  }
  if (asker.request == kShapesRequest)
    return typed_clients_.OnNotice(asker.connection, question.payload);
  if (!scheduler_.Admit(asker.connection, question.payload.size()))
    return OnAnswer(asker, RetryReason::kOverloaded);
  Result<Inquiry> inquiry = Decode<Inquiry>(question.payload);
  if (!inquiry)
    return Refuse(asker, {"this server does not know that question", ErrorReason::kOldServers});
  if (std::optional<Refused> refused = typed_clients_.OnInquiry(asker, *inquiry))
    return Refuse(asker, *std::move(refused));
  if (auto* asked = std::get_if<Question>(&*inquiry)) return Read(asker, std::move(asked->payload));
  if (auto* local = std::get_if<LocalInquiry>(&*inquiry))
    return ReadLocal(asker, std::move(*local));
  if (auto* read = std::get_if<ReadEmitted>(&*inquiry))
    return subscriptions_.OnRequest(owner_.Now(), asker, std::move(*read));
  owner_.OnServerInquiry(asker, *inquiry, is_admin);
}

void Dispatcher::Read(const Asker& asker, std::string question) {
  owner_.OnRead();
  sessions_.Read(TimeOfCalls(), asker,
                 [this, asked = std::move(question)](const Asker& to) mutable {
                   AskMachine(to, std::move(asked), std::nullopt);
                 });
}

void Dispatcher::ReadLocal(const Asker& asker, LocalInquiry inquiry) {
  owner_.OnRead();
  auto look = [this, asked = std::move(inquiry.question)](const Asker& to,
                                                          std::optional<Duration> age) {
    AskMachine(to, asked, LocalReport{{}, age});
  };
  sessions_.ReadLocal(owner_.Now(), asker, inquiry.max_age, std::move(look));
}

void Dispatcher::AskMachine(const Asker& asker, std::string question,
                            std::optional<LocalReport> local) {
  if (!owner_.HasRoom(asker.connection)) return OnAnswer(asker, RetryReason::kOverloaded);
  if (sessions_.node().replica().learner().loss() ==
      Learner::Loss::kState)  // [H1] it has none to show
    return OnAnswer(asker, NotLeader{});
  const std::size_t bytes = question.size();
  auto work = [question = std::move(question), local = std::move(local)](
                  ServiceMachine& machine, const Levels& levels) -> SessionAnswer {
    Result<std::string> answer = AnswerAt(machine, levels, question);
    if (!answer) return Refused{answer.error().message(), ErrorReason::kUnspecified};
    if (!local) return QuestionAnswered{*std::move(answer)};
    return QuestionAnswered{Encode(LocalReport{*std::move(answer), local->age})};
  };
  scheduler_.Ask(asker, bytes, std::move(work));
}

// ---- responses ------------------------------------------------------------------------------

void Dispatcher::OnAnswer(const Asker& asker, ServerAnswer answer) {
  if (std::holds_alternative<RetryReason>(answer) && asker.request != RequestId{})
    scheduler_.OnPushedBack(asker.connection);
  owner_.OnAnswer(asker, answer);
  if (auto* refused = std::get_if<Refused>(&answer)) return TellIfRoom(asker, std::move(*refused));
  typed_clients_.Adapt(asker, answer);
  EncodeTo(asker.request, &response_);
  AppendAnswer(answer, &response_);
  if (!SendResponse(asker.connection))
    SendAnswer(asker, Refused{"the call has taken effect, but " + TooLarge("its reply"),
                              ErrorReason::kReplyTooLarge});
}

void Dispatcher::TellIfRoom(const Asker& asker, SessionAnswer answer) {
  if (std::holds_alternative<QuestionAnswered>(answer) && !owner_.HasRoom(asker.connection))
    answer = RetryReason::kOverloaded;
  typed_clients_.Adapt(asker, answer);
  if (!SendAnswer(asker, answer)) Refuse(asker, {TooLarge("the answer")});
}

void Dispatcher::TellPage(const Asker& asker, const SessionAnswer& answer) {
  gate_.TellOfNewInstance();  // [E1] whose positions the page has
  if (!SendAnswer(asker, answer)) Refuse(asker, {TooLarge("an event")});
}

void Dispatcher::Tell(const Asker& asker, std::string payload) {
  if (!SendAnswer(asker, QuestionAnswered{std::move(payload)}))
    Refuse(asker, {TooLarge("the answer")});
}

bool Dispatcher::SendAnswer(const Asker& asker, const SessionAnswer& answer) {
  BinaryWriter(&response_, paxos::detail::kReasonsVersion)
      .Write(std::pair<RequestId, const SessionAnswer&>(asker.request, answer));
  return SendResponse(asker.connection);
}

bool Dispatcher::SendResponse(ConnectionId to) {
  constexpr std::size_t kKeptBytesMax = 8192;
  const bool fits = response_.size() <= kReplyBytesMax + kFrameMargin;
  if (fits) owner_.Send(to, response_);
  response_.clear();
  if (response_.capacity() > kKeptBytesMax) response_.shrink_to_fit();
  return fits;
}

}  // namespace paxos::service::detail
