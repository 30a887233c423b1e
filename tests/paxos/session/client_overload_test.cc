// How a client spares servers that are overloaded.
#include <algorithm>
#include <string>
#include <utility>

#include "tests/paxos/session/client_fixture.h"

namespace paxos::session_client_overload_test {
namespace {

constexpr std::size_t kKiB = 1024;

// No keep-alive is due within these tests.
class ClientOverloadTest : public SessionClientFixture {
 protected:
  ClientOverloadTest() {
    client = SessionClient(Options(), {.no_effect = "nothing", .payload_bytes_max = 1024 * kKiB});
    OpenSessionFor(std::chrono::hours{24});
  }

  void CallWith(std::size_t bytes) {
    client.Call(now, std::string(bytes, 'x'), WhenLate::kGoOn);
    Take();
  }
  Duration PassToNextWakeup() {
    const Duration time = client.next_wakeup() - now;
    Pass(time);
    return time;
  }
  // How long the call rests if it is refused after `time`.
  Duration RestAfter(Duration time, RetryReason reason = RetryReason::kOverloaded) {
    Pass(time);
    Answer(LastId(), reason);
    const std::size_t before = sent.size();
    const Duration rest = PassToNextWakeup();
    EXPECT_EQ(sent.size(), before + 1);
    return rest;
  }
};

TEST_F(ClientOverloadTest, ALongCallHasMoreTimeForItsAnswer) {
  for (const auto& [bytes, patience] :
       {std::pair(16 * kKiB - 1, seconds{1}), std::pair(16 * kKiB, seconds{2}),
        std::pair(64 * kKiB, seconds{5}), std::pair(1024 * kKiB, seconds{5})}) {
    CallWith(bytes);
    EXPECT_EQ(PassToNextWakeup(), patience) << bytes;
    EXPECT_FALSE(is_connected);
    Connect();
    AnswerCall(LastId());
  }
}

TEST_F(ClientOverloadTest, ALongCallRestsInProportionToHowLongItHasTakenUpToABound) {
  CallWith(64 * kKiB);
  const Duration first = RestAfter(seconds{2});
  EXPECT_GE(first, seconds{3});
  EXPECT_LE(first, seconds{6} + milliseconds{20});
  for (int i = 0; i < 10; ++i) {
    const Duration later = RestAfter(seconds{2});
    EXPECT_GE(later, seconds{8});
    EXPECT_LE(later, seconds{17});
  }
}

TEST_F(ClientOverloadTest, ALongCallThatIsRefusedAtOnceComesBackSoon) {
  CallWith(64 * kKiB);
  EXPECT_LE(RestAfter(milliseconds{10}), milliseconds{50});
}

TEST_F(ClientOverloadTest, ALongCallRestsForAtMostHalfOfTheTimeThatItsCallerStillWaits) {
  client.Call(now, std::string(64 * kKiB, 'x'), WhenLate::kGoOn, seconds{6});
  Take();
  EXPECT_LE(RestAfter(seconds{4}), seconds{1} + milliseconds{20});
}

TEST_F(ClientOverloadTest, TimeInALocksQueueIsNoSignOfOverload) {
  CallWith(64 * kKiB);
  Answer(LastId(), CallWaits{});
  Pass(seconds{9});
  Disconnect();
  Connect();
  EXPECT_LE(RestAfter(milliseconds{10}), milliseconds{50});
}

TEST_F(ClientOverloadTest, ALongRestEndsWhenTheServerGoesButNotWhenItIsSlow) {
  CallWith(64 * kKiB);
  const RequestId id = LastId();
  const auto refuse = [&] {
    Pass(seconds{4});
    Answer(id, RetryReason::kOverloaded);
    sent.clear();
  };
  const auto is_sent_on_the_next_connection = [&] {
    Connect();
    Pass(milliseconds{100});
    return std::ranges::count(sent, id, &SessionRequest::id) == 1;
  };
  refuse();
  Disconnect();
  EXPECT_TRUE(is_sent_on_the_next_connection());
  refuse();
  Ask("who leads?");
  Answer(LastId(), NotLeader{});
  EXPECT_TRUE(is_sent_on_the_next_connection());
  Answer(sent.back().id, QuestionAnswered{});
  refuse();
  Call();
  Pass(seconds{1});
  EXPECT_FALSE(is_sent_on_the_next_connection());
}

TEST_F(ClientOverloadTest, ALongRestDoesNotHoldUpTheWindowOfOtherCalls) {
  CallWith(64 * kKiB);
  const RequestId id = LastId();
  Pass(seconds{4});
  Answer(id, RetryReason::kOverloaded);
  for (std::uint64_t i = 0; i <= Options().window / 2; ++i) {
    Call();
    AnswerCall(LastId());
  }
  EXPECT_EQ(PassToNextWakeup(), Options().backoff_max);
  ASSERT_EQ(LastId(), id);
  EXPECT_LE(RestAfter(seconds{4}), Options().backoff_max);
}

TEST_F(ClientOverloadTest, ALongRestIsCutShortWhereverAWindowWithAWaitStops) {
  SessionClientOptions options = Options();
  options.window = 64;
  const auto make_calls = [&](std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
      Call();
      AnswerCall(LastId());
    }
  };
  for (std::uint64_t earlier = 0; earlier < 2 * options.window; ++earlier) {
    client = SessionClient(options, {.no_effect = "nothing"});
    OpenSessionFor(std::chrono::hours{24});
    Wait();
    Answer(LastId(), CallWaits{});
    make_calls(earlier);
    CallWith(64 * kKiB);
    const RequestId id = LastId();
    make_calls(options.window / 2 - 1);
    Pass(seconds{4});
    Answer(id, RetryReason::kOverloaded);
    ASSERT_GT(client.next_wakeup() - now, options.backoff_max) << earlier;
    make_calls(options.window);
    ASSERT_EQ(PassToNextWakeup(), options.backoff_max) << earlier;
    ASSERT_EQ(LastId(), id);
  }
}

TEST_F(ClientOverloadTest, AShortCallAndOneThatMetAnElectionRestAsUsual) {
  CallWith(16 * kKiB - 1);
  EXPECT_LE(RestAfter(milliseconds{900}), milliseconds{20});
  AnswerCall(LastId());
  CallWith(64 * kKiB);
  EXPECT_LE(RestAfter(seconds{2}, RetryReason::kSuperseded), milliseconds{20});
}

}  // namespace
}  // namespace paxos::session_client_overload_test
