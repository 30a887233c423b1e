// How a TcpTransport sends and receives messages.
#include <string>
#include <utility>
#include <variant>

#include "net/tcp_transport.h"

namespace paxos::net {
namespace {

// To bundle more would save next to nothing, and could overflow the link's queue.
constexpr std::size_t kHeldBytesMax = 256 * 1024;

}  // namespace

// Whatever does not wait takes along what does, so a link keeps the order.
void TcpTransport::Send(Envelope envelope) {
  if (!to_greet_again_.empty() && envelope.durable != PersistSeq{}) GreetAgain();
  const auto peer = peers_.find(envelope.to);
  if (peer == peers_.end() || peer->second.link == nullptr) {
    ++stats_.frames_dropped_down;
    return;
  }
  PeerLink& link = *peer->second.link;
  if (Hold(link, envelope)) return;
  SendHeld(link);
  const auto payload = [&](std::string* out) { encoder_.Append(envelope, out); };
  Count(link.connection().Send(FrameType::kPeerMessage, options_.group.value(), payload));
}

void TcpTransport::Count(bool is_queued) {
  ++(is_queued ? stats_.frames_sent : stats_.frames_dropped_full);
}

void TcpTransport::OnEnvelope(const Envelope& envelope) {
  ++stats_.frames_received;
  NoteSerial(envelope.from, envelope.durable);
  const auto* const vote = std::get_if<Accepted>(&envelope.message);
  if (vote != nullptr && options_.spare_delay > Duration{0})
    spares_.OnVote(Now(), envelope.from, vote->slot);
  events_->OnEnvelope(envelope);
}

// ---- Accepts for spare peers ------------------------------------------------------------------

bool TcpTransport::Hold(PeerLink& link, const Envelope& envelope) {
  const auto* const accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || options_.spare_delay <= Duration{0}) return false;
  const Instant now = Now();
  spares_.OnProposal(*accept, envelope.durable);
  if (!spares_.OnAccept(now, envelope.to)) return false;
  if (link.held_bytes() + EncodedSizeBound(*accept->entry) > kHeldBytesMax) return false;
  std::string payload;
  encoder_.Append(envelope, &payload);
  link.Hold(std::move(payload));
  ++stats_.frames_held;
  if (!hold_end_.is_set())
    hold_end_.Set(now + options_.spare_delay,
                  [this, slot = accept->slot] { OnHeldForTooLong(slot); });
  return true;
}

void TcpTransport::SendHeld(PeerLink& link) {
  for (const std::string& held : link.TakeHeld()) {
    const auto payload = [&](std::string* out) { out->append(held); };
    Count(link.connection().Send(FrameType::kPeerMessage, options_.group.value(), payload));
  }
}

void TcpTransport::OnHeldForTooLong(Slot oldest) {
  if (events_->ChosenPrefix() < oldest) spares_.Reconsider();
  for (auto& [id, peer] : peers_)
    if (peer.link != nullptr) SendHeld(*peer.link);
}

}  // namespace paxos::net
