#include "tests/paxos/members/cluster.h"

namespace paxos::values {

SessionServerOptions ClusterTest::OptionsOf(NodeId node, std::uint32_t level) {
  SessionServerOptions options;
  options.replica = NodeOf(node);
  options.replica.seed = node.value();
  options.replica.alpha = 4;
  options.replica.levels.core = level;
  options.replica.has_joined = node > n3;
  options.client_addresses = {{n1, "a:2"}, {n2, "b:2"}, {n3, "c:2"}};
  return options;
}

void ClusterTest::Found() {
  for (const NodeId node : kMembers.voters())
    if (!lives_.contains(node)) Start(OptionsOf(node));
  NodeAt(n1).Campaign(now_);
  Pass(1s);
  ASSERT_EQ(Leader(), n1);
}

void ClusterTest::Start(const SessionServerOptions& options) {
  const NodeId node = options.replica.self;
  Transport& transport = *this;
  lives_[node] = std::make_unique<Life>(options, disks_[node], transport);
  ASSERT_TRUE(LifeOf(node).server.Start(now_).ok());
  for (const auto& [peer, life] : lives_) {
    if (peer == node) continue;
    Connect(node, peer);
    Connect(peer, node);
  }
}

void ClusterTest::Connect(NodeId node, NodeId peer) {
  NodeAt(node).OnPeerLevels(peer, NodeAt(peer).replica().options().levels);
  NodeAt(node).OnLinkUp(now_, peer);
}

void ClusterTest::Stop(NodeId node) {
  lives_.erase(node);
  for (const auto& [peer, life] : lives_) life->server.node().OnLinkDown(now_, node);
}

void ClusterTest::Drain(Life& life) {
  const bool hangs = life.server.node().status().node == hanging_disk_;
  for (life.server.Drain(now_); life.disk.waiting() > 0 && !hangs; life.server.Drain(now_)) {
    life.disk.Sync(life.disk.waiting());
    life.server.node().OnDurable(life.disk.durable());
  }
}

void ClusterTest::Settle() {
  for (const auto& [node, life] : lives_) Drain(*life);
  for (; !wire_.empty(); wire_.pop_front()) {
    const Envelope& envelope = wire_.front();
    if (!lives_.contains(envelope.to) || (is_lost_ && is_lost_(envelope))) continue;
    NodeAt(envelope.to).Receive(now_, envelope);
    Drain(LifeOf(envelope.to));
  }
}

void ClusterTest::Pass(Duration time) {
  for (const Instant end = now_ + time; now_ < end; Settle()) {
    now_ += 10ms;
    for (const auto& [node, life] : lives_)
      if (life->server.next_wakeup() <= now_) life->server.OnTime(now_);
  }
}

bool ClusterTest::PassUntil(const std::function<bool()>& is_so) {
  for (const Instant end = now_ + 1min; now_ < end; Pass(10ms))
    if (is_so()) return true;
  return false;
}

std::string ClusterTest::Change(const MemberChange& change) {
  ChangeAnswer answer;
  PassUntil([&] {
    if (Leader() != NodeId{}) answer = NodeAt(Leader()).ChangeMembers(now_, change);
    return answer.state == ChangeState::kDone || answer.state == ChangeState::kRefused;
  });
  return Said(answer);
}

void ClusterTest::Submit(NodeId node, ConnectionId connection) {
  ++requests_;
  LifeOf(node).server.Submit(now_, Asker{connection, RequestId{requests_}},
                             OpenSession{{7, requests_}, 10s});
}

NodeId ClusterTest::Leader() const {
  for (const auto& [node, life] : lives_)
    if (life->server.IsLeading()) return node;
  return NodeId{};
}

}  // namespace paxos::values
