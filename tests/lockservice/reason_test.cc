#include "lockservice/reason.h"

#include <gtest/gtest.h>

#include "lockservice/protocol.h"
#include "net/peers/hello.h"
#include "net/service/protocol.h"

namespace lockservice::detail::reason_test {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Status;

TEST(ReasonTest, KnowsTheWordsOfReleasedServers) {
  EXPECT_EQ(ReadRefusal({"not all servers are upgraded yet: this works once all of them have run "
                         "this version together"})
                .reason(),
            ErrorReason::kOldServers);
  EXPECT_EQ(ReadRefusal({"the log is full (1 MiB)"}).reason(), ErrorReason::kLogFull);
  EXPECT_EQ(ReadRefusal({"not permitted: the token is unknown"}),
            Status(ErrorCode::kNotPermitted, "the token is unknown"));
  EXPECT_EQ(ReadRefusal({"not permitted: the session cannot be used: why"}).reason(),
            ErrorReason::kSessionForbidden);
  EXPECT_EQ(ReadRefusal({"the lock name is empty"}).code(), ErrorCode::kInvalidArgument);
}

TEST(ReasonTest, OurWordsAreThoseThatReleasedClientsLookFor) {
  for (const Refused& ours :
       {NotUpgraded(), ForbidCall("why"), ForbidSession("why"),
        Refused{std::string(kLogIsFull), ErrorReason::kLogFull},
        Refused{paxos::service::kUnknownQuestion, ErrorReason::kOldServers},
        Refused{paxos::service::kCallTookEffect, ErrorReason::kReplyTooLarge}})
    EXPECT_EQ(ReasonOf(Refused{ours.why}), ours.reason) << ours.why;
}

TEST(ReasonTest, AQuotedMessageDoesNotCount) {
  EXPECT_EQ(ReadRefusal({"bad name (a:1: not permitted: why)"}).code(),
            ErrorCode::kInvalidArgument);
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
