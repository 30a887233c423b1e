#include "paxos/core/genesis.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/paxos/values.h"

namespace paxos::genesis_test {
namespace {

using namespace values;

TEST(GenesisTest, IsTheSameWhateverTheOrderOfTheMembers) {
  EXPECT_EQ(GenesisOf(64, Membership({n1, n2, n3})), GenesisOf(64, Membership({n3, n1, n2})));
}

TEST(GenesisTest, DiffersWithAnyMemberAndWithTheWindow) {
  const GenesisDigest digest = GenesisOf(64, Membership({n1, n2, n3}));
  EXPECT_NE(digest, GenesisOf(64, Membership({n1, n2, n4})));
  EXPECT_NE(digest, GenesisOf(64, Membership({n1, n2})));
  EXPECT_NE(digest, GenesisOf(32, Membership({n1, n2, n3})));
  EXPECT_NE(digest, GenesisDigest{});
}

TEST(GenesisTest, NamesTheMembersAndTheWindow) {
  EXPECT_EQ(ShortText(NodeOf(n1).genesis()), "founders 1, 2, 3 with alpha 64");
}

TEST(GenesisTest, ARefusalNamesBothSidesAndWhatToDo) {
  const Status refusal = RefuseGenesis("members 1, 2, 3 with alpha 64", {64, Membership({n4, n5})});
  EXPECT_EQ(refusal.code(), ErrorCode::kForeign);
  for (const char* part :
       {"is for members 1, 2, 3 with alpha 64", "with founders 4, 5 with alpha 64",
        "Start the node with what its disk is for"}) {
    EXPECT_NE(refusal.message().find(part), std::string::npos) << part;
  }
}

// It is stored in every data directory.
TEST(GenesisTest, NeverChanges) {
  EXPECT_EQ(GenesisOf(64, Membership({n1, n2, n3})).value(), 6464849094U);
}

}  // namespace
}  // namespace paxos::genesis_test
