#include "paxos/catch_up/catch_up.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/paxos/values.h"

namespace paxos::catch_up_test {
namespace {

using namespace values;

constexpr Duration kInterval = 100ms;

class CatchUpTest : public testing::Test {
 protected:
  std::optional<FetchChosen> Next(Slot prefix) {
    return catch_up_.NextFetch(now_, prefix, kInterval);
  }

  // n3 of three nodes asks.
  NodeId Whom() const { return catch_up_.Whom({n1, n2, n3}, n3); }

  CatchUp catch_up_;
  Instant now_ = At(1h);
};

TEST_F(CatchUpTest, AsksForNothingWhileNothingIsMissing) {
  EXPECT_EQ(Next(S(5)), std::nullopt);
  catch_up_.Want(S(5), n1);
  EXPECT_EQ(Next(S(5)), std::nullopt);
  EXPECT_EQ(catch_up_.next_retry(S(5), kInterval), kNever);
}

TEST_F(CatchUpTest, AsksForAllThatIsMissingOnce) {
  catch_up_.Want(S(9), n1);
  EXPECT_EQ(Next(S(5)), (FetchChosen{S(6), S(9)}));
  EXPECT_EQ(Next(S(5)), std::nullopt);
}

TEST_F(CatchUpTest, AsksAgainWhenNoAnswerCame) {
  catch_up_.Want(S(9), n1);
  Next(S(5));
  now_ += kInterval - 1ns;
  EXPECT_EQ(Next(S(5)), std::nullopt);
  EXPECT_EQ(catch_up_.next_retry(S(5), kInterval), now_ + 1ns);
  now_ += 1ns;
  EXPECT_EQ(Next(S(5)), (FetchChosen{S(6), S(9)}));
}

TEST_F(CatchUpTest, WaitsTwiceAsLongEachTimeUpToABound) {
  catch_up_.Want(S(9), n1);
  std::vector<Duration> waits;
  for (int i = 0; i < 7; ++i) {
    Next(S(5));
    waits.push_back(catch_up_.next_retry(S(5), kInterval) - now_);
    now_ += waits.back();
  }
  EXPECT_EQ(waits, (std::vector<Duration>{100ms, 200ms, 400ms, 400ms, 400ms, 400ms, 400ms}));
}

TEST_F(CatchUpTest, ProgressMakesItPromptAgain) {
  catch_up_.Want(S(9), n1);
  for (int i = 0; i < 3; ++i, now_ += 1s) Next(S(5));
  Next(S(7));
  EXPECT_EQ(catch_up_.next_retry(S(7), kInterval), now_ + kInterval);
}

TEST_F(CatchUpTest, ANewSourceIsAskedWithoutWaitingForTheLastOne) {
  catch_up_.Want(S(9), n1);
  for (int i = 0; i < 3; ++i, now_ += 1s) Next(S(5));
  const Instant asked = now_ - 1s;
  catch_up_.Want(S(9), n2);
  EXPECT_EQ(catch_up_.next_retry(S(5), kInterval), asked + kInterval);
}

TEST_F(CatchUpTest, AsksForTheNextChunkAtOnce) {
  catch_up_.Want(S(9), n1);
  Next(S(5));
  EXPECT_EQ(Next(S(7)), (FetchChosen{S(8), S(9)}));
}

TEST_F(CatchUpTest, AnOlderMarkTakesNothingBack) {
  catch_up_.Want(S(9), n1);
  catch_up_.Want(S(7), n1);
  EXPECT_EQ(Next(S(5)), (FetchChosen{S(6), S(9)}));
}

TEST_F(CatchUpTest, AsksWhoeverWasHeardLast) {
  catch_up_.Want(S(9), n1);
  catch_up_.Want(S(7), n2);
  Next(S(5));
  EXPECT_EQ(Whom(), n2);
}

TEST_F(CatchUpTest, AsksTheOthersAfterTwoTriesInVainWhateverTheSourceSays) {
  std::vector<NodeId> asked;
  for (int i = 0; i < 6; ++i, now_ += 2s) {
    catch_up_.Want(S(9), n2);
    Next(S(5));
    asked.push_back(Whom());
  }
  EXPECT_EQ(asked, (std::vector<NodeId>{n2, n2, n1, n2, n2, n1}));
}

TEST_F(CatchUpTest, ProgressLeadsBackToTheSource) {
  catch_up_.Want(S(9), n2);
  for (int i = 0; i < 3; ++i, now_ += 2s) Next(S(5));
  EXPECT_EQ(Whom(), n1);
  Next(S(7));
  EXPECT_EQ(Whom(), n2);
}

TEST_F(CatchUpTest, StaysWithThePeerThatDeliversWhateverTheSourceSays) {
  catch_up_.Want(S(9), n2);
  for (int i = 0; i < 3; ++i, now_ += 2s) Next(S(5));
  catch_up_.StayWith(n1);
  catch_up_.Want(S(12), n2);
  Next(S(6));
  EXPECT_EQ(Whom(), n1);
}

TEST_F(CatchUpTest, AsksTheSourceForWhatWasChosenMeanwhile) {
  catch_up_.Want(S(9), n2);
  Next(S(5));
  catch_up_.StayWith(n1);
  catch_up_.Want(S(12), n2);
  Next(S(9));
  EXPECT_EQ(Whom(), n2);
}

TEST_F(CatchUpTest, AsksTheNextPeerAtOnceAfterARefusalButOnlyForOneRound) {
  catch_up_.Want(S(9), n2);
  std::vector<NodeId> asked;
  while (asked.size() < 9 && Next(S(5))) catch_up_.OnRefused(asked.emplace_back(Whom()));
  EXPECT_EQ(asked, (std::vector<NodeId>{n2, n1, n2}));
}

TEST_F(CatchUpTest, AsksThePeerThatNamedTheTargetOnceALaterSourceHasRefused) {
  const std::vector<NodeId> nodes{n1, n2, n3, NodeId{4}};
  catch_up_.Want(S(7), NodeId{4});
  catch_up_.Want(S(6), n2);
  Next(S(5));
  EXPECT_EQ(catch_up_.Whom(nodes, n3), n2);
  Next(S(6));
  catch_up_.OnRefused(n2);
  Next(S(6));
  EXPECT_EQ(catch_up_.Whom(nodes, n3), NodeId{4});
}

TEST_F(CatchUpTest, ANewSourceThatHasRefusedDoesNotBeginTheRoundAgain) {
  const std::vector<NodeId> nodes{n1, n2, n3, NodeId{4}};
  catch_up_.Want(S(9), n1);
  for (const NodeId peer : {n1, n2}) {
    Next(S(5));
    catch_up_.OnRefused(peer);
  }
  catch_up_.Want(S(9), n2);
  Next(S(5));
  EXPECT_EQ(catch_up_.Whom(nodes, n3), NodeId{4});
}

TEST_F(CatchUpTest, WaitsForSilentPeersOnceAlthoughTwoOthersHaveEverySecondSlot) {
  const std::vector<NodeId> nodes{n1, n2, n3, NodeId{4}, NodeId{5}};
  catch_up_.Want(S(20), NodeId{5});
  int time_outs = 0;
  Slot prefix;
  while (Next(prefix) && time_outs < 9) {
    const NodeId asked = catch_up_.Whom(nodes, n3);
    if (asked.value() == 4 + prefix.value() % 2) {
      ++prefix;
      catch_up_.StayWith(asked);
    } else if (asked > n3) {
      catch_up_.OnRefused(asked);
    } else {
      ++time_outs;
      now_ = catch_up_.next_retry(prefix, kInterval);
    }
  }
  EXPECT_EQ(prefix, S(20));
  EXPECT_EQ(time_outs, 2);
}

TEST_F(CatchUpTest, WaitsForThePeerThatWritesASnapshotOnceTheSourceHasRefused) {
  catch_up_.Want(S(9), n2);
  Next(S(5));
  catch_up_.OnRefused(n2);
  for (int i = 0; i < 4; ++i, now_ += 2s) {
    Next(S(5));
    EXPECT_EQ(Whom(), n1);
    catch_up_.WaitFor(n1);
  }
}

}  // namespace
}  // namespace paxos::catch_up_test
