#include "net/peers/spare_peers.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace paxos::net::peers_spare_peers_test {
namespace {

using namespace std::chrono_literals;
using Nodes = std::vector<std::uint64_t>;

class SparePeersTest : public testing::Test {
 protected:
  SparePeersTest() { SetVoters({2, 3}); }

  void SetVoters(const Nodes& nodes) {
    std::set<NodeId> voters;
    for (const std::uint64_t node : nodes) voters.emplace(node);
    spares_.SetVoters(voters);
  }
  // For each of so many slots, these vote in this order.
  void Vote(const Nodes& order, std::size_t slots = SparePeers::kTrialSlots) {
    for (std::size_t i = 0; i < slots; ++i) {
      ++slot_;
      for (const std::uint64_t node : order) spares_.OnVote(now_, NodeId{node}, slot_);
    }
  }
  // Those for which the second of two Accepts waits.
  Nodes Spare() {
    Nodes spare;
    for (std::uint64_t node = 2; node <= 9; ++node) {
      static_cast<void>(spares_.OnAccept(now_, NodeId{node}));
      if (spares_.OnAccept(now_, NodeId{node})) spare.push_back(node);
    }
    return spare;
  }

  SparePeers spares_{4ms};
  Instant now_{1h};
  Slot slot_{};
};

TEST_F(SparePeersTest, AfterATrialThePeerThatWasFirstLessOftenIsSpare) {
  Vote({3, 2}, 17);
  Vote({2, 3}, 14);
  EXPECT_EQ(Spare(), Nodes{});
  Vote({2, 3}, 1);
  EXPECT_EQ(Spare(), Nodes{2});
}

TEST_F(SparePeersTest, ThoseThatAreNotSpareMakeAQuorumWithTheLeader) {
  const std::vector<std::pair<Nodes, Nodes>> cases{
      {{2}, {}}, {{4, 3, 2}, {2}}, {{5, 2, 4, 3}, {3, 4}}, {{2, 3, 4, 5, 6, 7}, {5, 6, 7}}};
  for (const auto& [order, spare] : cases) {
    SetVoters(order);
    Vote(order);
    EXPECT_EQ(Spare(), spare);
  }
}

TEST_F(SparePeersTest, APeerThatIsSilentOrBehindIsSpare) {
  for (std::uint64_t slot = 100; slot < 100 + SparePeers::kTrialSlots; ++slot) {
    spares_.OnVote(now_, NodeId{3}, Slot{slot});
    for (const std::uint64_t old : {2 * slot - 199, 2 * slot - 198})
      spares_.OnVote(now_, NodeId{2}, Slot{old});
  }
  EXPECT_EQ(Spare(), Nodes{2});
  spares_.Reconsider();
  for (std::uint64_t old = 65; old < 100; ++old) spares_.OnVote(now_, NodeId{2}, Slot{old});
  EXPECT_EQ(Spare(), Nodes{}) << "votes for old slots win no trial";
  slot_ = Slot{200};
  Vote({2});
  EXPECT_EQ(Spare(), Nodes{3});
}

TEST_F(SparePeersTest, RepeatedVotesAndThoseOfLearnersDoNotCount) {
  Vote({9, 2, 2, 3}, SparePeers::kTrialSlots - 1);
  EXPECT_EQ(Spare(), Nodes{});
  Vote({9, 2, 3}, 1);
  EXPECT_EQ(Spare(), Nodes{3});
}

TEST_F(SparePeersTest, AnAcceptAfterAPauseDoesNotWait) {
  Vote({2, 3});
  EXPECT_FALSE(spares_.OnAccept(now_, NodeId{3}));
  EXPECT_TRUE(spares_.OnAccept(now_ + 3ms, NodeId{3}));
  EXPECT_TRUE(spares_.OnAccept(now_ + 6ms, NodeId{3}));
  EXPECT_FALSE(spares_.OnAccept(now_ + 10ms, NodeId{3}));
}

TEST_F(SparePeersTest, EachSecondHasATrialOfItsOwn) {
  Vote({2, 3});
  Vote({3, 2}, 100);
  now_ += 999ms;
  EXPECT_EQ(Spare(), Nodes{3});
  now_ += 1ms;
  EXPECT_EQ(Spare(), Nodes{});
  Vote({3, 2});
  EXPECT_EQ(Spare(), Nodes{2});
}

TEST_F(SparePeersTest, ALeaderWhoseOwnDiskIsSlowNeedsOneMorePeer) {
  PersistSeq durable{};
  const auto spare_with = [&](const Nodes& voters, std::size_t slots_per_sync) {
    SetVoters(voters);
    for (std::size_t i = 0; i < SparePeers::kTrialSlots; ++i) {
      if (i % slots_per_sync == 0) ++durable;
      const Accept accept{{}, slot_.next(), slot_, SharedEntry(Entry{})};
      for (std::size_t peer = 0; peer < voters.size(); ++peer) spares_.OnProposal(accept, durable);
      Vote(voters, 1);
    }
    return Spare();
  };
  EXPECT_EQ(spare_with({2, 3}, 2), Nodes{});
  EXPECT_EQ(spare_with({2, 3}, 1), Nodes{3});
  EXPECT_EQ(spare_with({2, 3, 4, 5}, 8), Nodes{5});
}

TEST_F(SparePeersTest, TheDelayFollowsTheReactorsWaitWithinBounds) {
  for (const auto& [wait, delay] :
       {std::pair<Duration, Duration>{1ms, 64ms}, {1min, 500ms}, {200us, 4ms}}) {
    spares_.Stretch(wait);
    EXPECT_EQ(spares_.delay(), delay);
  }
  SparePeers none(0ms);
  none.Stretch(1ms);
  EXPECT_EQ(none.delay(), 0ms);
}

TEST_F(SparePeersTest, OnABusyHostTrialsAreShortAndRare) {
  spares_.Stretch(2ms);
  for (int slot = 0; slot < 3; ++slot, now_ += 20ms) {
    EXPECT_EQ(Spare(), Nodes{});
    Vote({2, 3}, 1);
  }
  EXPECT_TRUE(spares_.OnAccept(now_, NodeId{3}));
  now_ += 5s;
  EXPECT_EQ(Spare(), Nodes{3});
  now_ += 2s;
  EXPECT_EQ(Spare(), Nodes{});
}

TEST_F(SparePeersTest, OnABusyHostASpareThatVotesFirstTwiceInARowBeginsATrial) {
  spares_.Stretch(2ms);
  Vote({2, 3});
  for (const Nodes& order : {Nodes{3, 2}, Nodes{2, 3}, Nodes{3}}) Vote(order, 1);
  EXPECT_EQ(Spare(), Nodes{3});
  Vote({3}, 1);
  EXPECT_EQ(Spare(), Nodes{});
}

TEST_F(SparePeersTest, TheNextTrialComesWithinASecondOfTheEndOfALoad) {
  spares_.Stretch(1s);
  Vote({2, 3});
  spares_.Stretch({});
  EXPECT_EQ(Spare(), Nodes{3});
  now_ += 1s;
  EXPECT_EQ(Spare(), Nodes{});
}

TEST_F(SparePeersTest, NewVotersBeginATrial) {
  Vote({2, 3});
  SetVoters({3, 4});
  EXPECT_EQ(Spare(), Nodes{});
}

}  // namespace
}  // namespace paxos::net::peers_spare_peers_test
