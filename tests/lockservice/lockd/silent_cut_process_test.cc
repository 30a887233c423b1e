// Packets that vanish without a reset: who is cut off must be found out, by servers and clients.
#include <algorithm>
#include <functional>
#include <future>
#include <optional>

#include "lockservice/client/session_io.h"
#include "tests/lockservice/own_network.h"
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

using lockservice::Session;
using lockservice::SessionOptions;

class CutTest : public ClusterTest {
 protected:
  // Without news, its client asks no server while the test runs.
  std::unique_ptr<Session> Open() {
    SessionOptions options;
    for (std::size_t i = 0; i < NodeCount(); ++i) options.client.endpoints.push_back(endpoint(i));
    options.ttl = std::chrono::hours{1};
    options.client.wait_check_interval = options.ttl;
    auto session = Session::Open(options);
    EXPECT_TRUE(session.has_value()) << session.error().ToString();
    return std::move(*session);
  }

  // Somebody holds the lock and somebody waits for it; then `cut`, and the lock is given back. The
  // waiter has the lock before its next question is due, so its kernel has noticed the cut.
  // ClientLoopTest shows how soon the kernel does that.
  void ExpectNextLockSoonAfter(const std::function<void()>& cut) {
    const auto holder = Open();
    const auto waiter = Open();
    auto held = holder->Acquire("door");
    ASSERT_TRUE(held.has_value()) << held.error().ToString();
    auto next = std::async(std::launch::async, [&] {
      return waiter->Acquire("door", {.timeout = 3 * kLong}).has_value();
    });
    ASSERT_TRUE(Eventually([&] { return WaitingFor("door") == 1; }));
    cut();
    EXPECT_TRUE(held->Release().ok());
    EXPECT_EQ(next.wait_for(kLong), std::future_status::ready);
    EXPECT_TRUE(next.get());
  }
};

// Three servers on machines of their own, and a fourth machine for everybody else.
class SilentCutTest : public CutTest {
 protected:
  void SetUp() override {
    try {
      network_.emplace(NodeCount() + 1);
    } catch (const std::system_error& why) {
      GTEST_SKIP() << "needs root and iproute2: " << why.what();
    }
    visit_.emplace(network_->machine(NodeCount()));
    ClusterTest::SetUp();
  }

  std::string Host(std::size_t node) const override { return OwnNetwork::Address(node); }
  std::unique_ptr<Process> StartServer(std::size_t node,
                                       std::vector<std::string> arguments) override {
    const Visit visit(network_->machine(node));
    arguments.emplace_back("--insecure");
    return Start(LOCKD_PATH, std::move(arguments));
  }

  std::optional<OwnNetwork> network_;
  std::optional<Visit> visit_;
};

// Who waits is told nothing, and must notice all the same that the machine that would tell it is
// gone.
TEST_F(SilentCutTest, AWaiterHearsOfItsTurnFromTheNextLeader) {
  ExpectNextLockSoonAfter([&] { network_->Unplug(Leader()); });
}

TEST_F(SilentCutTest, AServerThatWasCutOffTakesPartAgain) {
  const std::size_t leader = Leader();
  network_->Unplug(leader);
  ASSERT_TRUE(Acquire("door", "60s"));
  network_->PlugIn(leader);
  // Without one of the others nothing can be chosen but with its help.
  KillNode((leader + 1) % 3);
  EXPECT_TRUE(Acquire("window", "60s"));
}

// All machines are one here, and its loopback goes down: nobody hears anybody.
class LoopbackCutTest : public CutTest {
 protected:
  void SetUp() override {
    try {
      machine_.emplace(Namespace::Make());
      visit_.emplace(*machine_);
      Ip("link set lo up");
    } catch (const std::system_error& why) {
      GTEST_SKIP() << "needs root and iproute2: " << why.what();
    }
    ClusterTest::SetUp();
  }
  // By the newest line of its log on that.
  bool KnowsNoLeader(std::size_t i) {
    const std::string log = node(i).Err();
    const auto last = [&](const char* text) { return log.rfind(text) + 1; };  // 0: never
    return last("no leader") > std::max(last(" leads"), last("leading in"));
  }

  std::optional<Namespace> machine_;
  std::optional<Visit> visit_;
};

TEST_F(LoopbackCutTest, TheNextLockComesSoonAfterTheCutIsMended) {
  ExpectNextLockSoonAfter([&] {
    Ip("link set lo down");
    for (std::size_t i = 0; i < NodeCount(); ++i)
      EXPECT_TRUE(Eventually([&] { return KnowsNoLeader(i); })) << node(i).Err();
    Ip("link set lo up");
  });
}

}  // namespace
}  // namespace process
