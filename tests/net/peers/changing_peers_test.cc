// [M1] Transports of programs whose members change: guests, rosters, and who dials whom. Each test
// runs plain and with TLS.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/tcp_transport.h"
#include "tests/net/loopback.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::peers_changing_peers_test {
namespace {

using std::chrono::milliseconds;

struct Host final : PeerEvents {
  Host(Runtime& runtime, const TcpTransportOptions& options)
      : self(options.self), transport(runtime, options) {}

  void OnEnvelope(const Envelope& /*envelope*/) override { ++envelopes; }
  void OnLinkUp(NodeId peer) override { told.push_back("up " + ShortText(peer)); }
  void OnLinkDown(NodeId peer) override { told.push_back("down " + ShortText(peer)); }
  void OnPeerVersion(std::uint64_t version) override {
    told.push_back("version " + std::to_string(version));
  }
  GenesisDigest Genesis() const override { return genesis; }
  Levels Understood() const override { return levels; }
  PersistSeq Durable() const override { return PersistSeq(10); }
  PersistSeq Remembered(NodeId /*peer*/) const override { return remembered; }
  void OnHelloRefused(NodeId peer, const Status& why) override { refusals[peer] = why; }
  void OnCastOut(const Status& why) override { cast_out = why; }
  void OnStranger(const std::string& /*remote*/, const Status& /*why*/) override { ++strangers; }

  // All of them as voters.
  void List(const std::vector<const Host*>& peers, std::uint64_t version = 0) {
    Roster roster{.version = version};
    for (const Host* peer : peers) roster.peers[peer->self] = {peer->address(), true};
    transport.SetPeers(roster);
  }
  void Tell(const Host& to) {
    transport.Send({self, to.self, Durable(), Prepare{Ballot{1, self}}});
  }
  const Address& address() const { return transport.address(); }
  std::ptrdiff_t Count(const std::string& what, const Host& peer) const {
    return std::ranges::count(told, what + " " + ShortText(peer.self));
  }
  bool IsUp(const Host& peer) const { return Count("up", peer) > Count("down", peer); }

  const NodeId self;
  GenesisDigest genesis{7};
  Levels levels{.core = kMembersLevel};
  PersistSeq remembered{};
  std::vector<std::string> told;
  std::map<NodeId, Status> refusals;
  Status cast_out;
  int envelopes = 0;
  int strangers = 0;
  TcpTransport transport;
};

class ChangingPeersTest : public testing::TestWithParam<std::string> {
 protected:
  Host& Start(std::uint64_t id, std::uint32_t level = kMembersLevel) {
    TcpTransportOptions options = options_;
    options.self = NodeId(id);
    if (GetParam() == "tls") options.tls = secrets_.For(CertifiedNode(id));
    Host& host = *(hosts_[id] = std::make_unique<Host>(runtime_, options));
    host.levels.core = level;
    EXPECT_EQ(host.transport.Start(host), Status::Ok());
    return host;
  }
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }
  // Until a message has crossed in each direction.
  bool Talk(Host& a, Host& b) {
    const int at_a = a.envelopes;
    const int at_b = b.envelopes;
    return Run([&] {
      if (!a.IsUp(b) || !b.IsUp(a)) return false;
      a.Tell(b);
      b.Tell(a);
      runtime_.Post([] {});
      return a.envelopes > at_a && b.envelopes > at_b;
    });
  }
  bool RunFailedDials(const Host& host, std::uint64_t count) {
    const std::uint64_t until = host.transport.stats().dials_failed + count;
    return Run([&] { return host.transport.stats().dials_failed >= until; });
  }

  TcpTransportOptions options_{.cluster = kCertifiedCluster,
                               .listen = {"127.0.0.1", 0},
                               .redial_last = milliseconds{10},
                               .dial_lower_after = milliseconds{30}};
  Secrets secrets_;
  Runtime runtime_;
  std::map<std::uint64_t, std::unique_ptr<Host>> hosts_;
};

TEST_P(ChangingPeersTest, AGuestIsAnsweredAndForgottenWithItsLink) {
  Host& member = Start(2);
  Start(1).List({&member});
  ASSERT_TRUE(Talk(member, *hosts_[1]));
  EXPECT_EQ(member.transport.Guests(), std::vector{NodeId(1)});
  EXPECT_EQ(member.transport.stats().links_up, 0U);
  hosts_.erase(1);
  EXPECT_TRUE(Run([&] { return member.transport.stats().guests == 0; }));
  EXPECT_EQ(member.told.back(), "down 1");
}

TEST_P(ChangingPeersTest, GuestsAreBounded) {
  options_.guests_max = 1;
  Host& member = Start(9);
  Start(1).List({&member});
  ASSERT_TRUE(Talk(member, *hosts_[1]));
  Host& second = Start(2);
  second.List({&member});
  ASSERT_TRUE(Run([&] { return !second.refusals.empty(); }));
  EXPECT_EQ(second.refusals[member.self].code(), ErrorCode::kOverloaded);
  hosts_.erase(1);
  EXPECT_TRUE(Talk(member, second));
}

TEST_P(ChangingPeersTest, AGuestNeedsTheGenesisAndBothNeedTheLevel) {
  Host& member = Start(8);
  Host& older_member = Start(9, kSnapshotLevel);
  Host& foreign = Start(1);
  foreign.genesis = GenesisDigest(8);
  foreign.List({&member});
  Host& older = Start(2, kSnapshotLevel);
  older.List({&member});
  Host& unknown = Start(3);
  unknown.List({&older_member});
  for (const Host* host : {&foreign, &older, &unknown})
    EXPECT_TRUE(Run([&] { return !host->refusals.empty(); })) << host->self.value();
  EXPECT_TRUE(member.told.empty());
  EXPECT_TRUE(older_member.told.empty());
  EXPECT_EQ(member.cast_out, Status::Ok());
}

TEST_P(ChangingPeersTest, TheHigherIdDialsWhoKnowsNoAddress) {
  Host& lower = Start(1);
  Host& higher = Start(2);
  higher.List({&lower});
  EXPECT_TRUE(Talk(lower, higher));
}

TEST_P(ChangingPeersTest, TheHigherIdOfAnOlderProgramDoesNotDial) {
  Host& higher = Start(2, kSnapshotLevel);
  Host& lower = Start(1);
  higher.List({&lower});
  EXPECT_FALSE(runtime_.RunUntil([&] { return !lower.told.empty(); }, milliseconds{100}));
  EXPECT_EQ(higher.transport.stats().dials, 0U);
}

// The two dials begin 0 to 7 turns apart, so they cross at each step of the greeting.
TEST_P(ChangingPeersTest, TwoThatDialEachOtherAtOnceSettleOnOneLink) {
  for (int turns = 0; turns < 8; ++turns) {
    options_.dial_lower_after = std::chrono::seconds{10};
    Host& lower = Start(1);
    options_.dial_lower_after = {};
    Host& higher = Start(2);
    higher.List({&lower});
    int left = turns;
    ASSERT_TRUE(Run([&] { return runtime_.Post([] {}), left-- == 0; }));
    lower.List({&higher});
    for (int round = 0; round < 10; ++round) ASSERT_TRUE(Talk(lower, higher));
    EXPECT_EQ(lower.Count("down", higher), 0) << turns;
    EXPECT_LE(higher.Count("down", lower), 1) << turns;
    EXPECT_LE(lower.transport.stats().dials, 1U) << turns;
    hosts_.clear();
  }
}

TEST_P(ChangingPeersTest, EachSideHearsTheOthersVersionBeforeTheLink) {
  Host& one = Start(1);
  Host& two = Start(2);
  two.List({}, 300);
  one.List({&two}, 5);
  ASSERT_TRUE(Talk(one, two));
  EXPECT_EQ(one.told, (std::vector<std::string>{"version 300", "up 2"}));
  EXPECT_EQ(two.told, (std::vector<std::string>{"version 5", "up 1"}));
}

TEST_P(ChangingPeersTest, AnOlderProgramIsToldNoVersionAndTellsNone) {
  for (const std::uint64_t older : {1U, 2U}) {
    Host& one = Start(1, older == 1 ? kSnapshotLevel : kMembersLevel);
    Host& two = Start(2, older == 2 ? kSnapshotLevel : kMembersLevel);
    one.List({&two});
    two.List({&one});
    ASSERT_TRUE(Talk(one, two));
    EXPECT_EQ(std::ranges::count(one.told, "version 0") + std::ranges::count(two.told, "version 0"),
              0);
    hosts_.clear();
  }
}

TEST_P(ChangingPeersTest, ALinkOutlastsTheListingAndIsNotDialedAgain) {
  Host& member = Start(1);
  Host& removed = Start(2);
  member.List({&removed});
  ASSERT_TRUE(Talk(member, removed));
  member.List({});
  ASSERT_TRUE(Talk(member, removed));
  EXPECT_EQ(member.Count("down", removed), 0);
  hosts_.erase(2);
  ASSERT_TRUE(Run([&] { return member.transport.Guests().empty(); }));
  EXPECT_FALSE(
      runtime_.RunUntil([&] { return member.transport.stats().dials > 1; }, milliseconds{50}));
}

TEST_P(ChangingPeersTest, DialsForAReplacedMemberDoNotDisturbItsSuccessor) {
  Host& member = Start(1);
  Host& successor = Start(4);
  member.List({&successor});
  ASSERT_TRUE(Talk(member, successor));
  member.transport.SetPeerAddress(NodeId(3), successor.address());
  successor.transport.SetPeerAddress(NodeId(3), successor.address());
  ASSERT_TRUE(RunFailedDials(member, 5));
  EXPECT_EQ(member.refusals[NodeId(3)].code(), ErrorCode::kNotFound);
  EXPECT_EQ(member.Count("down", successor) + successor.Count("down", member), 0);
  EXPECT_TRUE(successor.refusals.empty());
  EXPECT_EQ(successor.transport.stats().dials, 0U);
}

TEST_P(ChangingPeersTest, AnOutdatedHelloOfALinkedPeerIsNotReportedAsAnOldDisk) {
  Host& member = Start(1);
  Host& successor = Start(4);
  member.List({&successor});
  ASSERT_TRUE(Talk(member, successor));
  successor.remembered = PersistSeq(11);
  member.transport.SetPeerAddress(NodeId(3), successor.address());
  ASSERT_TRUE(Run([&] { return successor.transport.stats().greetings_failed > 0; }));
  EXPECT_EQ(successor.strangers, 0);
}

TEST_P(ChangingPeersTest, WhoKnowsOnlyAReplacedMemberReachesItsSuccessor) {
  Host& away = Start(1);
  Host& successor = Start(4);
  away.transport.SetPeerAddress(NodeId(3), successor.address());
  ASSERT_TRUE(Talk(away, successor));
  ASSERT_TRUE(RunFailedDials(away, 3));
  EXPECT_EQ(away.Count("down", successor), 0);
}

// [N1] A disk may have been rolled back to before the node joined that remembers more of it.
TEST_P(ChangingPeersTest, OnlyAGuestThatKnowsNewerMembersCastsANodeOut) {
  Host& node = Start(9);
  node.List({}, 4);
  Host& guest = Start(1);
  guest.remembered = PersistSeq(11);
  guest.List({&node}, 4);
  ASSERT_TRUE(RunFailedDials(guest, 3));
  EXPECT_EQ(node.cast_out, Status::Ok());
  guest.List({&node}, 5);
  ASSERT_TRUE(Run([&] { return !node.cast_out.ok(); }));
  EXPECT_EQ(node.cast_out.code(), ErrorCode::kDamaged);
}

TEST_P(ChangingPeersTest, ARemovedNodeCastsNobodyOutAndItsVersionIsNotTold) {
  Host& node = Start(9);
  node.transport.SetPeers({.version = 4, .removed = {NodeId(1)}});
  Host& removed = Start(1);
  removed.remembered = PersistSeq(11);
  removed.List({&node}, 5);
  ASSERT_TRUE(RunFailedDials(removed, 3));
  EXPECT_EQ(node.cast_out, Status::Ok());
  removed.remembered = {};
  ASSERT_TRUE(Talk(node, removed));
  EXPECT_EQ(node.told, std::vector<std::string>{"up 1"});
}

TEST_P(ChangingPeersTest, AStrangerAtAMembersAddressCastsNobodyOut) {
  Host& node = Start(1);
  Host& stranger = Start(7);
  stranger.remembered = PersistSeq(11);
  stranger.transport.SetPeers({.peers = {{node.self, {}}}});
  node.transport.SetPeerAddress(NodeId(2), stranger.address());
  ASSERT_TRUE(RunFailedDials(node, 3));
  EXPECT_EQ(node.cast_out, Status::Ok());
}

// Three nodes find the same other one foreign. The last of them to begin is the only one to end.
TEST_P(ChangingPeersTest, OnlyVotersOfTheNewestMembersMakeANodeForeign) {
  Host& foreign = Start(9);
  foreign.genesis = GenesisDigest(8);
  Host& with_learner = Start(1);
  with_learner.transport.SetPeers({.peers = {{foreign.self, {.address = foreign.address()}}}});
  Host& away = Start(2);
  away.List({&foreign});
  ASSERT_TRUE(Run([&] { return !with_learner.refusals.empty() && !away.refusals.empty(); }));
  Start(3).List({&away}, 1);
  Host& wrong = Start(4);
  wrong.List({&foreign});
  ASSERT_TRUE(Run([&] { return !wrong.cast_out.ok(); }));
  EXPECT_EQ(wrong.cast_out.code(), ErrorCode::kForeign);
  EXPECT_EQ(with_learner.cast_out, Status::Ok());
  EXPECT_EQ(away.cast_out, Status::Ok());
}

TEST_P(ChangingPeersTest, ARefusalThatIsNotRepeatedMakesNoNodeForeign) {
  Host& foreign = Start(9);
  foreign.genesis = GenesisDigest(8);
  Host& node = Start(1);
  node.List({&foreign});
  ASSERT_TRUE(Run([&] { return !node.refusals.empty(); }));
  hosts_.erase(9);
  EXPECT_FALSE(runtime_.RunUntil([&] { return !node.cast_out.ok(); }, milliseconds{2200}));
}

INSTANTIATE_TEST_SUITE_P(Links, ChangingPeersTest, testing::Values("plain", "tls"),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace paxos::net::peers_changing_peers_test
