// A node's links to its peers, each a channel of a trunk that begins with a hello from both sides.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "paxos/node.h"
#include "sim/groups/trunk.h"

namespace paxos::sim::detail {

class ChannelTransport {
 public:
  struct Options {
    // The links of this node stand for direct ones: neither side is told of pings. 0: none.
    NodeId direct{};
    std::function<TrunkEnd*(NodeId peer)> trunk_to{};  // null if the peer cannot be reached
    std::function<void()> wake{};                      // asks for a call of Poll
  };

  // Both references must outlive it.
  ChannelTransport(const ReplicaOptions& replica, TrunkSite& site, Options options)
      : replica_(replica), site_(site), options_(std::move(options)) {}

  void Listen();
  void CloseAll();
  // Dials, and gives the node all that has come. Returns when it wants to dial again.
  Instant Poll(Node& node, Instant now);
  void Send(const Envelope& envelope);

 private:
  struct PeerLink {
    TrunkChannel channel{};
    std::string input{};
    std::optional<PingEar::Pings> told{};
    bool is_up = false;
  };

  [[nodiscard]] bool Dials(NodeId peer) const;
  void Greet(NodeId peer, TrunkChannel channel);
  void Read(Node& node, Instant now, NodeId peer);
  void TellPings(Node& node, Instant now, NodeId peer);
  void Drop(Node& node, Instant now, NodeId peer);

  const ReplicaOptions& replica_;
  TrunkSite& site_;
  Options options_;
  std::map<NodeId, PeerLink> links_;
  std::vector<std::pair<NodeId, TrunkChannel>> accepted_;  // until the next Poll
  std::map<NodeId, Instant> next_dial_;
};

}  // namespace paxos::sim::detail
