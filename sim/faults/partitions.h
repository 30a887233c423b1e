// Who cannot hear whom for a while. Shapes are drawn on a circle of the nodes that begins at a
// given one, so that whatever is special about a shape befalls that node.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "sim/faults/fault.h"
#include "sim/world/event_queue.h"
#include "sim/world/network.h"

namespace paxos::sim {

class Partitions {
 public:
  // Both must outlive the partitions.
  Partitions(EventQueue& queue, Network& network, std::size_t nodes);

  // The circle from here on, in place of the nodes 1..`nodes`.
  void Arrange(std::vector<NodeId> circle) { circle_ = std::move(circle); }

  // One node alone, two halves, two halves and one node between that sees both, or a ring
  // (of three nodes: each hears one).
  void Cut(const Fault& fault, NodeId first);
  // `first` cannot receive, cannot send, or cannot reach its neighbour.
  void CutOneWay(const Fault& fault, NodeId first);
  // Holds back what `first` sends and receives; or one node after the other, which then are let go
  // in another order (swizzle): messages of many moments arrive in one.
  void Clog(const Fault& fault, NodeId first);
  // Nobody hears the node, and it hears nobody.
  void Isolate(NodeId node, Duration lasts);
  // The others hear the node alone, and it hears them all.
  void Estrange(NodeId node, Duration lasts);
  // Holds back what it sends and receives.
  void ClogFor(NodeId node, Duration after, Duration lasts);

 private:
  void CutFor(NodeId from, NodeId to, Duration lasts);
  // The i-th node of the circle.
  [[nodiscard]] NodeId At(NodeId first, std::size_t i) const;
  // Cuts every pair for which not `may_send(i, k)`.
  template <class MaySend>
  void CutUnless(NodeId first, Duration lasts, MaySend may_send);

  EventQueue& queue_;
  Network& network_;
  std::vector<NodeId> circle_;
};

}  // namespace paxos::sim
