#include "paxos/session/request_table.h"

#include <gtest/gtest.h>

namespace paxos::session_request_table_test {
namespace {

PendingRequest CallOf(std::uint64_t connection, std::uint64_t seq) {
  return PendingRequest{{ConnectionId{connection}, RequestId{seq}},
                        CallKey{SessionId{connection}, seq}};
}

class RequestTableTest : public testing::Test {
 protected:
  // Of one connection four requests may pend, and three wait.
  RequestTable table_{{.requests_max = 1000, .requests_per_connection_max = 4}};
};

TEST_F(RequestTableTest, AConnectionsWaitsLeaveItRoom) {
  for (std::uint64_t seq = 1; seq <= 3; ++seq)
    EXPECT_TRUE(table_.Park(*table_.Add(CallOf(1, seq))));
  EXPECT_FALSE(table_.Park(*table_.Add(CallOf(1, 4))));
}

TEST_F(RequestTableTest, NorDoWaitsThatComeFromAnotherConnectionTakeIt) {
  const PendingId moving = *table_.Add(CallOf(1, 1));
  EXPECT_TRUE(table_.Park(moving));
  for (std::uint64_t seq = 1; seq <= 3; ++seq)
    EXPECT_TRUE(table_.Park(*table_.Add(CallOf(2, seq))));
  EXPECT_FALSE(table_.Reattach(moving, {ConnectionId{2}, RequestId{9}}));
}

TEST_F(RequestTableTest, WhatWaitedUnderADeposedLeaderTakesNoRoom) {
  RequestTable table{{.requests_max = 4, .requests_per_connection_max = 4}};
  for (int term = 1; term <= 3; ++term) {
    for (std::uint64_t seq = 1; seq <= 3; ++seq)
      EXPECT_TRUE(table.Park(*table.Add(CallOf(1, seq)))) << "term " << term;
    EXPECT_EQ(table.TakeAll().size(), 3U);
  }
}

TEST_F(RequestTableTest, GivesAllInTheOrderOfTheirComingThoughPlacesAreUsedAgain) {
  const PendingId first = *table_.Add(CallOf(1, 1));
  ASSERT_TRUE(table_.Add(CallOf(2, 2)));
  ASSERT_TRUE(table_.Take(first));
  ASSERT_TRUE(table_.Add(CallOf(1, 3)));
  std::vector<std::uint64_t> seqs;
  for (const PendingRequest& request : table_.TakeAll()) seqs.push_back(request.call()->seq);
  EXPECT_EQ(seqs, (std::vector<std::uint64_t>{2, 3}));
  EXPECT_EQ(table_.Find(first), nullptr);
}

TEST_F(RequestTableTest, AClosedConnectionLeavesOnlyItsCallsThatAreOnTheirWay) {
  RequestTable table{{}};
  for (std::uint64_t seq = 1; seq <= 6000; ++seq) {
    const PendingId id = *table.Add(CallOf(1 + seq % 2, seq));
    if (seq > 2) table.Park(id);
  }
  table.Drop(ConnectionId{1});
  EXPECT_EQ(table.size(), 3001U);
  table.Drop(ConnectionId{2});
  EXPECT_TRUE(table.TakeCall({SessionId{2}, 1})->IsOrphan());
  EXPECT_TRUE(table.TakeCall({SessionId{1}, 2})->IsOrphan());
  EXPECT_EQ(table.size(), 0U);
  const PendingId again = *table.Add(CallOf(1, 2));
  EXPECT_EQ(table.FindCall({SessionId{1}, 2}), again);
}

}  // namespace
}  // namespace paxos::session_request_table_test
