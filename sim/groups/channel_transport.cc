#include "sim/groups/channel_transport.h"

#include <algorithm>

#include "paxos/check.h"
#include "paxos/codec/frame.h"

namespace paxos::sim::detail {

void ChannelTransport::Listen() {
  site_.listeners[replica_.cluster] = [this](NodeId from, TrunkChannel channel) {
    accepted_.emplace_back(from, channel);
    options_.wake();
  };
}

void ChannelTransport::CloseAll() {
  site_.listeners.erase(replica_.cluster);
  for (const auto& [peer, channel] : std::exchange(accepted_, {})) channel.end->Close(channel.id);
  for (const auto& [peer, link] : std::exchange(links_, {}))
    link.channel.end->Close(link.channel.id);
}

Instant ChannelTransport::Poll(Node& node, Instant now) {
  for (const auto& [peer, channel] : std::exchange(accepted_, {})) {
    if (links_.contains(peer)) Drop(node, now, peer);
    Greet(peer, channel);
  }
  Instant next = kNever;
  for (const NodeId peer : replica_.membership.voters()) {
    if (links_.contains(peer)) Read(node, now, peer);
    if (links_.contains(peer) || !Dials(peer)) continue;
    if (now >= next_dial_[peer]) {
      next_dial_[peer] = now + milliseconds{100};
      TrunkEnd* const trunk = options_.trunk_to(peer);
      if (const auto channel = trunk != nullptr ? trunk->Open(replica_.cluster) : std::nullopt)
        Greet(peer, *channel);
    }
    next = std::min(next, next_dial_[peer]);
  }
  return next;
}

// Groups differ in who dials, so both trunks between two machines are used.
bool ChannelTransport::Dials(NodeId peer) const {
  return replica_.cluster.value() % 2 == 0 ? peer < replica_.self : peer > replica_.self;
}

void ChannelTransport::Greet(NodeId peer, TrunkChannel channel) {
  links_[peer] = {.channel = channel};
  channel.end->Watch(channel.id, options_.wake);
  std::string hello;
  AppendFrame(FrameType::kHello, 0, replica_.cluster, &hello);
  channel.end->Write(channel.id, hello);
}

void ChannelTransport::Send(const Envelope& envelope) {
  constexpr std::size_t kUnsentBytesMax = 4096;
  const auto link = links_.find(envelope.to);
  if (link == links_.end() || !link->second.is_up) return;
  const auto [end, id] = link->second.channel;
  if (end->unsent(id) > kUnsentBytesMax) return;
  std::string frame;
  AppendFrame(FrameType::kPeerMessage, 0, envelope, &frame);
  end->Write(id, frame);
}

void ChannelTransport::Read(Node& node, Instant now, NodeId peer) {
  static const FrameReader reader;
  PeerLink& link = links_.at(peer);
  const Multiplexer::Input input = link.channel.end->Read(link.channel.id);
  link.input += input.bytes;
  TellPings(node, now, peer);
  for (std::size_t used = 0; !link.input.empty(); link.input.erase(0, used)) {
    const std::optional<Frame> frame = reader.Next(link.input, &used).value();
    if (!frame) break;
    if (std::exchange(link.is_up, true)) {
      node.Receive(now, Decode<Envelope>(frame->payload).value());
      continue;
    }
    PAXOS_CHECK("INV-44", frame->payload == Encode(replica_.cluster), peer);
    node.OnPeerLevels(peer, replica_.announced_levels());
    node.OnLinkUp(now, peer);
    TellPings(node, now, peer);
  }
  if (input.end != ChannelEnd::kNone) Drop(node, now, peer);
}

void ChannelTransport::TellPings(Node& node, Instant now, NodeId peer) {
  PeerLink& link = links_.at(peer);
  if (!link.is_up || options_.direct == peer || options_.direct == replica_.self) return;
  const PingEar::Pings pings = link.channel.end->pings();
  if (std::exchange(link.told, pings) != pings) node.OnPings(now, peer, pings);
}

void ChannelTransport::Drop(Node& node, Instant now, NodeId peer) {
  const PeerLink& link = links_.at(peer);
  link.channel.end->Close(link.channel.id);
  if (link.is_up) node.OnLinkDown(now, peer);
  links_.erase(peer);
}

}  // namespace paxos::sim::detail
