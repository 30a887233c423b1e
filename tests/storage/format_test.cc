// Pins what is on disk: a later version must still read these bytes.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "paxos/core/record.h"
#include "paxos/log/log_state.h"
#include "storage/anchor.h"
#include "storage/identity.h"
#include "storage/log/keys.h"
#include "storage/seal.h"
#include "storage/snapshots/snapshot_file.h"
#include "test_paths.h"
#include "tests/storage/temp_directory.h"
#include "tests/storage/wrapped_file_system.h"

namespace paxos::storage::format_test {
namespace {

std::string Hex(std::string_view bytes) {
  std::string out;
  for (const char byte : bytes) {
    out += "0123456789abcdef"[static_cast<std::uint8_t>(byte) >> 4];
    out += "0123456789abcdef"[static_cast<std::uint8_t>(byte) & 15];
  }
  return out;
}

TEST(KeysTest, AreGroupKindAndSlotBigEndian) {
  EXPECT_EQ(Hex(Key::OfSlot(GroupId{1}, Slot{300}).view()), "0000000101000000000000012c");
  EXPECT_EQ(Hex(Key::OfMeta(GroupId{0x01020304}).view()), "01020304020000000000000000");
}

TEST(KeysTest, SortBySlotAndTheMetaRecordLast) {
  const GroupId group{1};
  EXPECT_LT(Key::OfSlot(group, Slot{255}).view(), Key::OfSlot(group, Slot{256}).view());
  EXPECT_LT(Key::OfSlot(group, Slot{~0ULL}).view(), Key::OfMeta(group).view());
  EXPECT_LT(Key::OfMeta(group).view(), Key::OfSlot(GroupId{2}, Slot{0}).view());
}

TEST(KeysTest, GiveTheirSlotBack) {
  const Key key = Key::OfSlot(GroupId{9}, Slot{12345678901234});
  EXPECT_EQ(SlotOf(key.view(), GroupId{9}), Slot{12345678901234});
  EXPECT_EQ(SlotOf(key.view(), GroupId{8}), std::nullopt);
  EXPECT_EQ(SlotOf(Key::OfMeta(GroupId{9}).view(), GroupId{9}), std::nullopt);
  EXPECT_EQ(SlotOf("short", GroupId{9}), std::nullopt);
}

AcceptedEntry SampleSlot() {
  return {Slot{300}, Ballot{5, NodeId{2}},
          SharedEntry(Entry{Ballot{4, NodeId{1}}, LogTime{Duration{1000}}, {"set x", "get y"}})};
}

LogSummary SampleSummary() {
  LogSummary summary;
  summary.persisted = PersistSeq{400};
  summary.promised = Ballot{5, NodeId{2}};
  summary.ballot_used = Ballot{3, NodeId{1}};
  summary.chosen_prefix = Slot{299};
  summary.chain = 0x11223344;
  summary.above_count = 1;
  summary.above_sum = 0x55667788;
  summary.log_bytes = 70000;
  return summary;
}

TEST(FormatTest, ASlotIsItsAcceptedEntrySealed) {
  std::string sealed;
  SealTo(Key::OfSlot(GroupId{1}, Slot{300}).view(), SampleSlot(), &sealed);
  EXPECT_EQ(Hex(sealed), "017b158bbaac0205020401d00f02057365742078056765742079");
}

TEST(FormatTest, TheMetaRecordIsTheSummarySealed) {
  std::string sealed;
  SealTo(Key::OfMeta(GroupId{1}).view(), SampleSummary(), &sealed);
  EXPECT_EQ(Hex(sealed), "0160870240900305020301ab02c4e68889010188ef99ab05f0a204");
}

TEST(FormatTest, AnAnchorIsSealedUnderItsName) {
  std::string sealed;
  SealTo("anchor",
         Anchor{.writing = 3,
                .cluster = ClusterId{7},
                .node = NodeId{1},
                .promised = Ballot{5, NodeId{2}},
                .persisted = PersistSeq{400},
                .meta = 0x11223344},
         &sealed);
  EXPECT_EQ(Hex(sealed), "01dc40fd3a03070105029003c4e6888901");
}

TEST(FormatTest, AnIdentityIsTextForPeople) {
  EXPECT_EQ(ToFileText({ClusterId{1185913470238414}, NodeId{77120983}, "a", GenesisDigest{7}}),
            "quorate data directory, format 1\n"
            "cluster 1185913470238414\n"
            "node 77120983\n"
            "name a\n"
            "genesis 7\n"
            "checksum 8842040b\n");
}

TEST(FormatTest, AnIdentityWithAReadLeaseSaysFormat4AndWhatItIsOtherwise) {
  Identity identity{ClusterId{1}, NodeId{2}, "a", GenesisDigest{7}, 3, Duration{250'000'000}};
  EXPECT_TRUE(ToFileText(identity).starts_with(
      "quorate data directory, format 4\ncluster 1\nnode 2\nname a\ngenesis 7\n"
      "read lease 250000000\notherwise format 3\nchecksum "));
  EXPECT_EQ(*ParseIdentity(ToFileText(identity)), identity);
  identity.format = kReadLeaseFormat;
  EXPECT_EQ(ParseIdentity(ToFileText(identity)).error().code(), ErrorCode::kDamaged);
  identity = {ClusterId{1}, NodeId{2}, "a", GenesisDigest{7}, 3, std::chrono::hours{1}};
  EXPECT_EQ(ParseIdentity(ToFileText(identity)).error().code(), ErrorCode::kDamaged);
  identity = {ClusterId{1}, NodeId{2}, "a", GenesisDigest{7}, kTermsFormat + 1};
  EXPECT_EQ(ParseIdentity(ToFileText(identity)).error().code(), ErrorCode::kForeign);
}

TEST(SealTest, GivesBackWhatWasSealed) {
  const Key key = Key::OfSlot(GroupId{1}, Slot{300});
  std::string sealed;
  const Seal seal = SealTo(key.view(), SampleSlot(), &sealed);
  ASSERT_TRUE(CheckSeal(key.view(), sealed).has_value());
  EXPECT_EQ(*CheckSeal(key.view(), sealed), seal);
  EXPECT_EQ(*Unseal<AcceptedEntry>(key.view(), sealed), SampleSlot());
}

TEST(SealTest, IsBrokenByAnyBitAndByAnotherName) {
  const Key key = Key::OfSlot(GroupId{1}, Slot{300});
  std::string sealed;
  SealTo(key.view(), SampleSlot(), &sealed);
  for (std::size_t bit = 0; bit < 8 * sealed.size(); ++bit) {
    std::string damaged = sealed;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    const auto seal = CheckSeal(key.view(), damaged);
    ASSERT_FALSE(seal.has_value()) << bit;
    EXPECT_EQ(seal.error().code(), ErrorCode::kDamaged);
  }
  EXPECT_FALSE(CheckSeal(Key::OfSlot(GroupId{1}, Slot{301}).view(), sealed));
  EXPECT_FALSE(CheckSeal(key.view(), ""));
}

TEST(IdentityTest, ReadsWhatItWrote) {
  const Identity identity{ClusterId{1185913470238414}, NodeId{77120983}, "a b", GenesisDigest{7}};
  const auto read = ParseIdentity(ToFileText(identity));
  ASSERT_TRUE(read.has_value()) << read.error().ToString();
  EXPECT_EQ(*read, identity);
}

TEST(IdentityTest, RefusesAnyFlippedBit) {
  const std::string text = ToFileText({ClusterId{12}, NodeId{34}, "a", GenesisDigest{7}});
  for (std::size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string damaged = text;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(ParseIdentity(damaged)) << bit;
  }
}

// Around a length of 4096, where the header takes another page, and of 65535, where the length does
// not fit its two bytes.
TEST(FormatTest, ASnapshotsHeaderGrowsWithItsMembers) {
  const TempDirectory temp;
  const std::string state(70'000, 's');
  for (const std::size_t around : {4096U, 65535U}) {
    for (std::size_t bytes = around - 60; bytes < around; ++bytes) {
      SnapshotInfo snapshot{Slot{9}};
      snapshot.position.levels.core = kMembersLevel;
      snapshot.members.removed.resize(bytes, NodeId{1});
      const auto writer = *SnapshotWriter::Create(QuickFileSystem::Get(), temp / "file");
      writer->LeaveRoomFor(snapshot);
      ASSERT_TRUE(writer->Append(state).ok());
      ASSERT_TRUE(writer->WriteHeader(Describe(snapshot, state)).ok());
      ASSERT_TRUE(writer->Finish().ok());
      auto reader = SnapshotReader::Open(temp / "file");
      ASSERT_TRUE(reader.has_value()) << reader.error().ToString();
      EXPECT_TRUE(reader->Read(0, state.size()).value_or("") == state) << bytes;
    }
  }
}

TEST(FormatTest, ASnapshotsHeaderWithAnImpossibleLengthIsDamaged) {
  const TempDirectory temp;
  const auto file = *QuickFileSystem::Get().Create(temp / "file");
  ASSERT_TRUE(file->WriteAt(0, std::string(4096, '\xff')).ok());
  EXPECT_EQ(SnapshotReader::Open(temp / "file").error().code(), ErrorCode::kDamaged);
}

TEST(FormatTest, ASnapshotFileIsWrittenAsThatOfFormat2Was) {
  const std::string fixture =
      std::string(QUORATE_SOURCE_DIR) + "/tests/storage/released/format2/n1/snapshots/86";
  auto reader = SnapshotReader::Open(fixture);
  ASSERT_TRUE(reader.has_value()) << reader.error().ToString();
  const TempDirectory temp;
  const auto writer = *SnapshotWriter::Create(FileSystem::Posix(), temp / "copy");
  ASSERT_TRUE(writer->WriteHeader(reader->snapshot()).ok());
  ASSERT_TRUE(writer->Append(*reader->Read(0, reader->snapshot().bytes)).ok());
  ASSERT_TRUE(writer->Finish().ok());
  EXPECT_EQ(*ReadFile(temp / "copy"), *ReadFile(fixture));
}

TEST(ComparingFormatTest, U1_ItKeepsItsNumberWithAndWithoutAReadLease) {
  for (const Duration lease : {Duration{}, Duration{250'000'000}}) {
    const Identity identity{ClusterId{1},     NodeId{2},        "a",
                            GenesisDigest{7}, kComparingFormat, lease};
    EXPECT_TRUE(ToFileText(identity).starts_with("quorate data directory, format 5\n"));
    EXPECT_EQ(*ParseIdentity(ToFileText(identity)), identity);
  }
}

}  // namespace
}  // namespace paxos::storage::format_test
