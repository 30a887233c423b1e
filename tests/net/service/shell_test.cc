#include "net/service/shell.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "net/service/certificates.h"
#include "net/tls/authority.h"
#include "service/common/names.h"
#include "storage/data_directory.h"
#include "storage/files/replace_file.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::shell_test {
namespace {

// A server of one's own, as the header shows it.
class OwnServer final : SessionServerEvents {
 public:
  OwnServer(net::Runtime& runtime, const ShellOptions& options)
      : disk_(*Shell::OpenDisk(runtime, options)),
        shell_(runtime, options, *disk_),
        sessions_({.replica = {.self = options.transport.self,
                               .membership = options.genesis.membership,
                               .life = 1}},
                  machine_, *disk_, shell_.transport(), *this, &shell_.events()),
        loop_(runtime, shell_.transport(), sessions_) {
    EXPECT_EQ(shell_.Start(sessions_, loop_), Status::Ok());
    EXPECT_EQ(loop_.OpenNetwork(), Status::Ok());
  }

  Shell& shell() { return shell_; }
  SessionServer& sessions() { return sessions_; }
  [[nodiscard]] int answers() const { return answers_; }

 private:
  struct Loop final : net::NodeLoop {
    Loop(net::Runtime& runtime, net::TcpTransport& transport, SessionServer& drained)
        : NodeLoop(runtime, transport, drained.node()), sessions(drained) {}
    Instant OnTurn(Instant now) override {
      if (sessions.next_wakeup() <= now) sessions.OnTime(now);
      sessions.Drain(now);
      return sessions.next_wakeup();
    }
    SessionServer& sessions;
  };

  void OnAnswer(const Asker& /*asker*/, ServerAnswer answer) override {
    if (std::holds_alternative<EncodedResult>(answer)) ++answers_;
  }

  Tally machine_;
  std::unique_ptr<storage::LevelDbStorage> disk_;
  Shell shell_;
  SessionServer sessions_;
  Loop loop_;
  int answers_ = 0;
};

class ShellTest : public testing::Test {
 protected:
  ShellTest() {
    const storage::Identity identity{options_.transport.cluster, options_.transport.self, "own"};
    EXPECT_EQ(storage::InitDirectory(options_.directory, identity, options_.genesis, GroupId{}),
              Status::Ok());
  }
  OwnServer& StartAndLead() {
    server_.emplace(runtime_, options_);
    const auto leads = [&] { return server_->sessions().IsLeading(); };
    EXPECT_TRUE(!HasFailure() && runtime_.RunUntil(leads, kPatience));
    return *server_;
  }

  storage::TempDirectory folder_;
  Lines lines_;
  ShellOptions options_{
      .directory = folder_ / "own",
      .genesis = {ReplicaOptions{}.alpha, Membership({NodeId{1}})},
      .storage = {.free_bytes_min = 0},
      .transport = {.self = NodeId{1}, .cluster = ClusterId{7}, .listen = {"127.0.0.1", 0}},
      .log = lines_.log(),
      .on_end = [](Ending /*ending*/, const Status& why) { ADD_FAILURE() << why.ToString(); }};
  net::Runtime runtime_;
  std::optional<OwnServer> server_;
};

TEST_F(ShellTest, AServerWithItsOwnProtocolHasALogAndMetrics) {
  OwnServer& server = StartAndLead();
  for (const char* line : {"checking the log in", "restoring the state", "leading in ballot"})
    EXPECT_TRUE(Says(lines_.text(), line));
  EXPECT_TRUE(Says(server.shell().metrics(), "quorate_is_leader 1"));
}

TEST_F(ShellTest, WritesOnTheLoopBecomeDurable) {
  options_.writes_on_the_loop = true;
  OwnServer& server = StartAndLead();
  runtime_.Post([&] {
    server.sessions().Submit(net::Now(), {ConnectionId{1}, RequestId{1}},
                             OpenSession{Nonce{1}, std::chrono::seconds{10}});
  });
  EXPECT_TRUE(runtime_.RunUntil([&] { return server.answers() == 1; }, kPatience));
}

TEST_F(ShellTest, WhatItWaitsForIsWhyItMakesNoProgress) {
  OwnServer& server = StartAndLead();
  std::string why = "the cache is cold";
  server.shell().WaitFor([&] { return why; });
  EXPECT_EQ(server.shell().status().health.no_progress, "the cache is cold");
  EXPECT_TRUE(Says(server.shell().metrics(), "quorate_ready 0"));
  why.clear();
  EXPECT_EQ(server.shell().status().health.no_progress, "");
}

TEST_F(ShellTest, ALoopThatHangsIsLoggedWhileItHangs) {
  StartAndLead();
  std::optional<bool> was_logged;
  runtime_.Post(
      [&] { was_logged = static_cast<bool>(lines_.Await("the loop's turn has been running")); });
  runtime_.RunUntil([&] { return was_logged.has_value(); }, kPatience);
  EXPECT_EQ(was_logged, true);
}

TEST_F(ShellTest, ALeaderWithoutASuccessorMakesWayAtOnce) {
  bool has_made_way = false;
  StartAndLead().shell().MakeWay([&] { has_made_way = true; });
  EXPECT_TRUE(has_made_way);
  EXPECT_TRUE(Says(lines_.text(), "not handing over"));
}

using ServiceInAShellTest = ServiceCluster;

TEST_F(ServiceInAShellTest, ALeaderThatIsStoppedHandsOver) {
  Found("ab");
  AwaitMembersLevel();
  ASSERT_TRUE(services_['a']->HandOver("a").get());
  services_['a']->Stop();
  EXPECT_EQ(services_['a']->Wait(), Status::Ok());
  EXPECT_TRUE(Says(lines_.text(), "handing over: "));
}

TEST_F(ServiceInAShellTest, AJoinIsLoggedByBothSides) {
  Found("a");
  AwaitMembersLevel();
  const auto joined =
      Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')}, std::make_unique<Tally>());
  ASSERT_TRUE(joined) << MessageOf(joined);
  EXPECT_TRUE(lines_.Await("has joined as a"));
  EXPECT_TRUE(lines_.Await("this server votes"));
}

TEST_F(ServiceInAShellTest, AMembersNameMakesNoLineOfItsOwn) {
  Found("a");
  AwaitMembersLevel();
  const MemberInfo odd{.node = NodeId{9}, .name = "x\ny", .peer_address = ClientAddress('d')};
  services_['a']->ChangeMembers(AddMember{odd}, [](const Result<std::string>& /*end*/) {});
  EXPECT_TRUE(lines_.Await("has joined as a"));
  EXPECT_FALSE(Says(lines_.text(), "x\ny"));
}

TEST_F(ServiceInAShellTest, CertificatesAreFollowedAndTheirExpiryIsAnnounced) {
  has_tls_ = true;
  const std::string tls = OptionsOf('a').tls;
  ASSERT_EQ(IssueCertificate({folder_ / "ca", "tally", Holder::kFounder, "a", tls}), Status::Ok());
  Found("a");
  ASSERT_EQ(storage::ReplaceFile(tls + "/tls.crt", "no certificate"), Status::Ok());
  EXPECT_TRUE(lines_.Await("going on with the old certificates"));

  const net::Certified who{ClusterIdOf("tally"), net::Certified::Role::kServer,
                           FounderIdOf("tally", "a")};
  const auto issued = net::IssueCertificate(
      {*storage::ReadFile(folder_ / "ca/ca.crt"), *storage::ReadFile(folder_ / "ca/ca.key")},
      {.who = who, .life = {.end = std::chrono::days{10}}});
  ASSERT_EQ(storage::ReplaceFile(tls + "/tls.key", issued->key), Status::Ok());
  ASSERT_EQ(storage::ReplaceFile(tls + "/tls.crt", issued->certificate), Status::Ok());
  EXPECT_TRUE(lines_.Await("reloaded the certificates"));
  EXPECT_TRUE(lines_.Await("or its authority expires in"));
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
}

}  // namespace
}  // namespace paxos::service::shell_test
