#include "service/host/spread.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace paxos::service::spread_test {
namespace {

// A group is the letters of its hosts, the leader first.
class LeaderSpreadTest : public testing::Test {
 protected:
  static NodeId IdOf(char host) { return NodeId{static_cast<std::uint64_t>(host)}; }

  std::map<std::string, MembersStatus> ViewOf(char self) {
    std::map<std::string, MembersStatus> views;
    for (std::size_t i = 0; i < groups_.size(); ++i) {
      if (groups_[i].find(self) == std::string::npos) continue;
      MembersStatus view{.node = IdOf(self), .leader = IdOf(groups_[i][0])};
      for (const char host : groups_[i]) {
        view.members.push_back({{.node = IdOf(host), .peer_address = {host}},
                                MemberHealth{.is_ready = true},
                                Levels{}});
      }
      views[std::to_string(i)] = view;
    }
    return views;
  }

  // All hosts decide at once. Returns the number of handovers.
  std::size_t Round() {
    now_ += std::chrono::seconds{1};
    std::map<std::string, NodeId> plans;
    for (const char host : {'a', 'b', 'c', 'd'}) plans.merge(hosts_[host].Plan(now_, ViewOf(host)));
    for (const auto& [name, to] : plans) {
      std::string& group = groups_[std::stoul(name)];
      std::swap(group[0], group[group.find(static_cast<char>(to.value()))]);
    }
    return plans.size();
  }

  long LedBy(char host) {
    return std::ranges::count(groups_, host, [](const std::string& group) { return group[0]; });
  }

  std::vector<std::string> groups_;
  std::map<char, detail::LeaderSpread> hosts_;
  Instant now_{};
};

TEST_F(LeaderSpreadTest, DividesGroupsEvenlyWithTheFewestHandovers) {
  groups_.assign(100, "abc");
  std::size_t handovers = 0;
  for (int i = 0; i < 100; ++i) handovers += Round();
  for (const char host : {'a', 'b', 'c'}) EXPECT_TRUE(LedBy(host) == 33 || LedBy(host) == 34);
  EXPECT_LE(handovers, 67U);
}

TEST_F(LeaderSpreadTest, ComesToRestThoughNoHostSeesAllGroups) {
  for (int i = 0; i < 12; ++i) groups_.insert(groups_.end(), {"abc", "abd", "acd", "bcd"});
  for (int i = 0; i < 5; ++i) Round();
  for (int i = 0; i < 100; ++i) ASSERT_EQ(Round(), 0U);
  for (const char host : {'a', 'b', 'c', 'd'}) EXPECT_EQ(LedBy(host), 12);
}

TEST_F(LeaderSpreadTest, LeavesPrioritiesAndUnfitVotersAlone) {
  groups_.assign(4, "ab");
  const auto plan_with = [&](auto change) {
    auto views = ViewOf('a');
    for (auto& [name, view] : views) change(view.members[1]);
    return detail::LeaderSpread().Plan(now_, views).size();
  };
  EXPECT_EQ(plan_with([](MemberStatus&) {}), 2U);
  EXPECT_EQ(plan_with([](MemberStatus& b) { b.member.priority = 1; }), 0U);
  EXPECT_EQ(plan_with([](MemberStatus& b) { b.levels.reset(); }), 0U);
  EXPECT_EQ(plan_with([](MemberStatus& b) { b.health->is_ready = false; }), 0U);
  EXPECT_EQ(plan_with([](MemberStatus& b) { b.member.role = MemberRole::kLearner; }), 0U);
}

TEST_F(LeaderSpreadTest, DoesNotRepeatAFailedAttemptAtOnce) {
  groups_.assign(2, "ab");
  detail::LeaderSpread spread;
  EXPECT_TRUE(spread.Plan(now_, ViewOf('a')).contains("0"));
  EXPECT_TRUE(spread.Plan(now_, ViewOf('a')).contains("1"));
  EXPECT_TRUE(spread.Plan(now_, ViewOf('a')).empty());
  EXPECT_TRUE(spread.Plan(now_ + std::chrono::minutes{1}, ViewOf('a')).contains("0"));
}

TEST_F(LeaderSpreadTest, CountsAChosenLeaderButMovesAnother) {
  groups_.assign(2, "ab");
  EXPECT_EQ(detail::LeaderSpread().Plan(now_, ViewOf('a'), {"0"}),
            (std::map<std::string, NodeId>{{"1", IdOf('b')}}));
}

}  // namespace
}  // namespace paxos::service::spread_test
