// A Server behind NativeCallers, as ServerLoop puts them together.
#include "lockservice/access/native_caller.h"

#include <gtest/gtest.h>

#include "tests/lockservice/access/users.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::native_caller_test {
namespace {

using paxos::SessionId;

class NativeCallerTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    Lead();
  }

  // On a new connection. Without a turn, so that several requests can share one.
  RequestId SendAs(const std::string& user, RequestBody body) {
    Credentials credentials{.token = user};
    if (user == "member")
      credentials = {.certificate = {{TestUsers::kCluster, paxos::net::Certified::Role::kServer,
                                      paxos::NodeId(1)}}};
    NativeCaller& caller = callers.emplace_back(users.access, credentials, *server);
    Request request{++last_request, std::move(body)};
    const Clearance clearance = caller.Clear(request, NativeCaller::Role::kLeader);
    server->OnRequest(now, ConnectionId(callers.size() + 10), request, clearance);
    return last_request;
  }
  RequestId AskAs(const std::string& user, RequestBody body) {
    const RequestId id = SendAs(user, std::move(body));
    Pass(milliseconds{30});
    return id;
  }
  SessionId OpenAs(const std::string& user, std::uint64_t nonce = 1) {
    return ResultOf<paxos::SessionOpened>(AskAs(user, OpenRequest{{7, nonce}, seconds{10}}))
        .session;
  }
  std::string WhyRefused(const std::string& user, RequestBody body) {
    return ResponseTo<Refused>(AskAs(user, std::move(body))).why;
  }
  void TakeThePrefixAway() {
    Rules rules = TestUsers::UsualRules();
    rules.users["taker"].rights = rules.users["other"].rights;
    users.access.SetRules(rules);
  }

  TestUsers users;
  std::deque<NativeCaller> callers;
};

TEST_F(NativeCallerTest, ARepeatedOpenFindsItsSessionButNotThatOfAnotherUser) {
  const SessionId session = OpenAs("taker");
  EXPECT_EQ(OpenAs("taker"), session);
  EXPECT_NE(OpenAs("taker", 2), session);
  EXPECT_NE(OpenAs("rival"), session);
}

TEST_F(NativeCallerTest, TheSessionOfAServerIsItsOwnAlsoIfTheRulesCameLater) {
  Access with_rules =
      std::exchange(users.access, Access({TestUsers::kCluster, {paxos::NodeId(1)}}));
  const SessionId session = OpenAs("member");
  users.access = std::move(with_rules);
  EXPECT_NE(WhyRefused("taker", CloseRequest{session}).find(kOfAnotherUser), std::string::npos);
}

TEST_F(NativeCallerTest, NobodyUsesTheSessionOfAnotherUserOrOfAServer) {
  for (const SessionId session : {OpenAs("taker"), OpenAs("member")}) {
    for (const RequestBody& body :
         std::vector<RequestBody>{AcquireCall(session, 1, "a/x"), CancelRequest{session, 2, 1, 1},
                                  KeepAliveRequest{session}, CloseRequest{session}}) {
      EXPECT_EQ(WhyRefused("rival", body),
                "not permitted: the session cannot be used: it belongs to another user");
    }
    EXPECT_TRUE(server->sessions().IsUnseen(session, 1));
  }
}

// The answers under that id are not reviewed.
TEST_F(NativeCallerTest, TheIdOfTiesCarriesNoOtherRequestPastTheRules) {
  const SessionId session = OpenAs("taker");
  last_request = RequestId(paxos::detail::kTieRequest.value() - 1);
  EXPECT_EQ(WhyRefused("rival", CloseRequest{session}), "the ties cannot be read");
  EXPECT_TRUE(server->sessions().IsAlive(session));
}

TEST_F(NativeCallerTest, ItsOwnerAndAdministratorsMayCloseASession) {
  ResultOf<paxos::SessionClosed>(AskAs("taker", CloseRequest{OpenAs("taker", 1)}));
  ResultOf<paxos::SessionClosed>(AskAs("admin", CloseRequest{OpenAs("taker", 2)}));
  EXPECT_EQ(server->sessions().size(), 0U);
}

TEST_F(NativeCallerTest, ASessionFromBeforeTheRulesIsNotUsedByItsIdAlone) {
  const SessionId session = OpenSession(kAnn);
  EXPECT_NE(WhyRefused("taker", CloseRequest{session}).find(kOfAnotherUser), std::string::npos);
  const RequestId id = AskAs("admin", AcquireCall(session, 1, "a/x"));
  EXPECT_TRUE(std::holds_alternative<Granted>(ReplyOf(id)));
}

TEST_F(NativeCallerTest, ASessionIsNotClosedByGuessingItsIdBeforeItIsOpened) {
  const SessionId next(OpenAs("taker", 1).value() + 1);
  const RequestId open = SendAs("taker", OpenRequest{{7, 2}, seconds{10}});
  AskAs("rival", CloseRequest{next});
  ASSERT_EQ(ResultOf<paxos::SessionOpened>(open).session, next);
  EXPECT_TRUE(server->sessions().IsAlive(next));
}

TEST_F(NativeCallerTest, ASessionThatHasEndedIsSaidToHaveExpired) {
  OpenAs("rival");  // a new leader answers no read before its first entry
  const RequestId id = AskAs("taker", AcquireCall(SessionId(999), 1, "a/x"));
  EXPECT_EQ(ResultOf<paxos::SessionError>(id), paxos::SessionError::kExpired);
}

TEST_F(NativeCallerTest, X1_ACallThatWasLetInIsAnsweredAlsoAfterItsRightIsGone) {
  const SessionId session = OpenAs("taker");
  const CallRequest write{.session = session,
                          .seq = 1,
                          .answered_below = 1,
                          .operation = Transact{.writes = {PutValue{"a/x"}}}};
  const OperationReply written = ReplyOf(AskAs("taker", write));
  TakeThePrefixAway();
  EXPECT_EQ(ReplyOf(AskAs("taker", write)), written);
  EXPECT_EQ(WhyRefused("taker", AcquireCall(session, 2, "a/y")),
            "not permitted: user taker may not take \"a/y\"");
}

TEST_F(NativeCallerTest, ASessionThatHoldsOrAwaitsAForbiddenNameCanOnlyBeClosed) {
  const SessionId holder = OpenAs("taker", 1);
  const SessionId waiter = OpenAs("taker", 2);
  for (const SessionId session : {holder, waiter}) AskAs("taker", AcquireCall(session, 1, "a/x"));
  TakeThePrefixAway();
  for (const SessionId session : {waiter, holder}) {
    EXPECT_TRUE(WhyRefused("taker", KeepAliveRequest{session}).starts_with(kSessionForbidden));
    EXPECT_TRUE(WhyRefused("taker", AcquireCall(session, 2, "b/x")).starts_with(kSessionForbidden));
    ResultOf<paxos::SessionClosed>(AskAs("taker", CloseRequest{session}));
  }
}

TEST_F(NativeCallerTest, AWrongTokenIsRefusedEverything) {
  EXPECT_EQ(WhyRefused("wrong", StatusRequest{}), "not permitted: wrong token or user");
  EXPECT_TRUE(
      WhyRefused("wrong", KeepAliveRequest{OpenAs("taker")}).starts_with(kSessionForbidden));
}

TEST_F(NativeCallerTest, ALoginComesOnceAndFirst) {
  NativeCaller caller(users.access, {});
  EXPECT_TRUE(caller.LogIn("reader").ok());
  EXPECT_FALSE(caller.LogIn("admin").ok());
  NativeCaller late(users.access, {});
  EXPECT_FALSE(late.Permit(BackupRequest{}).ok());
  EXPECT_FALSE(late.LogIn("admin").ok());
}

TEST_F(NativeCallerTest, EachBreakIsLoggedEvenIfTheirRequestsHaveOneId) {
  OpenAs("breaker");
  for (const char* name : {"a/x", "a/y"}) {
    Request request{RequestId(5), CallRequest{.operation = Break{name, "why"}}};
    callers.back().Clear(request, NativeCaller::Role::kLeader);
  }
  callers.clear();
  EXPECT_EQ(users.lines.size(), 2U);
}

TEST_F(NativeCallerTest, HidesNamesAlsoInTheReplyThatACancelBrings) {
  const auto cancelled = [](const std::string& name) {
    const OperationReply denied = Denied{{}, 0, Denial::kDeadlock, "a/x", 0, {}, {{{}, {}, name}}};
    return paxos::EncodeResult(
        paxos::CallCancelled{paxos::EncodeResult(paxos::CallAnswered{paxos::Encode(denied)})});
  };
  OpenAs("taker");
  OutgoingResponse response{kAnn, {}, paxos::ServerAnswer(paxos::EncodedResult{cancelled("b/x")})};
  callers.back().Review(response);
  EXPECT_EQ(std::get<paxos::EncodedResult>(std::get<paxos::ServerAnswer>(response.body)).result,
            cancelled("(hidden)"));
}

TEST_F(NativeCallerTest, DoesNotFollowAChainOfCancelsToTheNamesAtItsEnd) {
  const auto cancelled = [](const std::string& target) {
    return paxos::EncodeResult(paxos::CallCancelled{target});
  };
  const OperationReply denied = Denied{{}, 0, Denial::kBusy, "b/x"};
  std::string chain = paxos::EncodeResult(paxos::CallAnswered{paxos::Encode(denied)});
  for (int depth = 0; depth < 100; ++depth) chain = cancelled(chain);
  OpenAs("taker");
  OutgoingResponse response{kAnn, {}, paxos::ServerAnswer(paxos::EncodedResult{chain})};
  callers.back().Review(response);
  EXPECT_EQ(std::get<paxos::EncodedResult>(std::get<paxos::ServerAnswer>(response.body)).result,
            cancelled(paxos::EncodeResult(paxos::SessionError::kBadCommand)));
}

}  // namespace
}  // namespace lockservice::native_caller_test
