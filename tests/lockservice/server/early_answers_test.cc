// What a server gives its owner to send while it still applies a slot.
#include <span>
#include <vector>

#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_early_answers_test {
namespace {

using Connections = std::vector<ConnectionId>;

class EarlyAnswersTest : public ServerFixture {
 protected:
  void SetUp() override { Begin(/*reports_while_applying=*/true); }

  void Begin(bool reports_while_applying) {
    ServerOptions options = Options();
    options.replica.reports_while_applying = reports_while_applying;
    StartServer(options);
    Lead();
    session_ = OpenSession(kAnn);
  }

  // One call from each, all in one slot.
  void Call(const Connections& callers) {
    const paxos::CommandIndex before = server->applied();
    for (const ConnectionId from : callers) Send(from, CallRequest{session_, ++seq_, 1, Touch{}});
    do {
      for (; !posted.empty(); posted.pop_front()) posted.front()();
      server->Drain(now, [&](std::span<OutgoingResponse> early) {
        Connections& part = early_.emplace_back();
        for (const OutgoingResponse& response : early) part.push_back(response.to);
        applied_meanwhile_.push_back(server->applied() - before);
      });
      for (const OutgoingResponse& response : server->TakeOutgoing()) late_.push_back(response.to);
    } while (!posted.empty());
  }

  paxos::SessionId session_;
  std::uint64_t seq_ = 0;
  std::vector<Connections> early_;
  std::vector<std::uint64_t> applied_meanwhile_;
  Connections late_;
};

TEST_F(EarlyAnswersTest, ARunOfAnswersLeavesWhenTheNextIsForAnotherConnection) {
  Call({kAnn, kAnn, kAnn, kAnn, kBob, kBob, kBob, kAnn, kAnn});
  EXPECT_EQ(early_, (std::vector<Connections>{{kAnn, kAnn, kAnn, kAnn}, {kBob, kBob, kBob}}));
  EXPECT_EQ(applied_meanwhile_, (std::vector<std::uint64_t>{5, 8}));
  EXPECT_EQ(late_, (Connections{kAnn, kAnn}));
}

TEST_F(EarlyAnswersTest, ScatteredAnswersWaitForTheEndOfTheTurn) {
  const Connections callers{kAnn, kBob, kAnn, kAnn, kBob, kBob, kAnn};
  Call(callers);
  EXPECT_TRUE(early_.empty());
  EXPECT_EQ(late_, callers);
}

TEST_F(EarlyAnswersTest, ARunTakesAlongTheAnswersBeforeIt) {
  Call({kBob, kAnn, kAnn, kAnn, kBob});
  EXPECT_EQ(early_, (std::vector<Connections>{{kBob, kAnn, kAnn, kAnn}}));
  EXPECT_EQ(late_, (Connections{kBob}));
}

TEST_F(EarlyAnswersTest, NothingIsSentEarlyOutsideOfThatDrain) {
  Call({kAnn});
  for (const ConnectionId from : {kAnn, kAnn, kAnn, kBob})
    Send(from, CallRequest{session_, ++seq_, 1, Touch{}});
  responses.clear();
  Settle();
  EXPECT_TRUE(early_.empty());
  EXPECT_EQ(responses.size(), 4U);
}

TEST_F(EarlyAnswersTest, AnswersThatComeAfterTheSlotIsAppliedWaitForTheEndOfTheTurn) {
  Ask(kAnn, AcquireCall(session_, ++seq_));
  Send(kBob, AcquireCall(OpenSession(kBob), 1));  // it waits, and so do the answers behind it
  Call({kAnn, kAnn, kAnn, kBob});
  EXPECT_TRUE(early_.empty());
  EXPECT_EQ(late_, (Connections{kBob, kAnn, kAnn, kAnn, kBob}));
}

TEST_F(EarlyAnswersTest, WhatAConnectionMayReadInATurnDoesNotBeginAnew) {
  for (const char* name : {"1", "2", "3", "4", "5", "6", "7", "8"})
    Ask(kAnn, CallRequest{session_, ++seq_, 1,
                          Acquire{name, kOwner, Queueing::kTry, std::string(kNoteBytesMax, 'n')}});
  for (const ConnectionId from : {kAnn, kAnn, kAnn, kBob})
    Send(from, CallRequest{session_, ++seq_, 1, Touch{}});
  server->Drain(now);
  for (; !posted.empty(); posted.pop_front()) posted.front()();
  const StaleReadRequest list{ListLocks{"", "", 0}};
  for (int i = 0; i < 5; ++i) Send(kBob, list);
  int sendings = 0;
  server->Drain(now, [&](std::span<OutgoingResponse> /*early*/) { ++sendings; });
  EXPECT_GT(sendings, 0);
  EXPECT_EQ(ResponseTo<RetryReason>(Ask(kBob, list)), RetryReason::kOverloaded);
}

class WithoutEarlyAnswersTest : public EarlyAnswersTest {
 protected:
  void SetUp() override { Begin(/*reports_while_applying=*/false); }
};

TEST_F(WithoutEarlyAnswersTest, AllAnswersWaitForTheEndOfTheTurn) {
  const Connections callers{kAnn, kAnn, kAnn, kBob, kBob, kBob, kAnn};
  Call(callers);
  EXPECT_TRUE(early_.empty());
  EXPECT_EQ(late_, callers);
}

}  // namespace
}  // namespace lockservice::server_early_answers_test
