#include "net/peers/peer_table.h"

#include "net/tcp_transport.h"

namespace paxos::net::detail {

bool PeerTable::IsListed(NodeId id) const {
  const auto peer = peers.find(id);
  return peer != peers.end() && peer->second.listed.has_value();
}

std::vector<NodeId> PeerTable::Guests() const {
  std::vector<NodeId> guests;
  for (const auto& [id, peer] : peers)
    if (!peer.listed) guests.push_back(id);
  return guests;
}

bool PeerTable::MembersMayChange() const { return events->Understood().core >= kMembersLevel; }

Channel* PeerTable::ChannelTo(NodeId id) const {
  const auto peer = peers.find(id);
  if (peer == peers.end() || peer->second.link == nullptr) return nullptr;
  return peer->second.link->connection().channel();
}

}  // namespace paxos::net::detail
