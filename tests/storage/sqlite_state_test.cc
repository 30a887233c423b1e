#include "storage/sqlite_state.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <set>

#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_state_test {

constexpr const char* kSchema = R"(
  CREATE TABLE plain(value, twice AS (value * 2));
  CREATE TABLE "odd ""name"(key TEXT, part INT, value, PRIMARY KEY (key, part DESC)) WITHOUT ROWID;
  CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT, name UNIQUE);
  CREATE TABLE audit(name);
  CREATE VIRTUAL TABLE words USING fts5(text);
  CREATE TABLE docs_content(body, owner REFERENCES counted ON DELETE CASCADE);
  CREATE VIRTUAL TABLE docs USING fts5(body, content = 'docs_content');
  CREATE INDEX by_value ON plain(value);
  CREATE VIEW names AS SELECT name FROM counted;
  CREATE TRIGGER audited AFTER INSERT ON counted BEGIN INSERT INTO audit VALUES (new.name); END;)";

// While it lives, SQLite cannot write to files with this extension.
class FailingWrites {
 public:
  explicit FailingWrites(const char* given) {
    extension = given;
    Set(reinterpret_cast<sqlite3_syscall_ptr>(Write));
  }
  ~FailingWrites() { Set(nullptr); }
  FailingWrites(const FailingWrites&) = delete;
  FailingWrites& operator=(const FailingWrites&) = delete;

 private:
  static void Set(sqlite3_syscall_ptr write) {
    sqlite3_vfs* const files = sqlite3_vfs_find(nullptr);
    for (const char* name : {"pwrite", "pwrite64"}) files->xSetSystemCall(files, name, write);
  }
  static ssize_t Write(int fd, const void* bytes, std::size_t size, off_t at) {
    if (std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd)).extension() !=
        extension)
      return ::pwrite(fd, bytes, size, at);
    errno = EIO;
    return -1;
  }
  static inline const char* extension = "";
};

void RunAsAnotherProgram(const std::string& path, const std::string& sql) {
  sqlite3* database = nullptr;
  sqlite3_open(path.c_str(), &database);
  EXPECT_EQ(sqlite3_exec(database, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
  sqlite3_close(database);
}

class SqliteStateTest : public testing::Test {
 protected:
  std::unique_ptr<SqliteState> Open(const std::string& name) {
    std::filesystem::create_directory(folder_ / name);
    auto state = std::make_unique<SqliteState>(kSchema, "PRAGMA foreign_keys = ON");
    EXPECT_EQ(state->Open(folder_ / name), Status::Ok());
    return state;
  }
  static std::int64_t Count(const SqliteState& state, const std::string& rows) {
    return state.SelectOne<std::int64_t>("SELECT count(*) FROM " + rows).value_or(-1);
  }
  static void Fill(SqliteState& state) {
    for (const char* sql :
         {"INSERT INTO plain(rowid, value) VALUES (7, 1.5), (9, NULL), (11, x'')",
          "INSERT INTO plain(rowid, value) VALUES (12, ''), (13, -3)",
          R"(INSERT INTO "odd ""name" VALUES ('a', 1, x'00ff'), ('a', 2, zeroblob(600000)))",
          "INSERT INTO counted(name) VALUES ('gone'), ('stays'), ('last')",
          "DELETE FROM counted WHERE name != 'stays'", "INSERT INTO words VALUES ('red fox')",
          "INSERT INTO docs_content VALUES ('text', 2)", "CREATE TABLE later(a)",
          "PRAGMA user_version = 4"})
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
  EXPECT_EQ(Count(*to, "docs_content"), 1);
  EXPECT_TRUE(to->Run("DELETE FROM counted"));
  EXPECT_EQ(Count(*to, "docs_content"), 0);  // the settings hold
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

TEST_F(SqliteStateTest, ALoadRefusesWhatNoSnapshotContains) {
  const auto state = Open("a");
  const std::string attach = "ATTACH '" + folder_ / "other" + "' AS other";
  for (const detail::DumpPart& part : {detail::DumpPart{attach},
                                       {"DELETE FROM audit; " + attach},
                                       {"DELETE FROM audit", "rows without a place"},
                                       {"INSERT INTO audit VALUES (?)", "\x09"}}) {
    std::string snapshot = SnapshotOf(*state);
    const auto append = [&](std::string_view bytes) {
      snapshot += bytes;
      return Status::Ok();
    };
    ASSERT_EQ(WriteRecord(append, Encode(part)), Status::Ok());
    StateSource source(snapshot);
    EXPECT_FALSE(RestoreInto(*state, source).ok()) << part.sql;
  }
  EXPECT_FALSE(std::filesystem::exists(folder_ / "other"));
}

TEST_F(SqliteStateTest, TheFirstCommitRemovesWhatACrashHasLeft) {
  Open("a");
  std::filesystem::rename(folder_ / "a/state-1.db", folder_ / "a/state-10.db");
  for (const char* name : {"a/state-1.db", "a/state-9.db", "a/loading-1.db"})
    std::ofstream(folder_ / name) << "left";
  const auto state = Open("a");
  EXPECT_EQ(Databases("a").size(), 3U);  // the node may yet refuse the newest
  ASSERT_EQ(state->Commit(), Status::Ok());
  EXPECT_EQ(Databases("a"), std::vector<std::string>{"state-10.db"});
}

TEST_F(SqliteStateTest, ALongNoteComesBackWholeAndLeavesNothingOfTheOneBefore) {
  const auto state = Open("a");
  for (const std::size_t parts : {3U, 1U}) {
    const std::string note = std::string(parts << 20U, 'n') + "end";
    ASSERT_EQ(state->WriteNote(note), Status::Ok());
    EXPECT_TRUE(*state->ReadNote() == note);
  }
}

TEST_F(SqliteStateTest, NoValueMakesItFail) {
  const auto state = Open("a");
  Fill(*state);
  for (const auto& [sql, value] :
       {std::pair<const char*, std::string>("SELECT 1 FROM words WHERE words MATCH ?", "it's"),
        {"SELECT 'a' LIKE ?", std::string(60'000, '%')},
        {"SELECT json_extract(?, '$.a')", "{"},
        {"SELECT abs(CAST(? AS INT))", "-9223372036854775808"}}) {
    EXPECT_TRUE(state->Select<int>(sql, value).empty());
    EXPECT_NE(state->refusal(), "") << sql;
  }
  EXPECT_EQ(Count(*state, "words"), 1);
  EXPECT_EQ(state->refusal(), "");
  EXPECT_EQ(state->Commit(), Status::Ok());
}

TEST_F(SqliteStateTest, ARefusedStatementLeavesNoneOfItsRows) {
  const auto state = Open("a");
  state->Run("INSERT INTO audit VALUES ('[1,2]'), ('{')");
  EXPECT_FALSE(state->Run("INSERT INTO plain SELECT value FROM audit, json_each(audit.name)"));
  EXPECT_FALSE(state->Run("REPLACE INTO plain(rowid, value) VALUES (1, 1), ('x', 2)"));
  EXPECT_EQ(Count(*state, "plain"), 0);
  EXPECT_EQ(Count(*state, "audit"), 2);
}

TEST_F(SqliteStateTest, K1_CommitsAfterALargeRefusedStatementSurviveACrash) {
  const auto state = Open("a");
  const auto keeps_the_wal = state->FreezeCommitted();
  // It outgrows the cache, comes back to a page in the middle, outgrows it again, and is refused.
  EXPECT_FALSE(
      state->Run("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000) "
                 "INSERT INTO plain(rowid, value) "
                 "SELECT CASE i WHEN 10000 THEN 1001 WHEN 20000 THEN 2 ELSE 2 * i END, "
                 "printf('%08d%.900c', i, 'x') FROM n"));
  state->Run("INSERT INTO plain VALUES (1)");
  ASSERT_EQ(state->Commit(), Status::Ok());
  std::filesystem::copy(folder_ / "a", folder_ / "crashed");
  EXPECT_EQ(Count(*Open("crashed"), "plain"), 1);
}

TEST_F(SqliteStateTest, NoRowGetsTheIdAfterWhichOthersWouldBeRandom) {
  const auto state = Open("a");
  for (const std::string table : {"audit", "counted"}) {
    const std::string with_id = "INSERT INTO " + table + "(rowid) VALUES (?)";
    EXPECT_FALSE(state->Run(with_id, INT64_MAX));
    EXPECT_TRUE(state->Run(with_id, INT64_MAX - 1));
    EXPECT_FALSE(state->Run("INSERT INTO " + table + "(name) VALUES ('a'), ('b')"));
    EXPECT_EQ(state->refusal(), "no row may have the highest id");
    EXPECT_EQ(Count(*state, table), 1);
    EXPECT_TRUE(state->Run("DELETE FROM " + table));
  }
  EXPECT_EQ(state->Commit(), Status::Ok());
}

TEST_F(SqliteStateTest, K3_AMoveOfTheWalThatFailsIsAFailureAndLosesNothing) {
  auto state = Open("a");
  int commits = 0;
  {
    const FailingWrites failing(".db");
    for (; commits < 200 && state->failure().ok(); ++commits) {
      state->Run("INSERT INTO audit VALUES (zeroblob(2100000))");
      static_cast<void>(state->Commit());
    }
  }
  EXPECT_EQ(state->failure().code(), ErrorCode::kIo);
  state.reset();
  EXPECT_TRUE(std::filesystem::exists(folder_ / "a/state-1.db-wal"));
  EXPECT_EQ(Count(*Open("a"), "audit"), commits);
}

TEST_F(SqliteStateTest, AWalThatAReaderHasHeldBeginsAnewAfterwards) {
  const auto state = Open("a");
  const auto commit = [&] {
    state->Run("DELETE FROM audit");
    state->Run("INSERT INTO audit VALUES (?)", std::string(4'000'000, 'a'));
    EXPECT_EQ(state->Commit(), Status::Ok());
    return std::filesystem::file_size(folder_ / "a/state-1.db-wal");
  };
  auto reader = state->FreezeCommitted();
  std::uintmax_t held = 0;
  while (held < 80'000'000 && !HasFailure()) held = commit();
  reader.reset();
  int commits = 0;
  while (commits < 100 && commit() >= held) ++commits;
  EXPECT_LT(commits, 100);
}

TEST_F(SqliteStateTest, ForbiddenWordsMayBeQuotedOrInComments) {
  EXPECT_EQ(Open("a")->SelectOne<std::string>(
                "SELECT 'it''s or rollback' AS \"or rollback\" /* or rollback */ -- or rollback"),
            "it's or rollback");
}

TEST_F(SqliteStateTest, TheWalStaysBoundedAndLosesNothing) {
  auto state = Open("a");
  for (int commit = 0; commit < 100; ++commit) {
    state->Run("DELETE FROM audit");
    state->Run("INSERT INTO audit VALUES (?), (?)",
               std::string(4'000'000, static_cast<char>(commit)), commit);
    ASSERT_EQ(state->Commit(), Status::Ok());
    ASSERT_LT(std::filesystem::file_size(folder_ / "a/state-1.db-wal"), 300'000'000U);
  }
  state.reset();
  EXPECT_EQ(Count(*Open("a"), "audit WHERE name = 99"), 1);
}

TEST_F(SqliteStateTest, AKeptStatementFailsLikeANewOneWhenItsTableIsGone) {
  const auto state = Open("a");
  EXPECT_TRUE(state->Run("DELETE FROM audit"));
  EXPECT_TRUE(state->Run("DROP TABLE audit"));
  EXPECT_FALSE(state->Run("DELETE FROM audit"));
  EXPECT_FALSE(state->failure().ok());
}

TEST_F(SqliteStateTest, AChangeOfTablesThatIsSentTwiceIsRefusedAlsoAfterAStart) {
  for (const char* sql :
       {"ALTER TABLE audit ADD COLUMN owner", "CREATE TABLE t(a, b)", "CREATE INDEX i ON t(a)",
        "ALTER TABLE t RENAME COLUMN a TO c", "ALTER TABLE t DROP COLUMN b", "DROP INDEX i",
        "ALTER TABLE t RENAME TO u", "DROP TABLE u", "DROP VIEW names", "DROP TRIGGER audited",
        "ALTER TABLE audit ADD COLUMN sqlite_version", "CREATE TABLE dbstats(a)",
        "DROP TABLE dbstats"}) {
    auto state = Open("a");
    int warnings = 0;
    state->PointOutMistakesTo([&](const std::string& /*line*/) { ++warnings; });
    EXPECT_TRUE(state->Run(sql)) << state->refusal();
    EXPECT_FALSE(state->Run(sql)) << sql;
    EXPECT_EQ(warnings, 1) << sql;
    ASSERT_EQ(state->Commit(), Status::Ok());
    state.reset();
    state = Open("a");
    EXPECT_FALSE(state->Run(sql));
    EXPECT_NE(state->refusal(), "");
    EXPECT_EQ(state->failure(), Status::Ok());
  }
}

TEST_F(SqliteStateTest, RefusesASchemaThatCouldEndTheTransaction) {
  for (const char* schema : {"CREATE TABLE t(a UNIQUE ON CONFLICT\n  Rollback)",
                             "CREATE TABLE t(a REFERENCES t DEFERRABLE INITIALLY DEFERRED)"})
    EXPECT_EQ(SqliteState(schema).Open(folder_ / "").code(), ErrorCode::kInvalidArgument);
}

TEST_F(SqliteStateTest, RefusesAnotherSchemaButNotAnotherLayout) {
  ASSERT_EQ(SqliteState("CREATE TABLE t(a)").Open(folder_ / ""), Status::Ok());
  EXPECT_EQ(SqliteState("create table t (a); -- all").Open(folder_ / ""), Status::Ok());
  EXPECT_EQ(SqliteState("CREATE TABLE t(a, b)").Open(folder_ / "").code(), ErrorCode::kForeign);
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
  for (const auto& [sql, words] :
       {std::pair("COMMIT", "only a checkpoint"),
        {"ROLLBACK", "only a checkpoint"},
        {"PRAGMA case_sensitive_like = ON", "as its settings"},
        {"CREATE TEMP TABLE t(a)", "no temporary"},
        {"INSERT OR/**/Rollback INTO audit VALUES (1)", "Use ABORT"},
        {"SELECT last_insert_rowid()", "Use RETURNING"},
        {"SELECT random()", "differ between servers"},
        {"SELECT CURRENT_TIMESTAMP", "differ between servers"},
        {"SELECT ?", "one value for each"},
        {"CREATE TABEL t(a)", "syntax error"},
        {"CREATE TABLE t AS SELECT * FROM sqlite_stat1", "no such table"},
        {"CREATE TABLE t AS SELECT * FROM main.SQLITE_STAT1", "no such table"},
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
  RunAsAnotherProgram(folder_ / "a/state-1.db", "CREATE TABLE other(a)");
  EXPECT_EQ(SqliteState(kSchema).Open(folder_ / "a").code(), ErrorCode::kForeign);
}

TEST_F(SqliteStateTest, RefusesOtherConstantsSignsAndSettings) {
  const std::string schema = "CREATE TABLE t(a DEFAULT 'new' CHECK (a > 0))";
  ASSERT_EQ(SqliteState(schema).Open(folder_ / ""), Status::Ok());
  EXPECT_EQ(SqliteState(schema, "PRAGMA cache_size = 9").Open(folder_ / ""), Status::Ok());
  for (const char* settings : {"PRAGMA foreign_keys = ON", "PRAGMA ignore_check_constraints = ON"})
    EXPECT_EQ(SqliteState(schema, settings).Open(folder_ / "").code(), ErrorCode::kForeign);
  for (const char* other : {"CREATE TABLE t(a DEFAULT 'New' CHECK (a > 0))",
                            "CREATE TABLE t(a DEFAULT 'new' CHECK (a < 0))"})
    EXPECT_EQ(SqliteState(other).Open(folder_ / "").code(), ErrorCode::kForeign);
}

TEST_F(SqliteStateTest, ASnapshotHasTheHeaderTheStatisticsAndHiddenRowIds) {
  const auto from = Open("a");
  const auto to = Open("b");
  Fill(*from);
  for (const char* sql : {"PRAGMA application_id = 9", "ANALYZE", "CREATE TABLE hiding(_rowid_)",
                          "INSERT INTO hiding(oid, _rowid_) VALUES (5, 6)"})
    EXPECT_TRUE(from->Run(sql));
  const std::string snapshot = SnapshotOf(*from);
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(*to, source), Status::Ok());
  EXPECT_TRUE(SnapshotOf(*to) == snapshot);
  EXPECT_EQ(to->SelectOne<int>("PRAGMA application_id"), 9);
  EXPECT_EQ(Count(*to, "sqlite_stat1 WHERE idx = 'by_value'"), 1);
  EXPECT_EQ(Count(*to, "hiding WHERE oid = 5 AND _rowid_ = 6"), 1);
}

TEST_F(SqliteStateTest, U1_NowIsTheTimeOfTheLogInTheCallsOfAnOldLog) {
  SqliteState state("CREATE TABLE t(at DEFAULT (datetime('now')))");
  int warnings = 0;
  state.PointOutMistakesTo([&](const std::string& /*line*/) { ++warnings; });
  ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
  state.OnNextCommand(LogTime{std::chrono::seconds{61}}, 1);
  EXPECT_EQ(state.SelectOne<std::string>("INSERT INTO t DEFAULT VALUES RETURNING at"),
            "1970-01-01 00:01:01");
  EXPECT_EQ(state.SelectOne<int>("SELECT strftime('%s', ?)", "now"), 61);
  state.Run("SELECT date(0, 'unixepoch', 'localtime')");
  EXPECT_EQ(warnings, 2);
  state.BeginQuestion();
  EXPECT_GT(state.SelectOne<int>("SELECT strftime('%Y')"), 2000);
}

TEST_F(SqliteStateTest, K3_NoQuestionChangesAnythingOrIsAFailure) {
  const auto state = Open("a");
  Fill(*state);
  state->Run("INSERT INTO docs(rowid, body) VALUES (77, 'stale')");
  const std::string before = SnapshotOf(*state);
  for (const char* sql :
       {"SELECT typo FROM plain", "DELETE FROM plain RETURNING 1", "COMMIT", "ROLLBACK",
        "SAVEPOINT a", "PRAGMA user_version = 5", "PRAGMA max_page_count = 1", "PRAGMA optimize",
        "SELECT ?", "SELECT 1; SELECT 2", "SELECT 1; SELECT 2",
        "SELECT body FROM docs WHERE docs MATCH 'stale'"}) {
    state->BeginQuestion();
    EXPECT_TRUE(state->Select<int>(sql).empty());
    EXPECT_EQ(state->EndQuestion().code(), ErrorCode::kInternal) << sql;
    ASSERT_EQ(state->failure(), Status::Ok());
  }
  EXPECT_FALSE(state->Run("SELECT body FROM docs WHERE docs MATCH 'stale'"));
  EXPECT_TRUE(SnapshotOf(*state) == before);
}

TEST_F(SqliteStateTest, K3_AStaleIndexIsNoDamageAlsoIfItsRowsAreRanked) {
  const auto state = Open("a");
  for (const char* sql : {"INSERT INTO docs_content(rowid, body) VALUES (1, 'apple'), (2, 'fig')",
                          "INSERT INTO docs(docs) VALUES ('rebuild')",
                          "UPDATE docs_content SET body = 'fig' WHERE rowid = 1",
                          "DELETE FROM docs WHERE rowid = 1", "DELETE FROM docs_content"})
    ASSERT_TRUE(state->Run(sql)) << sql;
  const char* const search = "SELECT rowid FROM docs WHERE docs MATCH 'apple' ORDER BY rank";
  state->BeginQuestion();
  EXPECT_TRUE(state->Select<int>(search).empty());
  EXPECT_EQ(state->EndQuestion().code(), ErrorCode::kInternal);
  EXPECT_FALSE(state->Run(search));
  EXPECT_EQ(state->Commit(), Status::Ok());
}

TEST_F(SqliteStateTest, K3_AQuestionWithoutRoomToSortCostsNoCall) {
  const auto state = Open("a");
  state->Run(
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000) "
      "INSERT INTO audit SELECT printf('%.900c%d', 'x', i) FROM n");
  for (const char* sql :
       {"SELECT 1 FROM audit GROUP BY name", "SELECT count(DISTINCT name) FROM audit"}) {
    const FailingWrites failing("");
    state->BeginQuestion();
    EXPECT_TRUE(state->Select<int>(sql).empty());
    EXPECT_NE(state->EndQuestion().message().find("temporary file"), std::string::npos);
  }
  EXPECT_EQ(state->Commit(), Status::Ok());
  EXPECT_EQ(Count(*state, "audit"), 30000);
}

TEST_F(SqliteStateTest, OptimizingDependsOnNoQuestion) {
  const auto state = Open("a");
  Fill(*state);
  state->BeginQuestion();
  EXPECT_EQ(Count(*state, "plain WHERE value = 1.5"), 1);
  ASSERT_EQ(state->EndQuestion(), Status::Ok());
  EXPECT_TRUE(state->Run("PRAGMA optimize"));
  EXPECT_TRUE(state->Run("PRAGMA analysis_limit = 5"));
  EXPECT_EQ(Count(*state, "sqlite_schema WHERE name = 'sqlite_stat1'"), 0);
  EXPECT_EQ(state->SelectOne<int>("PRAGMA analysis_limit"), 0);
}

TEST_F(SqliteStateTest, C4_NoSettingChangesAUsedDatabaseOrLocksItsSnapshotOut) {
  for (const char* settings :
       {"PRAGMA optimize = 0x10002", "SELECT * FROM pragma_optimize(0x10002)",
        "PRAGMA user_version = 1; PRAGMA application_id = 2", "PRAGMA locking_mode = EXCLUSIVE",
        "PRAGMA journal_mode = DELETE; PRAGMA wal_checkpoint; PRAGMA defer_foreign_keys = ON"}) {
    const TempDirectory folder;
    std::optional<SqliteState> state(std::in_place, kSchema, settings);
    ASSERT_EQ(state->Open(folder / ""), Status::Ok()) << settings;
    Fill(*state);
    state->Run("PRAGMA application_id = 9");
    const std::string before = SnapshotOf(*state);
    ASSERT_EQ(state.emplace(kSchema, settings).Open(folder / ""), Status::Ok());
    EXPECT_TRUE(SnapshotOf(*state) == before) << settings;
  }
}

TEST_F(SqliteStateTest, RefusesSettingsThatCannotWorkBeforeItMakesAFile) {
  for (const auto& [settings, words] :
       {std::pair("PRAGMA foreign_keys = ON; ANALYZE", "ANALYZE would run at each start"),
        {"vacuum", "vacuum would run"},
        {"CREATE TEMP TABLE t(a)", "CREATE would run"},
        {"PRAGMA query_only = ON", "query_only"},
        {"PRAGMA encoding = 'UTF-16'", "UTF-8"}}) {
    const Status opened = SqliteState(kSchema, settings).Open(folder_ / "");
    EXPECT_EQ(opened.code(), ErrorCode::kInvalidArgument);
    EXPECT_NE(opened.message().find(words), std::string::npos) << opened.message();
  }
  EXPECT_TRUE(Databases("").empty());
}

// The folders of the files that SQLite opens while it lives.
class OpenedFolders {
 public:
  OpenedFolders() { Set(reinterpret_cast<sqlite3_syscall_ptr>(Open)); }
  ~OpenedFolders() { Set(nullptr); }
  OpenedFolders(const OpenedFolders&) = delete;
  OpenedFolders& operator=(const OpenedFolders&) = delete;

  static std::set<std::filesystem::path> Take() { return std::exchange(folders, {}); }

 private:
  static void Set(sqlite3_syscall_ptr open) {
    sqlite3_vfs_find(nullptr)->xSetSystemCall(sqlite3_vfs_find(nullptr), "open", open);
  }
  static int Open(const char* path, int flags, int mode) {
    if ((flags & O_CREAT) != 0) folders.insert(std::filesystem::path(path).parent_path());
    return ::open(path, flags, mode);
  }
  static inline std::set<std::filesystem::path> folders;
};

TEST_F(SqliteStateTest, TemporaryFilesAreBesideTheDatabaseAndLeaveNothing) {
  std::filesystem::create_directory(folder_ / "a");
  std::ofstream(folder_ / "a/temporary-7") << "left by a crash";
  SqliteState state("CREATE TABLE t(a)", "PRAGMA cache_size = 20");
  ASSERT_EQ(state.Open(folder_ / "a"), Status::Ok());
  state.Run(
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000) "
      "INSERT INTO t SELECT printf('%900d', i) FROM n");
  const OpenedFolders opened;
  for (const char* sql : {"CREATE INDEX i ON t(a)", "SELECT 1 FROM t GROUP BY a || 'x'",
                          "DELETE FROM t WHERE rowid > 100"}) {
    EXPECT_TRUE(state.Run(sql));
    EXPECT_EQ(OpenedFolders::Take(), std::set{std::filesystem::path(folder_ / "a")}) << sql;
  }
  for (const auto& each : std::filesystem::directory_iterator(folder_ / "a"))
    EXPECT_TRUE(each.path().filename().string().starts_with("state-1.db")) << each.path();
}

TEST_F(SqliteStateTest, F1_SamplesOfAnotherBuildOfSqliteLoadAndComeBack) {
  const auto state = Open("a");
  Fill(*state);
  state->Run("ANALYZE");
  std::string snapshot = SnapshotOf(*state);
  const auto append = [&](std::string_view bytes) { return snapshot += bytes, Status::Ok(); };
  const char* const insert =
      R"(INSERT INTO "sqlite_stat4" VALUES ('plain', 'by_value', '1 1', '0 0', '0 0', x'0300'))";
  for (const char* sql : {R"(DELETE FROM "sqlite_stat4")", insert})
    ASSERT_EQ(WriteRecord(append, Encode(detail::DumpPart{sql})), Status::Ok());
  for (int load = 0; load < 2; ++load) {
    StateSource source(snapshot);
    ASSERT_EQ(RestoreInto(*state, source), Status::Ok());
    EXPECT_EQ(Count(*state, "sqlite_stat4"), 1);
    snapshot = SnapshotOf(*state);
  }
}

TEST_F(SqliteStateTest, ATimeZoneIsPointedOutInAnyCaseAndPlace) {
  EXPECT_TRUE(detail::NamesTimeZone("SELECT DATE(at,'LocalTime', 'start of day')"));
  EXPECT_FALSE(detail::NamesTimeZone("INSERT INTO zones VALUES (1, 'UTC')"));
  EXPECT_FALSE(detail::NamesTimeZone("INSERT INTO zones VALUES (date(0), 'UTC')"));
  SqliteState state("CREATE TABLE t(at DEFAULT (datetime(0, 'localtime')))");
  std::string told;
  state.PointOutMistakesTo([&](const std::string& line) { told = line; });
  ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
  EXPECT_NE(told.find("time zones"), std::string::npos);
}

TEST_F(SqliteStateTest, CountersThatWereResetStayResetInASnapshot) {
  const auto state = Open("a");
  Fill(*state);
  state->Run("DELETE FROM sqlite_sequence");
  const std::string snapshot = SnapshotOf(*state);
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(*state, source), Status::Ok());
  EXPECT_EQ(Count(*state, "sqlite_sequence"), 0);
}

TEST_F(SqliteStateTest, CanShrinkAlsoIfItsSettingsAskForAWal) {
  SqliteState state("CREATE TABLE t(a)", "PRAGMA journal_mode = WAL");
  ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
  EXPECT_EQ(state.SelectOne<int>("PRAGMA auto_vacuum"), 2);
  const std::string snapshot = SnapshotOf(state);
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(state, source), Status::Ok());
  EXPECT_EQ(state.SelectOne<int>("PRAGMA auto_vacuum"), 2);
}

TEST_F(SqliteStateTest, AMigrationThatRenamesAParentAwayIsNeverCommitted) {
  struct Renaming : SqliteState {
    using SqliteState::SqliteState;
    void OnNewLevel(std::uint32_t /*level*/) override {
      for (const char* sql : {"ALTER TABLE p RENAME TO old", "CREATE TABLE p(id PRIMARY KEY, more)",
                              "DROP TABLE old"})
        Run(sql);
    }
  } state("CREATE TABLE p(id PRIMARY KEY); CREATE TABLE c(p REFERENCES p)",
          "PRAGMA foreign_keys = ON");
  ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
  state.OnNextCommand({}, 2);
  EXPECT_NE(state.Commit().message().find("a table that is gone (old)"), std::string::npos);
}

TEST_F(SqliteStateTest, BindsBlobsAndNullAndTakesACommentAfterTheSemicolon) {
  const auto state = Open("a");
  const std::vector<unsigned char> bytes{0, 255};
  EXPECT_EQ(state->SelectOne<std::string>("SELECT quote(?) || quote(?) || quote(?); -- three",
                                          bytes, SqliteBlob{}, std::nullopt),
            "X'00FF'X''NULL");
  EXPECT_EQ(state->SelectOne<std::vector<unsigned char>>("SELECT x'00ff'; /* one */"), bytes);
}

// Level 2 rebuilds a table that another refers to.
struct Rebuilding : SqliteState {
  explicit Rebuilding(std::string copy = "INSERT INTO next SELECT id, name FROM parents")
      : SqliteState(
            "CREATE TABLE parents(id INTEGER PRIMARY KEY, name); INSERT INTO parents VALUES (1, "
            "'a');"
            "CREATE TABLE children(parent REFERENCES parents ON DELETE CASCADE);"
            "INSERT INTO children VALUES (1)",
            "PRAGMA foreign_keys = ON"),
        copying(std::move(copy)) {}
  void OnNewLevel(std::uint32_t level) override {
    levels.push_back(level);
    if (level != 2) return;
    Run("CREATE TABLE next(id INTEGER PRIMARY KEY, name NOT NULL)");
    Run(copying);
    Run("DROP TABLE parents");
    Run("ALTER TABLE next RENAME TO parents");
  }
  std::string copying;
  std::vector<std::uint32_t> levels;
};

TEST_F(SqliteStateTest, AMigrationRunsOnceForEachLevelAndKeepsChildRows) {
  Rebuilding state;
  ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
  state.OnNextCommand({}, 3);
  EXPECT_EQ(Count(state, "children"), 1);
  EXPECT_FALSE(state.Run("INSERT INTO children VALUES (2)"));
  const std::string snapshot = SnapshotOf(state);
  StateSource source(snapshot);
  ASSERT_EQ(RestoreInto(state, source), Status::Ok());
  state.OnNextCommand({}, 4);
  EXPECT_EQ(state.levels, (std::vector<std::uint32_t>{2, 3, 4}));
}

TEST_F(SqliteStateTest, AMigrationThatLosesRowsIsNeverCommitted) {
  for (const auto& [copy, words] :
       {std::pair("INSERT INTO next SELECT id, NULL FROM parents", "NOT NULL"),
        {"INSERT INTO next SELECT 2, name FROM parents", "no parent"}}) {
    Rebuilding state(copy);
    ASSERT_EQ(state.Open(folder_ / ""), Status::Ok());
    EXPECT_EQ(Count(state, "parents WHERE id = 1"), 1);
    state.OnNextCommand({}, 2);
    EXPECT_NE(state.Commit().message().find(words), std::string::npos) << state.failure().message();
  }
}

TEST_F(SqliteStateTest, ShrinksItsFileAndKeepsRowIds) {
  auto state = Open("a");
  state->Run("INSERT INTO audit(rowid, name) VALUES (1, zeroblob(1000000)), (9, zeroblob(9000))");
  ASSERT_EQ(state->Commit(), Status::Ok());
  state->Run("DELETE FROM audit WHERE rowid = 1");
  state->ShrinkDatabase(1000);
  ASSERT_EQ(state->Commit(), Status::Ok());
  state.reset();
  EXPECT_LT(std::filesystem::file_size(folder_ / "a/state-1.db"), 200'000U);
  EXPECT_EQ(Count(*Open("a"), "audit WHERE rowid = 9 AND name = zeroblob(9000)"), 1);
}

}  // namespace paxos::storage::sqlite_state_test
