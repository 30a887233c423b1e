// Watches, elections, and reads without a session.
#include <latch>

#include "lockservice/client/recipes/election_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::client_watch_test {
namespace {

using paxos::ErrorCode;
using ClientWatchTest = SessionsFixture;

TEST_F(ClientWatchTest, S13_BeginsWithAllPagesOfTheStateAndNeedsNoSession) {
  Transaction many(*ann);
  for (int i = 0; i < 1010; ++i) many.Add("jobs/" + std::to_string(i), 1);
  const TransactionResult done = *many.Put("other", "").TryAcquire("jobs/lock").Commit();
  const auto observer = *Observer::Open(Options());
  Watch watch(*observer, {"jobs/", true});
  const WatchUpdate first = *watch.Next();
  EXPECT_FALSE(first.compacted);
  EXPECT_EQ(first.state->values.size(), 1010U);
  EXPECT_EQ(first.state->locks.size(), 1U);
  EXPECT_TRUE(many.Delete("other").Delete("jobs/7").Commit());
  EXPECT_EQ(watch.Next()->events.at(0).name, "jobs/7");
  EXPECT_EQ(observer->ReadAs<Totals>(GetTotals{})->sessions, 2U);
}

TEST_F(ClientWatchTest, S13_ATimeoutOrAStopEndsTheWaitAndLosesNothing) {
  Watch watch(*ann, {.name = "a", .after = EndOf(*Value(*ann, "a").Set("1"))});
  std::jthread stopped([&](const std::stop_token& stop) {
    EXPECT_EQ(watch.Next({.cancel = stop}).error().code(), ErrorCode::kConflict);
  });
  EXPECT_TRUE(ann->Acquire("b"));
  stopped = {};
  EXPECT_EQ(watch.Next({kBriefly}).error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(Value(*bob, "a").Set("2"));
  EXPECT_EQ(watch.Next({kNoWait})->events.at(0).data, "2");
}

TEST_F(ClientWatchTest, S13_AnIdleWatchTimesOutThoughItsQuestionIsRepeatedOften) {
  SessionOptions options = HastyOptions();
  options.client.wait_check_interval = std::chrono::milliseconds{100};
  const auto observer = *Observer::Open(options);
  Watch watch(*observer, {.name = "a", .after = EndOf(*Value(*ann, "a").Set("1"))});
  EXPECT_EQ(watch.Next({std::chrono::milliseconds{300}}).error().code(), ErrorCode::kTimeout);
}

TEST_F(ClientWatchTest, S13_AWatcherThatFellBehindIsToldGetsTheStateAndGoesOn) {
  Value value(*ann, "a");
  Watch watch(*ann, {.name = "a", .after = EndOf(*value.Set("1"))});
  EXPECT_TRUE(value.Set("2"));
  // Each of these locks has 64 long names, and leaves 128 KiB of events.
  std::string name(385, 'n');
  for (std::size_t part = 1; part < kClaimsMax; ++part) name += "/n";
  const LockOptions wordy{.note = std::string(1024, 'n'), .mode = Mode::kShared, .tree = true};
  InParallel(8, [&](int) {
    for (int i = 0; i < 70; ++i) EXPECT_TRUE(bob->Acquire(name, wordy));
  });
  const WatchUpdate update = *watch.Next();
  ASSERT_TRUE(update.compacted);
  EXPECT_EQ(update.state->values.at(0).bytes, "2");
  EXPECT_TRUE(value.Set("3"));
  EXPECT_EQ(watch.Next()->events.at(0).data, "3");
}

TEST_F(ClientWatchTest, S13_AnObserverOfAnElectionSeesEachLeaderOnce) {
  Election election(*ann, "e");
  LeaderWatch leaders = election.Observe();
  EXPECT_FALSE(leaders.Next()->has_value());
  EXPECT_EQ(leaders.Next({kNoWait}).error().code(), ErrorCode::kTimeout);
  Lock office = *election.Campaign("ann");
  const Elected first{"ann", office.token(), ann->id()};
  EXPECT_TRUE(*election.Leader() == first);
  const std::jthread next = Queued("e", [&] { EXPECT_TRUE(Election(*bob, "e").Campaign("bob")); });
  EXPECT_TRUE(office.Release().ok());
  EXPECT_TRUE(*leaders.Next() == first);
  EXPECT_EQ(leaders.Next()->value().note, "bob");
  EXPECT_FALSE(leaders.Next()->has_value());
}

TEST_F(ClientWatchTest, NeitherASharedNorABrokenHolderLeadsAnElection) {
  ASSERT_TRUE(std::holds_alternative<Taken>(ann->Call(Take{{Claim{"shared", Mode::kShared}}})));
  EXPECT_FALSE(Election(*bob, "shared").Leader()->has_value());
  EXPECT_FALSE(Election(*bob, "shared").Observe().Next()->has_value());

  Election election(*bob, "e");
  LeaderWatch leaders = election.Observe();
  const Lock office = *Election(*ann, "e").Campaign("ann");
  EXPECT_TRUE(leaders.Next()->has_value());
  ASSERT_TRUE(std::holds_alternative<Released>(bob->Call(Break{"e"})));
  EXPECT_FALSE(election.Leader()->has_value());
  EXPECT_FALSE(leaders.Next()->has_value());
}

TEST_F(ClientWatchTest, S13_APageThatEndsBetweenTwoLeadersShowsNoVacancy) {
  Election election(*ann, "e");
  LeaderWatch leaders = election.Observe();
  EXPECT_FALSE(leaders.Next()->has_value());
  // These leave room in the page for two short events, but not for the grant with a long note.
  const std::size_t event_bytes = SizeBound(Event{.name = "e"});
  const std::size_t filled = kAnswerBytesMax - 2 * event_bytes - kBusyNoteBytesMax / 2;
  for (int i = 0; i < 8; ++i)
    EXPECT_TRUE(Value(*ann, "e").Set(std::string(filled / 8 - event_bytes, 'v')));
  Lock office = *election.Campaign("ann");
  const std::string note(kBusyNoteBytesMax, 'b');
  const std::jthread next = Queued("e", [&] { EXPECT_TRUE(Election(*bob, "e").Campaign(note)); });
  EXPECT_TRUE(office.Release().ok());
  EXPECT_EQ(leaders.Next()->value().note, "ann");
  EXPECT_EQ(leaders.Next()->value_or(Elected{"nobody"}).note, note);
}

TEST_F(ClientWatchTest, S30_AForkedChildCannotUseOrEndWhatItInherited) {
  auto observer = *Observer::Open(Options());
  Transaction transaction(*ann);
  EXPECT_TRUE(transaction.Acquire("a") && observer->Read(GetTotals{}));
  const pid_t child = fork();
  if (child == 0) {
    const bool works = Watch(*observer, {"a"}).Next() || transaction.Commit();
    observer.reset();
    _exit(works ? 1 : 0);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(transaction.Commit() && observer->Read(GetTotals{}));
}

class ReadsOfThreeTest : public SessionsFixture {
 protected:
  std::size_t NodeCount() const override { return 3; }
};

TEST_F(ReadsOfThreeTest, S13_AWatchSeesEachChangeOnceOverALeadersDeath) {
  Value counter(*ann, "n");
  Watch watch(*bob, {.name = "n", .after = EndOf(*counter.Set("0"))});
  const std::jthread watcher([&] {
    for (int seen = 0; seen < 20;) {
      const WatchUpdate update = *watch.Next({process::kLong});
      for (const Event& event : update.events) EXPECT_EQ(event.data, std::to_string(++seen));
    }
  });
  for (int i = 0; i < 20; ++i) {
    if (*counter.Add(1) == 10) KillNode(Leader());
  }
}

// The observers draw the same place in their lists, so one of them waits at the server that
// freezes.
TEST_F(ReadsOfThreeTest, S13_AWatchGoesOnWhenItsServerFreezes) {
  const std::size_t leader = Leader();
  const std::size_t frozen = (leader + 1) % 3;
  const EventPosition after = EndOf(*Value(*ann, "a").Set("1"));
  std::latch connected(2);
  const auto watch_at = [&](std::size_t first, std::size_t second) {
    SessionOptions options{.client = {{endpoint(first), endpoint(second)}, 1}};
    options.client.wait_check_interval = process::kLong;
    const auto observer = *Observer::Open(options);
    EXPECT_TRUE(observer->Read(GetTotals{}));
    connected.count_down();
    EXPECT_TRUE(Watch(*observer, {.name = "a", .after = after}).Next({process::kLong}));
  };
  const std::jthread one(watch_at, leader, frozen);
  const std::jthread other(watch_at, frozen, leader);
  connected.wait();
  Leader();  // it asks every server, and meanwhile the watches begin to wait
  node(frozen).Signal(SIGSTOP);
  EXPECT_TRUE(Value(*ann, "a").Set("2"));
}

TEST_F(ReadsOfThreeTest, S23_AStaleReadNeedsNoQuorumAndSaysItsIndexAndAge) {
  const Version version = *Value(*ann, "a").Set("1");
  EXPECT_EQ(BytesOf("a"), "1");
  ann.reset();
  bob.reset();
  const std::size_t leader = Leader();
  KillNode((leader + 1) % 3);
  KillNode((leader + 2) % 3);
  const StaleResult stale = *(*Observer::Open(Options()))->ReadStale(GetValue{"a"});
  EXPECT_EQ(std::get<ValueView>(stale.reply).bytes, "1");
  EXPECT_GE(stale.index, version);
  ASSERT_TRUE(stale.age.has_value());
  const auto observer = *Observer::Open(Options());
  const auto later = observer->ReadLocal(GetValue{"a"}, {.max_age = std::chrono::hours{1}});
  EXPECT_TRUE(later->reply == stale.reply);
  EXPECT_TRUE(later->age > stale.age);
}

}  // namespace
}  // namespace lockservice::client_watch_test
