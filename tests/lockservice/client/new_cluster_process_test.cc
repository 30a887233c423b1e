// Clients outlive their cluster, which is made anew from the same cluster file. Here both clusters
// have the same numbers, as those of release 0.6 do: the file was made by a clock far ahead.
#include "lockservice/client/recipes/election_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/client/recipes/watch_io.h"
#include "lockservice/cluster_file/cluster_file.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::new_cluster_process_test {
namespace {

class NewClusterTest : public SessionsFixture {
 protected:
  void SetUp() override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the sessions are opened in the new cluster.
    ASSERT_NO_FATAL_FAILURE(ClusterTest::SetUp());
    ClusterFile file = *ReadClusterFile(cluster_file());
    file.made = FirstOfEpoch(30);
    std::filesystem::remove(cluster_file());
    ASSERT_TRUE(WriteNewClusterFile(cluster_file(), file).ok());
    ASSERT_NO_FATAL_FAILURE(MakeAnew());
    ann = Open();
    bob = Open();
    AwaitInstanceId(*ann);
  }

  // A cluster serves before it has the id by which watches know it. A transaction waits for the
  // raise of the levels, and the id is the entry after that.
  static void AwaitInstanceId(Session& session) {
    for (const char* bytes : {"levels", "id"}) EXPECT_TRUE(Value(session, "has").Set(bytes));
  }

  void MakeAnew() {
    KillNode(0);
    std::filesystem::remove_all(node_dir(0));
    const process::Ended made = Lockd(
        {"init", "--again", "--cluster", cluster_file(), "--name", "n1", "--dir", node_dir(0)});
    ASSERT_EQ(made.exit_code, 0) << made.err;
    StartNode(0);
    ASSERT_TRUE(AwaitReady(0));
  }
};

TEST_F(NewClusterTest, X1_AnOldSessionIsLostAndLeavesItsNamesakeAlone) {
  const Lock old_lock = *ann->Acquire("printer");
  ASSERT_NO_FATAL_FAILURE(MakeAnew());
  const auto first = Open();
  const auto second = Open();
  ASSERT_EQ(first->id(), ann->id());
  const Lock printer = *first->Acquire("printer");
  const Lock scanner = *first->Acquire("scanner");
  const Lock plotter = *second->Acquire("plotter");

  EXPECT_FALSE(ann->Acquire("scanner"));
  EXPECT_FALSE(old_lock.valid());
  ann.reset();
  bob.reset();
  for (const char* name : {"printer", "scanner", "plotter"})
    EXPECT_TRUE(first->ReadAs<LockView>(GetLock{name})->holder) << name;
}

TEST_F(NewClusterTest, S13_AWatchStartsOverWithTheNewState) {
  const auto observer = *Observer::Open(Options());
  Watch watch(*observer, {.name = "config"});
  for (const char* bytes : {"older", "old"}) ASSERT_TRUE(Value(*ann, "config").Set(bytes));
  ASSERT_TRUE(watch.Next());
  ASSERT_NO_FATAL_FAILURE(MakeAnew());
  const auto writer = Open();
  ASSERT_TRUE(Value(*writer, "config").Set("new"));

  const auto update = watch.Next({.timeout = kNoWait});
  ASSERT_TRUE(update && update->compacted && update->state);
  EXPECT_EQ(update->state->values.at(0).bytes, "new");
  ASSERT_TRUE(Value(*writer, "config").Set("newer"));
  EXPECT_EQ(watch.Next()->events.size(), 1U);
}

TEST_F(NewClusterTest, ANewLeaderWithTheOldTokenIsTold) {
  const Lock old_office = *Election(*ann, "chief").Campaign("ann");
  const auto observer = *Observer::Open(Options());
  LeaderWatch leaders(*observer, "chief");
  ASSERT_TRUE(leaders.Next());
  ASSERT_NO_FATAL_FAILURE(MakeAnew());
  const auto cleo = Open();
  const auto dan = Open();
  AwaitInstanceId(*cleo);
  const Lock office = *Election(*cleo, "chief").Campaign("cleo");
  ASSERT_EQ(office.token(), old_office.token());
  const auto next = leaders.Next({.timeout = kNoWait});
  ASSERT_TRUE(next && *next);
  EXPECT_EQ((*next)->note, "cleo");
}

TEST_F(NewClusterTest, ARestartIsNoChangeOfCluster) {
  ASSERT_TRUE(Value(*ann, "config").Set("old"));
  Watch watch(*ann, {.name = "config"});
  ASSERT_TRUE(watch.Next());
  KillNode(0);
  StartNode(0);
  ASSERT_TRUE(Value(*ann, "config").Set("new"));
  EXPECT_EQ(watch.Next()->events.size(), 1U);
  EXPECT_EQ(ann->cluster_changes(), 0U);
}

}  // namespace
}  // namespace lockservice::new_cluster_process_test
