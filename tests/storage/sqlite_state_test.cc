#include "storage/sqlite_state.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_state_test {

constexpr const char* kSchema = R"(
  CREATE TABLE plain(value, twice AS (value * 2));
  CREATE TABLE "odd ""name"(key TEXT, part INT, value, PRIMARY KEY (key, part DESC)) WITHOUT ROWID;
  CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT, name UNIQUE);
  CREATE TABLE audit(name);
  CREATE VIRTUAL TABLE words USING fts5(text);
  CREATE INDEX by_value ON plain(value);
  CREATE VIEW names AS SELECT name FROM counted;
  CREATE TRIGGER audited AFTER INSERT ON counted BEGIN INSERT INTO audit VALUES (new.name); END;)";

class SqliteStateTest : public testing::Test {
 protected:
  std::unique_ptr<SqliteState> Open(const std::string& name) {
    std::filesystem::create_directory(folder_ / name);
    auto state = std::make_unique<SqliteState>(kSchema);
    EXPECT_EQ(state->Open(folder_ / name), Status::Ok());
    return state;
  }
  static std::int64_t Count(const SqliteState& state, const std::string& rows) {
    return state.SelectOne<std::int64_t>("SELECT count(*) FROM " + rows).value_or(-1);
  }
  static void Fill(SqliteState& state) {
    for (const char* sql :
         {"INSERT INTO plain(rowid, value) VALUES (7, 1.5), (9, NULL), (11, x''), (12, ''), (13, "
          "-3)",
          R"(INSERT INTO "odd ""name" VALUES ('a', 1, x'00ff'), ('a', 2, zeroblob(600000)))",
          "INSERT INTO counted(name) VALUES ('gone'), ('stays'), ('last')",
          "DELETE FROM counted WHERE name != 'stays'", "INSERT INTO words VALUES ('red fox')",
          "CREATE TABLE later(a)", "PRAGMA user_version = 4"})
      EXPECT_TRUE(state.Run(sql)) << state.failure().message();
  }
  std::vector<std::string> Databases(const std::string& name) const {
    std::vector<std::string> names;
    for (const auto& each : std::filesystem::directory_iterator(folder_ / name))
      if (each.path().extension() == ".db") names.push_back(each.path().filename());
    return names;
  }

  TempDirectory folder_;
};

TEST_F(SqliteStateTest, K1_ComesBackAsOfItsLastCommit) {
  const std::string note("a\0\xff", 3);
  auto state = Open("a");
  EXPECT_EQ(*state->ReadNote(), "");
  state->Run("INSERT INTO plain VALUES (?)", 1);
  ASSERT_EQ(state->WriteNote(note), Status::Ok());
  ASSERT_EQ(state->Commit(), Status::Ok());
  state->Run("INSERT INTO plain VALUES (?)", 2);
  ASSERT_EQ(state->WriteNote("later"), Status::Ok());
  state.reset();
  state = Open("a");
  EXPECT_EQ(*state->ReadNote(), note);
  EXPECT_EQ(state->Select<int>("SELECT value FROM plain"), std::vector{1});
}

TEST_F(SqliteStateTest, ALoadedDatabaseIsTheSameInAllThatStatementsSee) {
  const auto from = Open("a");
  const auto to = Open("b");
  Fill(*from);
  to->Run("INSERT INTO plain VALUES ('of the former database')");
  const std::string snapshot = SnapshotOf(*from);
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(*to, source), Status::Ok());
  EXPECT_TRUE(SnapshotOf(*to) == snapshot);
  EXPECT_EQ(to->SelectOne<std::string>(
                "SELECT group_concat(rowid || typeof(value)) FROM plain NOT INDEXED"),
            "7real,9null,11blob,12text,13integer");
  EXPECT_EQ(to->SelectOne<int>("INSERT INTO counted(name) VALUES ('new') RETURNING id"), 4);
  EXPECT_EQ(Count(*to, "audit"), 4);
  EXPECT_EQ(Count(*to, "words WHERE words MATCH 'fox'"), 1);
  EXPECT_EQ(to->SelectOne<int>("PRAGMA user_version"), 4);
  EXPECT_EQ(Databases("b"), std::vector<std::string>{"state-2.db"});
}

TEST_F(SqliteStateTest, AFrozenStateIgnoresLaterCommitsAndASwitch) {
  const auto state = Open("a");
  const std::string empty = SnapshotOf(*state);
  Fill(*state);
  const std::string before = SnapshotOf(*state);
  const auto frozen = state->FreezeCommitted();
  state->Run("DELETE FROM plain");
  ASSERT_EQ(state->Commit(), Status::Ok());
  StateSource source(empty);
  ASSERT_EQ(RestoreInto(*state, source), Status::Ok());
  EXPECT_TRUE(*ReadAll(*frozen) == before);
}

TEST_F(SqliteStateTest, ALoadThatFailsChangesNothing) {
  const auto state = Open("a");
  Fill(*state);
  const std::string snapshot = SnapshotOf(*state);
  for (const std::string& wrong : {snapshot.substr(0, snapshot.size() / 2), std::string("other")}) {
    StateSource source(wrong);
    EXPECT_FALSE(RestoreInto(*state, source).ok());
  }
  EXPECT_TRUE(SnapshotOf(*state) == snapshot);
  EXPECT_EQ(Databases("a"), std::vector<std::string>{"state-1.db"});
}

TEST_F(SqliteStateTest, AStartRemovesWhatACrashHasLeft) {
  Open("a");
  std::filesystem::rename(folder_ / "a/state-1.db", folder_ / "a/state-10.db");
  for (const char* name : {"a/state-1.db", "a/state-9.db", "a/loading-1.db"})
    std::ofstream(folder_ / name) << "left";
  Open("a");
  EXPECT_EQ(Databases("a"), std::vector<std::string>{"state-10.db"});
}

TEST_F(SqliteStateTest, ABrokenConstraintIsNoFailure) {
  const auto state = Open("a");
  EXPECT_TRUE(state->Run("INSERT INTO counted(name) VALUES (?)", "a"));
  EXPECT_FALSE(state->Run("INSERT INTO counted(name) VALUES (?)", "a"));
  EXPECT_EQ(state->Commit(), Status::Ok());
  EXPECT_EQ(Count(*state, "counted"), 1);
}

TEST_F(SqliteStateTest, K3_AfterAFullDiskNothingIsWrittenOrCommitted) {
  auto state = Open("a");
  state->Run("INSERT INTO plain VALUES (1)");
  state->Run("PRAGMA max_page_count = 30");
  EXPECT_FALSE(state->Run("INSERT INTO plain VALUES (zeroblob(1000000))"));
  EXPECT_EQ(state->failure().reason(), ErrorReason::kDiskFull);
  EXPECT_FALSE(state->Run("INSERT INTO plain VALUES (2)"));
  EXPECT_FALSE(state->Commit().ok());
  state.reset();
  EXPECT_EQ(Count(*Open("a"), "plain"), 0);
}

TEST_F(SqliteStateTest, MistakesInStatementsAreNamedAndCommitNothing) {
  for (const auto& [sql, words] : {std::pair("COMMIT", "only a checkpoint"),
                                   {"ROLLBACK", "only a checkpoint"},
                                   {"SELECT ?", "one value for each"},
                                   {"SELECT 1; SELECT 2", "exactly one statement"},
                                   {"SELECT * FROM typo", "no such table: typo"}}) {
    const auto state = Open("a");
    EXPECT_EQ(Count(*state, "plain"), 0);
    state->Run("INSERT INTO plain VALUES (1)");
    EXPECT_FALSE(state->Run(sql));
    EXPECT_NE(state->failure().message().find(words), std::string::npos)
        << state->failure().message();
  }
}

TEST_F(SqliteStateTest, RefusesADatabaseThatNoServerHasMade) {
  std::filesystem::create_directory(folder_ / "a");
  detail::SqliteConnection(folder_ / "a/state-1.db").RunScript("CREATE TABLE other(a)");
  EXPECT_EQ(SqliteState(kSchema).Open(folder_ / "a").code(), ErrorCode::kForeign);
}

}  // namespace paxos::storage::sqlite_state_test
