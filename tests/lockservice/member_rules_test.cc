#include "lockservice/member_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace lockservice::member_rules_test {
namespace {

using paxos::NodeId;

std::string WhyNot(const paxos::MemberInfo& member) {
  return ValidateChange(paxos::AddMember{member}).message();
}

TEST(MemberRulesTest, TakesWhatAClusterFileTakes) {
  EXPECT_EQ(WhyNot({NodeId(4), "n-4_a.b", "db4.example:7101", "[::1]:7201"}), "");
}

TEST(MemberRulesTest, RefusesNamesAndIdsThatAClusterFileRefuses) {
  for (const std::string& name : {std::string(), std::string("a b"), std::string(65, 'n')})
    EXPECT_TRUE(WhyNot({NodeId(4), name, "h:1", "h:2"}).starts_with("name: ")) << name;
  for (const NodeId node : {NodeId(0), NodeId(std::uint64_t{1} << 53)})
    EXPECT_EQ(WhyNot({node, "n4", "h:1", "h:2"}), "id: must be from 1 to 2^53 - 1");
}

TEST(MemberRulesTest, RefusesBadAddressesWhereverTheyCome) {
  for (const std::string& address :
       std::vector<std::string>{"", "h", "h:0", "h:01", "http://h:1", "a\"b:1", "a\nb:1", "a,b:1",
                                std::string(300, 'h') + ":1"}) {
    EXPECT_TRUE(WhyNot({NodeId(4), "n4", address, "h:2"}).starts_with("peer: ")) << address;
    EXPECT_TRUE(WhyNot({NodeId(4), "n4", "h:2", address}).starts_with("client: ")) << address;
    EXPECT_FALSE(ValidateChange(paxos::UpdateMember{NodeId(4), address}).ok()) << address;
    EXPECT_FALSE(ValidateChange(paxos::UpdateMember{NodeId(4), {}, address}).ok()) << address;
  }
}

TEST(MemberRulesTest, M2_OnlyAPromotionNeedsNoAddresses) {
  const paxos::AddMember bare{{.node = NodeId(4)}};
  EXPECT_TRUE(ValidateChange(bare).ok());
  EXPECT_TRUE(ValidateBeside(bare, {.members = {bare.member}}).ok());
  EXPECT_FALSE(ValidateBeside(bare, {}).ok());
}

TEST(MemberRulesTest, AMemberHasTwoAddressesAndDoesNotReplaceItself) {
  EXPECT_EQ(WhyNot({NodeId(4), "n4", "h:1", "h:1"}), "client: must differ from the peer address");
  paxos::MemberInfo member{NodeId(4), "n4", "h:1", "h:2"};
  member.replaces = member.node;
  EXPECT_TRUE(WhyNot(member).ends_with("a replacement needs a new disk"));
}

TEST(MemberRulesTest, NoLoopbackAddressGetsIntoAClusterOfSeveralMachines) {
  const paxos::Configuration far{
      .members = {{NodeId(1), "n1", "a:1", "a:2"}, {NodeId(2), "n2", "b:1", "b:2"}}};
  const paxos::Configuration near{.members = {{NodeId(1), "n1", "127.0.0.1:1", "127.0.0.1:2"}}};
  const paxos::AddMember add{{NodeId(4), "n4", "c:1", "127.0.0.1:4"}};
  EXPECT_TRUE(
      ValidateBeside(add, far).message().starts_with("client: 127.0.0.1:4 is out of reach"));
  EXPECT_TRUE(ValidateBeside(add, near).ok());
  EXPECT_FALSE(ValidateBeside(paxos::UpdateMember{NodeId(2), "0.0.0.0:1"}, far).ok());
  EXPECT_TRUE(ValidateBeside(paxos::UpdateMember{NodeId(2), "c:1"}, far).ok());
}

}  // namespace
}  // namespace lockservice::member_rules_test
