// For programs that keep requests without a Server.
#include "lockservice/server/requests.h"

#include <gtest/gtest.h>

namespace lockservice::server_requests_test {
namespace {

TEST(LockRequestTableTest, KeepsWhatWasAskedUntilItIsAnswered) {
  RequestTable requests{RequestTableOptions{}};
  const Asker asker{ConnectionId(1), paxos::RequestId(7)};
  const auto read = requests.Add({asker, Query(GetLock{"door"})});
  const auto acquire = requests.Add({asker, CallKey{paxos::SessionId(5), 1}});
  ASSERT_TRUE(read.has_value() && acquire.has_value());
  EXPECT_EQ(requests.FindCall({paxos::SessionId(5), 1}), acquire);
  const std::optional<PendingRequest> taken = requests.Take(*read);
  ASSERT_TRUE(taken.has_value());
  EXPECT_EQ(std::get<Query>(taken->subject), Query(GetLock{"door"}));
  EXPECT_EQ(requests.size(), 1U);
}

}  // namespace
}  // namespace lockservice::server_requests_test
