// [N3] Which installation a TcpTransport belongs to, and how far it trusts a link to be within it.
// A link is sure only once both ends have an id. Until then, a stranger must leave no trace that
// could end a member later.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "net/peers/peer_table.h"

namespace paxos::net::detail {

class Installation {
 public:
  // `table` must outlive it.
  Installation(ClusterId cluster, const PeerTable& table) : cluster_(cluster), table_(table) {}

  // kNotPermitted for a server of another installation, of which the owner is then told.
  Status NoteIfStranger(const Hello& theirs, std::optional<NodeId> dialed = std::nullopt);
  // A stranger gets the instance with the next first hello, so that it can tell its operator too.
  Levels TakeLevelsKnownAt(NodeId dialed);

  // The log has given this node an id. It closes the links to strangers.
  void OnOwnId();
  // False: the message is dropped. A node without an id goes by that of the first leader that it
  // hears, or it could fetch a stranger's log.
  bool Admits(const Envelope& envelope);
  // False while the peer has an id and this node has none to compare it with.
  [[nodiscard]] bool MayWitness(NodeId peer) const { return known_.HasId() || !Of(peer).HasId(); }

 private:
  [[nodiscard]] paxos::detail::Instance Of(NodeId peer) const;
  void GoBy(const paxos::detail::Instance& instance);

  const ClusterId cluster_;
  const PeerTable& table_;
  paxos::detail::Instance known_;  // the own one, or the leader's
  bool is_own_ = false;
  std::set<NodeId> dialed_strangers_;  // the members at whose address a stranger has answered last
};

}  // namespace paxos::net::detail
