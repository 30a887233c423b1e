// What a client makes of refusals.
#include <gtest/gtest.h>

#include "lockservice/client/denial.h"
#include "tests/lockservice/client/client_fixture.h"

namespace lockservice::refused_client_test {
namespace {

using RefusedClientTest = ClientFixture;

TEST_F(RefusedClientTest, ACallThatIsForbiddenFailsAsNotPermittedAndTheSessionGoesOn) {
  OpenSession();
  const CallId call = Acquire();
  Answer(LastId(), detail::ForbidCall("user ann may not take \"door\""));
  EXPECT_EQ(lockservice::FailureOf(*ResultOf(call)),
            paxos::Status(paxos::ErrorCode::kNotPermitted, "user ann may not take \"door\""));
  EXPECT_EQ(client.state(now), SessionState::kSafe);
}

TEST_F(RefusedClientTest, ASessionThatMayNotBeRenewedIsLostAtOnceAndItsWaitsSayWhy) {
  OpenSession();
  const CallId call = Acquire();
  Answer(LastId(), Waiting{});
  Pass(kTtl / 2);
  const Refused refused = Forbid(Last<KeepAliveRequest>(), "wrong token or user");
  Answer(LastId(), refused);
  EXPECT_EQ(client.state(now), SessionState::kLost);
  EXPECT_EQ(ResultAs<CallError>(call), (CallError{CallFailure::kSessionLost, refused.why}));
}

TEST_F(RefusedClientTest, ACloseThatIsForbiddenIsNotSaidToHaveClosed) {
  OpenSession();
  const CallId close = client.Close(now);
  Take();
  Answer(LastId(), Forbid(Last<CloseRequest>(), "it belongs to another user"));
  EXPECT_TRUE(IsForbidden(ResultAs<CallError>(close)));
}

}  // namespace
}  // namespace lockservice::refused_client_test
