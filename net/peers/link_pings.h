// Pings on the direct links of a TcpTransport, and the end of a link on which nothing comes. A link
// on a trunk needs neither, since the trunk pings.
//
// A ping is a further hello, with kPingProtocol. Each side sends one with the last hello of its
// greeting, since release 0.6 pings only a peer that has pinged.
#pragma once

#include "net/peers/hello_checks.h"
#include "net/peers/peer_table.h"
#include "net/runtime.h"

namespace paxos::net::detail {

class LinkPings {
 public:
  // All must outlive it.
  LinkPings(Runtime& runtime, const PeerTable& table, const HelloChecks& hellos,
            Duration silence_max)
      : table_(table), hellos_(hellos), silence_max_(silence_max), tick_(runtime) {}

  // This node has accepted `theirs`, and has just queued the hello that says so.
  void OnGreeted(Connection& connection, const Hello& theirs) const;
  // The table has a new link.
  void OnLink(PeerLink& link);

 private:
  void Ping(Connection& connection, const Levels& reader) const;
  void Tick();

  const PeerTable& table_;
  const HelloChecks& hellos_;
  const Duration silence_max_;
  Timer tick_;
};

}  // namespace paxos::net::detail
