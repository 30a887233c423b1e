// An established connection to a peer, whoever dialed it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "net/connection.h"
#include "net/wire/hello.h"
#include "net/wire/silence.h"
#include "paxos/core/message.h"

namespace paxos::net {

namespace detail {
// The `protocol` of a hello that is a ping (link_pings.h).
inline constexpr std::uint32_t kPingProtocol = 2;
}  // namespace detail

class PeerLinkEvents {
 public:
  virtual ~PeerLinkEvents() = default;
  virtual void OnEnvelope(const Envelope& envelope) = 0;
  // The dialer has accepted our hello as we did its.
  virtual void OnConfirmed(NodeId peer, const Hello& theirs) = 0;
  // Closed or broken. Destroys the link.
  virtual void OnLinkLost(NodeId peer, const Status& why) = 0;
  // What this node's disk holds now.
  [[nodiscard]] virtual PersistSeq Durable() const = 0;
  // The peer, whose hello we accepted, does not accept ours.
  virtual void OnRefusedBy(NodeId peer, const Status& why) = 0;
};

class PeerLink final : public ConnectionHandler {
 public:
  // `connection` is admitted. `events` must outlive the link.
  PeerLink(std::unique_ptr<Connection> connection, NodeId peer, NodeId self, GroupId group,
           PeerLinkEvents& events);

  [[nodiscard]] Connection& connection() { return *connection_; }
  // Internal. Of a direct link.
  [[nodiscard]] detail::Silence& silence() { return silence_; }

  // Encoded messages that are to leave later. They are lost with the link, as all that it queues.
  void Hold(std::string payload);
  [[nodiscard]] std::vector<std::string> TakeHeld();
  [[nodiscard]] std::size_t held_bytes() const { return held_bytes_; }

  Status OnFrame(Connection& connection, const Frame& frame) override;
  void OnClosed(Connection& connection, const Status& why) override;

 private:
  Status OnPeerMessage(const Frame& frame);
  Status OnHello(const Frame& frame);
  Status OnHelloRefused(const Frame& frame);

  std::unique_ptr<Connection> connection_;
  const NodeId peer_;
  const NodeId self_;
  const GroupId group_;
  PeerLinkEvents& events_;
  std::vector<std::string> held_;
  std::size_t held_bytes_ = 0;
  detail::Silence silence_;
};

// What a peer may send once its hello is accepted.
FrameLimits PeerLimits(std::uint32_t message_bytes_max);

}  // namespace paxos::net
