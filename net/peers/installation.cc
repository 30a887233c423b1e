#include "net/peers/installation.h"

#include "net/tcp_transport.h"
#include "paxos/check.h"

namespace paxos::net::detail {

Status Installation::NoteIfStranger(const Hello& theirs, std::optional<NodeId> dialed) {
  if (theirs.cluster != cluster_) return Status::Ok();
  Status same = CheckInstance(theirs, known_.HasId() ? known_ : table_.events->OwnInstance());
  if (same.ok()) return same;
  if (dialed) dialed_strangers_.insert(*dialed);
  table_.events->OnOtherInstance(dialed.value_or(theirs.node));
  return same;
}

Levels Installation::TakeLevelsKnownAt(NodeId dialed) {
  return dialed_strangers_.erase(dialed) != 0 ? Levels{.core = kInstanceLevel} : Levels{};
}

void Installation::OnOwnId() {
  is_own_ = true;
  GoBy(table_.events->OwnInstance());
  PAXOS_CHECK("N3", known_.HasId(), known_);
}

// Whoever knows of a change of members that this node lacks has passed the id in the log.
bool Installation::Admits(const Envelope& envelope) {
  const paxos::detail::Instance theirs = Of(envelope.from);
  const Message& message = envelope.message;
  if (!known_.HasId() && theirs.HasId() && std::holds_alternative<Heartbeat>(message)) GoBy(theirs);
  if (!is_own_ || theirs.HasId()) return true;
  if (std::holds_alternative<Dismissed>(message)) return false;
  return table_.IsListed(envelope.from) || IsOfUseWhileHealing(message);
}

paxos::detail::Instance Installation::Of(NodeId peer) const {
  const auto found = table_.peers.find(peer);
  if (found == table_.peers.end()) return {};
  const std::optional<Hello>& hello = found->second.greeted;
  return hello ? hello->instance.value_or(paxos::detail::Instance{}) : paxos::detail::Instance{};
}

void Installation::GoBy(const paxos::detail::Instance& instance) {
  known_ = instance;
  for (const auto& [id, peer] : table_.peers) {
    if (peer.link == nullptr) continue;
    const Status same = NoteIfStranger(peer.greeted.value_or(Hello{}));
    if (!same.ok()) peer.link->connection().Close(same);
  }
}

}  // namespace paxos::net::detail
