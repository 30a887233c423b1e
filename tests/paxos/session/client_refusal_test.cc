// A refusal is final, although another sending of the call may still be in the network [X1].
#include <gtest/gtest.h>

#include <utility>
#include <variant>

#include "paxos/session/table.h"
#include "tests/paxos/parking.h"
#include "tests/paxos/session/client_fixture.h"

namespace paxos::session_client_refusal_test {
namespace {

// The test decides what reaches a real session table, and in which order.
class ClientRefusalTest : public SessionClientFixture {
 protected:
  void SetUp() override {
    client.Open(now, kTtl);
    Connect();
    Serve(sent.back());
  }

  // Its first sending stays in the network.
  CallId SendTwice(WhenLate when_late) {
    const CallId id = client.Call(now, "count", when_late, seconds{5});
    Take();
    delayed = sent.back();
    Disconnect();
    Connect();
    sent.clear();
    return id;
  }
  void RefuseTheCall() { Answer(delayed.id, Refused{"too many"}); }

  SessionResult Apply(const SessionRequestBody& body) {
    SessionCommand command;
    if (const auto* open = std::get_if<OpenSession>(&body)) command = *open;
    if (const auto* call = std::get_if<SessionCall>(&body)) command = *call;
    if (const auto* cancel = std::get_if<CancelCall>(&body)) command = *cancel;
    ++context.index;
    const Applied applied = table.Apply(context, Encode(command));
    return Decode<SessionResult>(applied.reply.value_or("")).value_or(SessionError::kBadCommand);
  }
  void Serve(const SessionRequest& request) {
    Answer(request.id, CommandResult{Apply(request.body)});
  }
  void ServeAll() {
    for (const SessionRequest& request : std::exchange(sent, {})) Serve(request);
  }

  Parking machine;
  SessionTable table{SessionTableOptions{}, machine};
  ApplyContext context;
  SessionRequest delayed;
};

TEST_F(ClientRefusalTest, X1_ASendingThatComesAfterTheRefusalHasNoEffect) {
  const CallId call = SendTwice(WhenLate::kGoOn);
  RefuseTheCall();
  ServeAll();
  EXPECT_EQ(EndAs<CallError>(call), (CallError{CallFailure::kRefused, "too many"}));
  Apply(delayed.body);
  EXPECT_EQ(machine.applied(), 0U);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(ClientRefusalTest, X1_ASendingThatOvertakesTheCancelBringsItsAnswer) {
  const CallId call = SendTwice(WhenLate::kGoOn);
  RefuseTheCall();
  Apply(delayed.body);
  ServeAll();
  EXPECT_EQ(machine.applied(), 1U);
  EXPECT_EQ(EndOf(call).value_or(CallError{}).index(), CallEnd(CallAnswered{}).index());
}

TEST_F(ClientRefusalTest, ACallThatWasSentOnceIsRefusedWithoutACancel) {
  const CallId call = Call();
  Answer(LastId(), Refused{"too many"});
  EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(ClientRefusalTest, X1_TheOutcomeIsUnknownIfTheCancelIsRefusedToo) {
  const CallId call = SendTwice(WhenLate::kGoOn);
  RefuseTheCall();
  ASSERT_EQ(sent.size(), 1U);
  Answer(LastId(), Refused{"who are you?"});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
  EXPECT_EQ(client.pending(), 0U);
}

TEST_F(ClientRefusalTest, X1_TheOutcomeIsUnknownIfNobodyAnswersTheCancel) {
  const CallId call = SendTwice(WhenLate::kGoOn);
  RefuseTheCall();
  Pass(seconds{5});
  EXPECT_EQ(FailureOf(call), CallFailure::kUnreachable);
}

TEST_F(ClientRefusalTest, OneCancelServesTheRefusalAndTheCallerInEitherOrder) {
  for (const bool is_refused_first : {true, false}) {
    const CallId call = SendTwice(WhenLate::kWithdraw);
    if (is_refused_first) RefuseTheCall();
    client.Cancel(now, call);
    RefuseTheCall();
    EXPECT_EQ(sent.size(), 1U);
    ServeAll();
    EXPECT_EQ(FailureOf(call), CallFailure::kRefused);
  }
}

}  // namespace
}  // namespace paxos::session_client_refusal_test
