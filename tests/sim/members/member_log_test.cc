// The specification of who votes, and the judge that holds nodes to it.
#include "sim/members/member_log.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "sim/judges/choices.h"
#include "sim/judges/violation.h"
#include "sim/members/judge.h"

namespace paxos::sim::members_member_log_test {
namespace {

constexpr std::uint64_t kAlpha = 2;
constexpr Ballot kBallot{2, NodeId{1}};

// `roles` has a letter for node 1, 2, ...: voter, learner, going, or '-' for no member.
Entry Change(std::uint64_t version, const std::string& roles, Ballot ballot = kBallot) {
  Configuration configuration{.version = version};
  for (std::size_t i = 0; i < roles.size(); ++i) {
    if (roles[i] == '-') continue;
    MemberInfo member{.node = NodeId{i + 1}};
    if (roles[i] == 'l') member.role = MemberRole::kLearner;
    if (roles[i] == 'g') member.role = MemberRole::kLeaving;
    configuration.members.push_back(member);
  }
  return Entry{ballot, {}, {ConfigurationCommand(configuration)}};
}

Entry NoOp() { return Entry{kBallot, {}, {}}; }

// Node 4 replaces node 3: it learns from slot 1 on, and votes from slot 5 on.
std::vector<Entry> Replacement() { return {Change(1, "vvvl"), NoOp(), Change(2, "vvgv"), NoOp()}; }

MemberLog LogOf(const std::vector<Entry>& entries) {
  MemberLog log(3, kAlpha);
  for (const Entry& entry : entries) log.Append(entry);
  return log;
}

std::string BrokenBy(const std::function<void()>& act) {
  const ThrowingChecks throwing;
  try {
    act();
  } catch (const Violation& violation) {
    return violation.tag;
  }
  return "";
}

TEST(MemberLogTest, AChangeDecidesTheSlotsFromAlphaLaterOn) {
  const MemberLog log = LogOf(Replacement());
  EXPECT_EQ(log.Deciding(Slot{4}).voters, (NodeSet{NodeId{1}, NodeId{2}, NodeId{3}}));
  EXPECT_EQ(log.Deciding(Slot{5}).voters, (NodeSet{NodeId{1}, NodeId{2}, NodeId{4}}));
  EXPECT_EQ(log.SavedAt(Slot{3}).configurations.size(), 2U);
  EXPECT_EQ(log.SavedAt(Slot{4}).configurations.size(), 1U);
}

TEST(MemberLogTest, IgnoresAChangeThatIsEarlyVoidOrOfAnotherVersion) {
  const MemberLog log = LogOf({Change(1, "vvvl"), Change(2, "vvvv"),
                               Change(2, "vvvv", Ballot{1, NodeId{2}}), Change(3, "vvvv")});
  EXPECT_EQ(log.newest().number(), 1U);
  EXPECT_EQ(log.ignored(), 3U);
}

TEST(MemberLogTest, NoStepMayBeLeftOutAndNoIdComesBack) {
  EXPECT_EQ(BrokenBy([] { LogOf({Change(1, "vv-")}); }), "INV-27");
  EXPECT_EQ(BrokenBy([] { LogOf({Change(1, "vvvv")}); }), "INV-27");
  MemberLog log = LogOf({Change(1, "vvvl"), NoOp(), Change(2, "vvv-"), NoOp()});
  EXPECT_EQ(BrokenBy([&] { log.Append(Change(3, "vvvl")); }), "INV-27");
}

TEST(MemberLogTest, ASlotIsChosenByItsOwnVotersOnly) {
  Choices choices(3, kAlpha);
  Slot slot;
  const auto accept = [&](const Entry& entry, const std::vector<std::uint64_t>& nodes) {
    const SharedEntry shared(entry);
    choices.OnProposed({}, slot, kBallot, shared);
    for (const std::uint64_t node : nodes) choices.OnAccepted(NodeId{node}, slot, kBallot, shared);
  };
  for (const Entry& entry : Replacement()) {
    ++slot;
    accept(entry, {1, 3});
  }
  ++slot;
  accept(NoOp(), {1, 3});
  EXPECT_EQ(choices.members().prefix(), Slot{4});
  accept(NoOp(), {4});
  EXPECT_EQ(choices.members().prefix(), Slot{5});
}

class MembersJudgeTest : public testing::Test, private NodeViews {
 protected:
  MembersJudgeTest() { image_.Apply({PromisedRecord{kBallot}}, PersistSeq{1}); }

  void HearPromiseOf(std::uint64_t node) {
    judge_.OnArrive({NodeId{node}, kBallot.node, {}, Promise{kBallot, {}, {}, {}}});
  }
  std::string ProposeIn(Slot slot) {
    return BrokenBy([&] {
      judge_.OnSend({kBallot.node, NodeId{2}, {}, Accept{kBallot, slot, {}, {}}});
    });
  }
  std::string Store(std::uint64_t node, Slot prefix) {
    return BrokenBy([&] { judge_.OnStored(NodeId{node}, {ChosenMarkRecord{prefix}}, {}); });
  }

  MemberLog log_ = LogOf(Replacement());
  MembersJudge judge_{4, log_, *this};

 private:
  [[nodiscard]] Time now() const override { return {}; }
  [[nodiscard]] const DiskImage& image(NodeId /*node*/) const override { return image_; }
  [[nodiscard]] Instant clock(NodeId /*node*/) const override { return {}; }
  [[nodiscard]] Told told_before(NodeId /*node*/) const override { return {}; }

  DiskImage image_;
};

TEST_F(MembersJudgeTest, PromisesOfTheOldVotersDoNotCoverTheSlotsOfTheNew) {
  HearPromiseOf(3);
  EXPECT_EQ(ProposeIn(Slot{4}), "");
  EXPECT_EQ(ProposeIn(Slot{5}), "INV-27");
}

TEST_F(MembersJudgeTest, ThePromiseOfANewVoterDoes) {
  HearPromiseOf(4);
  EXPECT_EQ(ProposeIn(Slot{5}), "");
}

TEST_F(MembersJudgeTest, AVoterIsNotDroppedBeforeTheOthersKnowItsSlots) {
  Store(1, Slot{4});
  Store(3, Slot{4});
  log_.Append(Change(3, "vv-v"));
  EXPECT_EQ(Store(4, Slot{3}), "INV-27");
}

TEST_F(MembersJudgeTest, ANodeMayEndOnceItIsDropped) {
  const auto end = [this] { judge_.OnRemoved(NodeId{3}); };
  EXPECT_EQ(BrokenBy(end), "INV-27");
  Store(1, Slot{4});
  log_.Append(Change(3, "vv-v"));
  EXPECT_EQ(Store(4, Slot{4}), "");
  EXPECT_EQ(BrokenBy(end), "");
}

}  // namespace
}  // namespace paxos::sim::members_member_log_test
