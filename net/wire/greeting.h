// How to exchange hellos, told to whoever opens connections (Listener, Dial).
#pragma once

#include <functional>

#include "net/tls/certified.h"
#include "net/wire/hello.h"
#include "paxos/codec/frame.h"

namespace paxos::net {

struct Greeting {
  // What to say; asked for each connection, since the durable seq grows.
  std::function<Hello()> ours{};
  // Whether to accept what the other side said (CheckHello against what is known by then). A
  // Status that is not ok is sent as HelloRefused.
  std::function<Status(const Hello& theirs)> check{};
  // What may be sent to us once it is accepted.
  FrameLimits limits{};
  // What a node's disk was seen to hold; goes into a refusal (peers only).
  std::function<PersistSeq(NodeId)> remembered{};
  // If set, whoever has TLS must show a server's certificate, and this says whether it is that of a
  // server to talk to. It is asked before `check` (peers only).
  std::function<Status(const Certified& theirs)> check_certificate{};
  // If set, it is asked instead of `check` about whoever refuses our hello (peers only).
  std::function<Status(const Hello& theirs)> check_refuser{};
  // If set, what the dialed side is known to understand before it has spoken (peers only).
  std::function<Levels()> known_levels{};
};

}  // namespace paxos::net
