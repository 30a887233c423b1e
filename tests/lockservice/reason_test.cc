#include "lockservice/reason.h"

#include <gtest/gtest.h>

#include "lockservice/protocol.h"
#include "net/wire/hello.h"

namespace lockservice::detail::reason_test {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Status;

TEST(ReasonTest, ARefusalIsReadByItsReason) {
  EXPECT_EQ(ReadRefusal(NotUpgraded()).reason(), ErrorReason::kOldServers);
  EXPECT_EQ(ReadRefusal({"full", ErrorReason::kLogFull}).reason(), ErrorReason::kLogFull);
  EXPECT_EQ(ReadRefusal(ForbidCall("the token is unknown")),
            Status(ErrorCode::kNotPermitted, "the token is unknown"));
  EXPECT_EQ(ReadRefusal(ForbidSession("why")).reason(), ErrorReason::kSessionForbidden);
  EXPECT_EQ(ReadRefusal({"the lock name is empty"}).code(), ErrorCode::kInvalidArgument);
}

TEST(ReasonTest, ItsWordsDoNotCount) {
  EXPECT_EQ(ReadRefusal({"not permitted: why"}).code(), ErrorCode::kInvalidArgument);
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
    const Status why = CheckHello(hello, expected);
    const paxos::net::HelloRefused refused{why.code(), why.message(), {}, paxos::PersistSeq(100)};
    return JudgeRefusal(refused, hello.durable).reason() == ErrorReason::kEmptyDisk;
  };
  EXPECT_TRUE(is_empty_with(0));
  EXPECT_FALSE(is_empty_with(10));
}

}  // namespace lockservice::detail::reason_test
