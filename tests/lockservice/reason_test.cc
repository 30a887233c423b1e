#include "lockservice/reason.h"

#include <gtest/gtest.h>

#include "net/peers/hello.h"

namespace lockservice::detail::reason_test {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Status;

TEST(ReasonTest, KnowsTheWordsOfReleasedServers) {
  EXPECT_EQ(ReadRefusal("not all servers are upgraded yet: this works once all of them have run "
                        "this version together")
                .reason(),
            ErrorReason::kOldServers);
  EXPECT_EQ(ReadRefusal("the log is full (1 MiB)").reason(), ErrorReason::kLogFull);
  EXPECT_EQ(ReadRefusal("not permitted: the token is unknown"),
            Status(ErrorCode::kNotPermitted, "the token is unknown"));
  EXPECT_EQ(ReadRefusal("not permitted: the session cannot be used: why").reason(),
            ErrorReason::kSessionForbidden);
  EXPECT_EQ(ReadRefusal("the lock name is empty").code(), ErrorCode::kInvalidArgument);
}

TEST(ReasonTest, AQuotedMessageDoesNotCount) {
  EXPECT_EQ(ReadRefusal("bad name (a:1: not permitted: why)").code(), ErrorCode::kInvalidArgument);
}

TEST(ReasonTest, TellsAnEmptyDiskFromOneThatWasRolledBack) {
  const auto is_empty_with = [](std::uint64_t durable) {
    const paxos::NodeId node(2);
    paxos::net::HelloExpectations expected;
    expected.members.emplace()[node].durable = paxos::PersistSeq(100);
    paxos::net::Hello hello;
    hello.role = paxos::net::Role::kPeer;
    hello.node = node;
    hello.durable = paxos::PersistSeq(durable);
    return IsAboutEmptyDisk(CheckHello(hello, expected));
  };
  EXPECT_TRUE(is_empty_with(0));
  EXPECT_FALSE(is_empty_with(10));
}

}  // namespace lockservice::detail::reason_test
