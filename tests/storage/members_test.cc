// M1 for the real disk code: a data directory keeps to the members and alpha of its first start,
// also for programs that never name them to the storage.
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/node.h"
#include "storage/contract/contract.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::members_test {
namespace {

Membership MembersUpTo(std::uint64_t last) {
  std::vector<NodeId> nodes;
  for (std::uint64_t node = 1; node <= last; ++node) nodes.emplace_back(node);
  return Membership(nodes);
}

ReplicaOptions OptionsOf(NodeId self, const Membership& membership) {
  ReplicaOptions options;
  options.self = self;
  options.membership = membership;
  options.life = 1;
  return options;
}

// What a program puts around its node; nothing of it is called here.
class Program : public Transport, public StateMachine, public NodeEvents {
 public:
  void Send(Envelope /*envelope*/) override {}
  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {};
  }
  std::string Snapshot() const override { return ""; }
  Status Restore(std::string_view /*bytes*/) override { return Status::Ok(); }
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& /*why*/) override {}
};

class MembersTest : public testing::Test {
 protected:
  static Identity IdentityOf(NodeId node) { return {ClusterId{7}, node, "n" + ShortText(node)}; }

  std::string DirectoryOf(NodeId node) const { return temp_ / ("n" + ShortText(node)); }

  // Without members, as the embedding program of the README once did.
  void MakeDisk(NodeId node) {
    const Status made =
        InitDirectory(DirectoryOf(node), IdentityOf(node), kGroup, QuickFileSystem::Get());
    ASSERT_TRUE(made.ok()) << made.ToString();
  }

  // The same: only the node hears of the members.
  Status StartNode(const ReplicaOptions& options) {
    const auto storage = OpenStorage(DirectoryOf(options.self), ClusterId{7}, options.self, kGroup,
                                     SmallFiles(), loop_.post(), QuickFileSystem::Get());
    if (!storage) return storage.error();
    Program program;
    Node node(options, **storage, program, program, program);
    return node.Start(Instant{});
  }

  Status OpenWith(const Genesis& genesis) {
    const auto storage = OpenStorage(DirectoryOf(kNode), ClusterId{7}, kNode, genesis, kGroup,
                                     SmallFiles(), loop_.post(), QuickFileSystem::Get());
    return storage ? Status::Ok() : storage.error();
  }

  TempDirectory temp_;
  OwnerLoop loop_;
};

TEST_F(MembersTest, DisksOfThreeMembersRefuseToServeFive) {
  const Membership three = MembersUpTo(3);
  for (const NodeId self : three.voters()) {
    MakeDisk(self);
    EXPECT_TRUE(StartNode(OptionsOf(self, three)).ok());
  }
  for (const NodeId self : three.voters()) {
    const Status refused = StartNode(OptionsOf(self, MembersUpTo(5)));
    EXPECT_EQ(refused.code(), ErrorCode::kForeign);
    for (const std::string& part :
         {DirectoryOf(self), std::string("it is for founders 1, 2, 3 with alpha 64"),
          std::string("was started with founders 1, 2, 3, 4, 5 with alpha 64")}) {
      EXPECT_NE(refused.message().find(part), std::string::npos) << refused.ToString();
    }
    EXPECT_TRUE(StartNode(OptionsOf(self, three)).ok());
  }
}

TEST_F(MembersTest, TheOrderOfTheMembersDoesNotMatter) {
  MakeDisk(kNode);
  EXPECT_TRUE(StartNode(OptionsOf(kNode, MembersUpTo(3))).ok());
  const Membership turned({NodeId{3}, NodeId{1}, NodeId{2}});
  EXPECT_TRUE(StartNode(OptionsOf(kNode, turned)).ok());
}

TEST_F(MembersTest, AnotherAlphaIsRefused) {
  MakeDisk(kNode);
  ReplicaOptions options = OptionsOf(kNode, MembersUpTo(3));
  EXPECT_TRUE(StartNode(options).ok());
  options.alpha = 32;
  EXPECT_EQ(StartNode(options).code(), ErrorCode::kForeign);
}

TEST_F(MembersTest, ANodeThatIsNoMemberLeavesNoMark) {
  MakeDisk(kNode);
  const Membership others({NodeId{2}, NodeId{3}, NodeId{4}});
  EXPECT_EQ(StartNode(OptionsOf(kNode, others)).code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(ReadIdentity(DirectoryOf(kNode))->genesis, GenesisDigest{});
  EXPECT_TRUE(StartNode(OptionsOf(kNode, MembersUpTo(3))).ok());
}

TEST_F(MembersTest, OpeningAndInitialisingCompareToo) {
  const Genesis three{64, MembersUpTo(3)};
  const Genesis five{64, MembersUpTo(5)};
  const Genesis others{64, Membership({NodeId{2}})};
  const std::string directory = DirectoryOf(kNode);
  EXPECT_EQ(InitDirectory(directory, IdentityOf(kNode), others, kGroup).code(),
            ErrorCode::kInvalidArgument);
  EXPECT_FALSE(std::filesystem::exists(directory));
  ASSERT_TRUE(InitDirectory(directory, IdentityOf(kNode), three, kGroup).ok());
  EXPECT_EQ(ReadIdentity(directory)->genesis, three.digest());
  EXPECT_EQ(OpenWith(others).code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(OpenWith(five).code(), ErrorCode::kForeign);
  EXPECT_TRUE(OpenWith(three).ok());
}

TEST_F(MembersTest, AJoinersDiskIsForFoundersThatDoNotListIt) {
  const Genesis others{64, Membership({NodeId{2}, NodeId{3}})};
  const std::string directory = DirectoryOf(kNode);
  EXPECT_EQ(InitJoinerDirectory(directory, IdentityOf(kNode), {64, MembersUpTo(3)}, kGroup).code(),
            ErrorCode::kInvalidArgument);
  ASSERT_EQ(InitJoinerDirectory(directory, IdentityOf(kNode), others, kGroup), Status::Ok());
  EXPECT_EQ(ReadIdentity(directory)->format, kMembersFormat);
  EXPECT_EQ(OpenWith(others), Status::Ok());
  EXPECT_EQ(OpenWith({64, Membership({NodeId{2}})}).code(), ErrorCode::kForeign);
  EXPECT_EQ(OpenWith({64, MembersUpTo(3)}).code(), ErrorCode::kForeign);
}

TEST_F(MembersTest, ADiskWithoutFoundersBecomesAJoinersOnlyByItsNode) {
  MakeDisk(kNode);
  ReplicaOptions options = OptionsOf(kNode, Membership({NodeId{2}, NodeId{3}}));
  EXPECT_EQ(OpenWith(options.genesis()).code(), ErrorCode::kInvalidArgument);
  options.has_joined = true;
  options.levels.core = kCoreLevel;
  EXPECT_EQ(StartNode(options), Status::Ok());
  EXPECT_EQ(ReadIdentity(DirectoryOf(kNode))->format, kMembersFormat);
  EXPECT_EQ(OpenWith(options.genesis()), Status::Ok());
}

TEST_F(MembersTest, AFounderOfFormat3CannotPassForAJoiner) {
  Identity identity = IdentityOf(kNode);
  identity.format = kMembersFormat;
  ASSERT_TRUE(InitDirectory(DirectoryOf(kNode), identity, {64, MembersUpTo(3)}, kGroup).ok());
  EXPECT_EQ(OpenWith({64, Membership({NodeId{2}, NodeId{3}})}).code(), ErrorCode::kForeign);
}

TEST_F(MembersTest, ARefusalDoesWithoutTheWordsIfTheyAreGone) {
  ASSERT_TRUE(
      InitDirectory(DirectoryOf(kNode), IdentityOf(kNode), {64, MembersUpTo(3)}, kGroup).ok());
  std::filesystem::remove(DirectoryOf(kNode) + "/members");
  const Status refused = OpenWith({64, MembersUpTo(5)});
  EXPECT_EQ(refused.code(), ErrorCode::kForeign);
  EXPECT_NE(refused.message().find("other founders or another alpha"), std::string::npos);
}

// Whichever call fails, the node has not started, and the disk is for nobody or for these members.
TEST_F(MembersTest, AdoptionIsDurableOrNotDone) {
  const Genesis three{64, MembersUpTo(3)};
  bool was_reached = true;
  for (int call = 1; was_reached; ++call) {
    std::filesystem::remove_all(DirectoryOf(kNode));
    MakeDisk(kNode);
    FailingFileSystem files(QuickFileSystem::Get());
    auto storage = OpenNode(DirectoryOf(kNode), loop_.post(), files);
    ASSERT_TRUE(storage.has_value());
    files.Fail(files.calls() + call, Fault::kError);
    const Status adopted = (*storage)->Adopt(three);
    was_reached = files.has_failed();
    EXPECT_EQ(adopted.ok(), !was_reached) << call;
    storage->reset();
    EXPECT_TRUE(OpenWith(three).ok()) << call;
    EXPECT_EQ(OpenWith({64, MembersUpTo(5)}).code(), ErrorCode::kForeign) << call;
    EXPECT_TRUE(was_reached || call > 10) << call;
  }
}

}  // namespace
}  // namespace paxos::storage::members_test
