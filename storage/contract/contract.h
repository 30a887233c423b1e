// The contract of paxos/storage.h as a GoogleTest suite. It is all in headers, and needs only
// quorate::paxos. For a storage on files, see file_disk.h; for any other, see fixture.h.
//
//   INSTANTIATE_TYPED_TEST_SUITE_P(MyStorage, StorageContract, MyDisk);
//
// A storage that passes is not proven right, but one that does not loses data.
#pragma once

#include <gtest/gtest.h>

#include "storage/contract/fixture.h"
#include "storage/contract/rules.h"

namespace paxos::storage {

TYPED_TEST_SUITE_P(StorageContract);

TYPED_TEST_P(StorageContract, AFreshDiskRemembersNothing) {
  SCOPED_TRACE(rule::kRecover);
  EXPECT_EQ(this->recovered_, DurableState{});
  EXPECT_FALSE(this->storage_->ReadChosen(Slot{1}, Slot{1}, 1024));
}

TYPED_TEST_P(StorageContract, ReportsNothingFromInsideWrite) {
  SCOPED_TRACE(rule::kReports);
  this->Write({PromisedRecord{BallotOf(1)}});
  EXPECT_TRUE(this->events_->reports.empty());
  this->WaitUntilDurable();
}

TYPED_TEST_P(StorageContract, EveryBatchIsReportedAtLast) {
  SCOPED_TRACE(rule::kReports);
  for (std::uint64_t slot = 1; slot <= 200; ++slot) this->Write(AcceptSlots(slot, slot));
  this->WaitUntilDurable();
  EXPECT_LE(this->events_->reports.size(), 200U);
}

TYPED_TEST_P(StorageContract, WhatWasReportedSurvivesPowerLoss) {
  SCOPED_TRACE(rule::kDurable);
  this->Write({BallotUsedRecord{BallotOf(1)}});
  this->Write(AcceptSlots(1, 3));
  this->WriteDurably(AcceptSlots(4, 5));
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.persisted, PersistSeq{3});
  EXPECT_EQ(this->recovered_.ballot_used, BallotOf(1));
  EXPECT_EQ(this->recovered_.promised, BallotOf(1));
  EXPECT_EQ(this->recovered_.chosen_prefix, Slot{3});
  ASSERT_EQ(this->recovered_.accepted.size(), 2U);
  EXPECT_EQ(this->recovered_.accepted[1].slot, Slot{5});
  EXPECT_EQ(this->recovered_.accepted[1].entry, EntryOf("command of slot 5"));
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, NothingIsReportedBeforeItIsSynced) {
  SCOPED_TRACE(rule::kDurable);
  this->LosePowerAtReports();
}

TYPED_TEST_P(StorageContract, PowerLossKeepsWholeBatchesInOrder) {
  SCOPED_TRACE(rule::kAtomic);
  for (std::uint64_t slot = 1; slot < 400; slot += 4) this->Write(AcceptSlots(slot, slot + 3));
  this->loop_.RunUntil([&] { return this->events_->durable() >= PersistSeq{20}; });
  this->LosePowerAndReopen();
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, AnOrderlyEndKeepsWholeBatchesInOrder) {
  SCOPED_TRACE(rule::kAtomic);
  for (std::uint64_t slot = 1; slot < 400; slot += 4) this->Write(AcceptSlots(slot, slot + 3));
  this->storage_.reset();
  this->Reopen();
  this->batches_.resize(this->recovered_.persisted.value());
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, AnEndedStorageReportsNothing) {
  SCOPED_TRACE(rule::kEnded);
  this->Write(AcceptSlots(1, 1));
  this->storage_.reset();
  this->loop_.RunWaiting();
  EXPECT_TRUE(this->events_->reports.empty());
  EXPECT_FALSE(this->events_->failed());
}

// A2
TYPED_TEST_P(StorageContract, AcceptingRaisesThePromise) {
  SCOPED_TRACE(rule::kPromise);
  this->Write({PromisedRecord{BallotOf(2)}});
  this->WriteDurably({AcceptedRecord{Slot{1}, BallotOf(5), EntryOf("a")}});
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.promised, BallotOf(5));
  EXPECT_EQ(this->recovered_.accepted.at(0).ballot, BallotOf(5));
}

TYPED_TEST_P(StorageContract, AHigherBallotReplacesWhatASlotHeld) {
  SCOPED_TRACE(rule::kReplace);
  this->Write({AcceptedRecord{Slot{3}, BallotOf(1), EntryOf("old, and longer")}});
  this->WriteDurably({AcceptedRecord{Slot{3}, BallotOf(2), EntryOf("new")}});
  this->LosePowerAndReopen();
  ASSERT_EQ(this->recovered_.accepted.size(), 1U);
  EXPECT_EQ(this->recovered_.accepted[0], (AcceptedEntry{Slot{3}, BallotOf(2), EntryOf("new")}));
  EXPECT_EQ(this->recovered_.log_bytes, EncodedSizeBound(*EntryOf("new")));
}

TYPED_TEST_P(StorageContract, TheLogsBytesAreThoseOfAllItsEntries) {
  SCOPED_TRACE(rule::kLogBytes);
  this->Write({AcceptedRecord{Slot{1}, BallotOf(1), EntryOf("chosen")}, ChosenMarkRecord{Slot{1}}});
  this->WriteDurably({AcceptedRecord{Slot{2}, BallotOf(1), EntryOf("open")}});
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.log_bytes,
            EncodedSizeBound(*EntryOf("chosen")) + EncodedSizeBound(*EntryOf("open")));
}

TYPED_TEST_P(StorageContract, ALearnedEntryReplacesAnAcceptedOne) {
  SCOPED_TRACE(rule::kReplace);
  this->Write({AcceptedRecord{Slot{1}, BallotOf(1), EntryOf("lost")}});
  this->WriteDurably({LearnedRecord{Slot{1}, EntryOf("won")}, ChosenMarkRecord{Slot{1}}});
  this->LosePowerAndReopen();
  EXPECT_TRUE(this->recovered_.accepted.empty());
  EXPECT_EQ(this->Stored().chosen.at(0), (ChosenEntry{Slot{1}, EntryOf("won")}));
}

TYPED_TEST_P(StorageContract, AMarkMayStandBeforeTheEntriesItCovers) {
  SCOPED_TRACE(rule::kRecover);
  this->WriteDurably({ChosenMarkRecord{Slot{1}}, LearnedRecord{Slot{1}, EntryOf("a")}});
  this->LosePowerAndReopen();
  EXPECT_EQ(this->Stored().chosen.at(0), (ChosenEntry{Slot{1}, EntryOf("a")}));
}

// A late leader proposes what is chosen once more; only the promise is news.
TYPED_TEST_P(StorageContract, AChosenSlotMayBeAcceptedAgain) {
  SCOPED_TRACE(rule::kRecover);
  this->Write(AcceptSlots(1, 1));
  this->Write(AcceptSlots(2, 2));
  this->WriteDurably({AcceptedRecord{Slot{1}, BallotOf(7), EntryOf("command of slot 1")}});
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.promised, BallotOf(7));
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, AcceptedSlotsMayLeaveGaps) {
  SCOPED_TRACE(rule::kRecover);
  this->Write({AcceptedRecord{Slot{9}, BallotOf(1), EntryOf("nine")}});
  this->WriteDurably({AcceptedRecord{Slot{4}, BallotOf(1), EntryOf("four")}});
  this->LosePowerAndReopen();
  ASSERT_EQ(this->recovered_.accepted.size(), 2U);
  EXPECT_EQ(this->recovered_.accepted[0].slot, Slot{4});
  EXPECT_EQ(this->recovered_.accepted[1].slot, Slot{9});
}

TYPED_TEST_P(StorageContract, ReadChosenStopsAtTheGivenSlot) {
  SCOPED_TRACE(rule::kReadChosen);
  this->Write(AcceptSlots(1, 9));
  this->WriteDurably(AcceptSlots(10, 10));
  const auto read = this->storage_->ReadChosen(Slot{3}, Slot{5}, 1 << 20);
  ASSERT_TRUE(read.has_value()) << read.error().ToString();
  ASSERT_EQ(read->size(), 3U);
  EXPECT_EQ(read->front(), (ChosenEntry{Slot{3}, EntryOf("command of slot 3")}));
  EXPECT_EQ(read->back().slot, Slot{5});
}

TYPED_TEST_P(StorageContract, ReadChosenStopsAtTheChosenPrefix) {
  SCOPED_TRACE(rule::kReadChosen);
  this->Write(AcceptSlots(1, 9));
  this->WriteDurably(AcceptSlots(10, 10));
  const auto read = this->storage_->ReadChosen(Slot{8}, Slot{100}, 1 << 20);
  ASSERT_TRUE(read.has_value()) << read.error().ToString();
  EXPECT_EQ(read->back().slot, Slot{9});
}

TYPED_TEST_P(StorageContract, ReadChosenKeepsToItsBytesButGivesOneSlotAtLeast) {
  SCOPED_TRACE(rule::kReadChosen);
  this->Write(AcceptSlots(1, 9, 1000));
  this->WriteDurably(AcceptSlots(10, 10));
  const auto some = this->storage_->ReadChosen(Slot{1}, Slot{9}, 3500);
  ASSERT_TRUE(some.has_value());
  EXPECT_EQ(some->size(), 3U);
  const auto one = this->storage_->ReadChosen(Slot{1}, Slot{9}, 1);
  ASSERT_TRUE(one.has_value());
  EXPECT_EQ(one->size(), 1U);
}

TYPED_TEST_P(StorageContract, ReadChosenRefusesWhatIsNotChosen) {
  SCOPED_TRACE(rule::kReadChosen);
  this->Write(AcceptSlots(1, 2));
  this->WriteDurably(AcceptSlots(3, 3));
  EXPECT_FALSE(this->storage_->ReadChosen(Slot{0}, Slot{2}, 1024));
  EXPECT_FALSE(this->storage_->ReadChosen(Slot{3}, Slot{3}, 1024));
  EXPECT_FALSE(this->storage_->ReadChosen(Slot{2}, Slot{1}, 1024));
}

TYPED_TEST_P(StorageContract, BigEntriesComeBackWhole) {
  SCOPED_TRACE(rule::kRecover);
  this->Write(AcceptSlots(1, 3, 300 * 1024));
  this->WriteDurably(AcceptSlots(4, 4, 1 << 20));
  this->LosePowerAndReopen();
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, ThousandsOfSlotsComeBackInOrder) {
  SCOPED_TRACE(rule::kRecover);
  for (std::uint64_t slot = 1; slot < 5000; slot += 10) this->Write(AcceptSlots(slot, slot + 9));
  this->WaitUntilDurable();
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.chosen_prefix, Slot{4990});
  EXPECT_EQ(this->Stored(), this->Expected());
}

TYPED_TEST_P(StorageContract, NumbersGoOnAfterEachRestart) {
  SCOPED_TRACE(rule::kRecover);
  for (std::uint64_t life = 0; life < 3; ++life) {
    EXPECT_EQ(this->recovered_.persisted, PersistSeq{2 * life});
    this->Write(AcceptSlots(2 * life + 1, 2 * life + 1));
    this->WriteDurably(AcceptSlots(2 * life + 2, 2 * life + 2));
    this->LosePowerAndReopen();
  }
  EXPECT_EQ(this->Stored(), this->Expected());
}

// M1
TYPED_TEST_P(StorageContract, KeepsToTheMembersOfItsFirstStart) {
  SCOPED_TRACE(rule::kAdopt);
  const Genesis first{64, Membership({NodeId{1}, NodeId{2}, NodeId{3}})};
  EXPECT_TRUE(this->storage_->Adopt(first).ok());
  this->LosePowerAndReopen();
  EXPECT_TRUE(this->storage_->Adopt({64, Membership({NodeId{3}, NodeId{1}, NodeId{2}})}).ok());
  const Genesis more{64, Membership({NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}})};
  EXPECT_EQ(this->storage_->Adopt(more).code(), ErrorCode::kForeign);
  EXPECT_EQ(this->storage_->Adopt({32, first.membership}).code(), ErrorCode::kForeign);
}

TYPED_TEST_P(StorageContract, TheLastReadLeaseSurvivesPowerLoss) {
  SCOPED_TRACE(rule::kReadLease);
  if (!this->storage_->KeepsReadLease()) {
    EXPECT_FALSE(this->storage_->StoreReadLease(std::chrono::seconds{1}).ok());
    return;
  }
  for (const int lease_ms : {250, 500, 100, 0}) {
    this->WriteDurably(AcceptSlots(this->batches_.size() + 1, this->batches_.size() + 1));
    EXPECT_EQ(this->storage_->StoreReadLease(std::chrono::milliseconds{lease_ms}), Status::Ok());
    this->LosePowerAndReopen();
    Content expected = this->Expected();
    expected.state.read_lease = std::chrono::milliseconds{lease_ms};
    EXPECT_EQ(this->recovered_.read_lease, expected.state.read_lease);
    EXPECT_EQ(this->Stored(), expected);
  }
}

// D2
TYPED_TEST_P(StorageContract, AFailedWriteIsFinal) {
  SCOPED_TRACE(rule::kFailure);
  this->WriteDurably(AcceptSlots(1, 1));
  if (!this->FailWrites()) GTEST_SKIP() << "this disk has no FailWrites";
  this->Write(AcceptSlots(2, 2));
  this->WaitUntilFailed();
  this->Write(AcceptSlots(3, 3));
  this->Write(AcceptSlots(4, 4));
  this->loop_.RunWaiting();
  EXPECT_EQ(this->events_->durable(), PersistSeq{1});
  this->LosePowerAndReopen();
  EXPECT_GE(this->recovered_.persisted, PersistSeq{1});
  EXPECT_EQ(this->Stored(), this->Expected());
}

REGISTER_TYPED_TEST_SUITE_P(
    StorageContract, AFreshDiskRemembersNothing, ReportsNothingFromInsideWrite,
    EveryBatchIsReportedAtLast, WhatWasReportedSurvivesPowerLoss, NothingIsReportedBeforeItIsSynced,
    PowerLossKeepsWholeBatchesInOrder, AnOrderlyEndKeepsWholeBatchesInOrder,
    AnEndedStorageReportsNothing, AcceptingRaisesThePromise, AHigherBallotReplacesWhatASlotHeld,
    TheLogsBytesAreThoseOfAllItsEntries, ALearnedEntryReplacesAnAcceptedOne,
    AMarkMayStandBeforeTheEntriesItCovers, AChosenSlotMayBeAcceptedAgain, AcceptedSlotsMayLeaveGaps,
    ReadChosenStopsAtTheGivenSlot, ReadChosenStopsAtTheChosenPrefix,
    ReadChosenKeepsToItsBytesButGivesOneSlotAtLeast, ReadChosenRefusesWhatIsNotChosen,
    BigEntriesComeBackWhole, ThousandsOfSlotsComeBackInOrder, NumbersGoOnAfterEachRestart,
    KeepsToTheMembersOfItsFirstStart, TheLastReadLeaseSurvivesPowerLoss, AFailedWriteIsFinal);

}  // namespace paxos::storage
