// [N1] The order in which hellos arrive is not the order in which they were said.
#include "tests/net/peers/scripted_peer.h"

namespace paxos::net::peers_late_hello_test {
namespace {

using LateHelloTest = ScriptedPeerTest;

TEST_F(LateHelloTest, N1_TheLastHelloOfAnEndedProcessLeavesItsSuccessorAlone) {
  Start();
  const auto ended = Greet(5);
  ASSERT_TRUE(Confirm(*Greet(6)));
  EXPECT_FALSE(Confirm(*ended));
  EXPECT_FALSE(Greet(6)->IsRefused());
}

TEST_F(LateHelloTest, N1_ASuccessorThatIsOvertakenGetsItsLinkAtTheNextDial) {
  Start();
  const auto ended = Greet(5);
  const auto successor = Greet(6);
  ASSERT_TRUE(Confirm(*ended));
  EXPECT_FALSE(Confirm(*successor));
  EXPECT_TRUE(Confirm(*Greet(6)));
}

TEST_F(LateHelloTest, N1_AProcessThatLivesBeforeAndAfterAnotherIsRefused) {
  Start();
  ASSERT_TRUE(Confirm(*Greet(5)));
  ASSERT_TRUE(Confirm(*Greet(6)));
  EXPECT_TRUE(Greet(5)->IsRefused());
}

TEST_F(LateHelloTest, AConnectionThatWasGivenUpDoesNotDisplaceTheNextOne) {
  Start();
  const auto earlier = Greet(5);
  const auto later = Greet(5);
  ASSERT_TRUE(Confirm(*later));
  EXPECT_FALSE(Confirm(*earlier));
  EXPECT_EQ(downs_, 0);
}

TEST_F(LateHelloTest, AFirstHelloDisplacesNoLinkEvenIfMembersCannotChange) {
  levels_ = {};
  Start();
  const auto living = Greet(6);
  ASSERT_TRUE(Confirm(*living));
  EXPECT_FALSE(Greet(5)->IsRefused());
  EXPECT_EQ(downs_, 0);
}

TEST_F(LateHelloTest, AnOutdatedHelloThatALinkFollowsIsNotReported) {
  Start();
  EXPECT_TRUE(Greet(5, PersistSeq{9})->IsRefused());
  ASSERT_TRUE(Confirm(*Greet(5)));
  EXPECT_EQ(warnings_, "");
}

TEST_F(LateHelloTest, AnOutdatedHelloBesideALinkBlamesNoDisk) {
  Start();
  const auto living = Greet(6);
  ASSERT_TRUE(Confirm(*living));
  EXPECT_TRUE(Greet(5, PersistSeq{9})->IsRefused());
  EXPECT_NE(warnings_.find("Either it came late"), std::string::npos) << warnings_;
}

}  // namespace
}  // namespace paxos::net::peers_late_hello_test
