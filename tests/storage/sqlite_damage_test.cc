// K4: what an SqliteState makes of damaged files, and of those that a crash leaves.
#include <gtest/gtest.h>

#include "paxos/base/random.h"
#include "storage/contract/sync_watch.h"
#include "storage/sqlite_state.h"
#include "tests/storage/spoiling.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_damage_test {

namespace fs = std::filesystem;
using spoiling::FlipBit;
using spoiling::Overwrite;

constexpr std::size_t kPage = 4096;
constexpr int kRows = 8;

// While it lives, `act` is called before each write of SQLite.
class BeforeEachWrite {
 public:
  explicit BeforeEachWrite(std::function<void()> given) {
    act = std::move(given);
    Set(reinterpret_cast<sqlite3_syscall_ptr>(Write));
  }
  ~BeforeEachWrite() { Set(nullptr); }
  BeforeEachWrite(const BeforeEachWrite&) = delete;
  BeforeEachWrite& operator=(const BeforeEachWrite&) = delete;

 private:
  static void Set(sqlite3_syscall_ptr write) {
    sqlite3_vfs* const files = sqlite3_vfs_find(nullptr);
    for (const char* name : {"pwrite", "pwrite64"}) files->xSetSystemCall(files, name, write);
  }
  static ssize_t Write(int fd, const void* bytes, std::size_t size, off_t at) {
    act();
    return ::pwrite(fd, bytes, size, at);
  }
  static inline std::function<void()> act;
};

// Each row fills a page. Each commit pays 1 into one row, and its note is the sum.
class SqliteDamageTest : public testing::Test {
 protected:
  SqliteDamageTest() {
    fs::create_directory(live_);
    EXPECT_EQ(Open(live_), Status::Ok());
    for (int id = 0; id < kRows; ++id)
      state_->Run("INSERT INTO rows(rowid, paid, pad) VALUES (?, 0, zeroblob(3000))", 10 * id);
    Pay();
    EXPECT_EQ(Open(live_), Status::Ok());
  }

  SqliteState& New() { return state_.emplace("CREATE TABLE rows(paid, pad)"); }
  Status Open(const std::string& directory) { return New().Open(directory); }
  Status OpenToServe() {
    return New().OpenToServe(live_, [this](const std::string& line) { warnings_ += line; });
  }
  void Pay() {
    state_->Run("UPDATE rows SET paid = paid + 1 WHERE rowid = ?", 10 * (++paid_ % kRows));
    EXPECT_EQ(state_->WriteNote(std::to_string(paid_)), Status::Ok());
    EXPECT_EQ(state_->Commit(), Status::Ok());
  }
  Status Check() {
    const auto step = state_->BeginDatabaseCheck();
    while (step && step().value_or(false)) {
    }
    return state_->failure();
  }
  // "whole", "damaged", or what is wrong.
  std::string Verdict(const std::string& directory) {
    Status status = Open(directory);
    const auto sum = state_->SelectOne<std::string>("SELECT sum(paid) FROM rows");
    const std::string note = state_->ReadNote().value_or("");
    if (status.ok()) status = Check();
    state_.reset();
    if (!status.ok()) return status.code() == ErrorCode::kDamaged ? "damaged" : status.ToString();
    return sum == note ? "whole" : note + " payments have become " + sum.value_or("none");
  }
  std::string CopyOf(const std::string& directory) {
    std::string copy = folder_ / std::to_string(++copies_);
    fs::copy(directory, copy);
    return copy;
  }

  TempDirectory folder_;
  const std::string live_ = folder_ / "live";
  const std::string file_ = live_ + "/state-1.db";
  std::optional<SqliteState> state_;
  std::string warnings_;
  int paid_ = 0;
  int copies_ = 0;
};

TEST_F(SqliteDamageTest, K4_AFlippedBitAnywhereInTheFileIsFound) {
  state_.reset();
  const std::size_t size = fs::file_size(file_);
  for (std::size_t byte = 0; byte < size;
       byte +=
       byte < 120 || byte % kPage < 20 ? 1U : std::min<std::size_t>(397, kPage - byte % kPage)) {
    const std::string copy = CopyOf(live_);
    FlipBit(copy + "/state-1.db", byte);
    EXPECT_EQ(Verdict(copy), "damaged") << byte;
  }
}

TEST_F(SqliteDamageTest, K4_ABlankOrMisplacedOrMissingPageIsFound) {
  state_.reset();
  const std::string bytes = spoiling::BytesOf(file_);
  for (std::size_t at = 0; at < bytes.size(); at += kPage) {
    const std::array copies{CopyOf(live_), CopyOf(live_), CopyOf(live_)};
    Overwrite(copies[0] + "/state-1.db", at, std::string(kPage, '\0'));
    Overwrite(copies[1] + "/state-1.db", at, bytes.substr((at + kPage) % bytes.size(), kPage));
    fs::resize_file(copies[2] + "/state-1.db", at);
    for (const std::string& copy : copies) EXPECT_EQ(Verdict(copy), "damaged") << at;
  }
}

// Only some versions of SQLite read parts of pages, so this test asks the VFS directly.
TEST_F(SqliteDamageTest, K4_APartOfAPageIsReadOnlyIfTheWholePageIsRight) {
  Pay();
  detail::SqliteConnection reader(
      std::make_shared<detail::DatabaseFile>(file_, detail::DatabaseFile::Pages::kChecked));
  reader.RunScript("PRAGMA user_version");
  for (const auto& [which, path, page] : {std::tuple(SQLITE_FCNTL_FILE_POINTER, file_, 5 * kPage),
                                          {SQLITE_FCNTL_JOURNAL_POINTER, file_ + "-wal", 56}}) {
    sqlite3_file* file = nullptr;
    sqlite3_file_control(reader.handle(), "main", which, &file);
    for (const int size : {1, 512, 1024, 2048, 4090}) {
      for (const std::size_t at : {page, page + 4}) {
        std::string part(static_cast<std::size_t>(size), '?');
        const auto offset = static_cast<sqlite3_int64>(at);
        EXPECT_EQ(file->pMethods->xRead(file, part.data(), size, offset), SQLITE_OK);
        EXPECT_TRUE(part == spoiling::BytesOf(path).substr(at, part.size()));
        FlipBit(path, page + 3000);
        EXPECT_EQ(file->pMethods->xRead(file, part.data(), size, offset), SQLITE_IOERR_DATA);
        FlipBit(path, page + 3000);
      }
    }
  }
}

TEST_F(SqliteDamageTest, K4_AFlippedBitInALongValueGetsIntoNoSnapshot) {
  state_->Run("INSERT INTO rows VALUES (0, ?)",
              std::string(9000, 'x') + "middle" + std::string(9000, 'x'));
  Pay();
  ASSERT_EQ(Open(live_), Status::Ok());
  FlipBit(file_, spoiling::BytesOf(file_).find("middle"));
  EXPECT_FALSE(ReadAll(*state_->FreezeCommitted()));
  EXPECT_EQ(state_->failure().code(), ErrorCode::kDamaged);
}

TEST_F(SqliteDamageTest, K4_ALoadVerifiesThePagesThatItReadsBackBeforeItsCommit) {
  const std::string path = folder_ / "loading.db";
  detail::SqliteConnection load(
      std::make_shared<detail::DatabaseFile>(path, detail::DatabaseFile::Pages::kChecked),
      "PRAGMA cache_size = 10");
  load.RunScript("PRAGMA journal_mode = OFF; BEGIN; CREATE TABLE t(a)");
  for (int i = 0; i < 99; ++i) load.Run("INSERT INTO t VALUES (?)", std::string(3000, 'x'));
  FlipBit(path, 20 * kPage - 1000);
  load.RunScript("CREATE INDEX i ON t(a)");
  EXPECT_EQ(load.failure().code(), ErrorCode::kDamaged);
}

TEST_F(SqliteDamageTest, NoLengthOfAValueLooksLikeDamage) {
  state_->Run("CREATE TABLE texts(length PRIMARY KEY, text) WITHOUT ROWID");
  for (std::size_t length = 900; length < 2700; ++length)
    state_->Run("INSERT INTO texts VALUES (?, ?)", length, std::string(length, 'x'));
  Pay();
  ASSERT_EQ(Open(live_), Status::Ok());
  EXPECT_TRUE(ReadAll(*state_->FreezeCommitted()));
  EXPECT_EQ(Verdict(live_), "whole");
}

TEST_F(SqliteDamageTest, K4_ACrashAtAnyWriteIsNoDamageAndWithABadWalNothingCountsTwice) {
  std::vector<std::string> crashes;
  {
    const BeforeEachWrite crash([&] { crashes.push_back(CopyOf(live_)); });
    for (int i = 0; i < 4; ++i) Pay();
    state_.reset();
  }
  int damaged = 0;
  for (const std::string& crashed : crashes) {
    const std::array spoiled{CopyOf(crashed), CopyOf(crashed)};
    fs::remove(spoiled[0] + "/state-1.db-wal");
    if (const std::size_t size = fs::file_size(spoiled[1] + "/state-1.db-wal"); size > 0)
      FlipBit(spoiled[1] + "/state-1.db-wal", size / 2);
    EXPECT_EQ(Verdict(crashed), "whole");
    for (const std::string& each : spoiled) {
      const std::string verdict = Verdict(each);
      EXPECT_TRUE(verdict == "whole" || verdict == "damaged") << verdict;
      damaged += verdict == "damaged" ? 1 : 0;
    }
  }
  EXPECT_GE(damaged, 8);
}

// The loss is below the VFS, so it also strikes the file `-moved` and the directory.
class SqlitePowerLossTest : public SqliteDamageTest {
 protected:
  // Commits, a move of the WAL, and a switch to a snapshot. False: there are not so many writes.
  bool WorkUntilPowerFails(int write) {
    SyncWatch disk(live_);
    {
      const BeforeEachWrite loss([&] {
        if (write-- != 0) return;
        disk.CutPower();
        written_ = CopyOf(live_);
      });
      for (int round = 0; round < 3 && write >= 0; ++round) {
        EXPECT_EQ(Open(live_), Status::Ok());
        for (int i = 0; i < 2; ++i) {
          Pay();
          if (write >= 0) acknowledged_ = paid_;
          if (round == 1 && i == 0) SwitchToOwnSnapshot();
        }
      }
      state_.reset();
    }
    disk.CutPower();
    disk.RestorePower();
    return write < 0;
  }

  void SwitchToOwnSnapshot() {
    const std::string snapshot = *ReadAll(*state_->FreezeCommitted());
    StateSource source(snapshot);
    const auto loaded = state_->PrepareLoad();
    EXPECT_EQ(loaded->Load(source), Status::Ok());
    EXPECT_EQ(loaded->Commit(std::to_string(paid_)), Status::Ok());
    EXPECT_EQ(state_->SwitchTo(*loaded), Status::Ok());
  }

  // What was synced, and so many tenths of the sectors that were only written.
  std::string Remains(std::uint64_t tenths) {
    constexpr std::size_t kSector = 512;
    std::string remains = CopyOf(live_);
    for (const auto& file : fs::directory_iterator(remains)) {
      const fs::path newer = written_ / file.path().filename();
      const std::string bytes = fs::exists(newer) ? spoiling::BytesOf(newer) : "";
      for (std::size_t at = 0; at < bytes.size(); at += kSector)
        if (random_.Chance(tenths, 10)) Overwrite(file.path(), at, bytes.substr(at, kSector));
    }
    return remains;
  }

  Random random_{1};
  std::string written_;
  int acknowledged_ = 1;
};

TEST_F(SqlitePowerLossTest, K4_ALossOfPowerAtAnyWriteIsNoDamageAndLosesNoCommit) {
  state_.reset();
  const std::string first = CopyOf(live_);
  int write = 0;
  for (; WorkUntilPowerFails(write); ++write) {
    for (const std::uint64_t tenths : {0U, 5U, 9U}) {
      const std::string remains = Remains(tenths);
      ASSERT_EQ(Verdict(remains), "whole") << write << " " << tenths;
      ASSERT_EQ(Open(remains), Status::Ok());
      EXPECT_EQ(*state_->ReadNote(), std::to_string(acknowledged_)) << write << " " << tenths;
      state_.reset();
    }
    fs::remove_all(live_);
    fs::copy(first, live_);
    paid_ = acknowledged_ = 1;
  }
  EXPECT_GT(write, 50);
}

TEST_F(SqliteDamageTest, K4_ABadFrameOfARunningWalGetsIntoNoSnapshotAndNotIntoTheFile) {
  Pay();
  FlipBit(file_ + "-wal", fs::file_size(file_ + "-wal") - 1000);
  EXPECT_EQ(ReadAll(*state_->FreezeCommitted()).error().code(), ErrorCode::kDamaged);
  EXPECT_EQ(state_->Commit().code(), ErrorCode::kDamaged);
  EXPECT_EQ(Verdict(live_), "whole");
}

TEST_F(SqliteDamageTest, K4_TheCheckFindsABadFrameThatIsInUse) {
  state_->Run("UPDATE rows SET pad = ? WHERE rowid = 70", std::string(3000, 'x'));
  Pay();
  FlipBit(file_ + "-wal", spoiling::BytesOf(file_ + "-wal").find("xxxx"));
  EXPECT_EQ(Check().code(), ErrorCode::kDamaged);
}

// In the WAL's header, in a frame's salt, and in its page while a reader holds the WAL.
TEST_F(SqliteDamageTest, K4_AWalAtWhichARecoveryWouldEndEarlyBeginsAnew) {
  for (const std::size_t byte : {14U, 42U, 2000U}) {
    ASSERT_EQ(Open(live_), Status::Ok());
    for (int i = 0; i <= kRows; ++i) Pay();
    FlipBit(file_ + "-wal", byte);
    auto reader = byte == 2000 ? state_->FreezeCommitted() : nullptr;
    ASSERT_EQ(Check(), Status::Ok());
    if (reader != nullptr) Pay();
    ASSERT_TRUE(state_->WantsCheckpoint());
    reader.reset();
    while (state_->WantsCheckpoint()) Pay();
    ASSERT_EQ(Open(CopyOf(live_)), Status::Ok());
    EXPECT_EQ(*state_->ReadNote(), std::to_string(paid_)) << byte;
  }
}

TEST_F(SqliteDamageTest, AWholeWalPassesTheCheckAlsoIfItBeginsAnewMeanwhile) {
  state_->Run("INSERT INTO rows VALUES (0, zeroblob(3000000))");
  Pay();
  const auto file =
      std::make_shared<detail::DatabaseFile>(file_, detail::DatabaseFile::Pages::kChecked);
  detail::WalCheck whole(kPage);
  int pieces = 0;
  for (; !whole.IsOver(); ++pieces) ASSERT_TRUE(whole.IsNextPieceWhole(file));
  EXPECT_EQ(pieces, 3);
  detail::WalCheck overtaken(kPage);
  ASSERT_TRUE(overtaken.IsNextPieceWhole(file));
  ASSERT_EQ(Open(live_), Status::Ok());
  Pay();
  EXPECT_TRUE(overtaken.IsNextPieceWhole(file));
  EXPECT_TRUE(overtaken.IsOver());
}

TEST_F(SqliteDamageTest, K4_AFileThatIsRemovedInUseGivesNoEmptySnapshot) {
  fs::remove(file_);
  EXPECT_FALSE(ReadAll(*state_->FreezeCommitted()));
  EXPECT_EQ(Check().code(), ErrorCode::kDamaged);
}

TEST_F(SqliteDamageTest, K4_WhatTheCheckFindsIsReplacedAtTheNextStartAndKeptUntilACommit) {
  EXPECT_EQ(state_->SelectOne<int>("SELECT sum(paid) FROM rows"), 1);  // from here on in its cache
  FlipBit(file_, fs::file_size(file_) - 1000);
  EXPECT_EQ(Check().code(), ErrorCode::kDamaged);
  ASSERT_EQ(OpenToServe(), Status::Ok());
  EXPECT_NE(warnings_.find("is damaged"), std::string::npos);
  EXPECT_EQ(*state_->ReadNote(), "");
  EXPECT_TRUE(fs::exists(file_));
  Pay();
  EXPECT_FALSE(fs::exists(file_));
}

// The files as a false alarm leaves them: a whole database with its mark, and an unused successor.
class SqliteSetAsideTest : public SqliteDamageTest {
 protected:
  SqliteSetAsideTest() {
    Pay();
    FlipBit(file_, fs::file_size(file_) - 1000);
    EXPECT_EQ(Check().code(), ErrorCode::kDamaged);
    EXPECT_EQ(OpenToServe(), Status::Ok());
    EXPECT_EQ(*state_->ReadNote(), "");
    FlipBit(file_, fs::file_size(file_) - 1000);
  }
};

TEST_F(SqliteSetAsideTest, K1_AWholeDatabaseIsTakenBackWithItsLastCommit) {
  for (int start = 0; start < 2; ++start) {
    ASSERT_EQ(OpenToServe(), Status::Ok());
    EXPECT_EQ(*state_->ReadNote(), "2");
  }
  EXPECT_NE(warnings_.find("is used again"), std::string::npos);
  Pay();
  EXPECT_FALSE(fs::exists(live_ + "/state-2.db"));
  ASSERT_EQ(Open(live_), Status::Ok());
  EXPECT_EQ(state_->SelectOne<int>("SELECT sum(paid) FROM rows"), 3);
}

TEST_F(SqliteSetAsideTest, K4_ADamagedDatabaseStaysAsideAlsoWithoutItsMark) {
  const std::array copies{CopyOf(live_), CopyOf(live_)};
  FlipBit(copies[0] + "/state-1.db", fs::file_size(file_) - 1000);
  ASSERT_TRUE(detail::WriteWalMove(copies[1] + "/state-1.db", {.commits = 99}));
  for (const std::string& copy : copies) {
    fs::remove(copy + "/state-1.db-suspect");
    ASSERT_EQ(Open(copy), Status::Ok());
    EXPECT_EQ(*state_->ReadNote(), "");
  }
}

TEST_F(SqliteSetAsideTest, AStartFailsWhileTheDatabaseCannotBeChecked) {
  fs::remove(file_ + "-suspect");
  fs::create_directory(file_ + "-suspect");
  EXPECT_EQ(OpenToServe().code(), ErrorCode::kIo);
  fs::remove(file_ + "-suspect");
  ASSERT_EQ(OpenToServe(), Status::Ok());
  EXPECT_EQ(*state_->ReadNote(), "2");
}

TEST_F(SqliteSetAsideTest, K1_ASuccessorWithACheckpointCounts) {
  const std::string before = CopyOf(live_);
  Pay();
  state_.reset();
  fs::copy(before + "/state-1.db", file_);
  ASSERT_EQ(OpenToServe(), Status::Ok());
  EXPECT_EQ(*state_->ReadNote(), "3");
}

TEST_F(SqliteSetAsideTest, ASnapshotReplacesBothDatabases) {
  ASSERT_EQ(OpenToServe(), Status::Ok());
  const std::string snapshot = *ReadAll(*state_->FreezeCommitted());
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(*state_, source), Status::Ok());
  Pay();
  EXPECT_FALSE(fs::exists(file_) || fs::exists(live_ + "/state-2.db"));
  ASSERT_EQ(Open(live_), Status::Ok());
  EXPECT_EQ(state_->SelectOne<int>("SELECT sum(paid) FROM rows"), 3);
}

// A false alarm would end all servers at one command.
TEST_F(SqliteDamageTest, NoMixOfGrowingShrinkingUndoingAndLoadingLooksLikeDamage) {
  Random random(static_cast<std::uint64_t>(GTEST_FLAG_GET(random_seed)));
  std::unique_ptr<FrozenState> reader;
  const auto run = [&](const std::string& before, const char* after, const auto&... values) {
    const std::string table = "t" + std::to_string(random.Below(3));
    state_->Run("CREATE TABLE IF NOT EXISTS " + table + "(key UNIQUE, value)");
    state_->Run(before + table + after, values...);
  };
  const auto grow = [&] {
    run("INSERT INTO ", " VALUES (?, zeroblob(?)), (?, 0)", random.Below(99), random.Below(900'000),
        random.Below(9));
  };
  const std::vector<std::function<void()>> steps{
      grow,
      grow,
      grow,
      [&] { Pay(); },
      [&] { Pay(); },
      [&] { run("DELETE FROM ", " WHERE key % 3 = ?", random.Below(3)); },
      [&] { run("DROP TABLE ", ""); },
      [&] { run("CREATE INDEX IF NOT EXISTS some ON ", "(key)"); },
      [&] { state_->ShrinkDatabase(static_cast<std::uint32_t>(random.Below(500))); },
      [&] { reader = reader ? nullptr : state_->FreezeCommitted(); },
      [&] { EXPECT_EQ(Check(), Status::Ok()); },
      [&] {
        state_->Run("PRAGMA secure_delete = OFF");
        state_->Run("PRAGMA shrink_memory");
      }};
  for (int step = 1; step <= 300; ++step) {
    steps[random.Below(steps.size())]();
    ASSERT_EQ(state_->failure(), Status::Ok()) << step;
    if (step % 100 != 0) continue;
    ASSERT_EQ(Open(live_), Status::Ok());
    const std::string snapshot = SnapshotOf(*state_);
    StateSource source(snapshot);
    ASSERT_EQ(RestoreInto(*state_, source), Status::Ok());
  }
}

TEST_F(SqliteDamageTest, ABadPageThatIsFreeDoesNoHarm) {
  state_->Run("DELETE FROM rows WHERE rowid > 20");
  Pay();
  state_.reset();
  FlipBit(file_, fs::file_size(file_) - 1000);
  EXPECT_EQ(Verdict(live_), "whole");
}

TEST_F(SqliteDamageTest, AnotherProgramThatMovesTheWalOfACrashDoesNoDamage) {
  Pay();
  const std::string crashed = CopyOf(live_);
  sqlite3* other = nullptr;
  sqlite3_open((crashed + "/state-1.db").c_str(), &other);
  ASSERT_EQ(sqlite3_exec(other, "SELECT * FROM rows", nullptr, nullptr, nullptr), SQLITE_OK);
  sqlite3_close(other);
  ASSERT_EQ(New().OpenToServe(crashed, [](const std::string& /*line*/) {}), Status::Ok());
  EXPECT_EQ(*state_->ReadNote(), "2");
  EXPECT_EQ(Verdict(crashed), "whole");
}

TEST_F(SqliteDamageTest, ACrashAtTheEndOfAMoveIsNoDamageWhileAReaderKeepsTheIndex) {
  Pay();
  auto reader = state_->FreezeCommitted();
  ASSERT_TRUE(ReadAll(*reader));
  state_.reset();
  ASSERT_TRUE(detail::WriteWalMove(file_, {detail::ReadWalMove(file_).commits, true}));
  EXPECT_EQ(Open(live_), Status::Ok());
  reader.reset();
  EXPECT_EQ(Verdict(live_), "whole");
}

TEST_F(SqliteDamageTest, U1_WhatTheThirdReleaseHasWrittenToGetsItsChecksumsAgain) {
  state_.reset();
  sqlite3* older = nullptr;
  sqlite3_open(file_.c_str(), &older);
  ASSERT_EQ(sqlite3_exec(older,
                         "UPDATE rows SET paid = 1; DELETE FROM quorate_note WHERE id > 0;"
                         "INSERT INTO quorate_note VALUES (1, '8')",
                         nullptr, nullptr, nullptr),
            SQLITE_OK);
  sqlite3_close(older);
  ASSERT_EQ(OpenToServe(), Status::Ok());
  EXPECT_EQ(state_->SelectOne<int>("SELECT max(rowid) FROM rows"), 70);
  EXPECT_EQ(*state_->ReadNote(), "8");
  EXPECT_EQ(Verdict(live_), "whole");
  FlipBit(live_ + "/state-2.db", 6 * kPage - 1000);
  EXPECT_EQ(Verdict(live_), "damaged");
}

}  // namespace paxos::storage::sqlite_damage_test
