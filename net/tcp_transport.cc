#include "net/tcp_transport.h"

#include <algorithm>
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
    : runtime_(runtime), options_(options), first_look_(runtime) {
  if (options_.seed == 0) options_.seed = DrawFromSystem();
  if (options_.start_nonce == 0) options_.start_nonce = Mix(options_.seed, 0);
  for (const auto& [id, address] : options_.peers) {
    Peer& peer = peers_[id];
    if (id < options_.self) continue;
    peer.dialer =
        std::make_unique<PeerDialer>(runtime_, id, address, MakeDialerOptions(), MakeGreeting(id),
                                     Mix(options_.seed, id.value()), *this);
  }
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
  for (auto& [id, peer] : peers_) {
    if (peer.dialer != nullptr) peer.dialer->Begin();
  }
  first_look_.SetAfter(kDialedByThen, [this] { NoteWhoHasNotDialed(); });
  return Status::Ok();
}

// ---- messages -------------------------------------------------------------------------------

void TcpTransport::Send(Envelope envelope) {
  const auto peer = peers_.find(envelope.to);
  if (peer == peers_.end() || peer->second.link == nullptr) {
    ++stats_.frames_dropped_down;
    return;
  }
  const auto payload = [&](std::string* out) { encoder_.Append(envelope, out); };
  const bool is_queued = peer->second.link->connection().Send(FrameType::kPeerMessage,
                                                              options_.group.value(), payload);
  ++(is_queued ? stats_.frames_sent : stats_.frames_dropped_full);
}

void TcpTransport::OnEnvelope(const Envelope& envelope) {
  ++stats_.frames_received;
  events_->OnEnvelope(envelope);
}

// ---- who may talk to us ---------------------------------------------------------------------

Hello TcpTransport::Ours() const {
  return {.role = Role::kPeer,
          .protocol = kProtocolVersion,
          .cluster = options_.cluster,
          .node = options_.self,
          .genesis = events_->Genesis(),
          .start_nonce = options_.start_nonce,
          .durable = events_->Durable(),
          .levels = events_->Understood()};
}

PersistSeq TcpTransport::Durable() const { return events_->Durable(); }

// By the hellos it said, and by what others told of it.
PersistSeq TcpTransport::Remembered(NodeId id) const {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return {};
  return std::max(peer->second.known.durable, events_->Remembered(id));
}

Status TcpTransport::Check(const Hello& theirs, std::optional<NodeId> dialed) const {
  std::map<NodeId, KnownNode> members;
  for (const auto& [id, peer] : peers_) {
    KnownNode& known = members[id] = peer.known;
    known.Note(events_->Remembered(id));
  }
  return CheckHello(theirs, {.role = Role::kPeer,
                             .cluster = options_.cluster,
                             .self = options_.self,
                             .node = dialed,
                             .genesis = events_->Genesis(),
                             .levels = events_->Required(),
                             .members = std::move(members)});
}

// Never kForeign, which counts towards ending this process: only members have a say in that.
Status TcpTransport::CheckCertified(const Certified& theirs, std::optional<NodeId> dialed) const {
  const std::string shown = "the certificate of " + ShortText(theirs) + " was shown";
  if (theirs.cluster != options_.cluster || !peers_.contains(theirs.node)) {
    return {ErrorCode::kNotPermitted,
            shown + ", which is no peer of node " + ShortText(options_.self) + " of cluster " +
                ShortText(options_.cluster) + "; compare the cluster files"};
  }
  if (!dialed || theirs.node == *dialed) return Status::Ok();
  return {ErrorCode::kNotPermitted, shown + " where node " + ShortText(*dialed) +
                                        " was dialed; check the addresses in the cluster file"};
}

Greeting TcpTransport::MakeGreeting(std::optional<NodeId> dialed) const {
  return {.ours = [this] { return Ours(); },
          .check = [this, dialed](const Hello& theirs) { return Check(theirs, dialed); },
          .limits = PeerLimits(options_.message_bytes_max),
          .remembered = [this](NodeId id) { return Remembered(id); },
          .check_certificate =
              [this, dialed](const Certified& theirs) { return CheckCertified(theirs, dialed); }};
}

// ---- links ----------------------------------------------------------------------------------

// It has not judged our hello yet: it may remember more of this disk than we do [N1], or be a
// process that has ended long ago.
void TcpTransport::OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) {
  Link(theirs.node, std::move(connection));
}

// It answered a hello that it has accepted; now it hears that we accept its own.
void TcpTransport::OnDialed(NodeId id, std::unique_ptr<Connection> connection,
                            const Hello& theirs) {
  const Hello ours = Ours();
  connection->Send(FrameType::kHello, ToGroup(ours.levels), ours);
  Link(id, std::move(connection));
  OnConfirmed(id, theirs);
}

void TcpTransport::OnConfirmed(NodeId id, const Hello& theirs) {
  Peer& peer = peers_.at(id);
  peer.known.Note(theirs);
  peer.refusal = Status::Ok();
  peer.troubles.Forget();
  events_->OnPeerLevels(id, theirs.levels);
  if (!std::exchange(peer.is_up, true)) events_->OnLinkUp(id);
}

// The newest connection of a peer replaces the one before, which may be half open for long.
void TcpTransport::Link(NodeId id, std::unique_ptr<Connection> connection) {
  peers_.at(id).link =
      std::make_unique<PeerLink>(std::move(connection), id, options_.self, options_.group, *this);
  LinkDown(id);
}

void TcpTransport::LinkDown(NodeId id) {
  if (std::exchange(peers_.at(id).is_up, false)) events_->OnLinkDown(id);
}

void TcpTransport::OnLinkEnds(NodeId id, const Status& why) {
  if (peers_.at(id).is_up) NoteTrouble(id, why.Annotate("the link ended"));
}

void TcpTransport::OnLinkLost(NodeId id) {
  Peer& peer = peers_.at(id);
  peer.link.reset();
  if (peer.dialer != nullptr) peer.dialer->Begin();
  LinkDown(id);
}

void TcpTransport::SetPeerAddress(NodeId id, const Address& address) {
  Peer& peer = peers_.at(id);
  if (peer.dialer != nullptr) peer.dialer->SetAddress(address);
}

// ---- refusals -------------------------------------------------------------------------------

// Whoever says a peer's name while that peer is linked is not news about it. Who says nothing and
// goes checks whether the port is open.
void TcpTransport::OnGreetingFailed(const std::string& remote, const Status& why) {
  ++stats_.greetings_failed;
  const std::string host = HostOf(remote);
  const auto peer = peers_.find(std::exchange(refused_, NodeId{}));
  if (peer != peers_.end() && peer->second.link == nullptr)
    return NoteRefusal(peer->first, why.Annotate("its hello from " + host));
  const bool is_port_check = why.code() == ErrorCode::kUnavailable;
  if (!is_port_check && strangers_.Hear(Now(), host + ": " + why.ToString()))
    events_->OnStranger(remote, why);
}

void TcpTransport::OnHelloRefused(const Hello& theirs, const Status& /*why*/) {
  refused_ = theirs.node;
}

void TcpTransport::OnDialRefused(NodeId id, DialFailure how, const Status& why) {
  if (how == DialFailure::kTheyRefused) return OnRefusedBy(id, why);
  NoteRefusal(id, why);
}

void TcpTransport::OnDialUnanswered(NodeId id, const Status& why) { NoteTrouble(id, why); }

void TcpTransport::NoteTrouble(NodeId id, const Status& why) {
  if (peers_.at(id).troubles.Hear(Now(), why.ToString())) events_->OnUnreachable(id, why);
}

// Whom it does not dial itself, it cannot tell more about.
void TcpTransport::NoteWhoHasNotDialed() {
  for (const auto& [id, peer] : peers_) {
    if (peer.dialer != nullptr || peer.is_up || !peer.refusal.ok()) continue;
    NoteTrouble(id, {ErrorCode::kUnavailable,
                     "it has not dialed this node: is it running, and does it reach " +
                         ShortText(options_.listen) + "?"});
  }
}

// [N1] One peer that remembers more than this disk holds, or saw another process with it, is
// enough. That clusters differ is no news about who is wrong: then most peers must say so.
void TcpTransport::OnRefusedBy(NodeId id, const Status& why) {
  NoteRefusal(id, why);
  if (why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kConflict) CastOut(why);
}

void TcpTransport::NoteRefusal(NodeId id, const Status& why) {
  ++stats_.hellos_refused;
  Peer& peer = peers_.at(id);
  const bool is_news = peer.refusal != why;
  peer.refusal = why;
  if (is_news) events_->OnHelloRefused(id, why);
  if (MostPeersAreForeign()) CastOut(why);
}

bool TcpTransport::MostPeersAreForeign() const {
  const auto foreign = std::ranges::count_if(
      peers_, [](const auto& item) { return item.second.refusal.code() == ErrorCode::kForeign; });
  return static_cast<std::size_t>(foreign) > peers_.size() / 2;
}

void TcpTransport::CastOut(const Status& why) {
  if (!std::exchange(is_cast_out_, true)) events_->OnCastOut(why);
}

TcpTransportStats TcpTransport::stats() const {
  TcpTransportStats stats = stats_;
  for (const auto& [id, peer] : peers_) {
    stats.links_up += peer.link != nullptr ? 1 : 0;
    if (peer.link != nullptr && peer.link->connection().is_encrypted()) ++stats.links_encrypted;
    if (peer.dialer == nullptr) continue;
    stats.dials += peer.dialer->dials();
    stats.dials_failed += peer.dialer->dials_failed();
  }
  return stats;
}

}  // namespace paxos::net
