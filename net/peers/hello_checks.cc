#include "net/peers/hello_checks.h"

#include <algorithm>
#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net::detail {

HelloChecks::HelloChecks(const TcpTransportOptions& options, const TransportParts& parts,
                         const PeerTable& table, Installation& installation)
    : options_(options),
      table_(table),
      installation_(installation),
      has_serials_(parts.serial.has_value()),
      witnessed_serials_(parts.witnessed_serials) {}

Hello HelloChecks::Ours() const {
  return {.role = Role::kPeer,
          .protocol = kProtocolVersion,
          .cluster = options_.cluster,
          .node = options_.self,
          .genesis = table_.events->Genesis(),
          .start_nonce = options_.start_nonce,
          .durable = table_.events->Durable(),
          .levels = table_.events->Understood(),
          .version = table_.version,
          .instance = table_.events->OwnInstance(),
          .is_founding = is_founding_};
}

void HelloChecks::SendOurs(Connection& connection, const Levels& reader) const {
  const Hello ours = Ours();
  connection.Send(FrameType::kHello, ToGroup(ours.levels),
                  [&](std::string* out) { *out += PayloadOf(ours, reader); });
}

void HelloChecks::OnConfirmed(NodeId id, const Hello& theirs) {
  NoteSerial(id, theirs.durable);
  if (!table_.peers.at(id).is_up && SerialIn(theirs) != 0) to_greet_again_.insert(id);
}

// A node that was removed is to be told that, whatever its disk holds.
PersistSeq HelloChecks::Witnessed(NodeId id) const {
  const auto found = options_.witnessed.find(id);
  return found == options_.witnessed.end() || table_.removed.contains(id) ? PersistSeq{}
                                                                          : found->second;
}

// By the hellos it said, by what others told of it, and by what earlier processes have heard.
PersistSeq HelloChecks::Remembered(NodeId id) const {
  const auto peer = table_.peers.find(id);
  if (peer == table_.peers.end()) return Witnessed(id);
  return std::max({peer->second.known.durable, table_.events->Remembered(id), Witnessed(id)});
}

// 0: it says none.
std::uint32_t HelloChecks::SerialIn(const Hello& theirs) const {
  return has_serials_ ? static_cast<std::uint32_t>(theirs.start_nonce >> 32) : 0;
}

// Only by the peer's own word: what others tell of the node may be about another disk. An empty
// disk has not voted, so any other may still take its place.
void HelloChecks::NoteSerial(NodeId id, PersistSeq durable) {
  if (!has_serials_ || durable == PersistSeq{} || witnessed_serials().contains(id)) return;
  const auto peer = table_.peers.find(id);
  if (peer == table_.peers.end() || !installation_.MayWitness(id)) return;
  const std::uint32_t serial = SerialIn(peer->second.greeted.value_or(Hello{}));
  if (serial != 0) witnessed_serials_.emplace(id, serial);
}

// Two followers send each other no messages. Without another hello, those that have met with empty
// disks would not note each other's serials.
void HelloChecks::GreetAgain() {
  for (const NodeId id : std::exchange(to_greet_again_, {})) {
    const auto peer = table_.peers.find(id);
    if (peer == table_.peers.end() || !peer->second.is_up || peer->second.link == nullptr) continue;
    const Levels reader = peer->second.greeted.value_or(Hello{}).levels;
    SendOurs(peer->second.link->connection(), reader);
  }
}

void HelloChecks::GreetAllAgain() {
  for (const auto& [id, peer] : table_.peers)
    if (peer.link != nullptr && peer.is_up)
      SendOurs(peer.link->connection(), peer.greeted.value_or(Hello{}).levels);
}

// [N1] Not kDamaged, which condemns the disk: only an operator can tell which one is to be kept.
Status HelloChecks::CheckSerial(const Hello& theirs) const {
  const std::uint32_t serial = SerialIn(theirs);
  const auto seen = witnessed_serials().find(theirs.node);
  const bool is_another =
      serial != 0 && seen != witnessed_serials().end() && seen->second != serial;
  if (!is_another || table_.removed.contains(theirs.node)) return Status::Ok();
  return {ErrorCode::kConflict,
          "node " + ShortText(theirs.node) +
              " has taken part with another disk, whose votes this disk does not know. Start it "
              "with that disk, or replace the node [N1]"};
}

// With TLS, only the member that was dialed can count as foreign.
Status HelloChecks::Check(const Hello& theirs, std::optional<NodeId> dialed) const {
  std::map<NodeId, KnownNode> members;
  if (const auto peer = table_.peers.find(theirs.node); peer != table_.peers.end())
    members[theirs.node] = peer->second.known;
  // After a restart, the log may not show a member yet that the process before has heard.
  if (const PersistSeq seen = Remembered(theirs.node); seen != PersistSeq{})
    members[theirs.node].Note(seen);
  Status status = CheckHello(theirs, {.role = Role::kPeer,
                                      .cluster = options_.cluster,
                                      .self = options_.self,
                                      .node = dialed,
                                      .genesis = table_.events->Genesis(),
                                      .levels = table_.events->Required(),
                                      .floor = table_.events->Floor(),
                                      .members = std::move(members),
                                      .admits_guests = table_.MembersMayChange(),
                                      .instance = table_.events->OwnInstance()});
  const bool is_another = options_.tls != nullptr && dialed && theirs.node != *dialed;
  if (is_another && status.code() == ErrorCode::kForeign && table_.MembersMayChange())
    return {ErrorCode::kNotPermitted, status.message()};
  return status.ok() ? CheckSerial(theirs) : status;
}

// A node that answers in place of the dialed one may have replaced it, and be the only one that
// this node can reach. It gets a link if there is no other way to it.
Status HelloChecks::CheckForLink(const Hello& theirs, std::optional<NodeId> dialed) const {
  const auto peer = table_.peers.find(theirs.node);
  const bool is_out_of_reach = peer == table_.peers.end() ||
                               (peer->second.link == nullptr && peer->second.dialer == nullptr);
  Status status = Check(theirs, dialed);
  if (status.code() == ErrorCode::kNotFound && is_out_of_reach && table_.MembersMayChange())
    status = Check(theirs, std::nullopt);
  return status.ok() ? CheckRoomFor(theirs.node) : status;
}

Status HelloChecks::CheckRoomFor(NodeId id) const {
  if (table_.peers.contains(id) || table_.Guests().size() < options_.guests_max)
    return Status::Ok();
  return {ErrorCode::kOverloaded, "too many nodes are connected that are no members"};
}

Status HelloChecks::CheckHostOf(NodeId id, const Certified& theirs) const {
  if (theirs.host.empty() || !table_.IsListed(id)) return Status::Ok();
  const std::string name = table_.peers.at(id).listed.value_or(RosterEntry{}).name;
  if (name == theirs.host) return Status::Ok();
  return {ErrorCode::kNotPermitted, "the certificate of host " + theirs.host +
                                        " came with the hello of the member " + name +
                                        "; give each host its own certificate"};
}

// Never kForeign, which counts towards ending this process: only members have a say in that. Where
// members change, the hello decides about every server of the cluster.
Status HelloChecks::CheckCertified(const Certified& theirs, std::optional<NodeId> dialed) const {
  if (Status named = CheckHostOf(theirs.node, theirs); !named.ok()) return named;
  if (theirs.cluster == options_.cluster && table_.MembersMayChange()) return Status::Ok();
  const std::string shown = "the certificate of " + ShortText(theirs) + " was shown";
  if (theirs.cluster != options_.cluster || !table_.peers.contains(theirs.node)) {
    return {ErrorCode::kNotPermitted,
            shown + ", which is no peer of node " + ShortText(options_.self) + " of cluster " +
                ShortText(options_.cluster) + "; compare the cluster ids and the peers of both"};
  }
  if (!dialed || theirs.node == *dialed) return Status::Ok();
  return {ErrorCode::kNotPermitted, shown + " where node " + ShortText(*dialed) +
                                        " was dialed; check the addresses of the peers"};
}

Greeting HelloChecks::MakeGreeting(std::optional<NodeId> dialed) const {
  const auto check = [this, dialed](const Hello& theirs) {
    const Status same = installation_.NoteIfStranger(theirs, dialed);
    const Status fit = CheckForLink(theirs, dialed);
    return fit.ok() ? same : fit;
  };
  const auto check_refuser = [this, dialed](const Hello& theirs) {
    static_cast<void>(installation_.NoteIfStranger(theirs, dialed));
    return Check(theirs, dialed);
  };
  const auto known_levels = [this, dialed] {
    return dialed ? installation_.TakeLevelsKnownAt(*dialed) : Levels{};
  };
  return {.ours = [this] { return Ours(); },
          .check = check,
          .limits = PeerLimits(options_.message_bytes_max),
          .remembered = [this](NodeId id) { return Remembered(id); },
          .check_certificate =
              [this, dialed](const Certified& theirs) { return CheckCertified(theirs, dialed); },
          .check_refuser = check_refuser,
          .known_levels = known_levels};
}

}  // namespace paxos::net::detail
