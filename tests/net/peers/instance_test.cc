// N3: what hellos and refusals say about installations, and what follows from that.
#include <gtest/gtest.h>

#include "net/tcp_transport.h"

namespace paxos::net::peers_instance_test {

using paxos::detail::Instance;

constexpr Instance kLive{InstanceId{11}, 1, Slot{5}};
constexpr Instance kMadeAgain{InstanceId{22}, 1, Slot{2}};
constexpr Instance kElsewhere{InstanceId{33}, 2, Slot{2}};
constexpr Instance kLagging{{}, 2, Slot{4}};
constexpr Instance kPastTheId{{}, 2, Slot{5}};

Hello HelloWith(const Instance& instance) {
  return {.role = Role::kPeer,
          .node = NodeId{2},
          .levels = {.core = kInstanceLevel},
          .version = 3,
          .instance = instance};
}

bool IsCondemned(const Hello& ours, const Instance& by) {
  const HelloRefused refused{ErrorCode::kDamaged, "rolled back", HelloWith(by), PersistSeq{9}};
  return detail::JudgeRefusalOf(ours, refused).code() == ErrorCode::kDamaged;
}

TEST(InstanceHelloTest, U1_OnlyAReaderOfTheLevelGetsTheInstance) {
  const Hello said = HelloWith(kLive);
  for (const std::uint32_t level : {3U, 6U, 7U, 8U}) {
    const std::string bytes = PayloadOf(said, {.core = level});
    const Hello read = *ReadHello({FrameType::kHello, ToGroup(said.levels), bytes});
    EXPECT_EQ(read.version, said.version);
    EXPECT_EQ(read.instance, level < 7 ? std::nullopt : said.instance);
  }
}

TEST(InstanceHelloTest, N3_OnlyAnotherInstallationGetsNoLinkWhicheverSideJudges) {
  for (const Instance& other : {kLive, kMadeAgain, kLagging, kElsewhere, kPastTheId}) {
    const bool links = other != kElsewhere && other != kPastTheId;
    EXPECT_EQ(detail::CheckInstance(HelloWith(other), kLive).ok(), links);
    EXPECT_EQ(detail::CheckInstance(HelloWith(kLive), other).ok(), links);
  }
}

TEST(InstanceHelloTest, N3_ANodeWithAnIdIsCondemnedOnlyByAnIdFromItsOwnAddresses) {
  EXPECT_TRUE(IsCondemned(HelloWith(kLive), kLive));
  EXPECT_TRUE(IsCondemned(HelloWith(kMadeAgain), kLive));
  EXPECT_FALSE(IsCondemned(HelloWith(kLive), kElsewhere));
  EXPECT_FALSE(IsCondemned(HelloWith(kLive), {.addresses = kLive.addresses}));
}

TEST(InstanceHelloTest, N1_ANodeWithoutAnIdIsCondemnedUnlessItIsBeingFoundedElsewhere) {
  Hello ours = HelloWith(kLagging);
  EXPECT_TRUE(IsCondemned(ours, kLive));
  ours.is_founding = true;
  EXPECT_FALSE(IsCondemned(ours, kLive));
  EXPECT_TRUE(IsCondemned(ours, kElsewhere));
}

TEST(InstanceHelloTest, N3_OtherFoundersUnderTheSameNameCannotEndANodeWithAnId) {
  Hello theirs = HelloWith({});
  theirs.genesis = GenesisDigest{1};
  HelloExpectations ours{.genesis = GenesisDigest{2}, .members = std::map<NodeId, KnownNode>{}};
  EXPECT_EQ(CheckHello(theirs, ours).code(), ErrorCode::kForeign);
  ours.instance = kLive;
  EXPECT_EQ(CheckHello(theirs, ours).code(), ErrorCode::kNotPermitted);
}

// Node 1 is listed and node 2 is a guest. The test stands for their links.
class InstallationTest : public testing::Test, private PeerEvents {
 protected:
  InstallationTest() { table_.peers[NodeId{1}].listed.emplace(); }
  bool Admits(std::uint64_t from, const Instance& greeted, const Message& message) {
    table_.peers[NodeId{from}].greeted = HelloWith(greeted);
    return installation_.Admits({.from = NodeId{from}, .message = message});
  }

  Instance own_{};
  detail::PeerTable table_{.events = this};
  detail::Installation installation_{ClusterId{}, table_};

 private:
  [[nodiscard]] Instance OwnInstance() const override { return own_; }
  void OnEnvelope(const Envelope& /*envelope*/) override {}
  void OnLinkUp(NodeId /*peer*/) override {}
  void OnLinkDown(NodeId /*peer*/) override {}
  [[nodiscard]] GenesisDigest Genesis() const override { return {}; }
  [[nodiscard]] PersistSeq Durable() const override { return {}; }
  [[nodiscard]] PersistSeq Remembered(NodeId /*peer*/) const override { return {}; }
  void OnHelloRefused(NodeId /*peer*/, const Status& /*why*/) override {}
  void OnCastOut(const Status& /*why*/) override {}
};

TEST_F(InstallationTest, N3_AJoinerRemembersNoDiskUntilItsLeaderShowsWhoIsAStranger) {
  EXPECT_TRUE(Admits(1, kElsewhere, MemberList{}));
  EXPECT_FALSE(installation_.MayWitness(NodeId{1}));
  EXPECT_TRUE(Admits(2, kLive, Heartbeat{}));
  EXPECT_TRUE(installation_.MayWitness(NodeId{2}));
  EXPECT_FALSE(installation_.NoteIfStranger(HelloWith(kElsewhere)).ok());
}

TEST_F(InstallationTest, N3_APeerWithoutAnIdDismissesNobodyAndSuchAGuestOnlyCatchesUp) {
  own_ = kLive;
  installation_.OnOwnId();
  EXPECT_FALSE(Admits(1, kLagging, Dismissed{}));
  EXPECT_TRUE(Admits(1, kLagging, Prepare{}));
  EXPECT_FALSE(Admits(2, kLagging, Prepare{}));
  EXPECT_TRUE(Admits(2, kLagging, FetchChosen{}));
  EXPECT_TRUE(Admits(2, kLive, Dismissed{}));
}

}  // namespace paxos::net::peers_instance_test
