// Claims (S34), and the histories that break simpler rules. The native session `a` is the holder
// from another door.
#include <algorithm>
#include <array>

#include "paxos/base/random.h"
#include "tests/lockservice/objects/keys_fixture.h"

namespace lockservice::objects_claims_test {
namespace {

using namespace std::chrono_literals;
using enum EditFault;

class ClaimsTest : public KeysFixture {
 protected:
  EditFault TryKey(LeaseId lease, KeyKind kind = KeyKind::kPlain) {
    return Edit({PutKey{"k", "me", 0, lease, kind, KeyClaim{.lock = "k", .is_guarded = true}}});
  }
  // As a client of etcd's recipe for the lock "p". The edit shows the first key.
  EditFault Contend(const std::string& who, LeaseId lease) {
    return Edit({PutKey{.name = "p/" + who, .lease = lease, .claim = KeyClaim{"p", "p/~"}},
                 ListKeys{KeySpan::OfPrefix("p/"), KeyField::kCreated, false, 1}});
  }
  EditFault Leave(const std::string& who) { return Edit({DeleteKeys{{"p/" + who}}}); }

  const LeaseId first = Open(1h);
  const LeaseId second = Open(1h);
};

// ---- a try for X

TEST_F(ClaimsTest, S34_TokenOfATryIsTheRevisionOfItsKey) {
  ASSERT_EQ(TryKey(first), kNone);
  EXPECT_EQ(edited().revision, Revision{2});
  EXPECT_EQ(KeyOf("k").created, Revision{2});
  EXPECT_EQ(log.Check("k", 2), "valid");
  EXPECT_EQ(Try(a, {X("k")}), "busy");
}

TEST_F(ClaimsTest, S34_BusyTryWritesNoKey) {
  Try(a, {S("k")});
  EXPECT_EQ(TryKey(first), kBusy);
  EXPECT_EQ(Keys(""), "");
}

TEST_F(ClaimsTest, S34_GuardedKeyIsFreedOnlyAfterAComparisonThatNamesItsHolder) {
  TryKey(first);
  ASSERT_EQ(Wait(a, {X("k")}), "waits");
  EXPECT_EQ(Edit({DeleteKeys{{"k"}}}), kGuarded);
  EXPECT_EQ(Edit({Put("k", "", second)}), kGuarded);
  EXPECT_EQ(Edit({Is("k", KeyField::kWrites, 1), DeleteKeys{{"k"}}}), kGuarded);
  EXPECT_EQ(Edit({Is("k", KeyField::kLease, first.value()), DeleteKeys{{"k"}}}), kNone);
  EXPECT_EQ(Late(), "a: token 4");
}

TEST_F(ClaimsTest, S34_HoldMovesWithItsKeySoNoWaiterComesBetween) {
  TryKey(first);
  Wait(a, {X("k")});
  ASSERT_EQ(Edit({Is("k", KeyField::kCreated, 2), Put("k", "me", second)}), kNone);
  Act(CloseLease{first});
  EXPECT_EQ(log.HolderOf("k"), second);
  EXPECT_EQ(log.Check("k", 2), "valid");
}

TEST_F(ClaimsTest, S34_KeyOfARecipeKeepsItsLeaseAndItsClaim) {
  Contend("A", first);
  EXPECT_EQ(Edit({Put("p/A", "")}), kBusy);
  EXPECT_EQ(Edit({PutKey{.name = "p/A", .lease = first, .claim = KeyClaim{"other"}}}), kBusy);
  EXPECT_EQ(Contend("A", first), kNone);
}

TEST_F(ClaimsTest, S34_OrphanThatAnEditHasListedGoesInALaterRevision) {
  Contend("A", first);
  Wait(a, {X("p")});
  Contend("B", second);
  Act(CloseLease{second});
  log.Cancel(a, log.seq(a));
  Edit({DeleteKeys{{"p/A"}}, ListKeys{KeySpan::OfPrefix("p/")}});
  ASSERT_EQ(TextOf(edited().results.at(1).page), "p/~4= ");
  EXPECT_EQ(log.locks().key_history().After(edited().revision).size(), 1U);
}

TEST_F(ClaimsTest, S34_NobodyButItsTenantChangesAHeldKey) {
  TryKey(first);
  EXPECT_EQ(Write(a, DeleteValue{"k"}, {HeldWith{"k", Token{2}}}), "locked against writes");
  tenant.user = "other";
  EXPECT_EQ(Edit({Is("k", KeyField::kLease, first.value()), DeleteKeys{{"k"}}}), kOtherTenant);
}

TEST_F(ClaimsTest, S34_NewValueKeepsTheTokenAndBecomesTheNote) {
  TryKey(first);
  Edit({Put("k", "later", first)});
  const Holder holder = log.Ask<LockView>(GetLock{"k"}).holder.value_or(Holder{});
  EXPECT_EQ(holder.note, "later");
  EXPECT_EQ(holder.token, Token{2});
}

TEST_F(ClaimsTest, S34_KeyMayOutliveItsLeaseAndThenHasNoClaim) {
  TryKey(first, KeyKind::kOutlivesLease);
  Act(CloseLease{first});
  EXPECT_EQ(KeyOf("k").lease, LeaseId{});
  EXPECT_EQ(KeyOf("k").token, Token{2});
  ASSERT_EQ(TryKey(second), kNone);
  EXPECT_EQ(KeyOf("k").token, edited().revision);
}

TEST_F(ClaimsTest, S34_BrokenHoldersKeyStaysUntilTheHoldEnds) {
  Contend("A", first);
  Do(a, Break{"p", "why"});
  EXPECT_EQ(Keys("p/"), "p/A= ");
  EXPECT_EQ(Contend("A2", first), kNoLease);
  Do(a, Break{.name = "p", .at_once = true});
  EXPECT_EQ(Keys("p/"), "");
}

TEST_F(ClaimsTest, S34_BreakOfARecipesLockSparesThoseWhoWait) {
  Contend("A", first);
  Contend("B", second);
  Do(a, Break{.name = "p", .at_once = true});
  EXPECT_EQ(Keys("p/"), "p/B= ");
  EXPECT_EQ(Contend("B2", second), kNone);
}

TEST_F(ClaimsTest, S34_KeyCanShareAHoldThatItsLeaseHasWaitedFor) {
  ASSERT_EQ(Act(TakeInLease{first, Taking({X("p")})}), "token 1");
  const KeyClaim shared{.lock = "p", .token = Token{1}};
  EXPECT_EQ(Edit({PutKey{.name = "p/B", .lease = second, .claim = shared}}), kBusy);
  EXPECT_EQ(Edit({PutKey{.name = "p/A", .lease = first, .claim = shared}}), kNone);
  EXPECT_EQ(KeyOf("p/A").created, Revision{1});
  Leave("A");
  EXPECT_EQ(log.HolderOf("p"), paxos::SessionId{});
}

// ---- a wait for R

TEST_F(ClaimsTest, S34_WhereOnlyOneDoorUsesANameThereIsNoPlaceholder) {
  Contend("A", first);
  Contend("B", second);
  EXPECT_EQ(Keys("p/"), "p/A= p/B= ");
  EXPECT_EQ(Try(a, {S("p")}), "busy");
}

TEST_F(ClaimsTest, S34_PlaceholderStandsBeforeAWaitingKeyUntilTheGrant) {
  Try(a, {X("p")});
  Contend("A", first);
  EXPECT_EQ(TextOf(edited().results.at(1).page), "p/~2= ");
  EXPECT_EQ(edited().revision, KeyOf("p/A").created);
  EXPECT_EQ(Leave("~2"), kWriteLocked);
  EXPECT_EQ(Write(b, DeleteValue{"p/~2"}), "locked against writes");
  Free(a, {X("p")}, 1);
  EXPECT_EQ(Keys("p/"), "p/A= ");
  EXPECT_EQ(log.Check("p", KeyOf("p/A").token.value()), "valid");
}

TEST_F(ClaimsTest, S34_WaiterThatGivesUpLetsNobodyIn) {
  Try(a, {X("p")});
  Contend("A", first);
  Contend("B", second);
  Leave("A");
  EXPECT_EQ(Keys("p/"), "p/~2= p/~4= p/B= ");
  Free(a, {X("p")}, 1);
  EXPECT_EQ(Keys("p/"), "p/B= ");
}

TEST_F(ClaimsTest, S34_SecondThreadOfAHolderDoesNotPassTheQueue) {
  Contend("A", first);
  Wait(a, {X("p")});
  Contend("B", second);
  Contend("A2", first);
  Leave("A");
  EXPECT_EQ(log.HolderOf("p"), a);
  EXPECT_EQ(Keys("p/"), "p/~4= p/B= p/~6= p/A2= ");
}

TEST_F(ClaimsTest, S34_TokenOfAWaiterIsAboveThatOfWhoWasBeforeIt) {
  Try(b, {X("p")});
  Wait(a, {X("p")});
  Contend("A", first);
  Free(b, {X("p")}, 1);
  ASSERT_EQ(Late(), "a: token 4");
  Free(a, {X("p")}, 4);
  EXPECT_EQ(KeyOf("p/A").created, Revision{3});
  EXPECT_EQ(KeyOf("p/A").token, Token{5});
}

TEST_F(ClaimsTest, S34_PlaceholderOutlastsItsLeaseUntilTheLockIsIdle) {
  Try(a, {X("p")});
  Contend("A", first);
  Act(CloseLease{first});
  EXPECT_EQ(Keys("p/"), "p/~2= ");
  EXPECT_EQ(log.Waiting("p"), 0U);
  Free(a, {X("p")}, 1);
  EXPECT_EQ(Keys("p/"), "");
}

TEST_F(ClaimsTest, S34_ClientThatPollsLeavesOnePlaceholder) {
  Try(a, {X("p")});
  for (int poll = 0; poll < 5; ++poll) {
    Contend("A", first);
    Leave("A");
  }
  EXPECT_EQ(Keys("p/"), "p/~2= ");
}

TEST_F(ClaimsTest, S34_RecipesOfTwoDoorsExcludeEachOther) {
  Contend("A", first);
  space = KeySpace::kTree;
  Edit({Put("/p", ""), PutKey{.name = "/p/me-lock-",
                              .lease = second,
                              .claim = KeyClaim{"p", "/p/quorate-lock-"},
                              .is_sequential = true}});
  EXPECT_EQ(Keys("/p/"), "/p/quorate-lock-0000000000= /p/me-lock-0000000001= ");
}

TEST_F(ClaimsTest, S34_DowngradeKeepsOthersOutUntilTheLastKeyOfTheClaimIsGone) {
  Contend("write", first);
  Wait(a, {X("p")});
  const KeyClaim shared{.lock = "p", .token = KeyOf("p/write").token};
  Edit({PutKey{.name = "p/read", .lease = first, .claim = shared}});
  Leave("write");
  EXPECT_EQ(log.HolderOf("p"), first);
  Leave("read");
  EXPECT_EQ(log.HolderOf("p"), a);
}

TEST_F(ClaimsTest, S34_RestoreKeepsTheKeysOfEndlessLeasesUnderNewTokens) {
  const LeaseId endless = Open(kEndless);
  TryKey(endless);
  Edit({Put("plain", "1"), Put("leased", "", first),
        PutKey{"outlives", "2", 0, first, KeyKind::kOutlivesLease, KeyClaim{"outlives"}}});
  Try(a, {X("p")});
  Contend("A", endless);
  LockTable copy(LockTableOptions{});
  copy.GoOnFrom(Token{100});
  copy.CopyDurable(log.locks(), log.index());
  LockTable loaded(LockTableOptions{});
  ASSERT_EQ(loaded.Restore(copy.Snapshot()).ToString(), "ok");
  const KeyPage page = loaded.Read({.list = {{"", ""}}}).value_or(KeyPage{});
  ASSERT_EQ(TextOf(page), "k=me outlives=2 plain=1 ");
  EXPECT_EQ(page.keys[0].token, Token{101});
  EXPECT_FALSE(page.keys[1].tie.has_value());
  EXPECT_EQ(loaded.key_history().forgotten(), Revision{101});
  EXPECT_EQ(loaded.LevelOfCopy(), kKeysLevel);
}

// ---- the recipe itself, by clients that know nothing of claims

class RecipeTest : public ClaimsTest {
 protected:
  struct Contender {
    std::string name;
    LeaseId lease;
    bool works = false;
  };

  // A client works once its key is the oldest, and takes the revision of that read as its token.
  void Step(Contender& who) {
    const std::string key = "p/" + who.name;
    if (KeyOf(key).writes == 0) return void(Contend(who.name, who.lease));
    if (who.works || random_.Chance(1, 6)) {
      who.works = false;
      return void(Leave(who.name));
    }
    who.works = Keys("p/").starts_with(key + "=");
    if (who.works) Enter(log.locks().last_token());
  }

  void Step(paxos::SessionId native) {
    const Holder holder = log.Ask<LockView>(GetLock{"p"}).holder.value_or(Holder{});
    const bool waits = !log.Ask<SessionView>(GetSession{native}).waits.empty();
    if (holder.session == native) {
      Free(native, {X("p")}, holder.token.value());
    } else if (!waits) {
      Wait(native, {X("p")});
    } else if (random_.Chance(1, 6)) {
      log.Cancel(native, log.seq(native));
    }
  }

  void Enter(Token token) {
    EXPECT_GT(token, newest_);
    newest_ = token;
    ++entries_;
  }

  void Run(int steps) {
    for (; steps > 0 && !HasFailure(); --steps) {
      const std::uint64_t who = random_.Below(5);
      who < 3 ? Step(contenders_.at(who)) : Step(who == 3 ? c : d);
      const Holder holder = log.Ask<LockView>(GetLock{"p"}).holder.value_or(Holder{});
      const bool native_works = holder.session == c || holder.session == d;
      if (native_works && holder.token != newest_) Enter(holder.token);
      EXPECT_LE(std::ranges::count(contenders_, true, &Contender::works) + native_works, 1);
    }
  }

  paxos::Random random_{7};
  std::array<Contender, 3> contenders_{{{"A", first}, {"A2", first}, {"B", second}}};
  Token newest_{};
  int entries_ = 0;
};

TEST_F(RecipeTest, S34_NeverHasTwoWorkersOrAFallingTokenAndGoesOn) {
  for (int round = 0; round < 20 && !HasFailure(); ++round) {
    const int before = entries_;
    Run(100);
    EXPECT_GT(entries_, before);
  }
}

}  // namespace
}  // namespace lockservice::objects_claims_test
