#include "lockservice/doors/kit/work_queue.h"

#include <gtest/gtest.h>

#include "tests/lockservice/doors/manual_platform.h"

namespace lockservice::doors::work_queue_test {

using std::chrono::milliseconds;

class WorkQueueTest : public testing::Test {
 protected:
  std::function<void()> Task(char name, milliseconds time = milliseconds{1}) {
    return [=, this] {
      done_ += name;
      platform_.Advance(time);
    };
  }
  std::string Turn() {
    queue_.EndTurn();
    return std::exchange(done_, {});
  }

  ManualPlatform platform_;
  WorkQueue queue_{platform_, {milliseconds{2}, 3, milliseconds{50}}};
  std::string done_;
  std::uint64_t id_ = 0;
};

TEST_F(WorkQueueTest, ConnectionsTakeTurnsForASliceOfEachTurn) {
  for (const char name : {'a', 'b', 'c', 'd'}) queue_.Add({++id_, 1}, Task(name));
  queue_.Add({++id_, 2}, Task('X'));
  EXPECT_TRUE(queue_.Remove(3));
  EXPECT_EQ(Turn(), "aX");
  EXPECT_LE(queue_.next_wakeup(), platform_.Now());
  EXPECT_EQ(Turn(), "bd");
  EXPECT_EQ(queue_.next_wakeup(), paxos::kNever);
}

TEST_F(WorkQueueTest, ATaskRunsAtOnceOnlyIfItPassesNobodyAndTheSliceIsNotOver) {
  for (const char name : {'a', 'b', 'c', 'd'}) queue_.RunOrAdd({++id_, 1}, Task(name, {}));
  EXPECT_EQ(done_, "abc");
  Turn();
  queue_.RunOrAdd({++id_, 1}, Task('e'));
  EXPECT_EQ(Turn(), "de");
}

TEST_F(WorkQueueTest, ATaskThatOverrunsIsFollowedByARest) {
  for (const char name : {'a', 'b'}) queue_.Add({++id_, 1}, Task(name, milliseconds{20}));
  EXPECT_EQ(Turn(), "a");
  EXPECT_EQ(Turn(), "");
  EXPECT_EQ(queue_.next_wakeup(), platform_.Now() + milliseconds{20});
  platform_.Advance(milliseconds{20});
  EXPECT_EQ(Turn(), "b");
}

}  // namespace lockservice::doors::work_queue_test
