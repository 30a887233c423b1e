#include "tests/paxos/session/client_fixture.h"

namespace paxos::client_batch_test {
namespace {

class ClientBatchTest : public SessionClientFixture {
 protected:
  std::vector<SessionRequest> Batch() {
    std::vector<SessionRequest> batch;
    client.AdvanceAndSend(now, [&](RequestId id, const SessionRequestBody& body) {
      batch.push_back({id, body});
    });
    EXPECT_FALSE(client.has_requests());
    return batch;
  }
};

// [X1]
TEST_F(ClientBatchTest, TheUnansweredPartOfABatchIsRepeatedAfterTheTies) {
  OpenSessionFor(kTtl);
  for (const char* call : {"a", "b", "c"}) client.Call(now, call, WhenLate::kGoOn);
  const std::vector first = Batch();
  client.OnReply(now, link, first.at(1).id, "B");
  Disconnect();
  client.OnConnectedWithTies(wish.value().link);
  const std::vector second = Batch();
  ASSERT_EQ(second.size(), 2U);
  EXPECT_EQ(second[0].id, detail::kTieRequest);
  EXPECT_EQ(second[1], first[0]);
  client.OnReply(now, wish->link, first[0].id, "A");
  EXPECT_EQ(Batch(), std::vector{first.at(2)});
  EXPECT_EQ(ended.at(0).end, CallEnd(CallAnswered{"B"}));
}

TEST_F(ClientBatchTest, AReplyCountsOnlyForASentCallOnTheCurrentConnection) {
  OpenSessionFor(kTtl);
  const RequestId call(Wait().value());
  const RequestId question(client.Ask(now, "q").value());
  Take();
  const RequestId unsent(client.Call(now, "a", WhenLate::kGoOn).value());
  client.OnReply(now, link, unsent, "early");
  client.OnReply(now, link.next(), call, "stale");
  client.OnReply(now, link, question, "nonsense");
  Take();
  EXPECT_TRUE(ended.empty());
  EXPECT_FALSE(is_connected);
}

TEST_F(ClientBatchTest, LongCallsWaitUntilEarlierOnesAreAnsweredOrWaitAtTheServer) {
  client = SessionClient(Options(), {.sent_bytes_max = 10'000});
  OpenSessionFor(kTtl);
  for (int i = 0; i < 6; ++i) client.Call(now, std::string(5000, 'x'), WhenLate::kWithdraw);
  const std::vector first = Batch();
  ASSERT_EQ(first.size(), 2U);
  client.Cancel(now, CallId(first[1].id.value()));
  EXPECT_TRUE(std::holds_alternative<CancelCall>(Batch().at(0).body));
  client.OnReply(now, link, first[0].id, "done");
  client.OnAnswer(now, link, first[1].id, CallWaits{});
  EXPECT_EQ(Batch().size(), 2U);
}

TEST_F(ClientBatchTest, NeitherARefusalNorALostConnectionKeepsBytesCounted) {
  client = SessionClient(Options(), {.sent_bytes_max = 10'000});
  OpenSessionFor(kTtl);
  for (int i = 0; i < 8; ++i) client.Call(now, std::string(5000, 'x'), WhenLate::kGoOn);
  for (const SessionRequest& each : Batch()) client.OnAnswer(now, link, each.id, Refused{"no"});
  const std::vector lost = Batch();
  ASSERT_EQ(lost.size(), 2U);
  Disconnect();
  client.OnConnected(wish.value().link);
  Batch();
  for (const SessionRequest& each : lost) client.OnReply(now, wish->link, each.id, "done");
  EXPECT_EQ(Batch().size(), 2U);
}

}  // namespace
}  // namespace paxos::client_batch_test
