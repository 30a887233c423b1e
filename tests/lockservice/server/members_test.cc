// What a server answers about members, and what the audit log says of changes.
#include <gtest/gtest.h>

#include "lockservice/access/native_caller.h"
#include "tests/lockservice/access/users.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_members_test {
namespace {

using paxos::ChangeState;
using paxos::NodeId;

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a test program may end for that
const ChangeMembersRequest kAddN4{paxos::AddMember{{NodeId(4), "n4", "host4:1", "host4:2"}}};

class ServerMembersTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerOptions options = Options();
    options.replica.levels.core = paxos::kCoreLevel;
    StartServer(options);
    server->set_cluster(TestUsers::kCluster);
  }

  void LeadRaised() {
    Lead();
    Pass(seconds{1});
  }
  paxos::ChangeAnswer AnswerTo(RequestBody body) {
    return ResponseTo<ChangeResult>(Ask(kAnn, std::move(body))).answer;
  }
  // As ServerLoop does it, but for the Review of the response.
  RequestId SendBy(NativeCaller& caller, RequestBody body) {
    Request request{++last_request, std::move(body)};
    Clearance clearance = caller.Clear(request, NativeCaller::Role::kLeader);
    server->OnRequest(now, kAnn, request, std::move(clearance));
    return last_request;
  }

  TestUsers users;
  NativeCaller admin{users.access, {.token = "admin"}};
};

TEST_F(ServerMembersTest, AnyServerListsTheMembersButOnlyALeaderChangesThem) {
  ASSERT_FALSE(server->node().replica().IsLeading());
  const auto result = ResponseTo<MembersResult>(Ask(kAnn, MembersRequest{}));
  EXPECT_EQ(result.cluster, TestUsers::kCluster);
  ASSERT_EQ(result.members.members.size(), 1U);
  EXPECT_EQ(result.members.members[0].member.name, "n1");
  EXPECT_EQ(result.members.members[0].member.client_address, "host1:7201");
  ResponseTo<NotLeader>(Ask(kAnn, kAddN4));
  ResponseTo<NotLeader>(Ask(kAnn, HandOverRequest{}));
}

TEST_F(ServerMembersTest, M1_ARepeatedChangeAddsOneLearner) {
  LeadRaised();
  EXPECT_EQ(AnswerTo(kAddN4).state, ChangeState::kUnderWay);
  Pass(seconds{1});
  const auto result = ResponseTo<ChangeResult>(Ask(kAnn, kAddN4));
  EXPECT_EQ(result.answer.state, ChangeState::kUnderWay);
  EXPECT_EQ(result.members.version, 1U);
  EXPECT_EQ(result.members.members.at(1).member.role, paxos::MemberRole::kLearner);
}

TEST_F(ServerMembersTest, M2_ClientsDoNotLookForTheLeaderAtAReadReplica) {
  LeadRaised();
  auto add = std::get<paxos::AddMember>(kAddN4.change);
  add.member.role = paxos::MemberRole::kReadReplica;
  AnswerTo(ChangeMembersRequest{add});
  Pass(seconds{1});
  server->OnRequest(now, kAnn, {kStandingRequest, MembersRequest{}});
  EXPECT_EQ(ResponseTo<MembersResult>(Ask(kAnn, MembersRequest{})).members.members.size(), 2U);
  EXPECT_EQ(ResponseTo<MembersResult>(kStandingRequest).members.members.size(), 1U);
}

TEST_F(ServerMembersTest, BadNamesAndAddressesStayOutOfTheLog) {
  LeadRaised();
  for (const paxos::MemberChange& change : std::vector<paxos::MemberChange>{
           paxos::AddMember{{NodeId(4), "n 4", "h:1", "h:2"}}, paxos::UpdateMember{NodeId(1), "h"},
           paxos::UpdateMember{NodeId(1), "host1:7201"}})
    EXPECT_NE(ResponseTo<Refused>(Ask(kAnn, ChangeMembersRequest{change})).why, "");
  Pass(seconds{1});
  EXPECT_EQ(server->DescribeMembers(now).members.version, 0U);
}

TEST_F(ServerMembersTest, TheStatusHasTheAddressThatTheLeaderHasMovedTo) {
  LeadRaised();
  AnswerTo(ChangeMembersRequest{paxos::UpdateMember{NodeId(1), {}, "host9:7201"}});
  Pass(seconds{1});
  EXPECT_EQ(server->DescribeNode().leader_address, "host9:7201");
}

TEST_F(ServerMembersTest, AHandoverToAnyoneIsDoneAtTheSuccessor) {
  LeadRaised();
  EXPECT_EQ(AnswerTo(HandOverRequest{{}, NodeId(2)}).state, ChangeState::kDone);
  EXPECT_EQ(AnswerTo(HandOverRequest{{}, NodeId(1)}).text, "there is no other voter");
}

TEST_F(ServerMembersTest, AChangeIsAuditedOnceAndBeforeItsAnswerIsSent) {
  LeadRaised();
  for (int i = 0; i < 3; ++i) {
    SendBy(admin, kAddN4);
    ASSERT_EQ(users.lines.size(), 1U);
    Pass(milliseconds{100});
  }
  EXPECT_EQ(users.lines[0].at("action"), "add member");
  EXPECT_EQ(users.lines[0].at("outcome"), "begun");
  EXPECT_EQ(users.lines[0].at("names").at(0), "n4 (node 4)");
}

TEST_F(ServerMembersTest, ARefusedChangeIsAuditedWithItsReason) {
  LeadRaised();
  SendBy(admin, ChangeMembersRequest{paxos::RemoveMember{NodeId(1)}});
  EXPECT_EQ(users.lines.at(0).at("outcome"), "failed");
  EXPECT_EQ(users.lines.at(0).at("why"), "n1 (node 1) is the last voter");
}

TEST_F(ServerMembersTest, OnlyAnAdministratorChangesMembersOrSeesHowFarTheLogIs) {
  LeadRaised();
  NativeCaller taker(users.access, {.token = "taker"});
  const RequestId id = SendBy(taker, kAddN4);
  Pass(seconds{1});
  EXPECT_EQ(ResponseTo<Refused>(id).why, "not permitted: user taker may not administer");
  OutgoingResponse response{kAnn, {}, ResponseBody(server->DescribeMembers(now))};
  taker.Review(response);
  const auto& shown = std::get<MembersResult>(std::get<ResponseBody>(response.body));
  EXPECT_FALSE(shown.has_details);
  EXPECT_EQ(shown.members.chosen, paxos::Slot{});
  EXPECT_EQ(shown.members.version, 0U);
}

TEST_F(ServerMembersTest, TheCertificateOfARemovedServerStopsCountingOnOpenConnections) {
  const paxos::net::Certified named{TestUsers::kCluster, paxos::net::Certified::Role::kServer,
                                    NodeId(1)};
  NativeCaller peer(users.access, {.certificate = named});
  Request request{RequestId(1), StatusRequest{}};
  EXPECT_FALSE(peer.Clear(request, NativeCaller::Role::kLeader).refusal);
  users.access.SetMembers({NodeId(2)});
  EXPECT_TRUE(peer.Clear(request, NativeCaller::Role::kLeader).refusal);
}

}  // namespace
}  // namespace lockservice::server_members_test
