#include "net/peers/outbox.h"

#include <string>
#include <utility>
#include <variant>

#include "net/tcp_transport.h"
#include "net/trunk/channel.h"

namespace paxos::net::detail {
namespace {

// To bundle more would save next to nothing, and could overflow the link's queue.
constexpr std::size_t kHeldBytesMax = 256 * 1024;
// With a stretched delay, a thousand groups may do so.
constexpr std::size_t kLongHeldBytesMax = 16 * 1024;
constexpr int kSpareDelaysOfACheck = 4;

// False: it is dropped. Only a quorum has had to have room for an Accept.
bool TakeRoom(Channel& channel, const Message& message) {
  const auto* const accept = std::get_if<Accept>(&message);
  if (accept != nullptr && channel.IsOverfull(EncodedSizeBound(*accept->entry))) return false;
  if (accept != nullptr || std::holds_alternative<ChosenRange>(message) ||
      std::holds_alternative<SnapshotPart>(message))
    channel.TakeRoom();
  return true;
}

}  // namespace

Outbox::Outbox(Runtime& runtime, const TcpTransportOptions& options, const PeerTable& table,
               TcpTransportStats& stats)
    : options_(options),
      table_(table),
      stats_(stats),
      reactor_(SharedReactor::Of(runtime.io())),
      spares_(options.spare_delay),
      hold_end_(runtime),
      checks_end_(runtime) {}

// Whatever does not wait takes along what does, so a link keeps the order.
void Outbox::Send(const Envelope& envelope) {
  const auto peer = table_.peers.find(envelope.to);
  if (peer == table_.peers.end() || peer->second.link == nullptr) {
    ++stats_.frames_dropped_down;
    return;
  }
  PeerLink& link = *peer->second.link;
  if (Channel* const channel = link.connection().channel();
      channel != nullptr && !TakeRoom(*channel, envelope.message))
    return Count(false);
  if (reactor_ != nullptr) spares_.Stretch(reactor_->usual_wait());
  if (HoldAccept(link, envelope) || HoldReplyCheck(link, envelope)) return;
  SendHeld(link);
  const auto payload = [&](std::string* out) { encoder_.Append(envelope, out); };
  Count(link.connection().Send(FrameType::kPeerMessage, options_.group.value(), payload));
}

void Outbox::Count(bool is_queued) {
  ++(is_queued ? stats_.frames_sent : stats_.frames_dropped_full);
}

void Outbox::OnReceived(const Envelope& envelope) {
  const auto* const vote = std::get_if<Accepted>(&envelope.message);
  if (vote != nullptr && options_.spare_delay > Duration{0})
    spares_.OnVote(Now(), envelope.from, vote->slot);
}

void Outbox::OnLinksChanged() {
  spares_.Reconsider();
  if (hold_end_.is_set()) hold_end_.SetAfter({}, [this] { SendAllHeld(); });
}

// ---- what waits -------------------------------------------------------------------------------

bool Outbox::HoldAccept(PeerLink& link, const Envelope& envelope) {
  const auto* const accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || options_.spare_delay <= Duration{0}) return false;
  const Instant now = Now();
  spares_.OnProposal(*accept, envelope.durable);
  if (!spares_.OnAccept(now, envelope.to)) return false;
  const bool is_long = spares_.delay() > options_.spare_delay;
  if (link.held_bytes() + EncodedSizeBound(*accept->entry) >
      (is_long ? kLongHeldBytesMax : kHeldBytesMax))
    return false;
  Hold(link, envelope);
  ++stats_.frames_held;
  if (!hold_end_.is_set())
    hold_end_.Set(now + spares_.delay(), [this, slot = accept->slot] { OnHeldForTooLong(slot); });
  return true;
}

// No command waits for a checksum of replies. Each would cost a packet and wake a peer, at every
// node, since it is made after the turn's votes have left.
bool Outbox::HoldReplyCheck(PeerLink& link, const Envelope& envelope) {
  const auto* const check = std::get_if<ReplyCheck>(&envelope.message);
  const bool is_of_replies = check != nullptr && check->index != CommandIndex{};
  if (!is_of_replies || options_.spare_delay <= Duration{0} || link.held_bytes() > kHeldBytesMax)
    return false;
  Hold(link, envelope);
  if (checks_end_.is_set()) return true;
  checks_end_.SetAfter(kSpareDelaysOfACheck * options_.spare_delay, [this] {
    if (!hold_end_.is_set()) SendAllHeld();
  });
  return true;
}

void Outbox::Hold(PeerLink& link, const Envelope& envelope) {
  std::string payload;
  encoder_.Append(envelope, &payload);
  link.Hold(std::move(payload));
}

void Outbox::SendHeld(PeerLink& link) {
  for (const std::string& held : link.TakeHeld()) {
    const auto payload = [&](std::string* out) { out->append(held); };
    Count(link.connection().Send(FrameType::kPeerMessage, options_.group.value(), payload));
  }
}

void Outbox::OnHeldForTooLong(Slot oldest) {
  if (table_.events->ChosenPrefix() < oldest) spares_.Reconsider();
  SendAllHeld();
}

void Outbox::SendAllHeld() {
  for (auto& [id, peer] : table_.peers)
    if (peer.link != nullptr) SendHeld(*peer.link);
}

}  // namespace paxos::net::detail
