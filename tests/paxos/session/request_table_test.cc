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

}  // namespace
}  // namespace paxos::session_request_table_test
