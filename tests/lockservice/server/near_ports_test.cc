#include "lockservice/server/near_ports.h"

#include "lockservice/access/access.h"
#include "lockservice/client/client.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_near_ports_test {
namespace {

class NearPortsTest : public ServerFixture, private detail::NearServer::Events {
 protected:
  void SetUp() override {
    ServerOptions options = Options();
    options.replica.levels.machine = kLockTableLevel;
    options.replica.log_bytes_max = 4096;
    StartServer(options);
  }

  void Open(Access* rules = nullptr, Credentials credentials = {}) {
    Lead();
    Pass(seconds{1});  // for the level of leases
    ports.emplace(*server, rules, std::move(credentials));
    client.Open(now, seconds{10});
    Turns();
  }

  void Turns() {
    do {
      if (client.has_requests()) client.SendNear(now, *port);
      const ClientOutput output = client.TakeOutput();
      if (!output.done.empty()) last = output.done.back().result;
      if (output.connect) {
        link = output.connect->link;
        port = ports->Connect(output.connect->endpoint, *this);
        client.OnConnected(now, link);
      }
      for (; !posted.empty(); posted.pop_front()) posted.front()();
      server->Drain(now);
      for (OutgoingResponse& response : server->TakeOutgoing()) ports->Deliver(now, response);
      client.OnTime(now);
    } while (client.has_output() || !posted.empty());
  }

  static LeaseCall Try(const std::string& name) {
    return {{Door::kRedis}, OpenLease{seconds{30}, "", Take{{{name}}, {}, Queueing::kTry}}};
  }
  CallResult Call(const LeaseCall& call) {
    last = {};
    client.CallValid(now, call, std::nullopt);
    Turns();
    return last;
  }

  Access access{{.cluster = paxos::ClusterId{7}, .members = {paxos::NodeId{1}}}};
  Client client{ClientOptions{.endpoints = {"host1:7201"}}};
  std::optional<detail::NearPorts> ports;
  std::unique_ptr<detail::NearServer::Port> port;
  LinkId link;
  CallResult last;

 private:
  void OnResponse(paxos::Instant at, const Response& response) override {
    client.OnResponse(at, link, response);
  }
  void OnReply(paxos::Instant at, RequestId id, std::string_view reply) override {
    client.NoteReply(at, link, id, reply);
  }
  void OnSentAway() override {}
};

TEST_F(NearPortsTest, AFullLogRefusesATakeButNotARelease) {
  Open();
  for (int i = 0; std::holds_alternative<Leased>(Call(Try(std::to_string(i)))); ++i)
    ASSERT_LT(i, 1000);
  EXPECT_TRUE(std::get<CallError>(last).message.starts_with(kLogIsFull));
  EXPECT_EQ(std::get<Leased>(Call({{Door::kRedis}, FreeHeld{{"0"}}})).count, 1U);
}

// [X1]
TEST_F(NearPortsTest, ACallWhoseAnswerIsLostTakesEffectOnce) {
  Open();
  client.CallValid(now, Try("a"), std::nullopt);
  client.SendNear(now, *port);
  port.reset();
  client.OnDisconnected(now, link);
  Pass(milliseconds{500});
  ASSERT_EQ(server->locks().lease_count(), 1U);
  client.OnTime(now);
  Turns();
  EXPECT_TRUE(std::holds_alternative<Leased>(last));
  EXPECT_EQ(server->locks().lease_count(), 1U);
}

TEST_F(NearPortsTest, ABatchedTakeIsSentThoughItsTurnOutlastsItsTime) {
  Open();
  client.CallInBatch(now, Try("a"), milliseconds{1});
  client.CallInBatch(now, Try("b"), milliseconds{1});
  EXPECT_EQ(client.next_wakeup(), now);
  Pass(milliseconds{20});
  Turns();
  EXPECT_TRUE(std::holds_alternative<Leased>(last));
  EXPECT_EQ(server->locks().lease_count(), 2U);
}

TEST_F(NearPortsTest, RulesJudgeAPortWithoutAServersCertificate) {
  Open(&access, {.remote = "127.0.0.1:0"});
  EXPECT_TRUE(std::holds_alternative<Leased>(Call(Try("a"))));
  access.SetRules({});
  EXPECT_TRUE(IsForbidden(std::get<CallError>(Call(Try("b")))));
}

TEST_F(NearPortsTest, ARemovedServerIsRefused) {
  using paxos::net::Certified;
  Open(&access, {.certificate = Certified{paxos::ClusterId{7}, Certified::Role::kServer}});
  EXPECT_TRUE(std::holds_alternative<Leased>(Call(Try("a"))));
  access.SetMembers({});
  EXPECT_TRUE(IsForbidden(std::get<CallError>(Call(Try("b")))));
}

}  // namespace
}  // namespace lockservice::server_near_ports_test
