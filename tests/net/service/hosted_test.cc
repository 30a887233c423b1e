// Services and clients on the program's own io_context.
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <optional>
#include <stdexcept>

#include "tests/net/service/cluster.h"

namespace paxos::service::hosted_test {
namespace {

class HostedServiceTest : public ServiceCluster {
 protected:
  HostedServiceTest() { options_.io = &io_; }
  ~HostedServiceTest() override {
    services_.clear();
    work_.reset();
    for (std::thread& thread : threads_) thread.join();
  }

  void RunOnThreads() {
    work_.emplace(io_.get_executor());
    for (int i = 0; i < 3; ++i) threads_.emplace_back([this] { io_.run(); });
  }

  boost::asio::io_context io_;
  std::optional<boost::asio::executor_work_guard<boost::asio::io_context::executor_type>> work_;
  std::vector<std::thread> threads_;
};

TEST_F(HostedServiceTest, AClusterRunsOnOneThreadAndLeavesNoWorkWhenItHasStopped) {
  int ends = 0;
  options_.on_end = [&](const Status& why) { ends += why.ok() ? 1 : 0; };
  other_ = [here = std::this_thread::get_id()](std::string_view /*call*/) {
    return here == std::this_thread::get_id() ? "here" : "elsewhere";
  };
  Found("abc");
  std::string reply;
  services_['a']->Call("where", [&](const Result<std::string>& result) {
    reply = result.value_or("failed");
    for (const auto& [name, service] : services_) service->Stop();
  });
  io_.run();
  EXPECT_EQ(reply, "here");
  EXPECT_EQ(ends, 3);
  EXPECT_EQ(services_['b']->Wait(), Status::Ok());
  EXPECT_EQ(services_['b']->Call("add").get().error().code(), ErrorCode::kUnavailable);
}

TEST_F(HostedServiceTest, AServerIsDestroyedAndReplacedWhileManyThreadsRun) {
  RunOnThreads();
  Found("abc");
  AwaitMembersLevel();
  std::vector<Future<std::string>> calls;
  for (int i = 0; i < 50; ++i) calls.push_back(services_['a']->Call("add"));
  services_.erase('c');
  for (const auto& call : calls) EXPECT_TRUE(call.get());
  auto joined = Service::Join(OptionsOf('d'), {Server('d'), ClientAddress('a'), "c"},
                              std::make_unique<Tally>());
  ASSERT_TRUE(joined) << MessageOf(joined);
  EXPECT_EQ(*(*joined)->Ask("sum").get(), "50");
}

TEST_F(HostedServiceTest, DestructionNeedsNoRunningContextAndEndsEachCall) {
  Found("a");
  const Future<std::string> call = services_['a']->Call("add");
  services_.clear();
  EXPECT_EQ(call.get().error().code(), ErrorCode::kTimeout);
  Start('a');  // its ports and its directory are free
  boost::asio::post(io_, [this] { services_.clear(); });
  io_.run();
}

TEST_F(HostedServiceTest, WaitingInAHandlerIsAnErrorAndNoDeadlock) {
  auto client = *Client::Make({.servers = ClientAddress('a'), .log = {}, .io = &io_});
  std::string error;
  boost::asio::post(io_, [&] {
    error = MessageOf(client->Ask("sum").get());
    client.reset();
  });
  io_.run();
  EXPECT_TRUE(Says(error, "pass a callback"));
}

TEST_F(HostedServiceTest, JoinSaysThatNobodyRunsTheContext) {
  options_.call_timeout = std::chrono::milliseconds{1};
  const auto joined =
      Service::Join(OptionsOf('d'), {Server('d'), ClientAddress('a')}, std::make_unique<Tally>());
  EXPECT_TRUE(Says(MessageOf(joined), "another thread must run"));
}

TEST_F(HostedServiceTest, AMachineThatThrowsEndsTheServiceAndNotTheProgram) {
  other_ = [](std::string_view /*call*/) -> std::string { throw std::runtime_error("oops"); };
  Found("a");
  const Future<std::string> call = services_['a']->Call("throw");
  io_.run();
  EXPECT_TRUE(Says(services_['a']->Wait().message(), "oops"));
  EXPECT_FALSE(call.get());
}

TEST_F(HostedServiceTest, ASignalEndsIt) {
  options_.stops_at_signals = true;
  Found("a");
  ASSERT_EQ(::raise(SIGTERM), 0);
  io_.run();
  EXPECT_EQ(services_['a']->Wait(), Status::Ok());
}

}  // namespace
}  // namespace paxos::service::hosted_test
