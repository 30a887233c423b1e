#include "net/tcp_transport.h"

#include <utility>

#include "net/tls/tls.h"

namespace paxos::net {
namespace {

// Peers that were started together have dialed each other long before.
constexpr Duration kDialedByThen = std::chrono::seconds{3};

Status CheckOwnCertificate(const TcpTransportOptions& options) {
  if (options.tls == nullptr) return Status::Ok();
  const Certified self{
      .cluster = options.cluster, .role = Certified::Role::kServer, .node = options.self};
  const std::optional<Certified> named = options.tls->identity();
  if (named == self) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "this is " + ShortText(self) + ", and it has " +
              (named ? "the certificate of " + ShortText(*named) : "no certificate") +
              "; give it its own"};
}

}  // namespace

TcpTransport::TcpTransport(Runtime& runtime, const TcpTransportOptions& options)
    : runtime_(runtime),
      options_(options),
      first_look_(runtime),
      second_opinion_(runtime),
      spares_(options.spare_delay),
      hold_end_(runtime),
      arrivals_(runtime, options.greeting_time_max, *this) {
  if (options_.seed == 0) options_.seed = DrawFromSystem();
  if (options_.start_nonce == 0) options_.start_nonce = Mix(options_.seed, 0);
  if (options_.serials_from)
    options_.start_nonce = std::uint64_t{options_.serial} << 32 | options_.start_nonce >> 32;
  for (const auto& [id, address] : options_.peers) List(id, {.address = address, .votes = true});
  NoteVoters();
}

ConnectionOptions TcpTransport::MakeConnectionOptions() const {
  ConnectionOptions connection;
  connection.write_bytes_max = options_.queue_bytes_max;
  connection.when_full = WhenFull::kDrop;
  connection.payload_bytes_max = options_.message_bytes_max;
  connection.greeting_time_max = options_.greeting_time_max;
  connection.unacknowledged_max = options_.unacknowledged_max;
  return connection;
}

PeerDialerOptions TcpTransport::MakeDialerOptions() const {
  PeerDialerOptions dialer;
  dialer.redial_first = options_.redial_first;
  dialer.redial_last = options_.redial_last;
  dialer.dial.connect_time_max = options_.connect_time_max;
  dialer.dial.connection = MakeConnectionOptions();
  dialer.dial.tls = options_.tls;
  dialer.dial.falls_back_to_plain = options_.admits_plain;
  return dialer;
}

Status TcpTransport::Start(PeerEvents& events) {
  if (Status own = CheckOwnCertificate(options_); !own.ok()) return own;
  events_ = &events;
  ListenerOptions listen;
  listen.address = options_.listen;
  listen.connections_max = options_.connections_max;
  listen.connections_per_address_max = options_.connections_max;
  listen.connection = MakeConnectionOptions();
  listen.tls = options_.tls;
  listen.admits_plain_from_afar = options_.admits_plain;
  listen.admits_plain_from_loopback = options_.admits_plain;
  auto opened = Listener::Open(runtime_, listen, MakeGreeting(std::nullopt), *this);
  if (!opened.has_value()) return opened.error();
  listener_ = *std::move(opened);
  options_.listen = listener_->address();
  for (const auto& [id, peer] : peers_) FitDialer(id);
  first_look_.SetAfter(kDialedByThen, [this] { NoteWhoHasNotDialed(); });
  return Status::Ok();
}

// ---- links ----------------------------------------------------------------------------------

// It has not judged our hello yet: it may remember more of this disk than we do [N1], or be a
// process that has ended long ago. Where members change, it may also have meant the member that had
// this address before, and then its link to this node must stay.
void TcpTransport::OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) {
  if (MembersMayChange()) return arrivals_.Add(std::move(connection), theirs.node);
  Link(theirs.node, std::move(connection));
}

void TcpTransport::OnArrived(std::unique_ptr<Connection> connection, const Hello& theirs) {
  if (HasCrossedOurDial(theirs) || !CheckRoomFor(theirs.node).ok()) return;
  Link(theirs.node, std::move(connection));
  if (const auto& dialer = peers_.at(theirs.node).dialer) dialer->Stop();
  OnConfirmed(theirs.node, theirs);
}

// If two nodes have dialed each other at once, both keep the connection of the lower id. The higher
// one waits after it has lost a link, so what comes from it sooner was begun before this link.
bool TcpTransport::HasCrossedOurDial(const Hello& theirs) const {
  const auto found = peers_.find(theirs.node);
  if (found == peers_.end() || theirs.node < options_.self) return false;
  const Peer& peer = found->second;
  return peer.dialed_at && Now() - *peer.dialed_at < options_.dial_lower_after &&
         peer.known.start_nonce == theirs.start_nonce;
}

// It answered a hello that it has accepted; now it hears that we accept its own. If it is another
// node than was dialed, that one is still looked for.
void TcpTransport::OnDialed(NodeId id, std::unique_ptr<Connection> connection,
                            const Hello& theirs) {
  const Hello ours = Ours();
  connection->Send(FrameType::kHello, ToGroup(ours.levels),
                   [&](std::string* out) { *out += PayloadOf(ours, theirs.levels); });
  if (theirs.node != id) peers_.at(id).dialer->Begin();
  Link(theirs.node, std::move(connection));
  peers_.at(theirs.node).dialed_at = Now();
  OnConfirmed(theirs.node, theirs);
}

void TcpTransport::OnConfirmed(NodeId id, const Hello& theirs) {
  Peer& peer = peers_.at(id);
  peer.known.Note(theirs);
  peer.greeted = theirs;
  NoteSerial(id, theirs.durable);
  if (!peer.is_up && SerialIn(theirs) != 0) to_greet_again_.insert(id);
  peer.refusal = Status::Ok();
  peer.troubles.Forget();
  spares_.Reconsider();
  events_->OnPeerLevels(id, theirs.levels);
  if (theirs.version && !removed_.contains(id)) events_->OnPeerVersion(*theirs.version);
  if (!std::exchange(peer.is_up, true)) events_->OnLinkUp(id);
}

// The newest connection of a peer replaces the one before, which may be half open for long.
void TcpTransport::Link(NodeId id, std::unique_ptr<Connection> connection) {
  Peer& peer = peers_[id];
  peer.dialed_at.reset();
  peer.link =
      std::make_unique<PeerLink>(std::move(connection), id, options_.self, options_.group, *this);
  LinkDown(id);
}

void TcpTransport::LinkDown(NodeId id) {
  if (std::exchange(peers_.at(id).is_up, false)) events_->OnLinkDown(id);
}

void TcpTransport::OnLinkEnds(NodeId id, const Status& why) {
  if (peers_.at(id).is_up && IsListed(id)) NoteTrouble(id, why.Annotate("the link ended"));
}

void TcpTransport::OnLinkLost(NodeId id) {
  Peer& peer = peers_.at(id);
  peer.link.reset();
  peer.dialed_at.reset();
  spares_.Reconsider();
  BeginDialing(id);
  LinkDown(id);
  if (!peer.listed) peers_.erase(id);
}

TcpTransportStats TcpTransport::stats() const {
  TcpTransportStats stats = stats_;
  stats.guests = Guests().size();
  for (const auto& [id, peer] : peers_) {
    if (!peer.listed) continue;
    stats.links_up += peer.link != nullptr ? 1 : 0;
    if (peer.link != nullptr && peer.link->connection().is_encrypted()) ++stats.links_encrypted;
    if (peer.dialer == nullptr) continue;
    stats.dials += peer.dialer->dials();
    stats.dials_failed += peer.dialer->dials_failed();
  }
  return stats;
}

}  // namespace paxos::net
