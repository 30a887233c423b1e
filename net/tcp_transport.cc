#include "net/tcp_transport.h"

#include <utility>

#include "net/tls/tls.h"
#include "net/trunk/channel.h"

namespace paxos::net {
namespace {

Status CheckOwnCertificate(const TcpTransportOptions& options) {
  if (options.tls == nullptr) return Status::Ok();
  const Certified self{
      .cluster = options.cluster, .role = Certified::Role::kServer, .node = options.self};
  const std::optional<Certified> named = options.tls->identity();
  if (named && detail::MayBeServer(*named, self.cluster, self.node)) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "this is " + ShortText(self) + ", and it has " +
              (named ? "the certificate of " + ShortText(*named) : "no certificate") +
              "; give it its own"};
}

}  // namespace

TcpTransport::TcpTransport(Runtime& runtime, const TcpTransportOptions& options,
                           const detail::TransportParts& parts)
    : runtime_(runtime),
      options_(options),
      parts_(parts),
      installation_(options.cluster, table_),
      hellos_(options_, parts_, table_, installation_),
      refusals_(runtime, table_, stats_),
      outbox_(runtime, options_, table_, stats_),
      pings_(runtime, table_, hellos_, parts.silence_max),
      arrivals_(runtime, options.greeting_time_max, *this) {
  if (parts_.trunks != nullptr)
    fetches_.emplace(runtime, table_, std::bind_front(&TcpTransport::Deliver, this));
  if (options_.seed == 0) options_.seed = DrawFromSystem();
  if (options_.start_nonce == 0) options_.start_nonce = Mix(options_.seed, 0);
  if (parts_.serial)
    options_.start_nonce = std::uint64_t{*parts_.serial} << 32 | options_.start_nonce >> 32;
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
  dialer.trunks = parts_.trunks;
  dialer.dial.transport = options_.sockets;
  dialer.dial.falls_back_to_plain = options_.admits_plain;
  return dialer;
}

Status TcpTransport::Start(PeerEvents& events) {
  if (Status own = CheckOwnCertificate(options_); !own.ok()) return own;
  table_.events = &events;
  ListenerOptions listen;
  listen.address = options_.listen;
  listen.connections_max = options_.connections_max;
  listen.connections_per_address_max = options_.connections_max;
  listen.connection = MakeConnectionOptions();
  listen.transport = options_.sockets;
  listen.tls = options_.tls;
  listen.admits_plain_from_afar = options_.admits_plain;
  listen.admits_plain_from_loopback = options_.admits_plain;
  auto opened = Listener::Open(runtime_, listen, hellos_.MakeGreeting(std::nullopt), *this,
                               {.shared_port = parts_.shared_port});
  if (!opened.has_value()) return opened.error();
  listener_ = *std::move(opened);
  options_.listen = listener_->address();
  for (const auto& [id, peer] : table_.peers) FitDialer(id);
  refusals_.OnListening(options_.listen);
  return Status::Ok();
}

void TcpTransport::Send(Envelope envelope) {
  hellos_.BeforeSending(envelope.durable);
  outbox_.Send(envelope);
}

// A peer without a link must not count for the quorum that has room.
bool TcpTransport::HasRoom(NodeId to, std::size_t bytes) {
  if (parts_.trunks == nullptr) return true;
  if (detail::Channel* const channel = table_.ChannelTo(to)) return channel->HasRoom(bytes);
  const auto peer = table_.peers.find(to);
  return peer != table_.peers.end() && peer->second.link != nullptr;
}

void TcpTransport::OnEnvelope(const Envelope& envelope) {
  ++stats_.frames_received;
  if (!installation_.Admits(envelope)) return;  // [N3]
  hellos_.NoteSerial(envelope.from, envelope.durable);
  outbox_.OnReceived(envelope);
  if (!fetches_ || !fetches_->Hold(envelope)) Deliver(envelope);
}

void TcpTransport::Deliver(const Envelope& envelope) const {
  if (installation_.MayWitness(envelope.from)) return table_.events->OnEnvelope(envelope);
  table_.events->OnEnvelope({envelope.from, envelope.to, PersistSeq{}, envelope.message});
}

PersistSeq TcpTransport::Durable() const { return table_.events->Durable(); }

// ---- who is dialed --------------------------------------------------------------------------

void TcpTransport::SetPeers(const Roster& roster) {
  table_.version = roster.version;
  table_.removed = roster.removed;
  std::vector<NodeId> gone;
  for (const auto& [id, peer] : table_.peers)
    if (peer.listed && !roster.peers.contains(id)) gone.push_back(id);
  for (const NodeId id : gone) Unlist(id);
  for (const auto& [id, entry] : roster.peers) List(id, entry);
  NoteVoters();
}

void TcpTransport::NoteVoters() {
  std::set<NodeId> voters;
  for (const auto& [id, peer] : table_.peers)
    if (peer.listed && peer.listed->votes) voters.insert(id);
  outbox_.SetVoters(voters);
}

void TcpTransport::SetPeerAddress(NodeId id, const Address& address) {
  options_.peers[id] = address;
  const auto peer = table_.peers.find(id);
  const RosterEntry known =
      peer != table_.peers.end() ? peer->second.listed.value_or(RosterEntry{}) : RosterEntry{};
  List(id, {.address = address, .votes = known.votes, .name = known.name});
}

void TcpTransport::List(NodeId id, const RosterEntry& entry) {
  Peer& peer = table_.peers[id];
  if (peer.listed && peer.listed->address != entry.address) peer.refusal = Status::Ok();
  peer.listed = entry;
  if (peer.link != nullptr) CloseIfOfAnotherHost(id);  // it may have come as a guest
  if (listener_ != nullptr) FitDialer(id);
}

bool TcpTransport::CloseIfOfAnotherHost(NodeId id) {
  Connection& link = table_.peers.at(id).link->connection();
  const Status named = hellos_.CheckHostOf(id, link.certified().value_or(Certified{}));
  if (!named.ok()) link.Close(named);
  return !named.ok();
}

void TcpTransport::Unlist(NodeId id) {
  Peer& peer = table_.peers.at(id);
  peer.dialer.reset();
  peer.listed.reset();
  if (peer.link == nullptr) table_.peers.erase(id);
}

// A peer that is listed with this node's own address is the one that this node replaces.
void TcpTransport::FitDialer(NodeId id) {
  Peer& peer = table_.peers.at(id);
  const std::optional<Address> address = peer.listed ? peer.listed->address : std::nullopt;
  if (!address) return peer.dialer.reset();
  const bool is_dialed =
      table_.MembersMayChange() ? *address != options_.listen : id > options_.self;
  if (!is_dialed) return peer.dialer.reset();
  if (peer.dialer != nullptr) return peer.dialer->SetAddress(*address);
  peer.dialer = std::make_unique<PeerDialer>(runtime_, id, *address, MakeDialerOptions(),
                                             hellos_.MakeGreeting(id),
                                             Mix(options_.seed, id.value()), *this, stats_);
  if (peer.link == nullptr) BeginDialing(id);
}

void TcpTransport::BeginDialing(NodeId id) {
  const Peer& peer = table_.peers.at(id);
  if (peer.dialer == nullptr) return;
  if (id > options_.self) return peer.dialer->Begin();
  peer.dialer->BeginAfter(options_.dial_lower_after);
}

std::vector<NodeId> TcpTransport::Guests() const { return table_.Guests(); }

std::map<NodeId, Status> TcpTransport::TooOldPeers() const {
  std::map<NodeId, Status> refused;
  for (const auto& [id, peer] : table_.peers)
    if (peer.listed && !peer.is_up && peer.refusal.reason() == ErrorReason::kOldServers)
      refused.emplace(id, peer.refusal);
  return refused;
}

std::vector<NodeId> TcpTransport::StartingPeers() const {
  std::vector<NodeId> nodes;
  for (const auto& [id, peer] : table_.peers)
    if (peer.dialer != nullptr && peer.dialer->FindsStarting()) nodes.push_back(id);
  return nodes;
}

// ---- links ----------------------------------------------------------------------------------

// It has not judged our hello yet: it may remember more of this disk than we do [N1], or be a
// process that has ended long ago. Where members change, it may also have meant the member that had
// this address before. So a link that exists must stay until the verdict has come.
void TcpTransport::OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) {
  pings_.OnGreeted(*connection, theirs);
  const auto peer = table_.peers.find(theirs.node);
  const bool has_link = peer != table_.peers.end() && peer->second.link != nullptr;
  if (has_link || table_.MembersMayChange())
    return arrivals_.Add(std::move(connection), theirs.node);
  Link(theirs.node, std::move(connection));
}

void TcpTransport::OnArrived(std::unique_ptr<Connection> connection, const Hello& theirs) {
  if (!installation_.NoteIfStranger(theirs).ok()) return;
  if (IsOvertaken(*connection, theirs) || HasCrossedOurDial(*connection, theirs)) return;
  if (!hellos_.CheckRoomFor(theirs.node).ok()) return;
  Link(theirs.node, std::move(connection));
  if (const auto& dialer = table_.peers.at(theirs.node).dialer) dialer->Stop();
  // [N3] This node may have learned its id since it answered the first hello.
  if (theirs.instance && table_.events->OwnInstance().HasId())
    hellos_.SendOurs(table_.peers.at(theirs.node).link->connection(), theirs.levels);
  OnConfirmed(theirs.node, theirs);
}

// [N1] The hello that ends a greeting shows only that its process lived at some time after the
// connection began. If another process was met since then, either may be the newer one. Taken for
// the newer one, a dead process would have the living one refused for ever. So the connection is
// dropped, and a process that lives is dialed or dials again.
bool TcpTransport::IsOvertaken(const Connection& connection, const Hello& theirs) const {
  const auto found = table_.peers.find(theirs.node);
  if (found == table_.peers.end()) return false;
  const Peer& peer = found->second;
  if (!peer.greeted) return false;
  if (peer.greeted->start_nonce != theirs.start_nonce) return connection.began() <= peer.met_at;
  // A process dials again only when it has given up its earlier connection.
  return peer.is_up && !peer.dialed_at && connection.began() < peer.link->connection().began();
}

// If two nodes have dialed each other at once, both keep the connection of the lower id. The higher
// one waits after it has lost a link, so what comes from it sooner was begun before this link.
bool TcpTransport::HasCrossedOurDial(const Connection& connection, const Hello& theirs) const {
  const auto found = table_.peers.find(theirs.node);
  if (found == table_.peers.end() || theirs.node < options_.self) return false;
  const Peer& peer = found->second;
  return peer.dialed_at && connection.began() - *peer.dialed_at < options_.dial_lower_after &&
         peer.greeted && peer.greeted->start_nonce == theirs.start_nonce;
}

// It answered a hello that it has accepted; now it hears that we accept its own. If it is another
// node than was dialed, that one is still looked for.
void TcpTransport::OnDialed(NodeId id, std::unique_ptr<Connection> connection,
                            const Hello& theirs) {
  if (IsOvertaken(*connection, theirs)) return table_.peers.at(id).dialer->Begin();
  hellos_.SendOurs(*connection, theirs.levels);
  pings_.OnGreeted(*connection, theirs);
  if (theirs.node != id) table_.peers.at(id).dialer->Begin();
  Link(theirs.node, std::move(connection));
  table_.peers.at(theirs.node).dialed_at = Now();
  OnConfirmed(theirs.node, theirs);
}

void TcpTransport::OnConfirmed(NodeId id, const Hello& theirs) {
  Peer& peer = table_.peers.at(id);
  if (const Status same = installation_.NoteIfStranger(theirs); !same.ok())
    return peer.link->connection().Close(same);
  if (CloseIfOfAnotherHost(id)) return;
  if (!peer.greeted || peer.greeted->start_nonce != theirs.start_nonce) peer.met_at = Now();
  peer.greeted = theirs;
  if (installation_.MayWitness(id)) peer.known.Note(theirs);
  hellos_.OnConfirmed(id, theirs);
  peer.refusal = Status::Ok();
  peer.late_warning.reset();
  peer.troubles.Forget();
  peer.failed_dials.Forget();
  outbox_.OnLinksChanged();
  table_.events->OnPeerLevels(id, theirs.levels);
  if (theirs.version && !table_.removed.contains(id)) table_.events->OnPeerVersion(*theirs.version);
  if (std::exchange(peer.is_up, true)) return;
  table_.events->OnLinkUp(id);
  if (detail::Channel* channel = peer.link->connection().channel())
    channel->WatchPings(std::bind_front(&PeerEvents::OnPings, table_.events, id));
}

// The newest connection of a peer replaces the one before, which may be half open for long.
void TcpTransport::Link(NodeId id, std::unique_ptr<Connection> connection) {
  Peer& peer = table_.peers[id];
  peer.dialed_at.reset();
  peer.link =
      std::make_unique<PeerLink>(std::move(connection), id, options_.self, options_.group, *this);
  pings_.OnLink(*peer.link);
  LinkDown(id);
}

void TcpTransport::OnOwnInstance() {
  installation_.OnOwnId();
  hellos_.GreetAllAgain();
}

void TcpTransport::LinkDown(NodeId id) {
  if (fetches_) fetches_->OnLinkDown(id);
  if (std::exchange(table_.peers.at(id).is_up, false)) table_.events->OnLinkDown(id);
}

void TcpTransport::OnLinkLost(NodeId id, const Status& why) {
  Peer& peer = table_.peers.at(id);
  if (peer.is_up && peer.listed) refusals_.NoteTrouble(id, why.Annotate("the link ended"));
  peer.link.reset();
  peer.dialed_at.reset();
  outbox_.OnLinksChanged();
  BeginDialing(id);
  LinkDown(id);
  if (!peer.listed) table_.peers.erase(id);
}

void TcpTransport::OnGreetingFailed(const std::string& remote, const Status& why) {
  refusals_.OnGreetingFailed(remote, why);
}
void TcpTransport::OnHelloRefused(const Hello& theirs, const Status& why) {
  refusals_.OnHelloRefused(theirs, why);
}
void TcpTransport::OnDialFailed(NodeId id, DialFailure how, const Status& why) {
  refusals_.OnDialFailed(id, how, why);
}
void TcpTransport::OnTurnedDown(const HelloRefused& refused) {
  static_cast<void>(installation_.NoteIfStranger(refused.by));
  refusals_.OnTurnedDown(hellos_.Ours(), refused);
}
void TcpTransport::OnRefusedBy(NodeId id, const Status& why) { refusals_.OnRefusedBy(id, why); }

TcpTransportStats TcpTransport::stats() const {
  TcpTransportStats stats = stats_;
  stats.guests = table_.Guests().size();
  for (const auto& [id, peer] : table_.peers) {
    if (!peer.listed) continue;
    stats.links_up += peer.link != nullptr ? 1 : 0;
    if (peer.link != nullptr && peer.link->connection().is_encrypted()) ++stats.links_encrypted;
  }
  return stats;
}

}  // namespace paxos::net
