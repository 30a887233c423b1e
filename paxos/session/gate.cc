#include "paxos/session/gate.h"

#include <algorithm>
#include <utility>

#include "paxos/session/apply_scheduler.h"

namespace paxos::detail {

std::optional<SessionId> SessionNamedIn(const SessionRequestBody& body) {
  if (const auto* call = std::get_if<SessionCall>(&body)) return call->session;
  if (const auto* cancel = std::get_if<CancelCall>(&body)) return cancel->session;
  if (const auto* keep_alive = std::get_if<KeepAlive>(&body)) return keep_alive->session;
  if (const auto* close = std::get_if<CloseSession>(&body)) return close->session;
  return std::nullopt;
}

void SessionGate::OnTies(ConnectionId connection, std::string_view encoded) {
  constexpr std::size_t kTieBytesMax = 48;
  Result<Ties> ties = Decode<Ties>(encoded.substr(0, kTiesMax * kTieBytesMax));
  if (!ties || ties->size() > kTiesMax)
    return events_.OnAnswer({connection, kTieRequest}, Refused{"the ties cannot be read"});
  unchecked_.erase(connection);
  if (!ties->empty()) unchecked_.emplace(connection, *std::move(ties));
  if (instance() == InstanceId{}) awaiting_instance_.insert(connection);
  TellInstance(connection);
}

void SessionGate::OnDisconnect(ConnectionId connection) {
  unchecked_.erase(connection);
  awaiting_instance_.erase(connection);
}

void SessionGate::TellOfNewInstance() {
  if (awaiting_instance_.empty() || instance() == InstanceId{}) return;
  for (const ConnectionId each : std::exchange(awaiting_instance_, {})) TellInstance(each);
}

void SessionGate::TellInstance(ConnectionId connection) {
  events_.OnAnswer({connection, kTieRequest},
                   EncodedResult{EncodeResult(InstanceNotice(instance()))});
}

InstanceId SessionGate::instance() const { return calls_.node().replica().instance(); }

bool SessionGate::Admits(ConnectionId connection, const Use& use) {
  const Tie tie = TieOf(connection, use.session);
  const bool is_tied = tie != Tie{use.session};
  if (!is_tied && !use.owner) return true;
  if (Find(tie, use.owner) != Finding::kOwn) return false;
  // The tie stays if nothing else shows that the session is the client's.
  if (!is_tied || (use.owner && Find({use.session}, use.owner) != Finding::kOwn)) return true;
  Ties& others = unchecked_.at(connection);
  std::erase(others, tie);
  if (others.empty()) unchecked_.erase(connection);
  return true;
}

// A client gives up a session that it may not use, so only a leader says so. Nothing is proposed
// for a session that does not live: its id may be that of somebody's Open which is on its way
// through the log.
void SessionGate::Examine(Instant now, const Asker& asker, const Use& use,
                          std::function<void(const Asker& to, Finding finding)> then) {
  if (!calls_.IsLeading()) return calls_.AnswerWhereToAsk(asker);
  const Tie tie = TieOf(asker.connection, use.session);
  if (const std::optional<Finding> found = Find(tie, use.owner)) return then(asker, *found);
  calls_.Read(now, asker, [this, tie, use, then = std::move(then)](const Asker& to) {
    then(to, Find(tie, use.owner).value_or(Finding::kNotHere));
  });
}

Tie SessionGate::TieOf(ConnectionId connection, SessionId session) const {
  const auto ties = unchecked_.find(connection);
  if (ties == unchecked_.end()) return {session};
  const auto tie = std::ranges::find(ties->second, session, &Tie::session);
  return tie == ties->second.end() ? Tie{session} : *tie;
}

// [X1]
std::optional<SessionGate::Finding> SessionGate::Find(const Tie& tie,
                                                      std::optional<SessionOwner> owner) const {
  if (tie.instance != InstanceId{} && tie.instance != instance())
    return instance() == InstanceId{} ? std::nullopt : std::optional(Finding::kNotHere);
  const std::optional<Nonce> nonce =
      apply_ != nullptr ? apply_->NonceOf(tie.session) : calls_.sessions().nonce(tie.session);
  if (!nonce) return std::nullopt;
  const std::optional<SessionOwner> opener = OwnerIn(*nonce);
  const bool is_meant =
      !tie.nonce || tie.nonce == nonce ||
      (opener && own_nonce_ != nullptr && own_nonce_(*opener, *tie.nonce) == *nonce);
  if (!is_meant) return Finding::kNotHere;
  // A session from before users were told apart is that of the client that has drawn its nonce.
  const bool is_own = !owner || (opener ? opener == owner : tie.nonce.has_value());
  return is_own ? Finding::kOwn : Finding::kOfAnotherUser;
}

}  // namespace paxos::detail
