#include "service/group/tuning.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::call_size_test {
namespace {

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

class CallSizeTest : public ServiceCluster {
 protected:
  CallSizeTest() {
    other_ = [](std::string_view call) { return std::to_string(call.size()); };
  }
  void AskForCallsOf(std::size_t bytes, std::uint32_t alpha) {
    options_.tuning.replica.batch_bytes_max = 2 * bytes;
    options_.tuning.replica.window_bytes_max = 8 * kMebibyte;
    options_.tuning.replica.alpha = alpha;
  }
};

TEST_F(CallSizeTest, EachServerTakesCallsOfHalfABatch) {
  AskForCallsOf(kMebibyte, 15);
  Found("abc");
  for (const auto& [name, service] : services_) {
    EXPECT_EQ(service->Call(std::string(kMebibyte, 'x')).get().value_or(""), "1048576");
    EXPECT_TRUE(Says(MessageOf(service->Call(std::string(kMebibyte + 1, 'x')).get()), "1048576"));
  }
  EXPECT_FALSE(Says(lines_.text(), "Promise"));
}

TEST_F(CallSizeTest, AClientSendsLargerCallsOnlyIfItIsToldTo) {
  AskForCallsOf(4 * kMebibyte, 3);
  Found("a");
  const std::string call(4 * kMebibyte, 'x');
  EXPECT_TRUE(Says(MessageOf(ClientOf('a')->Call(call).get()), "the limit is 131072"));
  const auto client = *Client::Make(
      {.servers = ClientAddress('a'), .timeout = kPatience, .call_bytes_max = call.size()});
  EXPECT_EQ(client->Call(call).get().value_or(""), "4194304");
  EXPECT_EQ(client->Ask(call.substr(304)).get().value_or(""), "4194000");  // it has a header
}

TEST_F(CallSizeTest, ACallThatFitsNoSlotIsRefusedAndHoldsUpNoOther) {
  Found("a");
  const auto client = *Client::Make(
      {.servers = ClientAddress('a'), .timeout = kPatience, .call_bytes_max = kMebibyte});
  const Result<std::string> refused = client->Call(std::string(kMebibyte, 'x')).get();
  ASSERT_TRUE(Says(MessageOf(refused), "does not fit one slot"));
  EXPECT_FALSE(refused.error().MayHaveTakenEffect());
  EXPECT_EQ(client->Call("small").get().value_or(""), "5");
}

TEST_F(CallSizeTest, OneFlatFieldFitsANewClusterToItsCalls) {
  options_.call_bytes_max = 4 * kMebibyte;
  Found("a");
  EXPECT_EQ(services_['a']->Call(std::string(4 * kMebibyte, 'x')).get().value_or(""), "4194304");
  EXPECT_EQ(services_['a']->AskForMembers().get()->alpha, 3);
  EXPECT_FALSE(Says(lines_.text(), "Promise"));
}

TEST_F(CallSizeTest, P3_TheFlatFieldIsRefusedInAClusterThatWasFoundedForLess) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  const auto start = [&] { return Service::Start(OptionsOf('a'), std::make_unique<Tally>()); };
  options_.call_bytes_max = kMebibyte;
  EXPECT_TRUE(Says(MessageOf(start()), "founded for smaller calls"));
  options_.call_bytes_max = 5 * kMebibyte;
  EXPECT_TRUE(Says(MessageOf(start()), "at most 4 MiB"));
}

TEST_F(CallSizeTest, TheElectionTimeoutSetsTheTimesThatDependOnIt) {
  options_.election_timeout = std::chrono::seconds{1};
  const ReplicaOptions replica = detail::TuningOf(options_).replica;
  EXPECT_EQ(replica.election_timeout_max, std::chrono::seconds{2});
  EXPECT_EQ(replica.heartbeat_interval, milliseconds{200});
  options_.election_timeout = milliseconds{250};
  EXPECT_EQ(detail::TuningOf(options_).replica, ReplicaOptions{});
  options_.election_timeout = kNoTimeLimit;
  EXPECT_TRUE(Says(Service::Init(OptionsOf('a'), FoundingOf('a', "a")).message(), "to an hour"));
}

TEST_F(CallSizeTest, P3_InitNamesTheAlphaThatWouldDo) {
  AskForCallsOf(kMebibyte, 16);
  const Status made = Service::Init(OptionsOf('a'), FoundingOf('a', "a"));
  EXPECT_EQ(made.code(), ErrorCode::kInvalidArgument);
  EXPECT_TRUE(Says(made.message(), "an alpha of 15 or less would do"));
}

TEST_F(CallSizeTest, AnExistingClusterWhoseAlphaIsTooLargeWarnsAndKeepsItsCallSize) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  AskForCallsOf(kMebibyte, 64);
  EXPECT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")).reason(), ErrorReason::kExists);
  Start('a');
  EXPECT_TRUE(lines_.Await("an alpha of 15 or less would do"));
  EXPECT_EQ(services_['a']->Call("small").get().value_or(""), "5");
  EXPECT_TRUE(Says(MessageOf(services_['a']->Call(std::string(kMebibyte, 'x')).get()), "131072"));
}

}  // namespace
}  // namespace paxos::service::call_size_test
