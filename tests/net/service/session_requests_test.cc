#include "net/service/server/session_requests.h"

#include "tests/net/service/cluster.h"
#include "tests/paxos/session/lone_server.h"

namespace paxos::service::session_requests_test {
namespace {

class SessionRequestsTest : public session_server_test::SessionServerTest, ClientPortEvents {
 protected:
  void SetUp() override {
    SessionServerOptions options = Options();
    options.replica.levels = {kCoreLevel, 2};
    server = std::make_unique<SessionServer>(options, tally_, disk, peers, *this);
    ASSERT_TRUE(server->Start(now).ok());
    apply_.emplace(*server, tally_, kPatience,
                   [](const Asker& /*to*/, const SessionAnswer& /*answer*/) {});
    apply_->Start([](Instant /*begun*/) { return false; });
  }
  Status OnRequest(const Asker& /*asker*/, const SessionRequestBody& /*body*/,
                   bool /*is_admin*/) override {
    return Status::Ok();
  }
  void OnClient(ConnectionId /*connection*/) override {}
  void OnClientGone(ConnectionId /*connection*/) override {}

  Tally tally_;
  std::optional<paxos::detail::ApplyScheduler> apply_;
  ClientPorts ports_{*this, {}};
};

// The machine may want users from the new level on, and cannot be asked.
TEST_F(SessionRequestsTest, NoCallIsProposedIfTheLevelHasRisenDuringASlice) {
  apply_->RunOn([](const auto& /*slice*/, const auto& /*then*/) {});
  apply_->Ask({kBob}, 0,
              [](auto& /*machine*/, const auto& /*levels*/) { return QuestionAnswered{}; });
  apply_->EndTurn();
  Pass(std::chrono::seconds{3});
  detail::SessionRequests requests(*server, *apply_, ports_, *this);
  const Asker asker{kAnn, RequestId{1}};
  const SessionCall call = Call(SessionId{1}, 1, "add");
  EXPECT_FALSE(requests.TakeCall(asker, {call.session, call.seq}, EncodeCommand(call), true));
  requests.OnRequest(asker, call, true);
  EXPECT_EQ(answers[asker.request], std::vector{ToText(RetryReason::kOverloaded)});
}

}  // namespace
}  // namespace paxos::service::session_requests_test
