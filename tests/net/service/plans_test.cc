#include "service/fleet/plans.h"

#include <gtest/gtest.h>

#include "paxos/base/random.h"
#include "service/fleet/creation_plan.h"
#include "service/fleet/mismatches.h"

namespace paxos::service::plans_test {
namespace {

using Moves = AdminClient::Moves;

// A group is the letters of its hosts, and its name is its number.
class PlansTest : public testing::Test {
 protected:
  static MemberInfo MemberOf(char host) {
    return {NodeId{static_cast<std::uint64_t>(host)}, {host}};
  }

  [[nodiscard]] std::vector<HostInfo> Hosts() const {
    std::vector<HostInfo> all;
    for (const char name : hosts_) {
      HostInfo& host =
          all.emplace_back(HostInfo{.self = MemberOf(name), .has_factory = true, .room = 1000});
      for (const auto& [group, letters] : groups_) {
        if (letters.find(name) == std::string::npos) continue;
        MembersStatus view{.node = host.self.node,
                           .leader = MemberOf(letters[0]).node,
                           .levels = {.core = kMembersLevel}};
        for (const char each : letters) view.members.push_back({MemberOf(each)});
        host.replicas.push_back(
            {group, view.node, {.state = ServerState::kServing, .is_ready = true}, view});
      }
    }
    return all;
  }
  [[nodiscard]] detail::FleetSurvey Look() const { return detail::SurveyOf(Hosts()); }

  // Each plan is broken off somewhere. Returns the number of moves.
  std::size_t Follow(const std::function<Result<Moves>()>& plan) {
    std::size_t count = 0;
    for (Moves moves = *plan(); !moves.empty() && count < 1000; moves = *plan()) {
      moves.resize(1 + Mix(count, groups_.size()) % moves.size());
      for (const ReplicaMove& move : moves) {
        std::string& letters = groups_.at(move.group);
        EXPECT_EQ(letters.find(move.to), std::string::npos);
        letters.replace(letters.find(move.from), 1, move.to);
        ++count;
      }
    }
    return count;
  }
  [[nodiscard]] std::size_t LoadOf(const std::string& host) const {
    return Look().FindHost(host)->replicas.size();
  }

  std::string hosts_ = "abcde";
  std::map<std::string, std::string> groups_;
};

TEST_F(PlansTest, ARepairWaitsForAReadReplicaWhoseLostNamesakeIsRemovedAlready) {
  groups_["0"] = "a";
  std::vector<HostInfo> hosts = Hosts();
  hosts[1].replicas.push_back({"0", NodeId{7}, {.state = ServerState::kWaiting}});
  EXPECT_EQ(*detail::PlanRepair(detail::SurveyOf(hosts), "b"), (Moves{{"0", "b", ""}}));
  hosts[1].replicas[0].replaces = "b";
  EXPECT_EQ(*detail::PlanRepair(detail::SurveyOf(hosts), "b"), (Moves{{"0", "b", "b"}}));
}

TEST_F(PlansTest, BalancesAndDrainsWithTheFewestMovesWhereverItIsInterrupted) {
  for (std::size_t count = 5; count <= 50; count += 5) {
    for (std::size_t i = 0; i < count; ++i) groups_[std::to_string(i)] = "abc";
    EXPECT_EQ(Follow([&] { return detail::PlanBalance(Look(), {}); }), count * 6 / 5);
    for (const char host : hosts_) EXPECT_EQ(LoadOf({host}), count * 3 / 5);
    EXPECT_EQ(Follow([&] { return detail::PlanDrain(Look(), "c", {}); }), count * 3 / 5);
    EXPECT_EQ(LoadOf("c"), 0U);
  }
}

TEST_F(PlansTest, GivesNoHostMoreThanItHasRoomFor) {
  for (std::size_t i = 0; i < 12; ++i) groups_[std::to_string(i)] = "abc";
  std::size_t room_of_e = 1000;
  const auto look = [&] {
    std::vector<HostInfo> hosts = Hosts();
    hosts[3].room = 2 - hosts[3].replicas.size();
    hosts[4].room = room_of_e;
    return detail::SurveyOf(hosts);
  };
  Follow([&] { return detail::PlanBalance(look(), {}); });
  EXPECT_EQ(LoadOf("d"), 2U);
  EXPECT_GE(LoadOf("e"), 8U);

  for (auto& [group, letters] : groups_) letters = "abc";
  room_of_e = 0;
  EXPECT_EQ(detail::PlanDrain(look(), "c", {})->size(), 2U);
  groups_["0"] = groups_["1"] = "abd";
  EXPECT_EQ(detail::PlanDrain(look(), "c", {}).error().code(), ErrorCode::kOverloaded);
  room_of_e = 1000;
  EXPECT_EQ(Follow([&] { return detail::PlanDrain(look(), "c", {}); }), 10U);
  EXPECT_EQ(LoadOf("e"), 10U);
}

TEST_F(PlansTest, GoesOnWithAMoveThatIsUnderWay) {
  groups_["0"] = "abce";
  std::vector<HostInfo> hosts = Hosts();
  MemberInfo& joiner = hosts[0].replicas[0].members->members[3].member;
  joiner.role = MemberRole::kLearner;
  joiner.replaces = MemberOf('c').node;
  EXPECT_EQ(*detail::PlanDrain(detail::SurveyOf(hosts), "c", {}), (Moves{{"0", "c", "e"}}));
  EXPECT_EQ(*detail::PlanDrain(detail::SurveyOf(hosts), "e", {}), (Moves{{"0", "c", "e"}}));
}

TEST_F(PlansTest, GivesADrainedHostNothingUnlessItIsNamed) {
  groups_["0"] = "abc";
  std::vector<HostInfo> hosts = Hosts();
  hosts[3].given_up = {"0"};
  EXPECT_EQ(detail::PlanDrain(detail::SurveyOf(hosts), "c", {})->at(0).to, "e");
  EXPECT_EQ(detail::PlanDrain(detail::SurveyOf(hosts), "c", {"d"})->at(0).to, "d");
}

TEST_F(PlansTest, ADrainIsNotDoneWhileGroupsAreHidden) {
  std::vector<HostInfo> hosts = Hosts();
  hosts[2].hidden = 1;
  EXPECT_EQ(detail::PlanDrain(detail::SurveyOf(hosts), "c", {}).error().code(),
            ErrorCode::kNotPermitted);
}

TEST_F(PlansTest, FoundsNoGroupThatSilentHostsMayHave) {
  std::vector<HostInfo> hosts = Hosts();
  hosts[4] = {.trouble = {ErrorCode::kUnavailable, "down"}};
  const detail::FleetSurvey survey = detail::SurveyOf(hosts);
  EXPECT_FALSE(detail::PlanCreation(survey, {"x"}, {}));
  EXPECT_FALSE(detail::PlanCreation(survey, {"x"}, {{"a"}, 1}));
  EXPECT_FALSE(detail::PlanCreation(survey, {"x"}, {{"a", "b", "c"}}));
}

TEST_F(PlansTest, N1_FoundsNothingBesideAReplicaThatDoesNotRun) {
  groups_["0"] = "a";
  std::vector<HostInfo> hosts = Hosts();
  hosts[0].replicas[0].members.reset();
  EXPECT_FALSE(detail::PlanCreation(detail::SurveyOf(hosts), {"0"}, {}));
}

TEST_F(PlansTest, TakesNeitherOfTwoHostsWithOneName) {
  hosts_ = "abcc";
  EXPECT_EQ(detail::PlanRepair(Look(), "c").error().code(), ErrorCode::kConflict);
}

TEST_F(PlansTest, ADeadHostIsNotDrainedWhileItMayHaveTheOnlyCopyOfAGroup) {
  groups_["0"] = "abd";
  std::vector<HostInfo> hosts = Hosts();
  hosts[2] = {.trouble = {ErrorCode::kUnavailable, "down"}, .self = MemberOf('c')};
  EXPECT_EQ(*detail::PlanDrain(detail::SurveyOf(hosts), "c", {}), Moves{});
  hosts[4].replicas = {{"1", NodeId{1}, {ServerState::kFailed}}};
  EXPECT_FALSE(detail::PlanDrain(detail::SurveyOf(hosts), "c", {}));
}

}  // namespace
}  // namespace paxos::service::plans_test
