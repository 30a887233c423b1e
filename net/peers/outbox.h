// When the messages of a TcpTransport leave: at once, or with a later one. Accepts for spare voters
// may wait (spare_peers.h), and so may the checksums of replies.
#pragma once

#include "net/loop/shared_reactor.h"
#include "net/peers/envelope_encoder.h"
#include "net/peers/peer_table.h"
#include "net/peers/spare_peers.h"
#include "net/runtime.h"

namespace paxos::net::detail {

class Outbox {
 public:
  // All must outlive it.
  Outbox(Runtime& runtime, const TcpTransportOptions& options, const PeerTable& table,
         TcpTransportStats& stats);

  void Send(const Envelope& envelope);
  // The votes that come back tell which voters the quorum needs.
  void OnReceived(const Envelope& envelope);
  void SetVoters(const std::set<NodeId>& voters) { spares_.SetVoters(voters); }
  // A link has come or gone, so the quorum may need other voters.
  void OnLinksChanged();

 private:
  void Count(bool is_queued);
  bool HoldAccept(PeerLink& link, const Envelope& envelope);
  bool HoldReplyCheck(PeerLink& link, const Envelope& envelope);
  void Hold(PeerLink& link, const Envelope& envelope);
  void SendHeld(PeerLink& link);
  void SendAllHeld();
  void OnHeldForTooLong(Slot oldest);

  const TcpTransportOptions& options_;
  const PeerTable& table_;
  TcpTransportStats& stats_;
  const SharedReactor* const reactor_;  // or null
  EnvelopeEncoder encoder_;
  SparePeers spares_;
  Timer hold_end_;
  Timer checks_end_;
};

}  // namespace paxos::net::detail
