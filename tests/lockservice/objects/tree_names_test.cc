// Names with an empty part, which would escape the locks of their tree (S28).
#include "tests/lockservice/objects/objects_fixture.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::objects_tree_names_test {

class TreeNamesTest : public ObjectsFixture {
 protected:
  static bool IsRefused(const Operation& operation) {
    return !ValidateNewOperation(operation).ok();
  }
};

TEST_F(TreeNamesTest, S28_EveryWayToTakeRefusesAnEmptyPart) {
  for (const char* name : {"db//t", "db/t/", "//db", "db//t/row"}) {
    const Take take{{X("other"), InTree(X(name))}, kOwner, Queueing::kTry};
    EXPECT_TRUE(IsRefused(take)) << name;
    EXPECT_TRUE(IsRefused(Transact{.take = take})) << name;
    EXPECT_TRUE(IsRefused(LeaseCall{{}, OpenLease{.take = take}})) << name;
    EXPECT_TRUE(IsRefused(LeaseCall{{}, TakeInLease{.take = take}})) << name;
  }
}

TEST_F(TreeNamesTest, S28_PlainNamesAndALeadingSlashAreTaken) {
  const Take take{{X("https://host/"), InTree(X("/db/t"))}, kOwner, Queueing::kTry};
  EXPECT_FALSE(IsRefused(take));
  EXPECT_FALSE(IsRefused(Transact{.take = take}));
}

TEST_F(TreeNamesTest, U1_AnOlderLogKeepsItsMeaningAndItsGrantCanBeGivenBack) {
  EXPECT_EQ(Try(b, {InTree(X("db//t"))}), "token 1");
  EXPECT_FALSE(IsRefused(Give{{InTree(X("db//t"))}, kOwner, Token(1)}));
}

using TreeNamesServerTest = ServerFixture;

// The Acquire stands for a sending that a leader of an older version has taken.
TEST_F(TreeNamesServerTest, X1_AServerRefusesOnlyACallThatWasNotTakenBefore) {
  Lead();
  const paxos::SessionId session = OpenSession(kAnn);
  const Take take{{Claim{.name = "db//t", .tree = true}}, kOwner, Queueing::kTry};
  Ask(kAnn, AcquireCall(session, 1));
  const RequestId repeated = Ask(kAnn, CallRequest{session, 1, 1, take});
  const RequestId fresh = Ask(kAnn, CallRequest{session, 2, 1, take});
  Pass(seconds{1});
  EXPECT_TRUE(std::holds_alternative<Granted>(ReplyOf(repeated)));
  EXPECT_NE(ResponseTo<Refused>(fresh).why.find("no empty part"), std::string::npos);
}

}  // namespace lockservice::objects_tree_names_test
