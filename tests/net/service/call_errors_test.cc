#include "service/client/call_errors.h"

#include <gtest/gtest.h>

#include "net/loop/clock.h"

namespace paxos::service::call_errors_test {

TEST(CallErrorsTest, OnlySilentServersAreSuspectedOfBeingDown) {
  detail::CallErrors errors;
  const auto explain = [&](bool is_connected) {
    return errors
        .Explain({CallFailure::kUnreachable, ""}, {.limit = milliseconds{10'000}}, is_connected)
        .message();
  };
  errors.OnConnected();
  errors.OnReply(net::Now() - milliseconds{2000});
  EXPECT_NE(explain(true).find("majority"), std::string::npos);
  errors.OnReply(net::Now() + std::chrono::hours{1});
  EXPECT_NE(explain(true).find("fewer in flight"), std::string::npos);
  EXPECT_NE(explain(false).find("majority"), std::string::npos);
}

}  // namespace paxos::service::call_errors_test
