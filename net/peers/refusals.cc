#include "net/peers/refusals.h"

#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net::detail {
namespace {

// Peers that were started together have dialed each other long before.
constexpr Duration kDialedByThen = std::chrono::seconds{3};

// Long enough for the members to dial a node that knows none of their addresses.
constexpr Duration kSecondOpinionAfter = std::chrono::seconds{2};

// [N1] One peer that remembers more than this disk holds, or saw another process with it, is
// enough. That clusters differ is no news about who is wrong: then most peers must say so.
bool IsAboutOurDisk(const Status& why) {
  return why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kConflict;
}

}  // namespace

void Refusals::OnListening(const Address& address) {
  first_look_.SetAfter(kDialedByThen, [this, address] { NoteWhoHasNotDialed(address); });
}

// Whoever says a peer's name while that peer is linked is not news about it. Who says nothing and
// goes checks whether the port is open.
void Refusals::OnGreetingFailed(const std::string& remote, const Status& why) {
  ++stats_.greetings_failed;
  const std::string host = HostOf(remote);
  const auto peer = table_.peers.find(std::exchange(refused_, NodeId{}));
  if (peer != table_.peers.end() && peer->second.link == nullptr)
    return NoteRefusal(peer->first, why.Annotate("its hello from " + host));
  if (std::exchange(is_refused_outdated_, false)) return;
  const bool is_port_check = why.code() == ErrorCode::kUnavailable;
  if (!is_port_check && strangers_.Hear(Now(), host + ": " + why.ToString()))
    table_.events->OnStranger(remote, why);
}

// A linked peer still dials this address for the member that this node replaces. What it writes
// meanwhile makes its hello look like that of an old disk.
void Refusals::OnHelloRefused(const Hello& theirs, const Status& why) {
  refused_ = theirs.node;
  const auto peer = table_.peers.find(theirs.node);
  is_refused_outdated_ = why.code() == ErrorCode::kDamaged && peer != table_.peers.end() &&
                         peer->second.link != nullptr && peer->second.greeted &&
                         peer->second.greeted->start_nonce == theirs.start_nonce;
}

void Refusals::OnDialRefused(NodeId id, DialFailure how, const Status& why) {
  if (how == DialFailure::kTheyRefused) return OnRefusedBy(id, why);
  NoteRefusal(id, why);
}

// [N1] A node that is not listed has a say only if it knows of newer members: this disk may have
// been rolled back to before it joined. One that was removed has none, whatever it claims to know.
// A peer that has a link has merely dialed for somebody else.
void Refusals::OnTurnedDown(const Hello& ours, const HelloRefused& refused) {
  const NodeId id = refused.by.node;
  const Status why = JudgeRefusalOf(ours, refused);
  if (why.ok() || table_.removed.contains(id)) return;
  if (!table_.IsListed(id)) {
    if (IsAboutOurDisk(why) && refused.by.version.value_or(0) > table_.version) CastOut(why);
  } else if (IsAboutOurDisk(why) || table_.peers.at(id).link == nullptr) {
    OnRefusedBy(id, why);
  }
}

void Refusals::OnRefusedBy(NodeId id, const Status& why) {
  if (!table_.IsListed(id)) return;
  NoteRefusal(id, why);
  if (IsAboutOurDisk(why)) CastOut(why);
}

void Refusals::NoteRefusal(NodeId id, const Status& why) {
  ++stats_.hellos_refused;
  Peer& peer = table_.peers.at(id);
  const bool has_changed = std::exchange(peer.refusal, why) != why;
  const bool is_news = peer.troubles.Hear(Now(), why.ToString());
  if (has_changed && is_news) table_.events->OnHelloRefused(id, why);
  if (why.code() == ErrorCode::kForeign) CastOutIfForeign(why);
}

void Refusals::NoteTrouble(NodeId id, const Status& why) {
  if (table_.peers.at(id).troubles.Hear(Now(), why.ToString()))
    table_.events->OnUnreachable(id, why);
}

// Whom it does not dial itself, it cannot tell more about.
void Refusals::NoteWhoHasNotDialed(const Address& address) {
  for (const auto& [id, peer] : table_.peers) {
    if (peer.dialer != nullptr || peer.is_up || !peer.refusal.ok()) continue;
    NoteTrouble(id, {ErrorCode::kUnavailable,
                     "it has not dialed this node: is it running, and does it reach " +
                         ShortText(address) + "?"});
  }
}

// Where members change, the addresses that this node knows may have gone to another cluster.
void Refusals::CastOutIfForeign(const Status& why) {
  if (!MostPeersAreForeign() || second_opinion_.is_set()) return;
  if (!table_.MembersMayChange()) return CastOut(why);
  second_opinion_.SetAfter(kSecondOpinionAfter, [this, why] {
    if (MostPeersAreForeign()) CastOut(why);
  });
}

// Of the voters, unless a linked node shows that others may be the voters by now.
bool Refusals::MostPeersAreForeign() const {
  std::size_t voters = 0;
  std::size_t foreign = 0;
  for (const auto& [id, peer] : table_.peers) {
    if (table_.removed.contains(id)) continue;
    if (peer.is_up && peer.greeted && peer.greeted->version.value_or(0) > table_.version)
      return false;
    if (!peer.listed || !peer.listed->votes) continue;
    ++voters;
    if (peer.refusal.code() == ErrorCode::kForeign) ++foreign;
  }
  return foreign > voters / 2;
}

void Refusals::CastOut(const Status& why) {
  if (!std::exchange(is_cast_out_, true)) table_.events->OnCastOut(why);
}

}  // namespace paxos::net::detail
