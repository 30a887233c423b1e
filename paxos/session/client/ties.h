// What a SessionClient remembers about where its sessions were opened (paxos/session/tie.h).
#pragma once

#include <set>
#include <vector>

#include "paxos/session/tie.h"

namespace paxos::detail {

class ClientTies {
 public:
  // ---- the connection
  void OnConnected();
  // After OnConnected. Without this no ties are sent, since the server may know nothing of them.
  void OnServerChecksTies() { is_due_ = true; }
  void OnInstance(InstanceId instance) { instance_ = instance; }
  // This connection's server has confirmed that the newest session lives.
  void OnConfirmed();
  // Appends the request with the ties, if the server lacks them. It must precede further calls.
  void SendIfDue(std::vector<SessionRequest>& requests);

  // A session was opened, or adopted. Returns those of the `closing` sessions that lose their tie,
  // so that their Close must not be sent again.
  std::set<SessionId> Begin(Tie newest, std::set<SessionId> closing);

  // What the last connection's server has said; 0: nothing.
  [[nodiscard]] InstanceId instance() const { return instance_; }

 private:
  Ties ties_;
  InstanceId instance_{};
  bool is_due_ = false;
  bool has_named_sessions_ = false;  // on this connection
};

}  // namespace paxos::detail
