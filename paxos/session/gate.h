// Decides whether a connection may act in a session: the session must be the one that the client
// means (tie.h), and must not belong to another user (owner.h). A server asks the gate before it
// gives a call, a cancel, a keep-alive or a close to its SessionServer.
//
// A nonce never changes, and a cluster never uses an id again. So to check before a command is
// proposed is the same as to check when it is applied, and a tie is checked only once.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "paxos/session/owner.h"
#include "paxos/session/server.h"
#include "paxos/session/tie.h"

namespace paxos::detail {

class ApplyScheduler;

// The session that a request acts in; none for an Open or a Question.
std::optional<SessionId> SessionNamedIn(const SessionRequestBody& body);

class SessionGate {
 public:
  struct Use {
    SessionId session{};
    std::optional<SessionOwner> owner{};  // none: the client may use the sessions of all users
  };
  enum class Finding : std::uint8_t { kOwn, kNotHere, kOfAnotherUser };

  // Both must outlive it. `events` gets the answers to kTieRequest.
  SessionGate(SessionServer& calls, SessionServerEvents& events) : calls_(calls), events_(events) {}
  // For a server whose sessions may have owners. The core has no digest of its own.
  using OwnNonce = Nonce (*)(SessionOwner owner, const Nonce& drawn);
  void OwnNoncesBy(OwnNonce function) { own_nonce_ = function; }
  // For a server whose session table belongs to `apply`, which must outlive the gate's use.
  void LookUpBy(const ApplyScheduler& apply) { apply_ = &apply; }

  // `encoded` is the payload of kTieRequest.
  void OnTies(ConnectionId connection, std::string_view encoded);
  void OnDisconnect(ConnectionId connection);
  // Call it before a page of events leaves, so that the client knows whose positions the page has
  // [E1], and at the end of each turn.
  void TellOfNewInstance();

  [[nodiscard]] bool HasUncheckedTies(ConnectionId connection) const {
    return !unchecked_.empty() && unchecked_.contains(connection);
  }
  // True holds until the connection's next ties. After false, call Examine.
  [[nodiscard]] bool Admits(ConnectionId connection, const Use& use);
  // Calls `then` once, if need be after a read, since a new leader may not have applied the Open
  // yet. A server that does not lead, or cannot read, answers the asker itself.
  void Examine(Instant now, const Asker& asker, const Use& use,
               std::function<void(const Asker& to, Finding finding)> then);

 private:
  [[nodiscard]] Tie TieOf(ConnectionId connection, SessionId session) const;
  // None: this server's state does not show it.
  [[nodiscard]] std::optional<Finding> Find(const Tie& tie,
                                            std::optional<SessionOwner> owner) const;
  void TellInstance(ConnectionId connection);
  [[nodiscard]] InstanceId instance() const;

  SessionServer& calls_;
  SessionServerEvents& events_;
  OwnNonce own_nonce_ = nullptr;
  const ApplyScheduler* apply_ = nullptr;
  std::map<ConnectionId, Ties> unchecked_;  // none is empty; a tie that does not fit stays
  std::set<ConnectionId> awaiting_instance_;
};

}  // namespace paxos::detail
