#include "lockservice/reason.h"

#include <gtest/gtest.h>

namespace lockservice::detail::reason_test {

TEST(ReasonTest, KnowsTheWordsOfReleasedServers) {
  EXPECT_EQ(ReasonIn("not all servers are upgraded yet: this works once all of them have run this "
                     "version together"),
            Reason::kOldServers);
  EXPECT_EQ(ReasonIn("an earlier change is under way: n1 is leaving"), Reason::kEarlierChange);
  EXPECT_EQ(ReasonIn("not permitted: the token is unknown"), Reason::kNoPermission);
  EXPECT_EQ(ReasonIn("not permitted: the session cannot be used: why"), Reason::kUnusableSession);
  EXPECT_EQ(ReasonIn("n1 is the last voter"), Reason::kOther);
}

TEST(ReasonTest, AQuotedMessageDoesNotCount) {
  EXPECT_EQ(ReasonIn("no leader answers (a:1: not permitted: why)"), Reason::kNoLeader);
}

}  // namespace lockservice::detail::reason_test
