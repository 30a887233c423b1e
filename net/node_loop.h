// Runs a Node on a Runtime and a TcpTransport: tells it about messages, links and the time, and
// drains it at the end of each turn.
//
//   net::Runtime runtime;
//   net::TcpTransport transport(runtime, transport_options);
//   ... storage (posting through runtime.Post), state machine, events ...
//   paxos::Node node(replica_options, storage, transport, machine, events);
//   net::NodeLoop loop(runtime, transport, node);
//   if (Status s = loop.Start(); !s.ok()) ...
//   runtime.Run();
//
// If you have more to do in each turn, derive from this class and extend OnTurn, as the lock server
// does.
//
// It keeps the transport's peers equal to the members that the node knows of [M1], also if OnTurn
// is overridden.
#pragma once

#include <functional>
#include <string>

#include "net/peers/member_requests.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/node.h"

namespace paxos::net {

namespace detail {
// For a log: names and addresses come from users, and the texts of refusals from other processes.
std::string WithoutControls(std::string line);
}  // namespace detail

class NodeLoop : public TurnHandler, public PeerEvents {
 public:
  // All three must outlive it.
  NodeLoop(Runtime& runtime, TcpTransport& transport, Node& node);
  ~NodeLoop() override;
  NodeLoop(const NodeLoop&) = delete;
  NodeLoop& operator=(const NodeLoop&) = delete;

  // Recovers the node from its storage, then opens the network.
  Status Start();
  // The second half, for a node that its owner has started.
  Status OpenNetwork();

  // Called with why this node cannot be part of the cluster (PeerEvents::OnCastOut). Without it the
  // loop stops, and says why on stderr unless WhenLogging was called.
  void WhenCastOut(std::function<void(const Status&)> function);
  // Called once, at the end of a turn, when the cluster has removed this node. Without it the loop
  // stops in the same way. It must not destroy the loop.
  void WhenRemoved(std::function<void()> function);
  // Called with one line for the operator's log.
  void WhenLogging(std::function<void(const std::string&)> function);
  // Called instead with a line about something that the operator may have to mend.
  void WhenWarning(std::function<void(const std::string&)> function);
  // What those lines call a node; otherwise "c (node 7)", by the name that it has as a member.
  void NameNodes(std::function<std::string(NodeId)> function);

  // [M1] Asks this node, which must lead, until the answer is final, and calls `on_done` with that.
  // If the node loses the lead meanwhile, it follows the change in its own log. kNotLeader says
  // that it cannot tell: ask the leader the same. `on_progress` gets each new text of the answers
  // before. Both are called at the end of a turn, and must not destroy the loop. There is no time
  // limit: adding a node that never starts ends when that node is removed.
  void ChangeMembers(MemberChange change, OnChangeDone on_done, OnChangeProgress on_progress = {});
  // The same for making `to` the leader; with 0, the best of the other voters.
  void HandOver(NodeId to, OnChangeDone on_done);

  Instant OnTurn(Instant now) override;
  void OnResume(Instant now) override;
  void OnEnvelope(const Envelope& envelope) override;
  void OnLinkUp(NodeId peer) override;
  void OnLinkDown(NodeId peer) override;
  void OnPings(NodeId peer, paxos::detail::Pings pings) override;
  [[nodiscard]] GenesisDigest Genesis() const override;
  [[nodiscard]] paxos::detail::Instance OwnInstance() const override;
  void OnOtherInstance(NodeId peer) override;
  [[nodiscard]] Levels Understood() const override;
  [[nodiscard]] Levels Required() const override;
  [[nodiscard]] Levels Floor() const override;
  void OnPeerLevels(NodeId peer, const Levels& levels) override;
  void OnPeerVersion(std::uint64_t version) override;
  [[nodiscard]] PersistSeq Durable() const override;
  [[nodiscard]] PersistSeq Remembered(NodeId peer) const override;
  void OnHelloRefused(NodeId peer, const Status& why) override;
  void OnUnreachable(NodeId peer, const Status& why) override;
  void OnStranger(const std::string& remote, const Status& why) override;
  void OnCastOut(const Status& why) override;
  [[nodiscard]] Slot ChosenPrefix() const override;

 private:
  // Comes after OnTurn, whatever a derived class has made of that.
  struct AfterTurn final : TurnHandler {
    explicit AfterTurn(NodeLoop& owner) : loop(owner) {}
    Instant OnTurn(Instant now) override { return loop.TendMembers(now); }
    NodeLoop& loop;
  };

  Instant TendMembers(Instant now);
  void FollowMembers();
  void FollowInstance();
  void DismissGuests();
  void Leave();
  void Log(const std::string& line);
  void Warn(const std::string& line);
  [[nodiscard]] std::string NameOf(NodeId node) const;

  Runtime& runtime_;
  TcpTransport& transport_;
  Node& node_;
  bool has_instance_ = false;  // and the transport knows
  bool is_started_ = false;
  bool has_left_ = false;
  Configuration members_{};  // that the transport was told of
  MemberRequests requests_;
  AfterTurn after_turn_{*this};
  Timer dismissal_;
  std::function<void()> when_removed_{};
  std::function<void(const Status&)> when_cast_out_{};
  std::function<void(const std::string&)> when_logging_{};
  std::function<void(const std::string&)> when_warning_{};
  std::function<std::string(NodeId)> name_of_{};
};

}  // namespace paxos::net
