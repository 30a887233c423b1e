// What each test of the contract suite begins with: a storage on a new disk. file_disk.h has the
// disk for a storage on files. For any other storage, write this class:
//
//   class MyDisk {  // one disk; storages come and go over it
//    public:
//     // Opens it; reports go to `events` through `post`, which may be called from any thread and
//     // runs its argument later, on the thread that called Open.
//     std::unique_ptr<paxos::Storage> Open(Post post, paxos::StorageEvents& events);
//     // Ends the storage as a power failure would: what was not synced may be lost, the rest not.
//     void LosePower(std::unique_ptr<paxos::Storage> storage);
//     // The next write or sync fails; so may later ones, until power is lost. Without this
//     // function, the test that needs it is skipped.
//     void FailWrites();
//   };
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/storage.h"
#include "storage/contract/batches.h"
#include "storage/contract/event_log.h"
#include "storage/contract/owner_loop.h"
#include "storage/post.h"

namespace paxos::storage {

// Fails the test and ends it. ASSERT would only leave the function that it stands in.
[[noreturn]] inline void EndTest(const std::string& why) {
  ADD_FAILURE() << why;
  throw testing::AssertionException(
      {testing::TestPartResult::kFatalFailure, __FILE__, __LINE__, why.c_str()});
}

// A disk that sees the syncs of its storage, as FileDisk does.
template <class Disk>
concept WatchedDisk = requires(Disk disk, EventLog events) {
  disk.CutPowerAtNextReport(events);
  disk.unsynced();
};

template <class Disk>
class StorageContract : public testing::Test {
 protected:
  StorageContract() { Reopen(); }

  void Reopen() {
    events_ = std::make_unique<EventLog>();
    storage_ = disk_.Open(loop_.post(), *events_);
    if (storage_ == nullptr) EndTest("the storage did not open");
    auto state = storage_->Recover();
    if (!state) EndTest("Recover failed: " + state.error().ToString());
    recovered_ = *std::move(state);
  }

  void LosePowerAndReopen() {
    const PersistSeq reported = events_->durable();
    disk_.LosePower(std::move(storage_));
    after_loss_.reset();
    if (!Unsynced().empty())
      after_loss_.emplace(__FILE__, __LINE__, "When power was lost, " + Unsynced());
    Reopen();
    if (recovered_.persisted < reported) EndOverLoss(reported);
    if (recovered_.persisted.value() > batches_.size())
      EndTest("Recover gives batch " + ShortText(recovered_.persisted) + ", which was not written");
    batches_.resize(recovered_.persisted.value());
  }

  // Inside OnDurable, if the disk can do that: of the first batch after a start, then of the
  // second, and so on. They are large, so that a storage with small files begins new ones.
  void LosePowerAtReports() {
    const auto write = [this] {
      WriteDurably(AcceptSlots(batches_.size() + 1, batches_.size() + 1, 40 * 1024));
    };
    for (int before = 0; before < 4; ++before) {
      for (int i = 0; i < before; ++i) write();
      if constexpr (WatchedDisk<Disk>) disk_.CutPowerAtNextReport(*events_);
      write();
      LosePowerAndReopen();
      EXPECT_EQ(Stored(), Expected());
    }
  }

  // False if the disk cannot.
  bool FailWrites() {
    constexpr bool kCanFail = requires(Disk disk) { disk.FailWrites(); };
    if constexpr (kCanFail) disk_.FailWrites();
    return kCanFail;
  }

  // Hands it over, waits for nothing.
  void Write(Batch batch) {
    batches_.push_back(batch);
    storage_->Write(std::move(batch), PersistSeq{batches_.size()});
  }

  void WaitFor(const std::string& what, const std::function<bool()>& has_come) {
    if (!loop_.RunUntil([&] { return has_come() || events_->failed(); }))
      EndTest("waited in vain for " + what);
    if (events_->failed()) EndTest("OnWriteFailed: " + events_->failures.front().ToString());
  }

  void WaitUntilDurable() {
    const PersistSeq last{batches_.size()};
    WaitFor("OnDurable of batch " + ShortText(last), [&] { return events_->durable() == last; });
  }

  void WaitUntilFailed() {
    const PersistSeq last{batches_.size()};
    loop_.RunUntil([&] { return events_->failed() || events_->durable() == last; });
    if (events_->failed()) return;
    EndTest("the disk failed under batch " + ShortText(last) +
            ", and OnWriteFailed was not called: sync each batch, check the result of every write "
            "and sync, and never repeat a sync that has failed");
  }

  void WriteDurably(Batch batch) {
    Write(std::move(batch));
    WaitUntilDurable();
  }

  Content Stored() { return ReadAll(*storage_, recovered_); }
  Content Expected() { return ExpectedAfter(batches_, recovered_.persisted); }

  Disk disk_;
  OwnerLoop loop_;
  std::unique_ptr<EventLog> events_;
  std::unique_ptr<Storage> storage_;
  DurableState recovered_;
  std::vector<Batch> batches_;  // batch n at n - 1

 private:
  std::string Unsynced() const {
    if constexpr (WatchedDisk<Disk>) return disk_.unsynced();
    return "";
  }

  [[noreturn]] void EndOverLoss(PersistSeq reported) {
    after_loss_.reset();
    const std::string cause =
        Unsynced().empty() ? "it is gone: store the seq with each batch, and sync before OnDurable"
                           : Unsynced();
    EndTest("batch " + ShortText(reported) + " was reported as durable, but " + cause +
            ".\nAfter a loss of power, Recover gives the batches up to " +
            ShortText(recovered_.persisted) + ".");
  }

  std::optional<testing::ScopedTrace> after_loss_;  // shown with every later failure
};

}  // namespace paxos::storage
