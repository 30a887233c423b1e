#include "net/peers/link.h"

#include <utility>

#include "net/streams/socket_stream.h"

namespace paxos::net {

FrameLimits PeerLimits(std::uint32_t message_bytes_max) {
  FrameLimits limits;
  limits.cap.fill(0);
  return limits.SetCap(FrameType::kPeerMessage, message_bytes_max)
      .SetCap(FrameType::kHello, kHelloBytesMax)
      .SetCap(FrameType::kHelloRefused, kHelloBytesMax);
}

PeerLink::PeerLink(std::unique_ptr<Connection> connection, NodeId peer, NodeId self, GroupId group,
                   PeerLinkEvents& events)
    : connection_(std::move(connection)), peer_(peer), self_(self), group_(group), events_(events) {
  connection_->SetHandler(*this);
  if (connection_->channel() == nullptr) connection_->socket().Prefer();
}

void PeerLink::Hold(std::string payload) {
  held_bytes_ += payload.size();
  held_.push_back(std::move(payload));
}

std::vector<std::string> PeerLink::TakeHeld() {
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

Status PeerLink::OnFrame(Connection& /*connection*/, const Frame& frame) {
  switch (frame.type) {
    case FrameType::kPeerMessage:
      return OnPeerMessage(frame);
    case FrameType::kHello:
      return OnHello(frame);
    case FrameType::kHelloRefused:
      return OnHelloRefused(frame);
    default:
      return {ErrorCode::kDamaged, "a frame that is not a peer's"};
  }
}

// A vote counts for whom the envelope names, so that must be who speaks.
Status PeerLink::OnPeerMessage(const Frame& frame) {
  if (frame.group != group_.value()) return {ErrorCode::kForeign, "message of another group"};
  const Result<Envelope> envelope = Decode<Envelope>(frame.payload);
  if (!envelope.has_value()) return envelope.error().Annotate("peer message");
  if (envelope->from != peer_ || envelope->to != self_) {
    return {ErrorCode::kForeign, "message from node " + ShortText(envelope->from) + " to node " +
                                     ShortText(envelope->to) + " on the connection from node " +
                                     ShortText(peer_) + " to node " + ShortText(self_)};
  }
  events_.OnEnvelope(*envelope);
  return Status::Ok();
}

Status PeerLink::OnHello(const Frame& frame) {
  const Result<Hello> hello = ReadHello(frame);
  if (!hello.has_value()) return hello.error().Annotate("hello");
  if (hello->node != peer_) return {ErrorCode::kForeign, "a hello in another node's name"};
  if (hello->protocol != detail::kPingProtocol) events_.OnConfirmed(peer_, *hello);
  return Status::Ok();
}

Status PeerLink::OnHelloRefused(const Frame& frame) {
  const Result<HelloRefused> refused = ReadRefusal(frame);
  if (!refused.has_value()) return refused.error().Annotate("refusal");
  const Status why = JudgeRefusal(*refused, events_.Durable());
  if (!why.ok()) events_.OnRefusedBy(peer_, why);
  return Status(ErrorCode::kUnavailable, "our hello was refused");
}

void PeerLink::OnClosed(Connection& /*connection*/, const Status& why) {
  events_.OnLinkLost(peer_, why);
}

}  // namespace paxos::net
