// Keys and edits (S33). claims_test.cc has what ties them to locks.
#include "tests/lockservice/objects/keys_fixture.h"

namespace lockservice::objects_keys_test {
namespace {

using namespace std::chrono_literals;
using enum EditFault;

class KeysTest : public KeysFixture {};

TEST_F(KeysTest, S33_RevisionsAndTokensComeFromOneCounter) {
  ASSERT_EQ(Try(a, {X("x")}), "token 1");
  Edit({Put("k", "1")});
  ASSERT_EQ(Try(a, {X("y")}), "token 3");
  Edit({Put("k", "2")});
  EXPECT_EQ(edited().revision, Revision{4});
  EXPECT_EQ(KeyOf("k").created, Revision{2});
  EXPECT_EQ(KeyOf("k").modified, Revision{4});
  EXPECT_EQ(KeyOf("k").writes, 2U);
}

TEST_F(KeysTest, S33_NativeValuesAreTheFlatKeysAndKeepTheirVersions) {
  Edit({Put("k", "41")});
  EXPECT_EQ(ValueOf("k").version, edited().version);
  ASSERT_EQ(Write(a, AddToValue{"k"}), "committed");
  EXPECT_EQ(Keys("k"), "k=42 ");
  EXPECT_EQ(KeyOf("k").modified, Revision{3});
  EXPECT_EQ(History("k"), "put put ");
}

TEST_F(KeysTest, S33_EditThatWritesNothingDrawsNoRevision) {
  Edit({Put("k", "1")});
  EXPECT_EQ(Edit({DeleteKeys{{"other"}}, ListKeys{{"k"}}}), kNone);
  EXPECT_EQ(edited().revision, Revision{2});
}

TEST_F(KeysTest, S33_EachStepSeesTheEarlierOnes) {
  Edit({Put("a", "1"), Put("b", "2"), DeleteKeys{{"a"}}, ListKeys{{"", ""}}});
  EXPECT_EQ(TextOf(edited().results.at(3).page), "b=2 ");
}

TEST_F(KeysTest, S33_FaultUndoesTheEarlierStepsAndNamesItsOwn) {
  Edit({Put("a", "1")});
  EXPECT_EQ(Edit({DeleteKeys{{"a"}}, Put("b", "2"), Is("a", KeyField::kWrites, 1)}), kUnmet);
  EXPECT_EQ(edited().failed_step, 2U);
  EXPECT_EQ(Keys(""), "a=1 ");
  EXPECT_EQ(History("b"), "");
  EXPECT_EQ(log.locks().last_token(), Token{2});
}

TEST_F(KeysTest, S33_BranchesNest) {
  Edit({Put("a", "1")});
  Edit({Branch{{Is("a", KeyField::kWrites, 1)}, 3, 1},
        Branch{{Is("b", KeyField::kWrites, 1)}, 1, 1}, Put("inner-then", ""), Put("inner-else", ""),
        Put("outer-else", ""), Put("last", "")});
  EXPECT_EQ(Keys(""), "a=1 inner-else= last= ");
  EXPECT_TRUE(edited().results.at(0).is_met);
  EXPECT_FALSE(edited().results.at(1).is_met);
}

TEST_F(KeysTest, S33_BranchComparesTheKeysAsTheyWereBeforeTheEdit) {
  Edit({Put("a", "1"), Branch{{Is("a", KeyField::kWrites, 0)}}});
  EXPECT_TRUE(edited().results.at(1).is_met);
}

TEST(RestoredKeysTest, S24_RevisionsOfTheOldClusterAreForgotten) {
  LockTable table(LockTableOptions{});
  table.GoOnFrom(Token{kTokensPerEpoch});
  EXPECT_FALSE(table.Read({.at = Revision{7}}).has_value());
}

TEST_F(KeysTest, S33_MissingKeyHasTheNumberZeroAndNoBytes) {
  EXPECT_EQ(Edit({Is("k", KeyField::kCreated, 0)}), kNone);
  EXPECT_EQ(Edit({CompareKeys{{"k"}, KeyField::kBytes, Relation::kEqual}}), kUnmet);
  EXPECT_EQ(Edit({CompareKeys{{"k"}, KeyField::kBytes, Relation::kNotEqual, 0, "x"}}), kUnmet);
}

TEST_F(KeysTest, S33_ListingFiltersSortsAndCutsButCountsTheWholeSpan) {
  for (const char* name : {"p/c", "p/a", "p/b", "q"}) Edit({Put(name, "")});
  Edit({ListKeys{.span = KeySpan::OfPrefix("p/"),
                 .order = KeyField::kCreated,
                 .descends = true,
                 .limit = 1,
                 .created = {.max = Revision{3}}}});
  const KeyPage& page = edited().results.at(0).page;
  EXPECT_EQ(TextOf(page), "p/a= ");
  EXPECT_EQ(page.count, 3U);
  EXPECT_TRUE(page.more);
}

TEST_F(KeysTest, S33_KeysOfALeaseEndWithItInOneRevision) {
  const LeaseId lease = Open(1s);
  Edit({Put("a", "", lease)});
  Edit({Put("b", "", lease)});
  TickAfter(2s);
  EXPECT_EQ(Keys(""), "");
  EXPECT_EQ(log.locks().key_history().After(Revision{3}).size(), 2U);
  EXPECT_EQ(log.locks().last_token(), Token{4});
}

TEST_F(KeysTest, S33_PutNeedsALivingLeaseOfItsTenant) {
  const LeaseId lease = Open(1s);
  EXPECT_EQ(Edit({Put("k", "", lease.next())}), kNoLease);
  tenant.user = "other";
  EXPECT_EQ(Edit({Put("k", "", lease)}), kOtherTenant);
}

TEST_F(KeysTest, S33_LockProtectsTheFlatKeyOfItsName) {
  Try(a, {X("/k")});
  EXPECT_EQ(Edit({Put("/k", "")}), kWriteLocked);
  space = KeySpace::kTree;
  EXPECT_EQ(Edit({Put("/k", "")}), kNone);
}

TEST_F(KeysTest, S33_ResumeShutsOutTheWritesOfTheOldConnection) {
  const LeaseId lease = Open(1s);
  Act(ResumeLease{lease});
  ASSERT_EQ(leased().count, 1U);
  Act(EditKeys{.steps = {Put("old", "")}, .writer = lease, .resumes = 0});
  EXPECT_EQ(edited().fault, kResumed);
  Act(EditKeys{.steps = {Put("new", "")}, .writer = lease, .resumes = 1});
  EXPECT_EQ(Keys(""), "new= ");
}

TEST_F(KeysTest, S33_RefusesEditsThatMakeNoSense) {
  const auto why = [](KeySpace in, EditStep step) {
    return Validate(EditKeys{in, {std::move(step)}}).message();
  };
  EXPECT_EQ(why(KeySpace::kFlat, Put("", "")), "the name is empty");
  EXPECT_EQ(why(KeySpace::kFlat, Branch{{}, 1, 0}), "a branch counts more steps than follow it");
  EXPECT_EQ(why(KeySpace::kFlat, PutKey{.name = "k", .claim = KeyClaim{"k"}}),
            "a claim needs a lease");
  EXPECT_EQ(why(KeySpace::kTree, Put("/a/", "")),
            "a path begins with \"/\", and has no empty part");
  EXPECT_EQ(why(KeySpace::kTree, DeleteKeys{}), "the root cannot be deleted");
  EXPECT_FALSE(Validate(Take{{Claim{"x", Mode::kEtcdRecipe}}}).ok());
}

TEST(KeySpanTest, PrefixIsWhatAllItsNamesBeginWith) {
  EXPECT_EQ(KeySpan::OfPrefix("jobs/").prefix(), "jobs/");
  EXPECT_EQ(KeySpan::OfPrefix("a\xff").prefix(), "a\xff");
  EXPECT_EQ((KeySpan{"jobs/5", "jobs0"}.prefix()), "jobs/");
  EXPECT_EQ((KeySpan{"jobs/", "jobs1"}.prefix()), "jobs");
  EXPECT_EQ((KeySpan{"jobs/", "jobs0a"}.prefix()), "jobs");
  EXPECT_EQ((KeySpan{"jobs/", ""}.prefix()), "");
}

// ---- the tree

class TreeTest : public KeysFixture {
 protected:
  TreeTest() { space = KeySpace::kTree; }
  static PutKey Sequential(std::string name) {
    return {.name = std::move(name), .lease = LeaseId{}, .is_sequential = true};
  }
};

TEST_F(TreeTest, S33_KeyNeedsAParentWithoutALease) {
  EXPECT_EQ(Edit({Put("/a/b", "")}), kNoParent);
  EXPECT_EQ(Edit({Put("/a", "", Open(1s)), Put("/a/b", "")}), kParentHasLease);
  EXPECT_EQ(Edit({Put("/a", ""), Put("/a/b", "")}), kNone);
  EXPECT_EQ(Edit({Put("/a", "")}), kExists);
  EXPECT_EQ(Edit({DeleteKeys{{"/a"}}}), kHasChildren);
}

TEST_F(TreeTest, S33_ListsChildrenWithoutTheirsAndIsApartFromTheFlatKeys) {
  Edit({Put("/a", ""), Put("/a/b", ""), Put("/a/b/c", ""), Put("/a/d", ""), Put("/ab", "")});
  EXPECT_EQ(TextOf(log.locks().Read({space, {KeySpan::OfChildren("/a")}})), "/a/b= /a/d= ");
  EXPECT_EQ(KeyOf("").tree.children, 2U);
  EXPECT_EQ(ValueOf("/a").version, Version{});
}

TEST_F(TreeTest, S33_SequenceCountsCreationsAndNotChildren) {
  Edit({Put("/a", ""), Sequential("/a/x"), DeleteKeys{{"/a/x0000000000"}}, Sequential("/a/")});
  EXPECT_EQ(Keys("/a/"), "/a/0000000001= ");
  EXPECT_EQ(KeyOf("/a").tree.children, 1U);
  EXPECT_EQ(KeyOf("/a").writes, 1U);
}

TEST_F(TreeTest, S33_ContainerGoesAMinuteAfterItsLastChild) {
  Edit({PutKey{.name = "/a", .lease = LeaseId{}, .kind = KeyKind::kContainer}});
  TickAfter(2min);
  ASSERT_EQ(Edit({Put("/a/b", ""), DeleteKeys{{"/a/b"}}}), kNone);
  EXPECT_EQ(log.locks().NextTickDue(), log.log_time() + 60s);
  TickAfter(59s);
  EXPECT_EQ(Keys("/"), "/a= ");
  TickAfter(1s);
  EXPECT_EQ(Keys("/"), "");
}

// ---- bounds

class SmallKeysTest : public KeysFixture {
 protected:
  SmallKeysTest()
      : KeysFixture({.values_max = 4,
                     .key_events_max = 3,
                     .keys_per_edit_max = 3,
                     .edit_answer_bytes_max = 150}) {}
};

TEST_F(SmallKeysTest, S33_ReadAtAnOldRevisionUndoesLaterEventsAsLongAsTheyAreKept) {
  Edit({Put("a", "1")});
  Edit({Put("a", "2"), Put("b", "2")});
  Edit({DeleteKeys{{"a"}}});
  EXPECT_EQ(Keys("", Revision{2}), "a=1 ");
  EXPECT_EQ(Keys("", Revision{3}), "a=2 b=2 ");
  Edit({Put("b", "4")});
  EXPECT_EQ(Keys("", Revision{2}), "forgotten");
  EXPECT_EQ(Keys("", Revision{3}), "a=2 b=2 ");
}

TEST_F(SmallKeysTest, U1_FromItsLevelOnAFullStoreHasAReserveForTheSmallKeysOfLocks) {
  const LeaseId lease = Open(Ttl{1000});
  const auto lock = [&](const std::string& name, const std::string& bytes = "") {
    return Edit({PutKey{.name = name, .bytes = bytes, .lease = lease, .claim = KeyClaim{name}}});
  };
  for (const char* name : {"a", "b", "c", "d"}) Edit({Put(name, "")});
  EXPECT_EQ(lock("x"), kFull);
  log.RaiseLevel(kContendersLevel);
  EXPECT_EQ(Edit({Put("e", "", lease)}), kFull);
  EXPECT_EQ(lock("x", std::string(1025, 'v')), kFull);
  for (const char* name : {"w", "x", "y"}) EXPECT_EQ(lock(name), EditFault::kNone);
  EXPECT_EQ(lock("z"), kFull);
  EXPECT_EQ(Edit({Put("a", "changed")}), EditFault::kNone);
}

TEST_F(SmallKeysTest, TheOlderChangesForWatchersAreInNoSnapshot) {
  for (int i = 0; i < 9; ++i) Edit({Put("a", "")});
  EXPECT_EQ(log.locks().key_history().After({}).size(), 3U);
  EXPECT_EQ(log.locks().key_history().ForWatchers({}).size(), 6U);
  LockTable restored(LockTableOptions{});
  ASSERT_TRUE(restored.Restore(log.locks().Snapshot()).ok());
  EXPECT_EQ(restored.key_history().ForWatchers({}).size(), 3U);
  EXPECT_EQ(restored.key_history().forgotten_here(), log.locks().key_history().forgotten());
}

TEST_F(SmallKeysTest, S33_EditIsRefusedWholeBeyondABound) {
  Edit({Put("a", ""), Put("b", ""), Put("c", "")});
  EXPECT_EQ(Edit({Put("d", ""), Put("e", "")}), kFull);
  EXPECT_EQ(Edit({ListKeys{{"", ""}}}), kTooLarge);
  EXPECT_EQ(Edit({Put("d", ""), DeleteKeys{{"", ""}}}), kTooLarge);
  EXPECT_EQ(Keys(""), "a= b= c= ");
}

TEST_F(SmallKeysTest, S33_KeysThatOutliveTheirLeasesGetHalfOfTheStore) {
  const auto put = [this](const char* name) {
    return Edit({PutKey{.name = name, .lease = LeaseId{}, .kind = KeyKind::kOutlivesLease}});
  };
  EXPECT_EQ(put("a"), kNone);
  EXPECT_EQ(put("b"), kNone);
  EXPECT_EQ(put("c"), kFull);
  EXPECT_EQ(Write(a, PutValue{"c"}), "committed");
}

// ---- the level

class UpgradedKeysTest : public KeysFixture {
 protected:
  UpgradedKeysTest() : KeysFixture({}, kRenewalsLevel) {}
};

TEST_F(UpgradedKeysTest, U1_WhatCameWithTheLevelIsABadOperationBelowIt) {
  const OperationReply bad = LockError::kBadOperation;
  Act(EditKeys{});
  EXPECT_EQ(reply, bad);
  Act(ResumeLease{Open(1s)});
  EXPECT_EQ(reply, bad);
  Do(a, Traced{{"somewhere"}, LeaseCall{{Door::kZooKeeper}, OpenLease{1s}}});
  EXPECT_EQ(reply, bad);
}

TEST_F(UpgradedKeysTest, U1_OlderValuesGetOneRevisionThatNoWriteRepeats) {
  Write(a, PutValue{"k", "1"});
  Write(a, PutValue{"k", "2"});
  const Version version = ValueOf("k").version;
  EXPECT_EQ(log.locks().last_token(), Token{});
  log.RaiseLevel(kKeysLevel);
  Edit({ListKeys{{"k"}}, Put("new", "")});
  EXPECT_EQ(edited().results.at(0).page.keys.at(0).created, Revision{1});
  EXPECT_EQ(edited().revision, Revision{2});
  EXPECT_EQ(ValueOf("k").version, version);
}

}  // namespace
}  // namespace lockservice::objects_keys_test
