// What a SessionClient tells each server about its sessions (paxos/session/tie.h).
#include "tests/paxos/session/client_fixture.h"

namespace paxos::client_ties_test {
namespace {

using detail::kTieRequest;
using detail::Ties;

class SessionClientTiesTest : public SessionClientFixture {
 protected:
  static constexpr SessionId kSession{5};
  static constexpr InstanceId kOurs{70};
  static constexpr InstanceId kTheirs{80};

  void Meet(InstanceId instance) {
    if (is_connected) Disconnect();
    for (Take(); !wish;) Pass(milliseconds{10});
    link = std::exchange(wish, std::nullopt)->link;
    is_connected = true;
    sent.clear();
    client.OnConnectedWithTies(link);
    Take();
    Answer(kTieRequest, CommandResult{detail::InstanceNotice(instance)});
  }
  Nonce GrantOpen(SessionId session) {
    const Nonce nonce = Last<OpenSession>().nonce;
    Answer(LastId(), CommandResult{SessionOpened{session, kTtl}});
    return nonce;
  }
  Nonce OpenAt(InstanceId instance) {
    client.Open(now, kTtl);
    Meet(instance);
    return GrantOpen(kSession);
  }
  Nonce OpenAnother(SessionId session) {
    client.Open(now, kTtl);
    Pass(milliseconds{101});  // a new server gets one call at first
    return GrantOpen(session);
  }
  static Ties TiesIn(const SessionRequest& request) {
    EXPECT_EQ(request.id, kTieRequest);
    return *Decode<Ties>(std::get<Question>(request.body).payload);
  }
};

TEST_F(SessionClientTiesTest, X1_TheTiePrecedesTheCallsOnEachConnection) {
  const Nonce nonce = OpenAt(kOurs);
  Call();
  Call();
  Meet(kTheirs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, nonce, kOurs}}));
  EXPECT_EQ(sent.size(), 2U) << "the notice does not show that the server leads";
}

TEST_F(SessionClientTiesTest, OnlyAClusterThatConfirmsTheSessionGivesItAnInstance) {
  const Nonce nonce = OpenAt(InstanceId{});
  Meet(kTheirs);
  Meet(kOurs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, nonce}}));
  Call();
  AnswerCall(LastId());
  Meet(kTheirs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, nonce, kOurs}}));
}

TEST_F(SessionClientTiesTest, AnAdoptedSessionIsTiedByItsInstanceAlone) {
  client.Adopt(kSession, kTtl, std::nullopt);
  Meet(kOurs);
  EXPECT_EQ(TiesIn(sent.front()), Ties{});
  AnswerKeepAlive(LastId());
  Meet(kTheirs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, std::nullopt, kOurs}}));
}

TEST_F(SessionClientTiesTest, ALostSessionKeepsItsTieWhenItIsAdoptedToBeClosed) {
  const Nonce nonce = OpenAt(kOurs);
  const CallId call = Call();
  Meet(kTheirs);
  Answer(LastId(), CommandResult{SessionError::kExpired});
  EXPECT_EQ(FailureOf(call), CallFailure::kSessionLost);
  client.Adopt(kSession, kTtl, std::nullopt);
  client.Close(now);
  Meet(kTheirs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, nonce, kOurs}}));
  EXPECT_EQ(Last<CloseSession>().session, kSession);
}

TEST_F(SessionClientTiesTest, ASessionThatIsStillClosingKeepsItsTie) {
  const Nonce first = OpenAt(kOurs);
  client.Close(now);
  const Nonce second = OpenAnother(SessionId(9));
  Meet(kTheirs);
  EXPECT_EQ(TiesIn(sent.front()), (Ties{{kSession, first, kOurs}, {SessionId(9), second, kOurs}}));
}

TEST_F(SessionClientTiesTest, ANewSessionWithTheOldIdReplacesTheTieAndIsNotClosed) {
  OpenAt(kOurs);
  const CallId close = client.Close(now);
  Meet(kTheirs);
  const Nonce nonce = OpenAnother(kSession);
  EXPECT_EQ(TiesIn(sent.back()), (Ties{{kSession, nonce}}));
  EXPECT_EQ(FailureOf(close), CallFailure::kUnreachable);
  EXPECT_EQ(client.pending(), 0U);
}

TEST(ClientTiesTest, AnyNumberOfAdoptedSessionsCanBeClosedAtOnce) {
  detail::ClientTies ties;
  std::set<SessionId> closing;
  for (SessionId session{1}; closing.size() < 2 * detail::kTiesMax; ++session) {
    EXPECT_TRUE(ties.Begin({session}, closing).empty());
    closing.insert(session);
  }
}

}  // namespace
}  // namespace paxos::client_ties_test
