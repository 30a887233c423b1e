// Whose hello a TcpTransport accepts, and what it makes of refusals.
#include <algorithm>
#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net {
namespace {

// Long enough for the members to dial a node that knows none of their addresses.
constexpr Duration kSecondOpinionAfter = std::chrono::seconds{2};

// [N1] One peer that remembers more than this disk holds, or saw another process with it, is
// enough. That clusters differ is no news about who is wrong: then most peers must say so.
bool IsAboutOurDisk(const Status& why) {
  return why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kConflict;
}

}  // namespace

// ---- who may talk to us ---------------------------------------------------------------------

Hello TcpTransport::Ours() const {
  return {.role = Role::kPeer,
          .protocol = kProtocolVersion,
          .cluster = options_.cluster,
          .node = options_.self,
          .genesis = events_->Genesis(),
          .start_nonce = options_.start_nonce,
          .durable = events_->Durable(),
          .levels = events_->Understood(),
          .version = version_};
}

PersistSeq TcpTransport::Durable() const { return events_->Durable(); }

// A node that was removed is to be told that, whatever its disk holds.
PersistSeq TcpTransport::Witnessed(NodeId id) const {
  const auto found = options_.witnessed.find(id);
  return found == options_.witnessed.end() || removed_.contains(id) ? PersistSeq{} : found->second;
}

// By the hellos it said, by what others told of it, and by what earlier processes have heard.
PersistSeq TcpTransport::Remembered(NodeId id) const {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return Witnessed(id);
  return std::max({peer->second.known.durable, events_->Remembered(id), Witnessed(id)});
}

// 0: it says none.
std::uint32_t TcpTransport::SerialIn(const Hello& theirs) const {
  const bool says_one = options_.serials_from && theirs.levels.Cover(*options_.serials_from);
  return says_one ? static_cast<std::uint32_t>(theirs.start_nonce >> 32) : 0;
}

// Only by the peer's own word: what others tell of the node may be about another disk. An empty
// disk has not voted, so any other may still take its place.
void TcpTransport::NoteSerial(NodeId id, PersistSeq durable) {
  if (!options_.serials_from || durable == PersistSeq{} || witnessed_serials().contains(id)) return;
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return;
  const std::uint32_t serial = SerialIn(peer->second.greeted.value_or(Hello{}));
  if (serial != 0) options_.witnessed_serials.emplace(id, serial);
}

// Two followers send each other no messages. Without another hello, those that have met with empty
// disks would not note each other's serials.
void TcpTransport::GreetAgain() {
  const Hello ours = Ours();
  for (const NodeId id : std::exchange(to_greet_again_, {})) {
    const auto peer = peers_.find(id);
    if (peer == peers_.end() || !peer->second.is_up || peer->second.link == nullptr) continue;
    const Levels reader = peer->second.greeted.value_or(Hello{}).levels;
    peer->second.link->connection().Send(
        FrameType::kHello, ToGroup(ours.levels),
        [&](std::string* out) { *out += PayloadOf(ours, reader); });
  }
}

// [N1] Not kDamaged, which condemns the disk: only an operator can tell which one is to be kept.
Status TcpTransport::CheckSerial(const Hello& theirs) const {
  const std::uint32_t serial = SerialIn(theirs);
  const auto seen = witnessed_serials().find(theirs.node);
  const bool is_another =
      serial != 0 && seen != witnessed_serials().end() && seen->second != serial;
  if (!is_another || removed_.contains(theirs.node)) return Status::Ok();
  return {ErrorCode::kConflict,
          "node " + ShortText(theirs.node) +
              " has taken part with another disk, whose votes this disk does not know. Start it "
              "with that disk, or replace the node [N1]"};
}

// With TLS, only the member that was dialed can count as foreign.
Status TcpTransport::Check(const Hello& theirs, std::optional<NodeId> dialed) const {
  std::map<NodeId, KnownNode> members;
  if (const auto peer = peers_.find(theirs.node); peer != peers_.end())
    members[theirs.node] = peer->second.known;
  // After a restart, the log may not show a member yet that the process before has heard.
  if (const PersistSeq seen = Remembered(theirs.node); seen != PersistSeq{})
    members[theirs.node].Note(seen);
  Status status = CheckHello(theirs, {.role = Role::kPeer,
                                      .cluster = options_.cluster,
                                      .self = options_.self,
                                      .node = dialed,
                                      .genesis = events_->Genesis(),
                                      .levels = events_->Required(),
                                      .members = std::move(members),
                                      .admits_guests = MembersMayChange()});
  const bool is_another = options_.tls != nullptr && dialed && theirs.node != *dialed;
  if (is_another && status.code() == ErrorCode::kForeign && MembersMayChange())
    return {ErrorCode::kNotPermitted, status.message()};
  return status.ok() ? CheckSerial(theirs) : status;
}

// A node that answers in place of the dialed one may have replaced it, and be the only one that
// this node can reach. It gets a link if there is no other way to it.
Status TcpTransport::CheckForLink(const Hello& theirs, std::optional<NodeId> dialed) const {
  const auto peer = peers_.find(theirs.node);
  const bool is_out_of_reach =
      peer == peers_.end() || (peer->second.link == nullptr && peer->second.dialer == nullptr);
  Status status = Check(theirs, dialed);
  if (status.code() == ErrorCode::kNotFound && is_out_of_reach && MembersMayChange())
    status = Check(theirs, std::nullopt);
  return status.ok() ? CheckRoomFor(theirs.node) : status;
}

Status TcpTransport::CheckRoomFor(NodeId id) const {
  if (peers_.contains(id) || Guests().size() < options_.guests_max) return Status::Ok();
  return {ErrorCode::kOverloaded, "too many nodes are connected that are no members"};
}

// Never kForeign, which counts towards ending this process: only members have a say in that. Where
// members change, the hello decides about every server of the cluster.
Status TcpTransport::CheckCertified(const Certified& theirs, std::optional<NodeId> dialed) const {
  if (theirs.cluster == options_.cluster && MembersMayChange()) return Status::Ok();
  const std::string shown = "the certificate of " + ShortText(theirs) + " was shown";
  if (theirs.cluster != options_.cluster || !peers_.contains(theirs.node)) {
    return {ErrorCode::kNotPermitted,
            shown + ", which is no peer of node " + ShortText(options_.self) + " of cluster " +
                ShortText(options_.cluster) + "; compare the cluster ids and the peers of both"};
  }
  if (!dialed || theirs.node == *dialed) return Status::Ok();
  return {ErrorCode::kNotPermitted, shown + " where node " + ShortText(*dialed) +
                                        " was dialed; check the addresses of the peers"};
}

Greeting TcpTransport::MakeGreeting(std::optional<NodeId> dialed) const {
  return {.ours = [this] { return Ours(); },
          .check = [this, dialed](const Hello& theirs) { return CheckForLink(theirs, dialed); },
          .limits = PeerLimits(options_.message_bytes_max),
          .remembered = [this](NodeId id) { return Remembered(id); },
          .check_certificate =
              [this, dialed](const Certified& theirs) { return CheckCertified(theirs, dialed); },
          .check_refuser = [this, dialed](const Hello& theirs) { return Check(theirs, dialed); }};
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
  if (std::exchange(is_refused_outdated_, false)) return;
  const bool is_port_check = why.code() == ErrorCode::kUnavailable;
  if (!is_port_check && strangers_.Hear(Now(), host + ": " + why.ToString()))
    events_->OnStranger(remote, why);
}

// A linked peer still dials this address for the member that this node replaces. What it writes
// meanwhile makes its hello look like that of an old disk.
void TcpTransport::OnHelloRefused(const Hello& theirs, const Status& why) {
  refused_ = theirs.node;
  const auto peer = peers_.find(theirs.node);
  is_refused_outdated_ = why.code() == ErrorCode::kDamaged && peer != peers_.end() &&
                         peer->second.link != nullptr && peer->second.greeted &&
                         peer->second.greeted->start_nonce == theirs.start_nonce;
}

void TcpTransport::OnDialRefused(NodeId id, DialFailure how, const Status& why) {
  if (how == DialFailure::kTheyRefused) return OnRefusedBy(id, why);
  NoteRefusal(id, why);
}

void TcpTransport::OnDialUnanswered(NodeId id, const Status& why) { NoteTrouble(id, why); }

// [N1] A node that is not listed has a say only if it knows of newer members: this disk may have
// been rolled back to before it joined. One that was removed has none, whatever it claims to know.
// A peer that has a link has merely dialed for somebody else.
void TcpTransport::OnTurnedDown(const HelloRefused& refused) {
  const NodeId id = refused.by.node;
  const Status why = JudgeRefusal(refused, Durable());
  if (why.ok() || removed_.contains(id)) return;
  if (!IsListed(id)) {
    if (IsAboutOurDisk(why) && refused.by.version.value_or(0) > version_) CastOut(why);
  } else if (IsAboutOurDisk(why) || peers_.at(id).link == nullptr) {
    OnRefusedBy(id, why);
  }
}

void TcpTransport::OnRefusedBy(NodeId id, const Status& why) {
  if (!IsListed(id)) return;
  NoteRefusal(id, why);
  if (IsAboutOurDisk(why)) CastOut(why);
}

void TcpTransport::NoteRefusal(NodeId id, const Status& why) {
  ++stats_.hellos_refused;
  Peer& peer = peers_.at(id);
  const bool has_changed = std::exchange(peer.refusal, why) != why;
  const bool is_news = peer.troubles.Hear(Now(), why.ToString());
  if (has_changed && is_news) events_->OnHelloRefused(id, why);
  if (why.code() == ErrorCode::kForeign) CastOutIfForeign(why);
}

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

// Where members change, the addresses that this node knows may have gone to another cluster.
void TcpTransport::CastOutIfForeign(const Status& why) {
  if (!MostPeersAreForeign() || second_opinion_.is_set()) return;
  if (!MembersMayChange()) return CastOut(why);
  second_opinion_.SetAfter(kSecondOpinionAfter, [this, why] {
    if (MostPeersAreForeign()) CastOut(why);
  });
}

// Of the voters, unless a linked node shows that others may be the voters by now.
bool TcpTransport::MostPeersAreForeign() const {
  std::size_t voters = 0;
  std::size_t foreign = 0;
  for (const auto& [id, peer] : peers_) {
    if (removed_.contains(id)) continue;
    if (peer.is_up && peer.greeted && peer.greeted->version.value_or(0) > version_) return false;
    if (!peer.listed || !peer.listed->votes) continue;
    ++voters;
    if (peer.refusal.code() == ErrorCode::kForeign) ++foreign;
  }
  return foreign > voters / 2;
}

void TcpTransport::CastOut(const Status& why) {
  if (!std::exchange(is_cast_out_, true)) events_->OnCastOut(why);
}

}  // namespace paxos::net
