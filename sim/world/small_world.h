// A few hosts without clients, faults or judges, for stories that would break a Cluster's
// invariants or that chance would not tell. A story derives from it, and observes what it judges.
//
// The machine's state is all commands so far. It gives no replies, so no check of replies can find
// what the story is about. Hosts connect without judging each other's disks.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "sim/world/host.h"

namespace paxos::sim::detail {

// Three or five nodes, with the seed, the style of links and the sizes of the log of `given`.
Swarm WithoutOtherFaults(const Swarm& given);

class SmallWorld : private NetworkEvents,
                   private ServerSockets,
                   private Greeter,
                   private Workload,
                   private Observer {
 public:
  enum class Version : std::uint8_t { kNewest, kOld };  // the old one has kSnapshotLevel

  // No host runs yet.
  explicit SmallWorld(Swarm swarm, Version version = Version::kNewest);

  void Pass(Duration time);
  void ProposeAtAll();
  // Proposes until `at` has learned so many more commands.
  void Choose(const Host& at, std::uint64_t commands);
  // It also starts the hosts that are down.
  void RestartSome();
  // Changes the state of a running host, as broken memory would.
  static void Corrupt(Host& victim);

  [[nodiscard]] Time now() const { return queue_.now(); }
  Host& host(NodeId node) { return hosts_[node.value() - 1]; }
  std::deque<Host>& hosts() { return hosts_; }
  [[nodiscard]] const std::deque<Host>& hosts() const { return hosts_; }
  // Null if nobody leads.
  Host* Leader();
  Network& network() { return network_; }
  Random& random() { return random_; }

 private:
  [[nodiscard]] bool IsUp(NodeId node) const override { return hosts_[node.value() - 1].IsUp(); }
  void OnMessage(const Envelope& envelope) override { host(envelope.to).OnMessage(envelope); }
  void OnLinkUp(NodeId node, NodeId peer) override {
    host(node).OnLinkUp(peer, host(peer).announced_levels());
  }
  void OnLinkDown(NodeId node, NodeId peer) override { host(node).OnLinkDown(peer); }
  void OnBytes(NodeId /*node*/, SocketId /*socket*/, std::string_view /*bytes*/) override {}
  void OnClosed(NodeId /*node*/, SocketId /*socket*/) override {}
  Status Greet(NodeId /*node*/, std::uint64_t /*life*/, PersistSeq /*durable*/) override {
    return Status::Ok();
  }

  // ---- Workload
  using Workload::Greet;
  std::unique_ptr<Program> Start(const Seams& seams) override;
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  [[nodiscard]] bool ChangesMembers() const override { return version_ == Version::kNewest; }
  void Begin(Cluster& /*cluster*/) override {}
  [[nodiscard]] std::string WhyNotSettled() const override { return {}; }

  const Swarm swarm_;
  const Version version_;
  Chance chance_{swarm_.seed};
  Random random_ = chance_.Of(Subject::kWorkload);
  Trace trace_;
  EventQueue queue_{chance_.KeyOf(Subject::kTies)};
  Network network_{queue_, chance_, swarm_.network, swarm_.nodes, *this};
  Sockets sockets_{queue_, chance_, swarm_.sockets, *this};
  std::deque<Host> hosts_;
  ProposalId last_proposal_;
};

}  // namespace paxos::sim::detail
