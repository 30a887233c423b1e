// The requests of a service's clients that open or use a session. Each passes the gate [X1], gets
// its user if the machine wants one, and goes to the SessionServer.
#pragma once

#include <optional>
#include <string_view>

#include "net/service/server/client_ports.h"
#include "paxos/session/apply_scheduler.h"
#include "paxos/session/gate.h"

namespace paxos::service::detail {

class SessionRequests {
 public:
  // All must outlive it. `events` gets the answers that the SessionServer does not give.
  SessionRequests(SessionServer& sessions, paxos::detail::ApplyScheduler& apply,
                  const ClientPorts& ports, SessionServerEvents& events);
  // If the group was restored in an epoch (epoch.h), nobody may use them, so they expire.
  void EndSessionsOfBackup(const Membership& founders);

  // ---- as in ClientPortEvents, for all but a Question
  void OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin);
  bool TakeCall(const Asker& asker, const CallKey& key, std::string_view command, bool is_admin);

  // ---- as in SessionGate
  void OnTies(ConnectionId connection, std::string_view encoded);
  void OnDisconnect(ConnectionId connection);
  void TellOfNewInstance() { gate_.TellOfNewInstance(); }

  // The calls and questions of a turn share one reading of the clocks. Entries get their time when
  // the turn ends.
  Instant TimeOfCalls();
  void EndTurn() { called_at_.reset(); }

 private:
  [[nodiscard]] bool IsAdmitted(ConnectionId connection, SessionId session, bool is_admin) const;
  [[nodiscard]] paxos::detail::SessionOwner OwnerOf(ConnectionId connection) const;
  void ActIfAdmitted(const Asker& asker, const SessionRequestBody& body,
                     const paxos::detail::SessionGate::Use& use);
  void SayExpired(const Asker& to);
  void Act(const Asker& asker, const SessionRequestBody& body);
  void Submit(const Asker& asker, const SessionCall& call);

  SessionServer& sessions_;
  paxos::detail::ApplyScheduler& apply_;
  const ClientPorts& ports_;
  SessionServerEvents& events_;
  SessionId first_session_{};  // those below it have come with a backup
  paxos::detail::SessionGate gate_{sessions_, events_};
  // By the connection of an ordinary user: the last session to which the gate has admitted it.
  HashIndex<ConnectionId, SessionId> admitted_;
  std::optional<Instant> called_at_;
};

}  // namespace paxos::service::detail
