#include "storage/log/persister.h"

#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace paxos::storage::log_persister_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

// What tidying up would write then counts what is not there: on a full disk the log cannot grow,
// but the anchor, which lies in place, can be written.
TEST(PersisterTest, AfterAFailureNothingIsTidiedUp) {
  std::promise<int> failed;
  std::function<void(std::uint64_t)> add;
  int tidied = 0;
  Persister persister({.commit =
                           [&](const std::vector<NumberedBatch>& group) {
                             const std::uint64_t seq = group.back().seq.value();
                             if (seq == 3) return Status(ErrorCode::kIo, "full");
                             add(seq + 1);
                             return Status::Ok();
                           },
                       .tidy = [&] { return ++tidied, Status::Ok(); },
                       .fail = [&](const Status&) { failed.set_value(tidied); }},
                      hours{1});
  add = [&](std::uint64_t seq) { persister.Add({PersistSeq{seq}, {}}); };
  add(1);
  EXPECT_EQ(failed.get_future().get(), 1) << "after the first batch, and no more";
}

// Else the anchor would be as old as the last quiet moment.
TEST(PersisterTest, TidiesUpWhileBatchesNeverCease) {
  constexpr std::uint64_t kBatches = 50;
  std::promise<int> done;
  std::function<void(std::uint64_t)> add;
  int tidied = 0;
  Persister persister({.commit =
                           [&](const std::vector<NumberedBatch>& group) {
                             const std::uint64_t seq = group.back().seq.value();
                             if (seq == kBatches) done.set_value(tidied);
                             if (seq < kBatches) add(seq + 1);  // before this one is done
                             return Status::Ok();
                           },
                       .tidy = [&] { return ++tidied, Status::Ok(); },
                       .fail = [](const Status&) {}},
                      milliseconds{0});
  add = [&](std::uint64_t seq) { persister.Add({PersistSeq{seq}, {}}); };
  add(1);
  EXPECT_GT(done.get_future().get(), 10);
}

// ---- a lent thread ------------------------------------------------------------------------------

class LentThreadTest : public testing::Test {
 protected:
  void Start(std::chrono::microseconds quick, milliseconds tidy_interval = hours{1}) {
    persister_.emplace(
        Persister::Work{
            .commit = [this](const auto& group) { return Commit(group); },
            .tidy = [this] { return Note([&] { tidied_up_to_ = committed_; }); },
            .fail = [this](const Status&) { EXPECT_TRUE(Note([&] { ++failures_; }).ok()); }},
        tidy_interval);
    persister_->Borrow([this](std::function<void()> errand) { errand_ = std::move(errand); },
                       quick);
  }

  Status Commit(const std::vector<NumberedBatch>& group) {
    if (std::this_thread::get_id() == owner_ && during_errand_) {
      if (Status status = during_errand_(); !status.ok()) return status;
    }
    return Note([&] {
      for (const NumberedBatch& batch : group) EXPECT_EQ(batch.seq.value(), ++committed_);
      committer_ = std::this_thread::get_id();
    });
  }

  Status Note(const std::function<void()>& change) {
    const std::lock_guard lock(mutex_);
    change();
    changed_.notify_all();
    return Status::Ok();
  }

  void WaitUntil(const std::function<bool()>& is_so) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, is_so);
  }

  void Add() { persister_->Add({PersistSeq{++added_}, {}}); }

  // Until a batch finds the persister's thread asleep.
  void AddUntilItBorrows() {
    for (Add(); !errand_; Add()) {
      WaitUntil([&] { return committed_ == added_; });
      std::this_thread::yield();
    }
  }

  const std::thread::id owner_ = std::this_thread::get_id();
  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t added_ = 0;
  std::uint64_t committed_ = 0;
  std::uint64_t tidied_up_to_ = 0;
  int failures_ = 0;
  std::thread::id committer_;
  std::function<Status()> during_errand_;
  std::function<void()> errand_;
  std::optional<Persister> persister_;
};

TEST_F(LentThreadTest, CommitsAllThatWaitsWhenItComes) {
  Start(hours{1});
  AddUntilItBorrows();
  Add();
  errand_();
  EXPECT_EQ(committed_, added_);
  EXPECT_EQ(committer_, owner_);
}

TEST_F(LentThreadTest, IsNotBorrowedForASlowDisk) {
  Start(milliseconds{0});
  while (added_ < 200) {
    Add();
    ASSERT_FALSE(errand_);
    WaitUntil([&] { return committed_ == added_; });
  }
}

TEST_F(LentThreadTest, LeavesWhatComesMeanwhileToThePersister) {
  Start(hours{1});
  AddUntilItBorrows();
  during_errand_ = [&] { return Add(), Status::Ok(); };
  std::exchange(errand_, {})();
  WaitUntil([&] { return committed_ == added_; });
  EXPECT_NE(committer_, owner_);
  EXPECT_FALSE(errand_);
}

TEST_F(LentThreadTest, ItsLastCommitIsTidiedUpAfter) {
  Start(hours{1}, milliseconds{5});
  for (int round = 0; round < 5; ++round) {
    AddUntilItBorrows();
    std::exchange(errand_, {})();
    WaitUntil([&] { return tidied_up_to_ == added_; });
  }
  EXPECT_EQ(committed_, added_);
}

TEST_F(LentThreadTest, D2_ItsFailureEndsAllWork) {
  Start(hours{1});
  AddUntilItBorrows();
  const std::uint64_t before = committed_;
  during_errand_ = [] { return Status(ErrorCode::kIo, "full"); };
  std::exchange(errand_, {})();
  Add();
  EXPECT_FALSE(errand_);
  persister_.reset();
  EXPECT_EQ(failures_, 1);
  EXPECT_EQ(committed_, before);
}

TEST_F(LentThreadTest, NeedNotComeForThePersisterToEnd) {
  Start(hours{1});
  AddUntilItBorrows();
  persister_.reset();
  EXPECT_EQ(committed_, added_);
  errand_();  // too late, and harmless
}

}  // namespace
}  // namespace paxos::storage::log_persister_test
