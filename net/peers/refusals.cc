#include "net/peers/refusals.h"

#include <utility>

#include "net/tcp_transport.h"

namespace paxos::net::detail {
namespace {

// Peers that were started together have dialed each other long before.
constexpr Duration kDialedByThen = std::chrono::seconds{3};

// Long enough for the members to dial a node that knows none of their addresses.
constexpr Duration kSecondOpinionAfter = std::chrono::seconds{2};

// A node whose hello has only come late dials again, and has its link by then.
constexpr Duration kLinkFollowsWithin = std::chrono::seconds{3};

void UnlessLinkFollows(Runtime& runtime, Peer& peer, std::function<void()> warn) {
  if (peer.late_warning != nullptr && peer.late_warning->is_set()) return;
  peer.late_warning = std::make_unique<Timer>(runtime);
  peer.late_warning->SetAfter(kLinkFollowsWithin, std::move(warn));
}

// [N1] One peer that remembers more than this disk holds, or saw another process with it, is
// enough. That clusters differ is no news about who is wrong: then most peers must say so.
bool IsAboutOurDisk(const Status& why) {
  return why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kConflict;
}

// [N1] A hello may have waited in the network, or in the queue of this node's port, while its disk
// has grown or its process has ended. Only the refused process knows, if it still runs.
bool MayHaveComeLate(const Hello& theirs, const Status& why, const Peer* peer) {
  if (theirs.node == NodeId{}) return false;
  const bool is_superseded = peer != nullptr && peer->known.superseded.contains(theirs.start_nonce);
  return why.code() == ErrorCode::kDamaged || (why.code() == ErrorCode::kConflict && is_superseded);
}

Status WithoutBlame(const Status& why) {
  const std::string what =
      why.code() == ErrorCode::kDamaged
          ? "the hello shows fewer writes than the node's disk was seen to hold"
          : "the hello is from an earlier process of the node";
  return {why.code(), what + ". Either it came late, or its sender stops and logs the reason"};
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
  const Hello theirs = std::exchange(refused_, std::nullopt).value_or(Hello{});
  const auto found = table_.peers.find(theirs.node);
  const Peer* const peer = found != table_.peers.end() ? &found->second : nullptr;
  const bool may_be_late = MayHaveComeLate(theirs, why, peer);
  const Status told = may_be_late ? WithoutBlame(why) : why;
  if (peer != nullptr && peer->link == nullptr) {
    const Status whole = told.Annotate("its hello from " + host);
    return may_be_late ? NoteRefusalUnlessLinkFollows(theirs.node, whole)
                       : NoteRefusal(theirs.node, whole);
  }
  // A linked peer still dials this address for the member that this node replaces. What it writes
  // meanwhile makes its hello look like that of an old disk.
  const bool is_linked =
      peer != nullptr && peer->greeted && peer->greeted->start_nonce == theirs.start_nonce;
  if (may_be_late && is_linked) return;
  const bool is_port_check = why.code() == ErrorCode::kUnavailable;
  if (!is_port_check && strangers_.Hear(Now(), host + ": " + told.ToString()))
    table_.events->OnStranger(remote, told);
}

void Refusals::OnHelloRefused(const Hello& theirs, const Status& /*why*/) { refused_ = theirs; }

void Refusals::OnDialFailed(NodeId id, DialFailure how, const Status& why) {
  if (how == DialFailure::kUnreachable) return OnDialUnanswered(id, why);
  if (how == DialFailure::kTheyRefused) return OnRefusedBy(id, why);
  if (why.code() == ErrorCode::kDamaged) return NoteRefusalUnlessLinkFollows(id, WithoutBlame(why));
  NoteRefusal(id, why);
}

// A healthy peer resets one connection as it stops, or as it ends its start
// (net/streams/starting.h). So a reason is told only when a second dial fails for it. A new group
// starts on one host after the other, which gets more time.
void Refusals::OnDialUnanswered(NodeId id, const Status& why) {
  Peer& peer = table_.peers.at(id);
  if (peer.failed_dials.Hear(Now(), why.ToString())) return;
  if (why.reason() != ErrorReason::kNoSuchGroup) return NoteTrouble(id, why);
  UnlessLinkFollows(runtime_, peer, [this, id, why] { NoteTrouble(id, why); });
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
  Tell(id, why);
  if (why.code() == ErrorCode::kForeign) CastOutIfForeign(why);
}

void Refusals::NoteRefusalUnlessLinkFollows(NodeId id, const Status& why) {
  ++stats_.hellos_refused;
  UnlessLinkFollows(runtime_, table_.peers.at(id), [this, id, why] { Tell(id, why); });
}

void Refusals::Tell(NodeId id, const Status& why) {
  Peer& peer = table_.peers.at(id);
  const bool has_changed = std::exchange(peer.refusal, why) != why;
  const bool is_news = peer.troubles.Hear(Now(), why.ToString());
  if (has_changed && is_news) table_.events->OnHelloRefused(id, why);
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

// Where members change, the addresses that this node knows may have gone to another cluster. A
// refusal may be of any age, so only those that are repeated count for the second opinion.
void Refusals::CastOutIfForeign(const Status& why) {
  if (!MostPeersAreForeign() || second_opinion_.is_set()) return;
  if (!table_.MembersMayChange()) return CastOut(why);
  for (auto& [id, peer] : table_.peers)
    if (peer.refusal.code() == ErrorCode::kForeign) peer.refusal = Status::Ok();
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
