// What a client sends to a server whose version it does not know yet.
#include "lockservice/client/level_gate.h"

#include <gtest/gtest.h>

namespace lockservice::client_level_gate_test {
namespace {

class LevelGateTest : public ::testing::Test {
 protected:
  LevelGate::Opened Meet(const std::string& role, std::uint32_t level) {
    const std::vector<Request> sent = gate.Admit({newer, older});
    EXPECT_TRUE(sent.size() == 1 && sent[0].body == RequestBody(StatusRequest{}));
    return gate.OnResponse({sent.at(0).id, StatusResult{.role = role, .leader_address = "n2"}},
                           level);
  }

  LevelGate gate;
  const Request newer{RequestId(1), CallRequest{.operation = Take{}}};
  const Request older{RequestId(2), CallRequest{.operation = Acquire{}}};
};

TEST_F(LevelGateTest, U1_WhatEveryServerKnowsLeavesAtOnce) {
  EXPECT_TRUE(gate.Admit({older}) == std::vector{older});
}

TEST_F(LevelGateTest, AServerThatRefusesItsStatusGetsEverythingToo) {
  const std::vector<Request> sent = gate.Admit({newer});
  const Response refusal{sent.at(0).id, Refused{std::string(kForbidden)}};
  EXPECT_TRUE(gate.OnResponse(refusal, kClientLevel).send == std::vector{newer});
}

TEST_F(LevelGateTest, U1_AnOlderServerThatRefusesItsStatusGetsWhatItKnows) {
  const std::vector<Request> sent = gate.Admit({newer, {RequestId(3), MembersRequest{}}});
  const Refused refused{std::string(kForbidden)};
  const auto opened = gate.OnResponse({sent.at(0).id, refused}, 3);
  EXPECT_TRUE(opened.send == std::vector{newer});
  EXPECT_EQ(std::get<Refused>(opened.answers.at(0).body).why, refused.why);
}

TEST_F(LevelGateTest, U1_ALeaderFromBeforeKeysGetsNoEdit) {
  const Request edit{RequestId(1), CallRequest{.operation = LeaseCall{{}, EditKeys{}}}};
  const std::vector<Request> sent = gate.Admit({edit});
  const auto opened =
      gate.OnResponse({sent.at(0).id, StatusResult{.role = "leader"}}, kRenewalsClientLevel);
  EXPECT_TRUE(opened.send.empty());
  EXPECT_EQ(std::get<Refused>(opened.answers.at(0).body).why, kNotUpgraded);
}

TEST_F(LevelGateTest, U1_ANewServerGetsEverythingInOrder) {
  EXPECT_TRUE(Meet("follower", kClientLevel).send == (std::vector{newer, older}));
  EXPECT_TRUE(gate.Admit({newer}) == std::vector{newer});
}

TEST_F(LevelGateTest, U1_AnOldLeaderGetsOnlyWhatItKnows) {
  const auto opened = Meet("leader", 1);
  EXPECT_TRUE(opened.send == std::vector{older});
  EXPECT_EQ(std::get<Refused>(opened.answers.at(0).body).why, kNotUpgraded);
}

TEST_F(LevelGateTest, U1_ALeaderThatKnowsNoLeasesGetsNone) {
  EXPECT_TRUE(Meet("leader", 2).send == (std::vector{newer, older}));
  const auto sent = gate.Admit({{RequestId(3), CallRequest{.operation = LeaseCall{}}},
                                {RequestId(4), ReadRequest{DescribeLease{}}}});
  const auto opened = gate.OnResponse({sent.at(0).id, StatusResult{.role = "leader"}}, 2);
  EXPECT_TRUE(opened.send.empty());
  EXPECT_EQ(opened.answers.size(), 2U);
}

TEST_F(LevelGateTest, U1_AServerThatKnowsNoGreatestAgeIsAskedALinearizableRead) {
  const Request local{RequestId(3), LocalReadRequest{{{GetValue{"v"}}}, std::chrono::seconds{5}}};
  const Request linearizable{local.id, ReadRequest{GetValue{"v"}}};
  const auto sent_to = [&](std::uint32_t level) {
    gate = {};
    return gate.OnResponse({gate.Admit({local}).at(0).id, StatusResult{}}, level).send;
  };
  EXPECT_TRUE(sent_to(kMembersClientLevel) == std::vector{linearizable});
  EXPECT_TRUE(sent_to(kLocalReadsClientLevel) == std::vector{local});
  EXPECT_TRUE(sent_to(1).empty()) << "it knows no values";
}

TEST_F(LevelGateTest, R2_TheAgeThatAnOlderServerSaysIsLengthened) {
  const auto age_from = [](std::uint32_t level) {
    Response response{RequestId(1), StaleResult{{}, std::chrono::seconds{99}}};
    AllowForSlowClock(response, level);
    return std::get<StaleResult>(response.body).age;
  };
  EXPECT_TRUE(age_from(kMembersClientLevel) == std::chrono::seconds{100});
  EXPECT_TRUE(age_from(kLocalReadsClientLevel) == std::chrono::seconds{99});
}

TEST_F(LevelGateTest, U1_AnOldFollowerIsLeftForItsLeader) {
  const auto opened = Meet("follower", 0);
  EXPECT_TRUE(opened.send.empty());
  EXPECT_EQ(std::get<NotLeader>(opened.answers.at(0).body).address, "n2");
}

}  // namespace
}  // namespace lockservice::client_level_gate_test
