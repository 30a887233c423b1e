#include "net/service/server/session_requests.h"

#include <string>
#include <variant>

#include "net/clock.h"
#include "net/service/epoch.h"
#include "net/tls/owned_nonce.h"

namespace paxos::service::detail {

SessionRequests::SessionRequests(SessionServer& sessions, paxos::detail::ApplyScheduler& apply,
                                 const ClientPorts& ports, SessionServerEvents& events)
    : sessions_(sessions), apply_(apply), ports_(ports), events_(events) {
  gate_.LookUpBy(apply_);
  gate_.OwnNoncesBy(net::detail::OwnedNonce);
}

void SessionRequests::EndSessionsOfBackup(const Membership& founders) {
  if (IsRestored(founders.voters()))
    first_session_ = SessionId{FirstOfEpoch(EpochOf(founders.voters()))};
}

void SessionRequests::OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin) {
  if (const std::optional<SessionId> session = paxos::detail::SessionNamedIn(body)) {
    if (*session < first_session_) return SayExpired(asker);
    if (IsAdmitted(asker.connection, *session, is_admin)) return Act(asker, body);
    if (is_admin) return ActIfAdmitted(asker, body, {*session});
    return ActIfAdmitted(asker, body, {*session, OwnerOf(asker.connection)});
  }
  OpenSession opening = std::get<OpenSession>(body);
  if (!ports_.UserOf(asker.connection).empty())
    opening.nonce = net::detail::OwnedNonce(OwnerOf(asker.connection), opening.nonce);
  sessions_.Submit(net::Now(), asker, opening);
}

bool SessionRequests::TakeCall(const Asker& asker, const CallKey& key, std::string_view command,
                               bool is_admin) {
  if (key.session < first_session_ || !IsAdmitted(asker.connection, key.session, is_admin) ||
      apply_.NeedsUsers().value_or(true))
    return false;
  sessions_.SubmitEncoded(TimeOfCalls(), asker, key, command);
  return true;
}

// The gate need not be asked again.
bool SessionRequests::IsAdmitted(ConnectionId connection, SessionId session, bool is_admin) const {
  if (is_admin) return !gate_.HasUncheckedTies(connection);
  const SessionId* const admitted = admitted_.Find(connection);
  return admitted != nullptr && *admitted == session;
}

paxos::detail::SessionOwner SessionRequests::OwnerOf(ConnectionId connection) const {
  return net::detail::OwnerFor(ports_.UserOf(connection));
}

// Another user's session is called expired too. Clients of all releases then open their own, where
// a refusal would leave them without a session for ever.
void SessionRequests::ActIfAdmitted(const Asker& asker, const SessionRequestBody& body,
                                    const paxos::detail::SessionGate::Use& use) {
  using Finding = paxos::detail::SessionGate::Finding;
  if (gate_.Admits(asker.connection, use)) {
    if (use.owner) admitted_[asker.connection] = use.session;
    return Act(asker, body);
  }
  const auto* call = std::get_if<SessionCall>(&body);
  if (sessions_.IsLeading() &&
      !apply_.Admit(asker.connection, call != nullptr ? call->payload.size() : 0))
    return events_.OnAnswer(asker, RetryReason::kOverloaded);
  gate_.Examine(net::Now(), asker, use, [this, body](const Asker& to, Finding finding) {
    if (finding != Finding::kOwn) return SayExpired(to);
    Act(to, body);
    called_at_.reset();  // the turn may be ending
  });
}

void SessionRequests::SayExpired(const Asker& to) {
  events_.OnAnswer(to, EncodedResult{EncodeResult(SessionError::kExpired), sessions_.applied()});
}

void SessionRequests::Act(const Asker& asker, const SessionRequestBody& body) {
  if (const auto* call = std::get_if<SessionCall>(&body)) return Submit(asker, *call);
  if (const auto* alive = std::get_if<KeepAlive>(&body))
    return sessions_.OnKeepAlive(net::Now(), asker, alive->session);
  if (const auto* cancel = std::get_if<CancelCall>(&body))
    return sessions_.Submit(net::Now(), asker, *cancel);
  sessions_.Submit(net::Now(), asker, std::get<CloseSession>(body));
}

Instant SessionRequests::TimeOfCalls() {
  if (!called_at_) called_at_ = net::Now();
  return *called_at_;
}

void SessionRequests::Submit(const Asker& asker, const SessionCall& call) {
  const std::optional<bool> needs_user = apply_.NeedsUsers();
  if (!needs_user) return events_.OnAnswer(asker, RetryReason::kOverloaded);
  const std::string_view user = *needs_user ? ports_.UserOf(asker.connection) : "";
  if (user.empty()) return sessions_.Submit(TimeOfCalls(), asker, call);
  sessions_.SubmitAs(TimeOfCalls(), asker, std::string(user), call);
}

void SessionRequests::OnTies(ConnectionId connection, std::string_view encoded) {
  admitted_.Erase(connection);
  gate_.OnTies(connection, encoded);
}

void SessionRequests::OnDisconnect(ConnectionId connection) {
  admitted_.Erase(connection);
  gate_.OnDisconnect(connection);
}

}  // namespace paxos::service::detail
