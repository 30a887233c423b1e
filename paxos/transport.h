// The network, as a Node uses it. It may drop, delay, repeat and reorder messages, but not change
// them, nor name another sender than the real one. It never calls back from inside Send.
#pragma once

#include <cstddef>

#include "paxos/core/message.h"

namespace paxos {

class Transport {
 public:
  virtual ~Transport() = default;
  // Best effort, bounded in bytes: a full queue drops. `to` is never the node itself.
  virtual void Send(Envelope envelope) = 0;
  // For a network that many nodes share: whether an Accept of `bytes` may leave for `to` now. A
  // leader proposes only with room to a quorum. After a no, call Drain when it may be yes.
  [[nodiscard]] virtual bool HasRoom(NodeId /*to*/, std::size_t /*bytes*/) { return true; }
};

}  // namespace paxos
