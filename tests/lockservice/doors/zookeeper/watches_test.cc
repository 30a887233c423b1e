// Who hears of which change, and in which order with the replies.
#include "tests/lockservice/doors/zookeeper/door_fixture.h"

namespace lockservice::doors::zookeeper {
namespace {

using ZooKeeperWatchesTest = ZooKeeperTest;

TEST_F(ZooKeeperWatchesTest, AWatchTellsOfOneChange) {
  one.Ask(Exists("/a", Watching::kYes));
  one.Ask(GetChildren("/", Watching::kYes));
  other.Ask(Create("/a"));
  other.Ask(Delete("/a"));
  EXPECT_EQ(one.TakeEvents(), (Texts{"created /a", "children of /"}));
}

TEST_F(ZooKeeperWatchesTest, AReadThatFindsNoNodeSetsNoWatch) {
  one.Ask(GetData("/a", Watching::kYes));
  one.Ask(GetChildren("/a", Watching::kYes));
  other.Ask(Multi({Create("/a"), Create("/a/b")}));
  EXPECT_EQ(one.TakeEvents(), Texts{});
}

TEST_F(ZooKeeperWatchesTest, ADeletionIsToldOnceToAllWatchesOfAConnection) {
  other.Ask(Create("/a"));
  for (const std::string& request :
       {GetData("/a", Watching::kYes), GetChildren("/a", Watching::kYes), AddWatch("/", 1)})
    one.Ask(request);
  other.Ask(Delete("/a"));
  EXPECT_EQ(one.TakeEvents(), Texts{"deleted /a"});
}

TEST_F(ZooKeeperWatchesTest, LastingWatchesStayUntilTheyAreRemoved) {
  one.Ask(AddWatch("/a", 0));
  other.Ask(AddWatch("/a", 1));
  one.Ask(Multi({Create("/a"), Create("/a/b"), SetData("/a/b", "v"), Create("/ab")}));
  EXPECT_EQ(one.TakeEvents(), (Texts{"created /a", "children of /a"}));
  EXPECT_EQ(other.TakeEvents(), (Texts{"created /a", "created /a/b", "changed /a/b"}));
  EXPECT_EQ(other.Ask(RemoveWatches("/a", 3)).code, Code::kOk);
  EXPECT_EQ(other.Ask(RemoveWatches("/a", 3)).code, Code::kNoWatcher);
  one.Ask(Delete("/a/b"));
  EXPECT_EQ(other.TakeEvents(), Texts{});
}

// Leaves `read` confirmed, but not served until the client drains its stream.
void HoldBack(DoorRig& rig, DoorRig::Client& client, const std::string& read) {
  client.Ask(Create("/big", std::string(kValueBytesMax, 'x')));
  for (int i = 0; i < 2; ++i) client.Send(GetData("/big"));
  client.Send(read);
  rig.gateway.Deliver();
}

TEST_F(ZooKeeperWatchesTest, S35_ANotificationComesBeforeAReplyThatShowsItsChange) {
  one.Ask(Exists("/a", Watching::kYes));
  HoldBack(rig, one, Exists("/a"));
  other.Send(Create("/a"));
  one.Drain();
  EXPECT_EQ(one.Take().code, Code::kOk);
  EXPECT_EQ(one.events, Texts{"created /a"});
}

TEST_F(ZooKeeperWatchesTest, S35_ANewWatchDoesNotTellOfAChangeThatItsReplyShows) {
  one.Ask(Exists("/elsewhere", Watching::kYes));
  HoldBack(rig, one, Exists("/a", Watching::kYes));
  other.Send(Create("/a"));
  one.Drain();
  EXPECT_EQ(one.Take().code, Code::kOk);
  EXPECT_EQ(one.TakeEvents(), Texts{});
}

TEST_F(ZooKeeperWatchesTest, RestoredWatchesTellWhatTheyHaveMissed) {
  const std::int64_t seen =
      other.Ask(Multi({Create("/same"), Create("/changed"), Create("/gone"), Create("/parent")}))
          .zxid;
  other.Ask(
      Multi({SetData("/changed", "v"), Delete("/gone"), Create("/new"), Create("/parent/a")}));
  one.Ask(
      SetWatches(seen, {"/same", "/changed", "/gone"}, {"/new", "/later"}, {"/same", "/parent"}));
  EXPECT_EQ(one.TakeEvents(),
            (Texts{"changed /changed", "deleted /gone", "created /new", "children of /parent"}));
  other.Ask(Multi({Create("/later"), Create("/same/a"), SetData("/same", "v")}));
  EXPECT_EQ(one.TakeEvents(), (Texts{"created /later", "children of /same", "changed /same"}));
}

TEST_F(ZooKeeperWatchesTest, AfterMissedChangesOnlyAConnectionWithALastingWatchIsClosed) {
  LockTable small({.key_events_max = 2});
  ASSERT_TRUE(small.Restore(rig.gateway.table.Snapshot()).ok());
  rig.gateway.table.Swap(small);
  one.Ask(Create("/a"));
  one.Ask(GetData("/a", Watching::kYes));
  one.Ask(Exists("/b", Watching::kYes));
  other.Ask(AddWatch("/a", 0));
  const EditKeys edit{KeySpace::kTree, {PutKey{"/a", "x"}}};
  for (int i = 0; i < 5; ++i) rig.gateway.Native(LeaseCall{{Door::kZooKeeper}, edit});
  EXPECT_EQ(one.TakeEvents(), Texts{"changed /a"});
  EXPECT_TRUE(other.stream.is_closed);
  one.Ask(Create("/b"));
  EXPECT_EQ(one.TakeEvents(), Texts{"created /b"});
}

TEST_F(ZooKeeperWatchesTest, LargeWritesCostALastingWatchNoChange) {
  one.Ask(Create("/a"));
  one.Ask(AddWatch("/a", 0));
  const EditKeys edit{KeySpace::kTree, {PutKey{"/a", std::string(kValueBytesMax, 'x')}}};
  const std::size_t writes = 2 * LockTableOptions{}.key_event_bytes_max / kValueBytesMax;
  for (std::size_t i = 0; i < writes; ++i) rig.gateway.Native(LeaseCall{{Door::kZooKeeper}, edit});
  EXPECT_EQ(one.TakeEvents(), Texts(writes, "changed /a"));
}

TEST_F(ZooKeeperWatchesTest, WatchesOfSeveralKindsShareAPath) {
  other.Ask(Create("/a"));
  one.Ask(GetData("/a", Watching::kYes));
  one.Ask(GetChildren("/a", Watching::kYes));
  other.Ask(Multi({SetData("/a", "v"), Create("/a/b")}));
  EXPECT_EQ(one.TakeEvents(), (Texts{"changed /a", "children of /a"}));
}

TEST_F(ZooKeeperWatchesTest, WatchesAreBounded) {
  for (std::size_t i = 0; i < Watches::kOwnPathsMax; ++i)
    one.Ask(Exists("/" + std::to_string(i), Watching::kYes));
  EXPECT_EQ(one.Ask(Exists("/more", Watching::kYes)).code, Code::kSystemError);
  EXPECT_TRUE(HasWarned("watches at most"));
  one.Ask(SetWatches(0, {}, {"/more"}, {}));
  EXPECT_TRUE(one.stream.is_closed);
}

}  // namespace
}  // namespace lockservice::doors::zookeeper
