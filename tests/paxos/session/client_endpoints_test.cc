// Which addresses a client tries, as its link shows them.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "paxos/session/client_link.h"

namespace paxos::session_client_endpoints_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Addresses = std::set<std::string>;

class ClientEndpointsTest : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  static ClientLinkOptions Given(std::vector<std::string> endpoints) {
    return {std::move(endpoints), seconds{1}, milliseconds{20}, seconds{1}, milliseconds{100}};
  }
  std::string Next() {
    const Instant begin = now;
    now = std::max(now, link.next_wakeup());
    waited = now - begin;
    return link.Attempt(now).value().endpoint;
  }
  void Serve() {
    link.OnConnected();
    link.OnProgress();
  }
  void Redirect(const std::string& address) {
    link.OnConnected();
    link.Redirect(now, address);
  }
  // The leader closes the connection. `electing` know no leader, and all others but `goal` are
  // machines that say nothing. How long it takes to get to `goal`.
  Duration FailOverTo(const std::string& goal, const Addresses& electing = {}) {
    const Instant begin = now;
    link.Leave(now);
    for (std::string at = Next(); at != goal && now - begin < seconds{60}; at = Next())
      electing.contains(at) ? Redirect("") : link.Leave(now += seconds{1});
    Serve();
    return now - begin;
  }
  // All that it tries while every address refuses.
  Addresses AllTried() {
    Addresses tried;
    for (int i = 0; i < 400; ++i) {
      link.Leave(now);
      tried.insert(Next());
    }
    return tried;
  }

  ClientLink link{Given({"a", "b", "c"}), GetParam()};
  Instant now{seconds{1}};
  Duration waited{};
};

TEST_P(ClientEndpointsTest, ReturnsHomeLaterAfterEachFailureThere) {
  link.SetHome("b");
  for (const seconds away : {seconds{1}, seconds{2}, seconds{4}}) {
    ASSERT_EQ(Next(), "b");
    Redirect("a");
    ASSERT_EQ(Next(), "a");
    Serve();
    EXPECT_FALSE(link.IsDueHome(now + away / 2));
    EXPECT_TRUE(link.IsDueHome(now += away));
    link.Leave(now);
  }
  ASSERT_EQ(Next(), "b");
  Serve();
  EXPECT_FALSE(link.IsDueHome(now + seconds{60}));
}

INSTANTIATE_TEST_SUITE_P(Seeds, ClientEndpointsTest, ::testing::Values(1, 2, 3));

TEST_P(ClientEndpointsTest, RemembersALeaderThatWasNamedToIt) {
  Next();
  Redirect("d");
  ASSERT_EQ(Next(), "d");
  Serve();
  EXPECT_EQ(AllTried(), (Addresses{"a", "b", "c", "d"}));
}

TEST_P(ClientEndpointsTest, RemembersOnlyTheNewestHints) {
  Next();
  for (int i = 0; i < 100; ++i) {
    Serve();
    link.Redirect(now, "hint" + std::to_string(i));
    Next();
  }
  const Addresses tried = AllTried();
  EXPECT_EQ(tried.size(), 3 + ClientEndpoints::kHintedMax);
  EXPECT_TRUE(tried.contains("hint99"));
}

TEST_P(ClientEndpointsTest, AListReplacesWhatWasLearnedButNotWhatWasGiven) {
  Next();
  Redirect("hinted");
  Next();
  link.SetServers({"d", "e"});
  link.SetServers({"e", "f", "", std::string(301, 'x')});
  link.SetServers({});
  EXPECT_EQ(AllTried(), (Addresses{"a", "b", "c", "e", "f"}));
}

TEST_P(ClientEndpointsTest, AListIsBounded) {
  std::vector<std::string> many(1000);
  std::ranges::generate(many, [i = 0]() mutable { return std::to_string(++i); });
  Next();
  link.SetServers(many);
  EXPECT_EQ(AllTried().size(), 3 + ClientEndpoints::kListedMax);
}

TEST_P(ClientEndpointsTest, GivenServersThatWereReplacedDoNotDelayAFailover) {
  Next();
  Redirect("d");
  Next();
  Serve();
  link.SetServers({"d", "e", "f"});
  EXPECT_LT(FailOverTo("f", {"e"}), milliseconds{100});
}

TEST_P(ClientEndpointsTest, WithoutAListADeadEndpointDelaysOnlyOneFailover) {
  Next();
  Redirect("d");
  Next();
  Redirect("e");
  Next();
  Serve();
  EXPECT_GE(FailOverTo("d"), seconds{3});
  EXPECT_EQ(FailOverTo("e"), Duration{0});
}

TEST_P(ClientEndpointsTest, AnEndpointThatWasSetAsideIsTriedWhenTheOthersKnowNoLeaderForLong) {
  link = ClientLink(Given({"balancer"}), GetParam());
  Next();
  Redirect("d");
  Next();
  Serve();
  link.SetServers({"d", "e"});
  const Duration took = FailOverTo("balancer", {"d", "e"});
  EXPECT_GE(took, seconds{2});
  EXPECT_LE(took, seconds{3});
}

TEST_P(ClientEndpointsTest, ServersThatCannotBeReachedFromBehindAProxyCostOneTimeout) {
  link = ClientLink(Given({"proxy"}), GetParam());
  Next();
  Serve();
  link.SetServers({"d", "e", "f"});
  for (int i = 0; i < 5; ++i) EXPECT_LT(FailOverTo("proxy"), milliseconds{1100});
}

TEST_P(ClientEndpointsTest, LearningCanBeTurnedOff) {
  ClientLinkOptions options = Given({"a", "b"});
  options.learns_endpoints = false;
  link = ClientLink(options, GetParam());
  Next();
  Redirect("d");
  EXPECT_EQ(Next(), "d");
  Serve();
  link.SetServers({"d", "e"});
  EXPECT_EQ(AllTried(), (Addresses{"a", "b"}));
}

TEST_P(ClientEndpointsTest, ALeaderThatHasJustHandedOverSendsItOnWithoutABackOff) {
  Next();
  for (const char* leader : {"former", "successor"}) {
    Redirect(leader);
    EXPECT_EQ(Next(), leader);
    EXPECT_EQ(waited, Duration{0});
  }
}

TEST_P(ClientEndpointsTest, AHintThatPointsBackIsFollowedAfterABackOff) {
  const std::string first = Next();
  Redirect("d");
  Next();
  Redirect(first);
  EXPECT_EQ(Next(), first);
  EXPECT_GT(waited, Duration{0});
}

}  // namespace
}  // namespace paxos::session_client_endpoints_test
