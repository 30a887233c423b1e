#include "net/peers/outbox.h"

#include <string>
#include <utility>
#include <variant>

#include "net/tcp_transport.h"

namespace paxos::net::detail {
namespace {

// To bundle more would save next to nothing, and could overflow the link's queue.
constexpr std::size_t kHeldBytesMax = 256 * 1024;

}  // namespace

Outbox::Outbox(Runtime& runtime, const TcpTransportOptions& options, const PeerTable& table,
               TcpTransportStats& stats)
    : options_(options),
      table_(table),
      stats_(stats),
      spares_(options.spare_delay),
      hold_end_(runtime) {}

// Whatever does not wait takes along what does, so a link keeps the order.
void Outbox::Send(const Envelope& envelope) {
  const auto peer = table_.peers.find(envelope.to);
  if (peer == table_.peers.end() || peer->second.link == nullptr) {
    ++stats_.frames_dropped_down;
    return;
  }
  PeerLink& link = *peer->second.link;
  if (Hold(link, envelope)) return;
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

// ---- Accepts for spare peers ------------------------------------------------------------------

bool Outbox::Hold(PeerLink& link, const Envelope& envelope) {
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

void Outbox::SendHeld(PeerLink& link) {
  for (const std::string& held : link.TakeHeld()) {
    const auto payload = [&](std::string* out) { out->append(held); };
    Count(link.connection().Send(FrameType::kPeerMessage, options_.group.value(), payload));
  }
}

void Outbox::OnHeldForTooLong(Slot oldest) {
  if (table_.events->ChosenPrefix() < oldest) spares_.Reconsider();
  for (auto& [id, peer] : table_.peers)
    if (peer.link != nullptr) SendHeld(*peer.link);
}

}  // namespace paxos::net::detail
