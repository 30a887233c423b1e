// What a TcpTransport makes of links that do not come about: a line for the log, once for each
// reason, or the verdict that this node cannot be part of the cluster (PeerEvents::OnCastOut).
//
// A refusal as kForeign does not say which side is misconfigured, and this node's addresses may be
// outdated. So the node ends only if more than half of the other voters refuse it so, and do it
// again within 2 s, while no linked peer knows a newer configuration.
#pragma once

#include <string>

#include "net/peers/peer_table.h"
#include "net/runtime.h"
#include "net/wire/news.h"

namespace paxos::net::detail {

class Refusals {
 public:
  // All must outlive it.
  Refusals(Runtime& runtime, PeerTable& table, TcpTransportStats& stats)
      : runtime_(runtime),
        table_(table),
        stats_(stats),
        first_look_(runtime),
        second_opinion_(runtime) {}

  // The transport has begun to listen there.
  void OnListening(const Address& address);
  // As the transport is told by its listener, its dialers and its links.
  void OnGreetingFailed(const std::string& remote, const Status& why);
  void OnHelloRefused(const Hello& theirs, const Status& why);
  void OnDialFailed(NodeId id, DialFailure how, const Status& why);
  void OnTurnedDown(const Hello& ours, const HelloRefused& refused);
  void OnRefusedBy(NodeId id, const Status& why);
  // There is no link for another reason than a refusal.
  void NoteTrouble(NodeId id, const Status& why);

 private:
  static constexpr Duration kStrangerMemory = std::chrono::hours{1};

  void OnDialUnanswered(NodeId id, const Status& why);
  void NoteRefusal(NodeId id, const Status& why);
  void NoteRefusalUnlessLinkFollows(NodeId id, const Status& why);
  void Tell(NodeId id, const Status& why);
  void NoteWhoHasNotDialed(const Address& address);
  void CastOut(const Status& why);
  void CastOutIfForeign(const Status& why);
  [[nodiscard]] bool MostPeersAreForeign() const;

  Runtime& runtime_;
  PeerTable& table_;
  TcpTransportStats& stats_;
  bool is_cast_out_ = false;
  std::optional<Hello> refused_;  // until OnGreetingFailed says where it came from
  News strangers_{kStrangerMemory};
  Timer first_look_;
  Timer second_opinion_;  // on whether this node is foreign
};

}  // namespace paxos::net::detail
