// Holds the fetches that come on a trunk until it has room for their answers (net/trunk/room.h). To
// the node they are only late. So a host that many groups catch up from builds each answer once,
// and just before it can leave.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "net/peers/peer_table.h"
#include "net/runtime.h"

namespace paxos::net::detail {

class HeldFetches final : private TurnHandler {
 public:
  // `runtime` and `table` must outlive it. Make it before the turn handler that drains the node.
  HeldFetches(Runtime& runtime, const PeerTable& table,
              std::function<void(const Envelope&)> deliver);
  ~HeldFetches() override { runtime_.RemoveTurnHandler(*this); }
  HeldFetches(const HeldFetches&) = delete;
  HeldFetches& operator=(const HeldFetches&) = delete;

  // False: this message need not wait.
  bool Hold(const Envelope& envelope);
  void OnLinkDown(NodeId peer) { held_.erase(peer); }

 private:
  Instant OnTurn(Instant now) override;

  Runtime& runtime_;
  const PeerTable& table_;
  const std::function<void(const Envelope&)> deliver_;
  std::map<NodeId, std::deque<Envelope>> held_;  // none is empty
};

}  // namespace paxos::net::detail
