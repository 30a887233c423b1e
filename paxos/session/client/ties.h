// What a SessionClient remembers about where its sessions were opened (paxos/session/tie.h).
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "paxos/session/tie.h"

namespace paxos::detail {

class ClientTies {
 public:
  // ---- the connection. No `server`: the client's owner knows nothing of ties.
  void OnConnected(std::optional<ServerKind> server);
  void OnInstance(InstanceId instance) { instance_ = instance; }
  // This connection's server has confirmed that the newest session lives.
  void OnConfirmed();
  // Appends the request with the ties, if the server lacks them. It must precede further calls.
  void SendIfDue(std::vector<SessionRequest>& requests);

  // A session was opened, or adopted. Returns those of the `closing` sessions that lose their tie,
  // so that their Close must not be sent again.
  std::set<SessionId> Begin(Tie newest, std::set<SessionId> closing);

  // [U1] No older server takes part in a cluster that has an instance id. These are the sessions
  // that the connected server cannot have for that reason.
  [[nodiscard]] std::set<SessionId> BeyondOlderServer() const;
  [[nodiscard]] bool is_at_older_server() const { return server_ == ServerKind::kOlder; }
  // What the last connection's server has said; 0: nothing.
  [[nodiscard]] InstanceId instance() const { return instance_; }

 private:
  Ties ties_;
  std::optional<ServerKind> server_;
  InstanceId instance_{};
  bool is_due_ = false;
  bool has_named_sessions_ = false;  // on this connection
};

}  // namespace paxos::detail
