// Whom a TcpTransport lists, and when it dials them.
#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net {
namespace {

// An older program takes any new connection in place of its link, even one that crossed its own
// dial. It is dialed only when it has been away for so long that its successor may not know us.
constexpr Duration kDialOlderAfter = std::chrono::seconds{30};

}  // namespace

void TcpTransport::SetPeers(const Roster& roster) {
  version_ = roster.version;
  removed_ = roster.removed;
  std::vector<NodeId> gone;
  for (const auto& [id, peer] : peers_)
    if (peer.listed && !roster.peers.contains(id)) gone.push_back(id);
  for (const NodeId id : gone) Unlist(id);
  for (const auto& [id, entry] : roster.peers) List(id, entry);
  NoteVoters();
}

void TcpTransport::NoteVoters() {
  std::set<NodeId> voters;
  for (const auto& [id, peer] : peers_)
    if (peer.listed && peer.listed->votes) voters.insert(id);
  spares_.SetVoters(voters);
}

void TcpTransport::SetPeerAddress(NodeId id, const Address& address) {
  options_.peers[id] = address;
  const auto peer = peers_.find(id);
  const bool votes = peer != peers_.end() && peer->second.listed.value_or(RosterEntry{}).votes;
  List(id, {.address = address, .votes = votes});
}

void TcpTransport::List(NodeId id, const RosterEntry& entry) {
  Peer& peer = peers_[id];
  if (peer.listed && peer.listed->address != entry.address) peer.refusal = Status::Ok();
  peer.listed = entry;
  if (listener_ != nullptr) FitDialer(id);
}

void TcpTransport::Unlist(NodeId id) {
  Peer& peer = peers_.at(id);
  DropDialer(peer);
  peer.listed.reset();
  if (peer.link == nullptr) peers_.erase(id);
}

// A peer that is listed with this node's own address is the one that this node replaces.
void TcpTransport::FitDialer(NodeId id) {
  Peer& peer = peers_.at(id);
  const std::optional<Address> address = peer.listed ? peer.listed->address : std::nullopt;
  if (!address) return DropDialer(peer);
  const bool is_dialed = MembersMayChange() ? *address != options_.listen : id > options_.self;
  if (!is_dialed) return DropDialer(peer);
  if (peer.dialer != nullptr) return peer.dialer->SetAddress(*address);
  peer.dialer =
      std::make_unique<PeerDialer>(runtime_, id, *address, MakeDialerOptions(), MakeGreeting(id),
                                   Mix(options_.seed, id.value()), *this);
  if (peer.link == nullptr) BeginDialing(id);
}

void TcpTransport::DropDialer(Peer& peer) {
  if (peer.dialer == nullptr) return;
  stats_.dials += peer.dialer->dials();
  stats_.dials_failed += peer.dialer->dials_failed();
  peer.dialer.reset();
}

void TcpTransport::BeginDialing(NodeId id) {
  const Peer& peer = peers_.at(id);
  if (peer.dialer == nullptr) return;
  if (id > options_.self) return peer.dialer->Begin();
  const bool is_older = peer.greeted && peer.greeted->levels.core < kMembersLevel;
  peer.dialer->BeginAfter(is_older ? kDialOlderAfter : options_.dial_lower_after);
}

bool TcpTransport::IsListed(NodeId id) const {
  const auto peer = peers_.find(id);
  return peer != peers_.end() && peer->second.listed.has_value();
}

std::vector<NodeId> TcpTransport::Guests() const {
  std::vector<NodeId> guests;
  for (const auto& [id, peer] : peers_)
    if (!peer.listed) guests.push_back(id);
  return guests;
}

}  // namespace paxos::net
