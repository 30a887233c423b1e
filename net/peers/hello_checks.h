// Whose hello a TcpTransport accepts, and what it remembers of their disks to decide that [N1].
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "net/peers/installation.h"
#include "net/peers/peer_table.h"
#include "net/wire/greeting.h"

namespace paxos::net::detail {

struct TransportParts;

class HelloChecks {
 public:
  // All must outlive it.
  HelloChecks(const TcpTransportOptions& options, const TransportParts& parts,
              const PeerTable& table, Installation& installation);

  // For the listener, or for the dialer of a peer.
  [[nodiscard]] Greeting MakeGreeting(std::optional<NodeId> dialed) const;
  [[nodiscard]] Hello Ours() const;
  [[nodiscard]] Status CheckRoomFor(NodeId id) const;
  // A host may speak for a guest, and for the members that have its name.
  [[nodiscard]] Status CheckHostOf(NodeId id, const Certified& theirs) const;
  void SendOurs(Connection& connection, const Levels& reader) const;

  // [N3] Tells the linked peers the id that this node has learned.
  void GreetAllAgain();
  void OnFounding() { is_founding_ = true; }

  // Both sides have accepted each other, and the table has `theirs`. Before the peer is up.
  void OnConfirmed(NodeId id, const Hello& theirs);
  // The peer has said how much its disk holds.
  void NoteSerial(NodeId id, PersistSeq durable);
  // Before a message that says how much this node's disk holds.
  void BeforeSending(PersistSeq durable) {
    if (!to_greet_again_.empty() && durable != PersistSeq{}) GreetAgain();
  }
  [[nodiscard]] const std::map<NodeId, std::uint32_t>& witnessed_serials() const {
    return witnessed_serials_;
  }

 private:
  [[nodiscard]] PersistSeq Witnessed(NodeId id) const;
  [[nodiscard]] PersistSeq Remembered(NodeId id) const;
  [[nodiscard]] std::uint32_t SerialIn(const Hello& theirs) const;
  void GreetAgain();
  [[nodiscard]] Status CheckSerial(const Hello& theirs) const;
  [[nodiscard]] Status Check(const Hello& theirs, std::optional<NodeId> dialed) const;
  [[nodiscard]] Status CheckForLink(const Hello& theirs, std::optional<NodeId> dialed) const;
  [[nodiscard]] Status CheckCertified(const Certified& theirs, std::optional<NodeId> dialed) const;

  const TcpTransportOptions& options_;
  const PeerTable& table_;
  Installation& installation_;
  const bool has_serials_;
  std::map<NodeId, std::uint32_t> witnessed_serials_;
  bool is_founding_ = false;
  std::set<NodeId> to_greet_again_;  // linked peers that may have seen this disk only empty
};

}  // namespace paxos::net::detail
