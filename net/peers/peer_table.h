// What a TcpTransport knows of the other nodes, and whom it tells about them. Its parts share this.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "net/peers/dialer.h"
#include "net/peers/link.h"
#include "net/peers/roster.h"
#include "net/wire/hello.h"
#include "net/wire/news.h"

namespace paxos::net {
class PeerEvents;
struct TcpTransportOptions;
struct TcpTransportStats;
}  // namespace paxos::net

namespace paxos::net::detail {

struct Peer {
  // Longer than a name that is not found takes. Of two reasons that alternate, each is told once.
  static constexpr Duration kTroubleMemory = std::chrono::seconds{30};

  std::optional<RosterEntry> listed{};  // none: a guest, which is forgotten with its link
  KnownNode known{};
  std::optional<Hello> greeted{};        // its last hello that both sides accepted
  Instant met_at{};                      // when the process of `greeted` got its first link
  std::unique_ptr<PeerDialer> dialer{};  // null: it dials us
  std::unique_ptr<PeerLink> link{};
  std::optional<Instant> dialed_at{};  // when the link came about, if this node dialed it
  bool is_up = false;  // both sides have accepted each other's hello, and the owner knows
  Status refusal{};    // the last one since there was a link; ok = none
  News troubles{kTroubleMemory};          // told since there was a link
  News failed_dials{kTroubleMemory};      // their reasons since there was a link, told or not
  std::unique_ptr<Timer> late_warning{};  // of a refused hello that may only have come late
};

struct PeerTable {
  [[nodiscard]] bool IsListed(NodeId id) const;
  [[nodiscard]] std::vector<NodeId> Guests() const;
  [[nodiscard]] bool MembersMayChange() const;
  // Null unless it has a link on a trunk.
  [[nodiscard]] Channel* ChannelTo(NodeId id) const;

  PeerEvents* events = nullptr;  // from the start on
  std::uint64_t version = 0;     // of the roster
  std::set<NodeId> removed{};    // likewise
  std::map<NodeId, Peer> peers{};
};

}  // namespace paxos::net::detail
