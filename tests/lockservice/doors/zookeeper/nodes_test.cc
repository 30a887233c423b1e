// Nodes, their claims on locks, and the rights to them. The scripts beside this file compare the
// answers with ZooKeeper's.
#include "lockservice/access/secrets.h"
#include "lockservice/doors/leasing/padding.h"
#include "tests/lockservice/doors/zookeeper/door_fixture.h"

namespace lockservice::doors::zookeeper {
namespace {

using ZooKeeperNodesTest = ZooKeeperTest;

// Of each operation of a multi that has failed.
std::vector<Code> CodesOfMulti(const Frame& reply) {
  std::vector<Code> codes;
  for (Reader in(reply.fields); in.Int() == -1 && !in.Bool(); in.Int())
    codes.push_back(static_cast<Code>(in.Int()));
  return codes;
}

TEST_F(ZooKeeperNodesTest, EachFaultOfAWriteHasItsCode) {
  one.Ask(Create("/a"));
  one.Ask(Create("/a/e", "", kEphemeral));
  EXPECT_EQ(one.Ask(Create("/a")).code, Code::kNodeExists);
  EXPECT_EQ(one.Ask(Create("/b/c")).code, Code::kNoNode);
  EXPECT_EQ(one.Ask(Create("/a/e/f")).code, Code::kNoChildrenForEphemerals);
  EXPECT_EQ(one.Ask(Delete("/a")).code, Code::kNotEmpty);
  EXPECT_EQ(one.Ask(Delete("/b", 0)).code, Code::kNoNode);
  EXPECT_EQ(one.Ask(SetData("/b", "v")).code, Code::kNoNode);
  EXPECT_EQ(one.Ask(SetData("/a", "v", 1)).code, Code::kBadVersion);
  EXPECT_EQ(one.Ask(SetData("/a", "v", 0)).code, Code::kOk);
  EXPECT_TRUE(rig.warnings.empty());
}

TEST_F(ZooKeeperNodesTest, WhatIsNotOfferedIsRefusedAndLoggedAndTheConnectionStays) {
  EXPECT_EQ(one.Ask(Create("/a", std::string(kValueBytesMax + 1, 'x'))).code, Code::kBadArguments);
  EXPECT_TRUE(HasWarned("at most 64 KiB"));
  EXPECT_EQ(one.Ask(Create("/a", "", 0, "somebody")).code, Code::kInvalidAcl);
  EXPECT_TRUE(HasWarned("only the open ACL"));
  EXPECT_EQ(one.Ask(RequestOf(Op{16})).code, Code::kUnimplemented);
  EXPECT_TRUE(HasWarned("opcode 16 is not offered"));
  EXPECT_EQ(one.Ask(RequestOf(Op::kCreate, "/a")).code, Code::kMalformed);
  for (const char* path : {"", "a", "/a/", "/a//b", "/a/..", "/.", "/a\n", "/zookeeper/x"})
    EXPECT_EQ(one.Ask(Create(path)).code, Code::kBadArguments) << path;
  EXPECT_EQ(one.Ask(GetChildren("/")).Texts(), Texts{"zookeeper"});
}

TEST_F(ZooKeeperNodesTest, NullDataIsNotEmptyData) {
  one.Ask(Create("/null", std::nullopt));
  one.Ask(Create("/empty"));
  EXPECT_EQ(Reader(one.Ask(GetData("/null")).fields).Int(), -1);
  EXPECT_EQ(Reader(one.Ask(GetData("/empty")).fields).Int(), 0);
}

TEST_F(ZooKeeperNodesTest, AMultiThatFailsNamesItsOperationAndChangesNothing) {
  using enum Code;
  const Frame reply = one.Ask(Multi({Create("/a"), CheckVersion("/a", 3), Delete("/a")}));
  EXPECT_EQ(reply.code, kOk);
  EXPECT_EQ(CodesOfMulti(reply), (std::vector{kOk, kBadVersion, kRolledBack}));
  EXPECT_EQ(CodesOfMulti(one.Ask(Multi({CheckVersion("/", 0), Create("/a"), Create("/")}))),
            (std::vector{kOk, kOk, kNodeExists}));
  EXPECT_EQ(one.Ask(Exists("/a")).code, kNoNode);
}

TEST_F(ZooKeeperNodesTest, S34_TheNodeOfEachRecipeKeepsOtherDoorsOut) {
  for (const std::string ending :
       {"lock-", "latch-", "__READ__", "__WRIT__", "__lock__", "__rlock__"}) {
    one.Ask(Create("/" + ending));
    const std::string node = one.Ask(Create("/" + ending + "/x" + ending, "", kContender)).Text();
    EXPECT_FALSE(TryNatively("/" + ending));
    one.Ask(Delete(node));
    EXPECT_TRUE(TryNatively("/" + ending));
  }
}

TEST_F(ZooKeeperNodesTest, OtherNodesTakeNoLock) {
  one.Ask(Create("/a"));
  one.Ask(Create("/a/lease-", "", kContender));
  one.Ask(Create("/a/lock-", "", kSequential));
  one.Ask(Create("/a/lock-", "", kEphemeral));
  EXPECT_TRUE(TryNatively("/a"));
}

TEST_F(ZooKeeperNodesTest, S34_AReaderWaitsBehindAWritersNodeUntilTheOtherDoorsHolderGoes) {
  const auto held = std::get<Taken>(*rig.gateway.Native(Take{{Claim{"/a"}}}));
  one.Ask(Create("/a"));
  const std::string node = one.Ask(Create("/a/x__READ__", "", kContender)).Text();
  const std::string placeholder = "held-at-another-door-__WRIT__0000000000";
  EXPECT_EQ(one.Ask(GetChildren("/a")).Texts(), (Texts{placeholder, "x__READ__0000000001"}));
  EXPECT_EQ(one.Ask(Delete("/a/" + placeholder)).code, Code::kNoAuth);
  one.Ask(GetData("/a/" + placeholder, Watching::kYes));

  rig.gateway.Native(Give{{Claim{"/a"}}, {}, held.token});
  EXPECT_EQ(one.TakeEvents(), Texts{"deleted /a/" + placeholder});
  const Token czxid{static_cast<std::uint64_t>(Reader(one.Ask(Exists(node)).fields).Long())};
  EXPECT_EQ(czxid, std::get<LockView>(rig.gateway.table.Answer(GetLock{"/a"})).holder->token);
}

TEST_F(ZooKeeperNodesTest, S34_AWaiterSeesItsPlaceholderWithAndWithoutItsNumbers) {
  const auto held = std::get<Taken>(*rig.gateway.Native(Take{{Claim{"/a"}}}));
  one.Ask(Create("/a"));
  one.Ask(Create("/a/4711-lock-", "", kContender));
  const std::string alias = "4711-lock-0000000001";
  EXPECT_EQ(one.Ask(GetChildren("/a")).Texts(),
            (Texts{"0000-lock-0000000000", "4711-lock-0000000002", alias}));
  EXPECT_EQ(one.Ask(GetData("/a/" + alias, Watching::kYes)).code, Code::kOk);

  rig.gateway.Native(Give{{Claim{"/a"}}, {}, held.token});
  EXPECT_EQ(one.TakeEvents(), Texts{"deleted /a/" + alias});
  EXPECT_EQ(one.Ask(Exists("/a/" + alias)).code, Code::kNoNode);
}

TEST_F(ZooKeeperNodesTest, TheAliasesOfTwoLocksGoInOneCommand) {
  const std::vector<Claim> both{{"/a"}, {"/b"}};
  const auto held = std::get<Taken>(*rig.gateway.Native(Take{both}));
  for (const Claim& lock : both) {
    one.Ask(Create(lock.name));
    one.Ask(Create(lock.name + "/4711-lock-", "", kContender));
    one.Ask(Exists(lock.name + "/4711-lock-0000000001", Watching::kYes));
  }
  rig.gateway.Native(Give{both, {}, held.token});
  EXPECT_EQ(one.TakeEvents().size(), 2U);
}

TEST_F(ZooKeeperNodesTest, S34_AWriterThatBecomesAReaderStaysAheadOfAnotherDoorsWaiter) {
  one.Ask(Create("/a"));
  const std::string writer = one.Ask(Create("/a/w__WRIT__", "", kContender)).Text();
  ASSERT_FALSE(rig.gateway.Native(Take{{Claim{"/a"}}}));
  one.Ask(Create("/a/r__READ__0000000000", "", kEphemeral));
  one.Ask(Delete(writer));
  EXPECT_EQ(std::get<LockView>(rig.gateway.table.Answer(GetLock{"/a"})).waiting, 1U);
}

TEST_F(ZooKeeperNodesTest, S34_AContenderSeesAnOlderOneOfAnotherRecipeAsAWriterOfItsOwn) {
  one.Ask(Create("/a"));
  const std::string first = one.Ask(Create("/a/f__rlock__", "kazoo", kContender)).Text();
  EXPECT_EQ(other.Ask(GetChildren("/a")).Texts(), Texts{"f__rlock__0000000000"});
  other.Ask(Create("/a/_c_1-lock-", "", kContender));
  const std::string translated = "f__rlock__lock-0000000000";
  EXPECT_EQ(other.Ask(GetChildren("/a")).Texts(), (Texts{"_c_1-lock-0000000001", translated}));
  EXPECT_EQ(other.Ask(GetData("/a/" + translated, Watching::kYes)).Text(), "kazoo");

  one.Ask(Delete(first));
  EXPECT_EQ(other.TakeEvents(), Texts{"deleted /a/" + translated});
  EXPECT_EQ(other.Ask(Exists("/a/" + translated)).code, Code::kNoNode);
}

TEST_F(ZooKeeperNodesTest, S34_ABrokenWaiterStillSeesAnotherRecipesHolderInItsNewSession) {
  one.Ask(Create("/a"));
  one.Ask(Create("/a/_c_1-lock-", "", kContender));
  other.Ask(Create("/a/f__lock__", "", kContender));
  rig.gateway.Native(Break{.name = "/a", .reason = "a test"});
  EXPECT_TRUE(std::ranges::contains(rig.Connect().Ask(GetChildren("/a")).Texts(),
                                    "_c_1-lock-__lock__0000000000"));
}

TEST_F(ZooKeeperNodesTest, AContenderCannotTakeALaterOneOfAnotherRecipeForItsPredecessor) {
  one.Ask(Create("/a"));
  one.Ask(Create("/a/lock-", "", kContender));
  other.Ask(Create("/a/0__lock__", "", kContender));
  EXPECT_EQ(one.Ask(GetChildren("/a")).Texts(), Texts{"lock-0000000000"});
  one.Ask(Create("/a/lock-", "", kContender));
  EXPECT_EQ(other.Ask(GetChildren("/a")).Texts(),
            (Texts{"0__lock__0000000001", "lock-__lock__0000000000", "lock-0000000002"}));
}

TEST_F(ZooKeeperNodesTest, S34_TheEndOfAPlaceholderDoesNotEndTheWatchOfAnotherRecipesNode) {
  one.Ask(Create("/a"));
  const auto held = std::get<Taken>(*rig.gateway.Native(Take{{Claim{"/a"}}}));
  one.Ask(Create("/a/f__lock__", "", kContender));
  other.Ask(Create("/a/x__WRIT__", "", kContender));
  ASSERT_EQ(other.Ask(GetData("/a/f__lock____WRIT__0000000001", Watching::kYes)).code, Code::kOk);
  rig.gateway.Native(Give{{Claim{"/a"}}, {}, held.token});
  EXPECT_EQ(other.TakeEvents(), Texts{});
}

class ZooKeeperRightsTest : public ZooKeeperTest {
 protected:
  ZooKeeperRightsTest() {
    other.Ask(Create("/app", "a secret"));
    Rules rules;
    rules.users["job"] = {.token_digests = {DigestOfToken("t")},
                          .rights = {{"/app/locks/"}, {"/app/locks/"}}};
    rig.gateway.access->SetRules(std::move(rules));
  }
};

TEST_F(ZooKeeperRightsTest, APrefixIsEnoughForItsLocksAndTheirAncestors) {
  EXPECT_EQ(one.Ask(Exists("/app")).code, Code::kNoAuth);
  EXPECT_EQ(one.Ask(GetData("/zookeeper/config")).code, Code::kOk);
  ASSERT_EQ(one.Ask(Auth("job:t")).code, Code::kOk);
  for (const std::string& request :
       {Exists("/"), Exists("/app"), Create("/app/locks"),
        Create("/app/locks/lock-", "", kContender), GetChildren("/app/locks")})
    EXPECT_EQ(one.Ask(request).code, Code::kOk);
  for (const std::string& request :
       {GetData("/app"), GetChildren("/app"), AddWatch("/app", 1), SetData("/app", ""),
        Exists("/ap"), Delete("/app/locks"), Create("/app/other"), Create("/app/locks", "data"),
        Create("/app/locks", "", kEphemeral), Create("/app/locks", "", kSequential)})
    EXPECT_EQ(one.Ask(request).code, Code::kNoAuth) << request;
}

TEST_F(ZooKeeperRightsTest, S32_ToDeleteTheContenderOfAnotherSessionNeedsTheRightToBreak) {
  for (DoorRig::Client* client : {&one, &other}) client->Ask(Auth("job:t"));
  one.Ask(Create("/app/locks"));
  const std::string node = one.Ask(Create("/app/locks/lock-", "", kContender)).Text();
  const std::string plain = one.Ask(Create("/app/locks/lock-", "", kSequential)).Text();
  EXPECT_EQ(other.Ask(Delete(node)).code, Code::kNoAuth);
  EXPECT_EQ(other.Ask(Delete(plain)).code, Code::kOk);
  EXPECT_EQ(one.Ask(Delete(node)).code, Code::kOk);
}

TEST_F(ZooKeeperRightsTest, AWrongTokenClosesTheConnection) {
  EXPECT_EQ(one.Ask(Auth("job:wrong")).code, Code::kAuthFailed);
  EXPECT_TRUE(one.stream.is_closed);
}

TEST_F(ZooKeeperRightsTest, AClientWhoseRightsAreGoneHearsOfNoChange) {
  one.Ask(Auth("job:t"));
  one.Ask(Create("/app/locks"));
  one.Ask(AddWatch("/app/locks", 1));
  rig.gateway.access->SetRules({});
  const PutKey put{.name = "/app/locks/x", .lease = LeaseId{}};
  rig.gateway.Native(LeaseCall{{Door::kZooKeeper}, EditKeys{KeySpace::kTree, {put}}});
  EXPECT_EQ(one.TakeEvents(), Texts{});
}

TEST_F(ZooKeeperRightsTest, NeitherPingsNorResumesKeepTheLockOfAClientWhoseRightsAreGone) {
  one.Ask(Auth("job:t"));
  one.Ask(Create("/app/locks"));
  one.Ask(Create("/app/locks/lock-", "", kContender));
  rig.gateway.access->SetRules({});
  for (int second = 0; second < 15; ++second) {
    rig.Connect(one.greeting).Ask(RequestOf(Op::kPing));
    rig.Advance(1s);
  }
  EXPECT_TRUE(TryNatively("/app/locks"));
}

TEST_F(ZooKeeperRightsTest, S35_BeforeItsLoginAResumePromisesOnlyWhatIsLeftOfTheLease) {
  one.Ask(Auth("job:t"));
  one.Ask(Create("/app/locks"));
  one.Ask(Create("/app/locks/lock-", "", kContender));
  one.HangUp();
  rig.Advance(10s);
  DoorRig::Client& again = rig.Connect(one.greeting);
  EXPECT_GT(again.greeting.timeout, 4s);
  EXPECT_LT(again.greeting.timeout * 2 / 3, leasing::Padded(DoorRig::kTimeout) - 10s - 1s);
  const Frame login = again.Ask(Auth("job:t"));
  EXPECT_EQ(std::pair(login.code, login.zxid), std::pair(Code::kOk, std::int64_t{0}));
  rig.Advance(10s);
  EXPECT_FALSE(TryNatively("/app/locks"));
}

TEST_F(ZooKeeperRightsTest, ClientsThatNeverLogInCannotFillTheTableOrTheMemory) {
  for (std::size_t i = 0; i < Connection::kAbandonedMax; ++i) rig.Connect().HangUp();
  EXPECT_FALSE(rig.Accept().Greet({DoorRig::kTimeout}));
  EXPECT_TRUE(HasWarned("left without a login"));
  rig.Advance(2 * DoorRig::kTimeout);
  DoorRig::Client& stranger = rig.Connect();
  EXPECT_FALSE(stranger.stream.is_closed);
  stranger.SendBytes(WithInt("", Connection::kStrangerBytesMax + 1));
  EXPECT_TRUE(stranger.stream.is_closed);
}

}  // namespace
}  // namespace lockservice::doors::zookeeper
