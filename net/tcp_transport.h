// Transport over TCP: how the replicas of a cluster reach each other.
//
// One connection per pair: the node with the lower id dials, the other listens, both send on it.
// So an answer carries the acknowledgement of what it answers (docs/internals/network.md).
//
// A program at kMembersLevel cannot know all its peers, nor they its address [M1]. So it also dials
// lower ids that have not dialed it, and it links to *guests*: nodes of its cluster and genesis
// that it does not list. They have joined while it was away, are about to, or were removed.
//
// A message is best effort: while the link is down, and beyond the queue's bound, it is dropped
// (the newest, since what is queued is partly on its way); the protocol retransmits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "net/listener.h"
#include "net/loop/address.h"
#include "net/peers/arrivals.h"
#include "net/peers/dialer.h"
#include "net/peers/held_fetches.h"
#include "net/peers/hello_checks.h"
#include "net/peers/link.h"
#include "net/peers/link_pings.h"
#include "net/peers/outbox.h"
#include "net/peers/refusals.h"
#include "net/peers/roster.h"
#include "net/wire/hello.h"
#include "paxos/election/pings.h"
#include "paxos/transport.h"

namespace paxos::net {

class Runtime;

// What the transport tells its owner, always from the loop, never from inside Send.
class PeerEvents {
 public:
  virtual ~PeerEvents() = default;
  // Its `from` is the node that said hello on that connection, its `to` is this node.
  virtual void OnEnvelope(const Envelope& envelope) = 0;
  // Hellos were exchanged; the connection ended (its process did, or the network said so).
  virtual void OnLinkUp(NodeId peer) = 0;
  virtual void OnLinkDown(NodeId peer) = 0;
  // What this node goes by, as its peers must: goes into every hello (0: not compared).
  [[nodiscard]] virtual GenesisDigest Genesis() const = 0;
  // What this node's program understands, and what its peers' must [U1].
  [[nodiscard]] virtual Levels Understood() const { return {}; }
  [[nodiscard]] virtual Levels Required() const { return {}; }
  // ReplicaOptions::floor, which Required includes. It only chooses the words of a refusal.
  [[nodiscard]] virtual Levels Floor() const { return {}; }
  // What the program of `peer` understands: told before OnLinkUp.
  virtual void OnPeerLevels(NodeId /*peer*/, const Levels& /*levels*/) {}
  // The version of the newest configuration that a peer knows, if it says so: told before OnLinkUp.
  virtual void OnPeerVersion(std::uint64_t /*version*/) {}
  // What this node's disk holds now: goes into every hello.
  [[nodiscard]] virtual PersistSeq Durable() const = 0;
  // The most that `peer`'s disk was ever heard to hold (Replica::RememberedDurable, N1): a hello
  // that brings less is refused.
  [[nodiscard]] virtual PersistSeq Remembered(NodeId peer) const = 0;

  // For logs: no link to `peer` because a hello was refused, by it or by us. Tried again. A hello
  // that may only have come late is told if there is still no link after 3 s.
  virtual void OnHelloRefused(NodeId peer, const Status& why) = 0;
  // For logs: no link to `peer` for any other reason: it cannot be reached, its name is not known,
  // it has not dialed this node, or the link ended. Told once for each reason, until there is a
  // link. A reason for which only one dial has failed is not told.
  virtual void OnUnreachable(NodeId /*peer*/, const Status& /*why*/) {}
  // For logs: who came to the peers' port was refused, and is no peer that lacks a link. Told once
  // for each host and reason, and again after an hour without it; port checks are not told.
  virtual void OnStranger(const std::string& /*remote*/, const Status& /*why*/) {}
  // This node cannot be part of the cluster as it is, and its process should end. Called once.
  // kDamaged: a peer remembers more than this disk holds (N1, exit code 65). kConflict: another
  // process runs as this node. kForeign: most peers belong to another cluster, speak another
  // version, go by other members, or do not know this node (exit code 76).
  virtual void OnCastOut(const Status& why) = 0;
  // Up to which slot this node knows the log to be chosen; for TcpTransportOptions::spare_delay.
  [[nodiscard]] virtual Slot ChosenPrefix() const { return {}; }
  // [N3] Which installation this node belongs to: goes into hellos.
  [[nodiscard]] virtual paxos::detail::Instance OwnInstance() const { return {}; }
  // A server of another installation has spoken as `peer`, or at its address. Told at each try.
  virtual void OnOtherInstance(NodeId /*peer*/) {}
  // Internal. For a link on a trunk, as Replica::OnPings.
  virtual void OnPings(NodeId /*peer*/, paxos::detail::Pings /*pings*/) {}
};

struct TcpTransportOptions {
  NodeId self{};
  ClusterId cluster{};
  GroupId group{};
  Address listen{};
  // The other members, as far as they are known at the start. Under a NodeLoop these addresses
  // count as those of ReplicaOptions::known_members do, but are not written into the log.
  std::map<NodeId, Address> peers{};

  // Seeds the back-off and, if `start_nonce` is 0, the nonce of this process. 0: from the system.
  std::uint64_t seed = 0;
  std::uint64_t start_nonce = 0;

  // Queued bytes per peer that the socket has not taken yet; more is dropped. Holds a window of
  // Accepts and one of fetched entries.
  std::size_t queue_bytes_max = std::size_t{8} << 20;

  // The largest message, the same on all nodes; a larger one is dropped. Nearly all are far below,
  // but a Promise holds up to 2 alpha batches (rule P3), 33 MiB by default, and a node whose
  // Promise does not fit a frame could never help to elect a leader. Only accepted peers may send
  // it.
  std::uint32_t message_bytes_max = std::uint32_t{64} << 20;

  // A link that breaks is dialed again at once; after that each attempt waits a random time in
  // [half, whole] of a delay that doubles from the first to the last.
  Duration redial_first = std::chrono::milliseconds{10};
  Duration redial_last = std::chrono::milliseconds{200};
  Duration connect_time_max = std::chrono::seconds{1};

  // See ConnectionOptions. Shorter than for clients: a link that was cut is worth dialing anew
  // soon.
  Duration unacknowledged_max = std::chrono::seconds{2};

  Duration greeting_time_max = std::chrono::seconds{10};

  // Incoming connections, peers and strangers together.
  std::size_t connections_max = 256;

  // Null: links are plain. Otherwise each peer must show the certificate of the member that it says
  // it is, also on loopback. `tls` must have the certificate of this node.
  std::shared_ptr<const Tls> tls{};
  // With `tls`: plain peers are accepted too, and dialed plain if they do not answer in TLS. It
  // protects against nobody, and is for moving a running cluster to TLS node by node.
  bool admits_plain = false;

  // From kMembersLevel on: how long a peer with a lower id has to dial, before this node dials it.
  // More than `redial_last`, and less than ReplicaOptions::introductions_max.
  Duration dial_lower_after = std::chrono::milliseconds{500};
  // Links to nodes that are not listed; more are refused as kOverloaded.
  std::size_t guests_max = 64;

  // Under load, a leader's Accepts for the voters that its quorum does not need wait for up to this
  // time, and leave together (peers/spare_peers.h). It saves those voters most of their syncs. When
  // a disk or a link of the quorum stalls, the others step in up to this time later. Checksums
  // of replies wait for the next message, for up to four times as long. 0: nothing waits. Keep it
  // far below the heartbeat interval.
  Duration spare_delay{};

  // What the disks of other nodes were seen to hold before this process began, if its owner keeps
  // that (Replica::RememberedDurable). A hello that brings less is refused [N1].
  std::map<NodeId, PersistSeq> witnessed{};

  // If set, it makes all sockets.
  std::shared_ptr<PeerTransport> sockets{};
};

namespace detail {
// What the library's own servers add.
struct TransportParts {
  // A serial number tells two disks of one node apart, however much they hold [N1]. It is the upper
  // half of the start nonce, since release 0.6 refuses a longer hello. So the floor must keep out
  // programs whose nonces are random throughout. This is the serial of this node's disk, or 0 if
  // that is not known. Without one, serials are neither said nor compared.
  std::optional<std::uint32_t> serial{};
  // What witnessed_serials() gave before this process began. A hello with another one is refused.
  std::map<NodeId, std::uint32_t> witnessed_serials{};
  SharedPort* shared_port = nullptr;  // as in ListenerParts
  std::shared_ptr<Trunks> trunks{};   // as for Dial
  // A direct link on which nothing comes for so long is closed. Only tests change it.
  Duration silence_max = kSilenceMax;
};
}  // namespace detail

struct TcpTransportStats {
  std::uint64_t frames_sent = 0;
  std::uint64_t frames_received = 0;
  std::uint64_t frames_dropped_full = 0;  // beyond queue_bytes_max or message_bytes_max
  std::uint64_t frames_dropped_down = 0;  // no link at the time
  std::uint64_t dials = 0;
  std::uint64_t dials_failed = 0;
  std::uint64_t hellos_refused = 0;    // of peers by us, or ours by peers
  std::uint64_t greetings_failed = 0;  // that came in: silence, garbage, hellos not accepted
  std::uint64_t links_up = 0;          // now, to listed peers
  std::uint64_t links_encrypted = 0;   // of those
  std::uint64_t guests = 0;            // links to others
  std::uint64_t frames_held = 0;       // Accepts that waited, because of spare_delay
};

class TcpTransport final : public Transport,
                           public ListenerEvents,
                           public PeerDialerEvents,
                           public PeerLinkEvents,
                           public ArrivalEvents {
 public:
  TcpTransport(Runtime& runtime, const TcpTransportOptions& options,
               const detail::TransportParts& parts = {});
  TcpTransport(const TcpTransport&) = delete;
  TcpTransport& operator=(const TcpTransport&) = delete;

  // Listens, and dials its peers. kIo if the port cannot be had. `events` must outlive
  // the transport. Before this, Send drops.
  Status Start(PeerEvents& events);

  void Send(Envelope envelope) override;
  [[nodiscard]] bool HasRoom(NodeId to, std::size_t bytes) override;

  // Where peers reach this node; with the port that was given, if 0 was asked for. After Start.
  [[nodiscard]] const Address& address() const { return options_.listen; }
  // `peer` moved; the next dial goes there. For tests and for clusters whose addresses change.
  // It counts as if it stood in TcpTransportOptions::peers.
  void SetPeerAddress(NodeId peer, const Address& address);
  [[nodiscard]] const std::map<NodeId, Address>& given_addresses() const { return options_.peers; }
  // Whom it dials and expects from here on; NodeLoop calls it. Links stay, so that a node that was
  // removed can be told so. Not from inside a call to PeerEvents.
  void SetPeers(const Roster& roster);
  // The nodes that have a link and are not listed.
  [[nodiscard]] std::vector<NodeId> Guests() const;
  // [U1] The listed peers without a link whose version was too old at their last hello, and why.
  [[nodiscard]] std::map<NodeId, Status> TooOldPeers() const;

  // Internal. The peers without a link whose processes are starting (net/streams/starting.h).
  [[nodiscard]] std::vector<NodeId> StartingPeers() const;

  // Internal. All founders have said that this node has never run before. So a cluster that was
  // founded at other addresses knows nothing about its disk [N3].
  void OnFounding() { hellos_.OnFounding(); }
  // Internal, after Start: PeerEvents::OwnInstance has an id. NodeLoop calls it.
  void OnOwnInstance();

  // For each peer, the serial of the first disk that has said that it holds anything.
  [[nodiscard]] const std::map<NodeId, std::uint32_t>& witnessed_serials() const {
    return hellos_.witnessed_serials();
  }

  [[nodiscard]] TcpTransportStats stats() const;
  [[nodiscard]] Duration spare_delay() const { return options_.spare_delay; }

  // What its listener, its dialers and its links tell it.
  void OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnGreetingFailed(const std::string& remote, const Status& why) override;
  void OnHelloRefused(const Hello& theirs, const Status& why) override;
  void OnArrived(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnTurnedDown(const HelloRefused& refused) override;
  void OnDialed(NodeId peer, std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnDialFailed(NodeId peer, DialFailure how, const Status& why) override;
  void OnEnvelope(const Envelope& envelope) override;
  void OnConfirmed(NodeId peer, const Hello& theirs) override;
  void OnLinkLost(NodeId peer, const Status& why) override;
  void OnRefusedBy(NodeId peer, const Status& why) override;
  [[nodiscard]] PersistSeq Durable() const override;

 private:
  using Peer = detail::Peer;

  [[nodiscard]] PeerDialerOptions MakeDialerOptions() const;
  [[nodiscard]] ConnectionOptions MakeConnectionOptions() const;
  void Deliver(const Envelope& envelope) const;
  void Link(NodeId id, std::unique_ptr<Connection> connection);
  void LinkDown(NodeId id);
  [[nodiscard]] bool IsOvertaken(const Connection& connection, const Hello& theirs) const;
  [[nodiscard]] bool HasCrossedOurDial(const Connection& connection, const Hello& theirs) const;

  // ---- who is dialed
  void List(NodeId id, const RosterEntry& entry);
  bool CloseIfOfAnotherHost(NodeId id);
  void Unlist(NodeId id);
  void NoteVoters();
  void FitDialer(NodeId id);
  void BeginDialing(NodeId id);

  Runtime& runtime_;
  TcpTransportOptions options_;
  const detail::TransportParts parts_;
  TcpTransportStats stats_{};
  detail::PeerTable table_;
  detail::Installation installation_;
  detail::HelloChecks hellos_;
  detail::Refusals refusals_;
  detail::Outbox outbox_;
  detail::LinkPings pings_;
  std::optional<detail::HeldFetches> fetches_;  // on trunks
  Arrivals arrivals_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace paxos::net
