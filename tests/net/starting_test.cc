#include "net/streams/starting.h"

#include <gtest/gtest.h>

namespace paxos::net::detail::starting_test {

TEST(StartingGroupsTest, N2_HoldsConnectionsOnlyWhileTheirGroupStartsAndThereIsRoom) {
  StartingGroups groups(1);
  const auto connection = std::make_shared<int>();
  EXPECT_FALSE(groups.Hold(ClusterId{1}, connection));
  groups.Add(ClusterId{1});
  groups.Add(ClusterId{2});
  EXPECT_TRUE(groups.Hold(ClusterId{1}, connection));
  EXPECT_FALSE(groups.Hold(ClusterId{2}, connection));
  groups.Remove(ClusterId{1});
  EXPECT_EQ(connection.use_count(), 1);
  EXPECT_TRUE(groups.Hold(ClusterId{2}, connection));
}

}  // namespace paxos::net::detail::starting_test
