// What paxos/storage.h asks of a storage that keeps snapshots, as a test suite like contract.h, for
// the same kind of disk.
#pragma once

#include "storage/contract/contract.h"

namespace paxos::storage {

// Of a cluster with `count` members that has removed as many nodes as it remembers, with everything
// as long as it may be.
inline SnapshotInfo SnapshotWithMembers(std::uint64_t mark, std::size_t count = kVotersMax) {
  constexpr std::uint64_t kLarge = std::uint64_t{1} << 63;
  Configuration configuration{.version = kLarge, .from = Slot{kLarge}};
  for (std::uint64_t i = 0; i < count; ++i) {
    configuration.members.push_back({.node = NodeId{kLarge + i},
                                     .name = std::string(kMemberNameBytesMax, 'n'),
                                     .peer_address = std::string(kMemberAddressBytesMax, 'p'),
                                     .client_address = std::string(kMemberAddressBytesMax, 'c'),
                                     .priority = ~std::uint32_t{0},
                                     .replaces = NodeId{kLarge}});
  }
  SnapshotInfo snapshot{Slot{mark}};
  snapshot.position.levels.core = kCoreLevel;
  snapshot.position.digest = ~std::uint32_t{0};
  snapshot.position.instance = {InstanceId{~std::uint64_t{0}}, ~std::uint32_t{0}, Slot{1}};
  snapshot.members = {{configuration, configuration}, std::vector(1024, NodeId{kLarge})};
  return snapshot;
}

template <class Disk>
class SnapshotContract : public StorageContract<Disk> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(this->storage_->KeepsSnapshots())
        << "KeepsSnapshots is false: override it, or do not instantiate SnapshotContract";
  }

  // Slots 1..last chosen, and one more accepted.
  void WriteLog(std::uint64_t last) {
    for (std::uint64_t slot = 1; slot <= last; ++slot) this->Write(AcceptSlots(slot, slot));
    this->WriteDurably(AcceptSlots(last + 1, last + 1));
  }

  SnapshotInfo Save(std::uint64_t mark, const std::string& state) {
    SnapshotInfo snapshot{Slot{mark}};
    snapshot.position.last_index = CommandIndex{mark};
    snapshot.replies = 7;
    return Save(snapshot, state);
  }

  SnapshotInfo Save(const SnapshotInfo& snapshot, const std::string& state) {
    const std::size_t before = this->events_->saved.size();
    this->storage_->SaveSnapshot(snapshot, FrozenCopy(state));
    this->WaitFor("OnSnapshotSaved", [&] { return this->events_->saved.size() > before; });
    EXPECT_EQ(this->events_->saved.back(), Describe(snapshot, state));
    return Describe(snapshot, state);
  }

  // Returns what the storage said last: bytes received, or nothing once it is complete or lost.
  std::optional<std::uint64_t> Receive(const SnapshotInfo& snapshot, std::uint64_t offset,
                                       const std::string& part) {
    const EventLog& events = *this->events_;
    const auto told = [&] {
      return events.saved.size() + events.received.size() + events.lost.size();
    };
    const std::size_t received = events.received.size();
    const std::size_t before = told();
    this->storage_->ReceiveSnapshot(snapshot, offset, part);
    this->WaitFor("an answer to ReceiveSnapshot", [&] { return told() > before; });
    if (events.received.size() == received) return std::nullopt;
    return events.received.back();
  }

  void Name(const SnapshotInfo& snapshot, std::uint64_t forgotten) {
    this->batches_.push_back({});
    this->storage_->NameSnapshot({snapshot, Slot{forgotten}}, PersistSeq{this->batches_.size()});
    this->WaitUntilDurable();
  }

  std::string Read(const SnapshotInfo& snapshot) {
    const auto state = this->storage_->ReadSnapshot(snapshot, 0, snapshot.bytes);
    return state ? *state : state.error().ToString();
  }
};

TYPED_TEST_SUITE_P(SnapshotContract);

TYPED_TEST_P(SnapshotContract, ASavedSnapshotIsReadInParts) {
  SCOPED_TRACE(rule::kSaveSnapshot);
  this->WriteLog(9);
  std::string state;
  for (int i = 0; i < 60'000; ++i) state += std::to_string(i);
  const SnapshotInfo saved = this->Save(5, state);
  EXPECT_EQ(this->Read(saved), state);
  for (const std::uint64_t offset : {std::uint64_t{0}, std::uint64_t{65'530}, saved.bytes - 10}) {
    const auto part = this->storage_->ReadSnapshot(saved, offset, 70'000);
    ASSERT_TRUE(part.has_value()) << part.error().ToString();
    EXPECT_EQ(*part, state.substr(offset, 70'000));
  }
}

TYPED_TEST_P(SnapshotContract, ANamedSnapshotStandsForWhatIsForgotten) {
  SCOPED_TRACE(rule::kNameSnapshot);
  this->WriteLog(3000);
  const SnapshotInfo saved = this->Save(2900, "the state");
  this->Name(saved, 2100);
  EXPECT_EQ(this->storage_->ReadChosen(Slot{2100}, Slot{2200}, 1024).error().code(),
            ErrorCode::kNotFound);
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.snapshot, saved);
  EXPECT_EQ(this->recovered_.forgotten, Slot{2100});
  EXPECT_EQ(this->recovered_.chosen_prefix, Slot{3000});
  EXPECT_EQ(this->recovered_.log_bytes, 901 * EncodedSizeBound(*EntryOf("command of slot 3001")));
  EXPECT_EQ(this->Read(saved), "the state");
  const auto rest = this->storage_->ReadChosen(Slot{2101}, Slot{3000}, 1 << 20);
  ASSERT_TRUE(rest.has_value()) << rest.error().ToString();
  ASSERT_EQ(rest->size(), 900U);
  EXPECT_EQ(rest->front(), (ChosenEntry{Slot{2101}, EntryOf("command of slot 2101")}));
}

TYPED_TEST_P(SnapshotContract, ASnapshotWithoutANameDoesNotCount) {
  SCOPED_TRACE(rule::kNameSnapshot);
  this->WriteLog(9);
  this->Save(5, "the state");
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.snapshot, SnapshotInfo{});
  EXPECT_EQ(this->recovered_.forgotten, Slot{});
}

TYPED_TEST_P(SnapshotContract, TheNextNameTakesThePlaceOfTheFirst) {
  SCOPED_TRACE(rule::kNameSnapshot);
  this->WriteLog(20);
  const SnapshotInfo first = this->Save(5, "first");
  this->Name(first, 3);
  const SnapshotInfo second = this->Save(12, "second");
  this->Name(second, 12);
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.snapshot, second);
  EXPECT_EQ(this->recovered_.forgotten, Slot{12});
  EXPECT_EQ(this->Read(second), "second");
  EXPECT_TRUE(this->storage_->ReadChosen(Slot{13}, Slot{20}, 1024).has_value());
}

// F1
TYPED_TEST_P(SnapshotContract, APeersSnapshotTakesThePlaceOfTheLog) {
  SCOPED_TRACE(rule::kNameSnapshot);
  this->WriteLog(3);
  this->WriteDurably({AcceptedRecord{Slot{9}, BallotOf(8), EntryOf("nine")},
                      AcceptedRecord{Slot{11}, BallotOf(8), EntryOf("eleven")}});
  SnapshotInfo snapshot{Slot{10}};
  snapshot.position.last_index = CommandIndex{40};
  snapshot = Describe(snapshot, "from a peer");
  EXPECT_EQ(this->Receive(snapshot, 0, ""), 0U);
  EXPECT_EQ(this->Receive(snapshot, 0, "from "), 5U);
  EXPECT_EQ(this->Receive(snapshot, 5, "a peer"), std::nullopt);
  ASSERT_EQ(this->events_->saved.size(), 1U);
  this->Name(snapshot, 10);
  this->LosePowerAndReopen();
  EXPECT_EQ(this->recovered_.snapshot, snapshot);
  EXPECT_EQ(this->recovered_.chosen_prefix, Slot{10});
  EXPECT_EQ(this->recovered_.forgotten, Slot{10});
  EXPECT_EQ(this->recovered_.promised, BallotOf(8));
  ASSERT_EQ(this->recovered_.accepted.size(), 1U);
  EXPECT_EQ(this->recovered_.accepted[0].entry, EntryOf("eleven"));
  EXPECT_EQ(this->recovered_.log_bytes, EncodedSizeBound(*EntryOf("eleven")));
  EXPECT_EQ(this->Read(snapshot), "from a peer");
  this->WriteDurably({LearnedRecord{Slot{11}, EntryOf("eleven")}, ChosenMarkRecord{Slot{11}}});
  EXPECT_TRUE(this->storage_->ReadChosen(Slot{11}, Slot{11}, 1024).has_value());
}

TYPED_TEST_P(SnapshotContract, ReceivingGoesOnAfterARestart) {
  SCOPED_TRACE(rule::kReceiveSnapshot);
  const std::string state(300'000, 'x');
  const SnapshotInfo snapshot = Describe(SnapshotInfo{Slot{10}}, state);
  EXPECT_EQ(this->Receive(snapshot, 0, state.substr(0, 200'000)), 200'000U);
  this->LosePowerAndReopen();
  const auto there = this->Receive(snapshot, 0, "");
  ASSERT_TRUE(there.has_value());
  EXPECT_LE(*there, 200'000U);
  EXPECT_EQ(this->Receive(snapshot, *there, state.substr(*there)), std::nullopt);
  EXPECT_EQ(this->Read(snapshot), state);
}

TYPED_TEST_P(SnapshotContract, WhatHasAWrongChecksumIsLost) {
  SCOPED_TRACE(rule::kReceiveSnapshot);
  const SnapshotInfo snapshot = Describe(SnapshotInfo{Slot{10}}, "right");
  EXPECT_EQ(this->Receive(snapshot, 0, "wrong"), std::nullopt);
  EXPECT_EQ(this->events_->lost, std::vector<Slot>{Slot{10}});
  EXPECT_EQ(this->Receive(snapshot, 0, "right"), std::nullopt);
  EXPECT_EQ(this->events_->saved, std::vector<SnapshotInfo>{snapshot});
}

// M1
TYPED_TEST_P(SnapshotContract, ASnapshotKeepsItsMembersHoweverManyTheyAre) {
  SCOPED_TRACE(rule::kNameSnapshot);
  this->WriteLog(99);
  const std::string state(200'000, 's');
  for (const std::size_t count : {std::size_t{1}, std::size_t{20}, kVotersMax}) {
    const SnapshotInfo saved = this->Save(SnapshotWithMembers(count, count), state);
    this->Name(saved, count);
    this->LosePowerAndReopen();
    EXPECT_TRUE(this->recovered_.snapshot == saved) << count;
    EXPECT_TRUE(this->Read(saved) == state) << count;
  }
}

TYPED_TEST_P(SnapshotContract, AJoinerReceivesASnapshotWithTheMostMembersAcrossARestart) {
  SCOPED_TRACE(rule::kReceiveSnapshot);
  const Genesis others{64, Membership({NodeId{7}, NodeId{8}})};
  ASSERT_EQ(this->storage_->Adopt(others), Status::Ok());
  const std::string state(300'000, 'x');
  const SnapshotInfo snapshot = Describe(SnapshotWithMembers(10), state);
  EXPECT_EQ(this->Receive(snapshot, 0, state.substr(0, 200'000)), 200'000U);
  this->LosePowerAndReopen();
  const std::uint64_t there = this->Receive(snapshot, 0, "").value_or(0);
  EXPECT_EQ(this->Receive(snapshot, there, state.substr(there)), std::nullopt);
  this->Name(snapshot, 10);
  this->LosePowerAndReopen();
  EXPECT_EQ(this->storage_->Adopt(others), Status::Ok());
  EXPECT_TRUE(this->recovered_.snapshot == snapshot);
  EXPECT_TRUE(this->Read(snapshot) == state);
}

REGISTER_TYPED_TEST_SUITE_P(SnapshotContract, ASavedSnapshotIsReadInParts,
                            ANamedSnapshotStandsForWhatIsForgotten,
                            ASnapshotWithoutANameDoesNotCount, TheNextNameTakesThePlaceOfTheFirst,
                            APeersSnapshotTakesThePlaceOfTheLog, ReceivingGoesOnAfterARestart,
                            WhatHasAWrongChecksumIsLost, ASnapshotKeepsItsMembersHoweverManyTheyAre,
                            AJoinerReceivesASnapshotWithTheMostMembersAcrossARestart);

}  // namespace paxos::storage
