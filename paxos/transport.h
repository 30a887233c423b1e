// The network, as a Node uses it. It may drop, delay, repeat and reorder messages, but not change
// them, nor name another sender than the real one. It never calls back from inside Send.
#pragma once

#include "paxos/core/message.h"

namespace paxos {

class Transport {
 public:
  virtual ~Transport() = default;
  // Best effort, bounded in bytes: a full queue drops. `to` is never the node itself.
  virtual void Send(Envelope envelope) = 0;
};

}  // namespace paxos
