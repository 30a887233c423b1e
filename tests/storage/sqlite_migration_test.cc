// A migration that rewrites more than the cache holds.
#include <gtest/gtest.h>

#include "storage/sqlite_state.h"
#include "tests/storage/spoiling.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_migration_test {

constexpr int kRows = 20'000;  // of 1,000 bytes

struct Migrating : SqliteState {
  Migrating()
      : SqliteState("CREATE TABLE rows(id INTEGER PRIMARY KEY, name, text)",
                    "PRAGMA cache_size = -512") {}
  void OnNewLevel(std::uint32_t /*level*/) override {
    for (const char* sql : statements) Run(sql);
  }
  std::vector<const char*> statements{
      "CREATE TABLE next(id INTEGER PRIMARY KEY, name UNIQUE, text)",
      "INSERT INTO next SELECT id, name, upper(text) FROM rows", "DROP TABLE rows",
      "ALTER TABLE next RENAME TO rows", "CREATE INDEX by_text ON rows(substr(text, 1, 9))"};
};

class SqliteMigrationTest : public testing::Test {
 protected:
  SqliteMigrationTest() {
    std::filesystem::create_directory(live_);
    EXPECT_EQ(state_.emplace().Open(live_), Status::Ok());
    state_->Run(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?) "
        "INSERT INTO rows SELECT i, i * 7919 % 100003, 'row ' || i || ? FROM n",
        kRows, std::string(1000, '.'));
    EXPECT_EQ(state_->Commit(), Status::Ok());
    EXPECT_EQ(state_.emplace().Open(live_), Status::Ok());
    keeps_the_wal_ = state_->FreezeCommitted();
  }

  // The level and the number of migrated rows.
  std::pair<std::uint32_t, int> AfterACrash() const {
    const TempDirectory copy;
    std::filesystem::copy(live_, copy / "crashed");
    Migrating state;
    EXPECT_EQ(state.Open(copy / "crashed"), Status::Ok());
    EXPECT_EQ(state.SelectOne<std::string>("PRAGMA integrity_check"), "ok");
    return {state.MigratedLevel(),
            state.SelectOne<int>("SELECT count(*) FROM rows WHERE text GLOB 'ROW*'").value_or(-1)};
  }
  void MigrateAndSpoilARow() {
    state_->OnNextCommand({}, 2);
    ASSERT_EQ(state_->failure(), Status::Ok());
    const std::string wal = live_ + "/state-1.db-wal";
    spoiling::FlipBit(wal, spoiling::BytesOf(wal).find("ROW 5000....."));
  }

  TempDirectory folder_;
  const std::string live_ = folder_ / "live";
  std::optional<Migrating> state_;
  std::unique_ptr<FrozenState> keeps_the_wal_;
};

TEST_F(SqliteMigrationTest, TakesMemoryForTheCacheAndNotForTheTable) {
  const sqlite3_int64 before = sqlite3_memory_used();
  sqlite3_memory_highwater(1);
  state_->OnNextCommand({}, 2);
  ASSERT_EQ(state_->Commit(), Status::Ok());
  EXPECT_GT(sqlite3_memory_highwater(0), before);
  EXPECT_LT(sqlite3_memory_highwater(0), before + 4'000'000);
}

TEST_F(SqliteMigrationTest, K1_CountsOnlyFromItsCommit) {
  state_->OnNextCommand({}, 2);
  EXPECT_FALSE(state_->Run("UPDATE rows SET text = '', name = -min(id, 9000)"));
  EXPECT_EQ(AfterACrash(), std::pair(1U, 0));
  ASSERT_EQ(state_->Commit(), Status::Ok());
  EXPECT_EQ(AfterACrash(), std::pair(2U, kRows));
}

TEST_F(SqliteMigrationTest, K1_SurvivesACrashAlsoIfASavepointHasUndoneSpilledPages) {
  state_->statements = {"SAVEPOINT attempt",
                        "UPDATE rows SET text = upper(text)",
                        "UPDATE rows SET text = lower(text) WHERE id > 9000",
                        "ROLLBACK TO attempt",
                        "RELEASE attempt",
                        "UPDATE rows SET text = upper(text) WHERE id = 20000"};
  state_->OnNextCommand({}, 2);
  ASSERT_EQ(state_->Commit(), Status::Ok());
  EXPECT_EQ(AfterACrash(), std::pair(2U, 1));
}

TEST_F(SqliteMigrationTest, K4_ABadSpilledPageGetsIntoNoReply) {
  MigrateAndSpoilARow();
  EXPECT_FALSE(state_->SelectOne<std::string>("SELECT text FROM rows WHERE id = 5000"));
  EXPECT_EQ(state_->failure().code(), ErrorCode::kDamaged);
}

TEST_F(SqliteMigrationTest, K4_ABadSpilledPageIsNotCommittedWithANewChecksum) {
  MigrateAndSpoilARow();
  EXPECT_EQ(state_->Commit().code(), ErrorCode::kDamaged);
  EXPECT_EQ(AfterACrash(), std::pair(1U, 0));
}

}  // namespace paxos::storage::sqlite_migration_test
