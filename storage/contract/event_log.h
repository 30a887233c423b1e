#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <thread>
#include <utility>
#include <vector>

#include "paxos/storage.h"
#include "storage/contract/rules.h"

namespace paxos::storage {

// Writes down what a storage reports, and sees to the rules that always hold.
class EventLog final : public StorageEvents {
 public:
  void OnDurable(PersistSeq seq) override {
    EXPECT_EQ(std::this_thread::get_id(), owner_) << rule::kReports;
    EXPECT_TRUE(failures.empty()) << "batch " << seq.value()
                                  << " was reported as durable after a failure. " << rule::kFailure;
    EXPECT_GT(seq, durable()) << "each OnDurable must name a later batch than the one before";
    reports.push_back(seq);
    if (at_next_report) std::exchange(at_next_report, nullptr)();
  }

  void OnWriteFailed(const Status& why) override {
    EXPECT_EQ(std::this_thread::get_id(), owner_) << rule::kReports;
    EXPECT_TRUE(failures.empty()) << "a second failure: " << why.ToString() << ". "
                                  << rule::kFailure;
    EXPECT_FALSE(why.ok());
    failures.push_back(why);
  }

  void OnSnapshotSaved(const SnapshotInfo& snapshot) override {
    EXPECT_EQ(std::this_thread::get_id(), owner_) << rule::kReports;
    saved.push_back(snapshot);
  }
  void OnSnapshotReceived(const SnapshotInfo& /*snapshot*/, std::uint64_t bytes) override {
    received.push_back(bytes);
  }
  void OnSnapshotLost(Slot mark, const Status& why) override {
    EXPECT_FALSE(why.ok());
    lost.push_back(mark);
  }
  void OnDamageRepaired(const Status& what) override { damage.push_back(what); }
  void OnEntriesDamaged(Slot /*last*/, const Status& why) override { damage.push_back(why); }
  void OnSnapshotDamaged(const SnapshotInfo& /*snapshot*/, const Status& why) override {
    damage.push_back(why);
  }

  PersistSeq durable() const { return reports.empty() ? PersistSeq{} : reports.back(); }
  bool failed() const { return !failures.empty(); }

  std::vector<PersistSeq> reports{};
  std::vector<Status> failures{};
  std::vector<SnapshotInfo> saved{};
  std::vector<std::uint64_t> received{};  // how much was there
  std::vector<Slot> lost{};
  std::function<void()> at_next_report{};  // called once, inside OnDurable
  std::vector<Status> damage{};

 private:
  std::thread::id owner_ = std::this_thread::get_id();
};

}  // namespace paxos::storage
