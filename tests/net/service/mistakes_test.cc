// What a service says about the mistakes of the program that embeds it.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <stdexcept>

#include "tests/net/service/cluster.h"

namespace paxos::service::mistakes_test {
namespace {

using ServiceMistakesTest = ServiceCluster;

TEST_F(ServiceMistakesTest, AnApplyThatBlocksIsNamedWhileItBlocks) {
  std::promise<void> release;
  other_ = [released = release.get_future().share()](std::string_view /*call*/) {
    released.wait();
    return "late";
  };
  Found("a");
  const Future<std::string> reply = services_['a']->Call("block");
  EXPECT_TRUE(lines_.Await("Apply has been running for"));
  EXPECT_TRUE(Says(services_['a']->status().health.no_progress, "It must not sleep"));
  EXPECT_TRUE(Says(ClientOf('a')->AskForStatus().get()->verdict.reason, "It must not sleep"));
  release.set_value();
  EXPECT_EQ(*reply.get(), "late");
}

// For getaddrinfo, but not for inet_pton, "127.1" is 127.0.0.1. So no name server is asked.
TEST_F(ServiceMistakesTest, ANameThatIsLoopbackHereIsPointedOut) {
  options_.trusts_network = true;
  options_.client_listen = "127.1" + ClientAddress('a').substr(9);
  Found("a");
  EXPECT_TRUE(Says(lines_.text(), "is " + ClientAddress('a') + " here, which other machines"));
}

TEST_F(ServiceMistakesTest, AFounderThatTheOthersCannotReachIsRefused) {
  for (const char* a : {"a=127.0.0.1:1,127.0.0.1:2", "a=0.0.0.0:1,0.0.0.0:2"}) {
    const Founding mixed{"tally", "a", {a, "b=192.0.2.2:1,192.0.2.2:2"}};
    EXPECT_TRUE(Says(Service::Init(OptionsOf('a'), mixed).message(), "out of reach")) << a;
  }
}

TEST_F(ServiceMistakesTest, AFounderWhoseDirectoryGoesAwayHasFailedAndIsNotRemoved) {
  for (const char name : {'a', 'b'})
    ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, "ab")), Status::Ok());
  Start('a');
  std::filesystem::rename(OptionsOf('a').directory, folder_ / "away");
  Start('b');
  EXPECT_EQ(services_['a']->Wait().code(), ErrorCode::kIo);
  EXPECT_FALSE(services_['a']->status().verdict.Has(VerdictCause::kRemoved));
}

TEST_F(ServiceMistakesTest, AnApplyThatRepliesDifferentlyOnEachServerIsNamed) {
  other_ = [count = std::make_shared<std::atomic<int>>()](std::string_view /*call*/) {
    return std::to_string(++*count);
  };
  Found("abc");
  AwaitMembersLevel();
  for (int i = 0; i < 64; ++i) ASSERT_TRUE(services_['a']->Call("draw").get());
  EXPECT_TRUE(lines_.Await("Apply must be deterministic"));
}

TEST_F(ServiceMistakesTest, AnApplyThatThrowsEndsTheServiceAndAMendedOneGoesOn) {
  other_ = [](std::string_view /*call*/) -> std::string { throw std::runtime_error("no number"); };
  Found("a");
  EXPECT_TRUE(Says(MessageOf(services_['a']->Ask("bad").get()), "Answer threw \"no number\""));
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
  const auto client = ClientOf('a');
  const Future<std::string> reply = client->Call("bad");
  EXPECT_TRUE(Says(services_['a']->Wait().message(), "Apply threw \"no number\". The command is"));
  EXPECT_TRUE(lines_.Await("the service ends: the state machine's Apply threw"));
  EXPECT_EQ(services_['a']->status().role, NodeRole::kFailed);
  other_ = [](std::string_view /*call*/) { return "refused"; };
  Start('a');
  EXPECT_EQ(*reply.get(), "refused");
}

TEST_F(ServiceMistakesTest, ALogThatFillsIsNamedBeforeItIsFull) {
  options_.tuning.replica.log_bytes_max = 100'000;
  other_ = [](std::string_view /*call*/) { return "ok"; };
  Found("a");
  ASSERT_TRUE(services_['a']->Call(std::string(85'000, 'x')).get());
  EXPECT_TRUE(lines_.Await("the log is 85 % full"));
  EXPECT_TRUE(Says(lines_.text(), "a larger tuning.replica.log_bytes_max"));
}

TEST_F(ServiceMistakesTest, AnErrorThatNobodyReadsIsLogged) {
  const std::string too_large(1 << 20, 'x');
  EXPECT_FALSE(ClientOf('a')->Call(too_large).get());
  EXPECT_EQ(lines_.text(), "");
  static_cast<void>(ClientOf('a')->Call(too_large));
  EXPECT_TRUE(Says(lines_.text(), "its Future was dropped unread"));
}

TEST_F(ServiceMistakesTest, AWaitInACallbackIsRefused) {
  Found("a");
  Service& a = *services_['a'];
  std::promise<std::string> inner;
  a.Call("add", [&](const auto& /*reply*/) { inner.set_value(MessageOf(a.Call("add").get())); });
  EXPECT_TRUE(Says(inner.get_future().get(), "pass a callback to the call instead"));
}

TEST_F(ServiceMistakesTest, WrongFoundersAreRefused) {
  const auto init = [&](const Founding& founding) {
    return Service::Init(OptionsOf('a'), founding).message();
  };
  EXPECT_TRUE(Says(init(FoundingOf('a', "bc")), "\"a\", is not among the founders (b, c)"));
  EXPECT_TRUE(Says(init(FoundingOf('a', "aa")), "two servers have a"));
  EXPECT_TRUE(Says(init(FoundingOf('a', "")), "a cluster has 1 to 63 servers"));
  EXPECT_TRUE(Says(init({"", "a", {Server('a')}}), "the cluster needs a name"));
  for (const char* server : {"a", "=127.0.0.1:1,127.0.0.1:2", "a=127.0.0.1:1", "a=127.0.0.1,x"})
    EXPECT_TRUE(Says(init({"tally", "a", {server}}), "Write NAME=")) << server;
  EXPECT_EQ(init(FoundingOf('a', "a")), "");
  EXPECT_TRUE(Says(init(FoundingOf('a', "a")), "is a data directory already"));
}

// b and c have chosen an entry that a lacks. With an empty disk, c and a would choose another.
TEST_F(ServiceMistakesTest, N1_AFounderWithASecondDiskNeverVotes) {
  Found("abc");
  AwaitMembersLevel();
  AwaitAllHaveWritten();
  services_.erase('a');
  ASSERT_EQ(*services_['b']->Call("add").get(), "1");
  services_.clear();
  std::filesystem::remove_all(OptionsOf('c').directory);
  ASSERT_EQ(Service::Init(OptionsOf('c'), FoundingOf('c', "abc")), Status::Ok());
  Start('c');
  EXPECT_TRUE(Says(services_['c']->status().health.no_progress, "waits until all founders run"));
  Start('b');
  EXPECT_TRUE(Says(services_['c']->Wait().message(), "Join in place of c"));
  Start('a');
  EXPECT_EQ(*services_['a']->Ask("sum").get(), "1");
}

// It may have met the others and crashed before its first write. They count it as one that has run.
TEST_F(ServiceMistakesTest, N1_AFounderThatWasAdmittedIsNotTakenForASecondDisk) {
  for (const char name : {'a', 'b', 'c'})
    ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, "abc")), Status::Ok());
  for (const char name : {'a', 'b'}) {
    std::ofstream(OptionsOf(name).directory + "/admitted").flush();
    Start(name);
  }
  EXPECT_TRUE(services_['a']->AskForEventPosition().get().has_value());
  Start('c');
  AwaitMembersLevel();
  EXPECT_TRUE(std::filesystem::exists(OptionsOf('c').directory + "/admitted"));
}

TEST_F(ServiceMistakesTest, AStartSaysWhatIsWrongWithItsDirectoryOrAddresses) {
  const auto start = [](const ServiceOptions& options) {
    return MessageOf(Service::Start(options, std::make_unique<Tally>()));
  };
  ServiceOptions options = OptionsOf('a');
  EXPECT_TRUE(Says(start({}), "must name the data directory"));
  EXPECT_TRUE(Says(start(options), "A founder's first one is made by Init"));
  Found("a");
  EXPECT_TRUE(Says(start(options), "in use"));
  services_.clear();
  options.client_listen = "0.0.0.0:7201";
  EXPECT_TRUE(Says(start(options), "Set the option tls, or set trusts_network"));
  std::ofstream(options.directory + "/service", std::ios::app) << "x";
  EXPECT_TRUE(Says(start(options), "service cannot be read"));
}

}  // namespace
}  // namespace paxos::service::mistakes_test
