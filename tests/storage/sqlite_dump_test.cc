// Whatever a database holds, the one that is loaded from its dump holds too. The schemas, rows and
// migrations are drawn (tests/seeds.h), and with_sqlite chooses the version of SQLite.
#include <gtest/gtest.h>

#include "paxos/base/random.h"
#include "storage/sqlite_state.h"
#include "tests/seeds.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_dump_test {

using Texts = std::vector<std::string>;

// A plain connection, which goes on after a statement that fails, as a migration that checks first.
class Database {
 public:
  explicit Database(const std::string& path) { sqlite3_open(path.c_str(), &handle_); }
  ~Database() { sqlite3_close(handle_); }
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  // Each value with its type, and at the end the error, if there is one.
  Texts Run(const std::string& sql) {
    Texts values;
    sqlite3_stmt* statement = nullptr;
    int code = sqlite3_prepare_v2(handle_, sql.c_str(), -1, &statement, nullptr);
    while (statement != nullptr && (code = sqlite3_step(statement)) == SQLITE_ROW) {
      for (int i = 0; i < sqlite3_column_count(statement); ++i) {
        values.push_back(std::to_string(sqlite3_column_type(statement, i)));
        values.back() += detail::SqliteValues::BytesOf(statement, i);
      }
    }
    if (code != SQLITE_DONE) values.emplace_back(sqlite3_errmsg(handle_));
    sqlite3_finalize(statement);
    return values;
  }

  // All that statements can see of it.
  std::map<std::string, Texts> Content() {
    std::map<std::string, Texts> content;
    const auto note = [&](const std::string& sql) { return content[sql] = Run(sql); };
    // SqliteState makes the table of counters when a statement names it.
    Run("CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT)");
    Run("DROP TABLE counted");
    for (const std::string& name : Run("SELECT name FROM sqlite_schema"))
      note("SELECT type, tbl_name, sql FROM sqlite_schema WHERE name = '" + name.substr(1) +
           "' ORDER BY type");
    for (const std::string& table : Run("SELECT name FROM sqlite_schema WHERE type IN ('table', "
                                        "'view') AND name != 'quorate_note'")) {
      const std::string name = table.substr(1);
      if (name.starts_with("sqlite_stat")) {  // its order means nothing
        note("SELECT * FROM " + name + " WHERE tbl != 'quorate_note' ORDER BY tbl, idx, rowid");
        continue;
      }
      const std::string from = "] FROM [" + name + "] NOT INDEXED";
      note("SELECT [rowid" + from);
      note("PRAGMA integrity_check([" + name + "])");
      note("SELECT rowid FROM [" + name + "] WHERE [" + name + "] MATCH 'kind'");
      for (const std::string& column :
           Run("SELECT name FROM pragma_table_xinfo('" + name + "') WHERE hidden != 1"))
        note("SELECT [" + column.substr(1) + from);
    }
    return content;
  }

 private:
  sqlite3* handle_ = nullptr;
};

std::string DumpOf(const std::string& path) {
  using File = detail::DatabaseFile;
  detail::SqliteDump dump(std::make_shared<File>(path, File::Pages::kUnchecked));
  return *ReadAll(dump);
}

class SqliteDumpTest : public testing::Test {
 protected:
  SqliteDumpTest() { Begin(); }

  void Begin() {
    original_.reset();
    folder_.emplace();
    original_.emplace(*folder_ / "original.db");
    for (const char* sql :
         {"PRAGMA synchronous = OFF", "PRAGMA journal_mode = WAL", detail::kMakeOwnTable})
      original_->Run(sql);
  }
  void Given(const Texts& statements) {
    for (const std::string& sql : statements) ASSERT_EQ(original_->Run(sql), Texts{}) << sql;
  }

  void ExpectToComeBack() {
    const std::string dump = DumpOf(*folder_ / "original.db");
    const TempDirectory other;
    std::optional<SqliteState> loaded(std::in_place, "");
    ASSERT_EQ(loaded->Open(other / ""), Status::Ok());
    StateSource source(dump);
    ASSERT_EQ(RestoreInto(*loaded, source).ToString(), "ok");
    EXPECT_TRUE(SnapshotOf(*loaded) == dump);
    const std::string path =
        *loaded->SelectOne<std::string>("SELECT file FROM pragma_database_list");
    loaded.reset();
    const auto wanted = Database(*folder_ / "original.db").Content();
    auto found = Database(path).Content();
    for (const auto& [sql, values] : wanted) ASSERT_EQ(found[sql], values) << sql;
    for (const auto& [sql, values] : found) ASSERT_TRUE(wanted.contains(sql)) << sql;
  }

  std::optional<TempDirectory> folder_;
  std::optional<Database> original_;
};

TEST_F(SqliteDumpTest, F1_RowsOnWhichALaterGeneratedColumnFailsComeBack) {
  Given(
      {"CREATE TABLE notes(id INTEGER PRIMARY KEY, body TEXT NOT NULL, size AS (length(body)) "
       "UNIQUE)",
       R"(INSERT INTO notes(body) VALUES ('{"kind": 1}'), ('no JSON'), ('[]'))",
       "ALTER TABLE notes ADD COLUMN key AS (json_extract(body, '$.kind'))"});
  ExpectToComeBack();
}

TEST_F(SqliteDumpTest, F1_RowsThatALaterConstraintWouldRefuseComeBack) {
  Given({"CREATE TABLE t(a ANY, b ANY)", "INSERT INTO t VALUES (NULL, 'text'), (-1, 2)",
         "PRAGMA writable_schema = ON",
         "UPDATE sqlite_schema SET sql = 'CREATE TABLE t(a ANY NOT NULL ON CONFLICT FAIL CHECK (a "
         "> 0), "
         "b INT) STRICT' WHERE name = 't'"});
  ExpectToComeBack();
}

TEST_F(SqliteDumpTest, F1_AFullTextTableComesBackBeforeItsContent) {
  Given({"CREATE TABLE notes(body)", "CREATE VIEW shown AS SELECT rowid, body FROM notes",
         "CREATE VIRTUAL TABLE words USING fts4(content='shown')",
         "INSERT INTO notes VALUES ('kind')", "INSERT INTO words(words) VALUES ('rebuild')"});
  ExpectToComeBack();
}

TEST_F(SqliteDumpTest, F1_AnAddedColumnMayHaveTheNameOfATypeOrAKeyword) {
  Given({"CREATE TABLE t(a, s AS (CAST(a AS text)) STORED, UNIQUE(a DESC))",
         "INSERT INTO t VALUES ('x')",
         "ALTER TABLE t ADD COLUMN text AS (json_extract(a, '$.text'))",
         "ALTER TABLE t ADD COLUMN [desc] AS (json_extract(a, '$.desc'))"});
  ExpectToComeBack();
}

TEST_F(SqliteDumpTest, C4_AFullTextTableThatWasRenamedGivesTheSameDumpAgain) {
  Given({"CREATE VIRTUAL TABLE f USING fts5(a)", "INSERT INTO f VALUES ('kind')",
         "ALTER TABLE f RENAME TO g"});
  ExpectToComeBack();
}

TEST_F(SqliteDumpTest, F1_AnEmptyTableOfCountersIsDumpedIfAViewNamesIt) {
  Given({"CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)",
         "CREATE VIEW v AS SELECT * FROM sqlite_sequence", "DROP TABLE t"});
  EXPECT_NE(DumpOf(*folder_ / "original.db").find("DELETE FROM \"sqlite_sequence"),
            std::string::npos);
}

TEST_F(SqliteDumpTest, U1_CountersWithoutATableComeBackOnceAllServersLoadThem) {
  Given({"CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)", "DROP TABLE t",
         "INSERT INTO sqlite_sequence VALUES ('next', 41)"});
  ExpectToComeBack();
  const paxos::detail::SavingFor older({.core_level = kInstanceLevel});
  EXPECT_EQ(DumpOf(*folder_ / "original.db").find("sqlite_sequence"), std::string::npos);
}

TEST_F(SqliteDumpTest, C4_AnEmptyTableOfCountersIsNotDumpedButWorksAfterALoad) {
  SqliteState state("CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE t");
  ASSERT_EQ(state.Open(*folder_ / ""), Status::Ok());
  const std::string dump = SnapshotOf(state);
  EXPECT_EQ(dump.find("sqlite_sequence"), std::string::npos);
  StateSource source(dump);
  ASSERT_EQ(RestoreInto(state, source), Status::Ok());
  state.BeginQuestion();
  EXPECT_EQ(state.SelectOne<int>("SELECT count(*) FROM main.SQLITE_SEQUENCE"), 0);
  EXPECT_EQ(state.EndQuestion(), Status::Ok());
  EXPECT_TRUE(state.Run("INSERT INTO sqlite_sequence VALUES ('next', 41)"));
}

TEST(LenientTableTest, KeepsOnlyWhatIsStored) {
  EXPECT_EQ(
      detail::LenientTable::DefinitionFor(
          "CREATE TABLE \"a(\"(x 'ANY' NOT NULL, /* , */ y ANY AS (x), z INT AS ([y]) STORED, "
          "key TEXT AS (f(x, ')')), PRIMARY KEY(x)) STRICT, WITHOUT ROWID"),
      "CREATE TABLE \"a(\"(x  BLOB   , /* , */ y  BLOB  AS (x), z INT AS ([y]) STORED, "
      "key TEXT AS (NULL), PRIMARY KEY(x)) WITHOUT ROWID");
}

// Many of these do not fit the schema or the rows, and fail.
class RandomSql {
 public:
  explicit RandomSql(std::uint64_t seed) : random_(seed) {}

  std::string Next() {
    const std::string table = Table();
    const std::string other = "x" + std::to_string(random_.Below(4));
    switch (random_.Below(20)) {
      case 0:
      case 1:
      case 2:
        return "CREATE TABLE " + table + Definition();
      case 3:
      case 4:
      case 5:
        return "ALTER TABLE " + table + " ADD COLUMN " + OneOf({"c", "key", "\"d e\""}) + Added();
      case 6:
        return "ALTER TABLE " + table +
               OneOf({" DROP COLUMN c", " RENAME COLUMN b TO c", " RENAME TO t0", " RENAME TO t1"});
      case 7:
        if (random_.Chance(1, 3)) return "ALTER TABLE " + other + " RENAME TO x0";
        return "DROP TABLE " + (random_.Chance(1, 3) ? other : table);
      case 8:
        return "CREATE VIRTUAL TABLE " + other + " USING " + Module();
      case 9:
        return Dependent(other, table);
      case 10:
        return OneOf({"ANALYZE", "UPDATE sqlite_sequence SET seq = seq + 100",
                      "INSERT INTO sqlite_sequence VALUES ('gone', 7)"});
      case 11:
        return "INSERT INTO " + other +
               (random_.Chance(1, 2) ? "(" + other + ") VALUES ('rebuild')"
                                     : "(a, b) VALUES " + Row());
      case 12:
        return "DELETE FROM " + table + " WHERE a = " + Value();
      default:
        return "INSERT INTO " + table + "(a, b) VALUES " + Row();
    }
  }

 private:
  std::string OneOf(const std::vector<const char*>& all) { return all[random_.Below(all.size())]; }
  std::string Table() { return OneOf({"t0", "t1", "\"t \"\"2\""}); }
  std::string Value() {
    return OneOf({"NULL", "1", "-9223372036854775808", "2.5", "1e300", "'007'", "''", "'no kind'",
                  R"('{"kind": "memo"}')", "x'00ff'", "CAST(x'ff00fe' AS TEXT)"});
  }
  std::string Row() {
    const std::string first = Value();
    return "(" + first + ", " + Value() + ")";
  }
  std::string Type() { return OneOf({" ANY", " ANY", " TEXT", " INT", " REAL", " BLOB"}); }

  std::string Definition() {
    std::string sql = "(" + OneOf({"", "id INTEGER PRIMARY KEY AUTOINCREMENT, ", ""});
    sql += "a" + Type();
    sql += OneOf({"", "", " NOT NULL", " COLLATE NOCASE UNIQUE"});
    sql += ", b" + Type();
    sql += OneOf({"", ", v ANY AS (typeof(a)) NOT NULL", ", s INT AS (length(b)) STORED",
                  ", s ANY AS (v) STORED, v TEXT AS (quote(a)) UNIQUE", " CHECK (b IS NOT 1)"});
    return sql + OneOf({")", ")", ") STRICT", ") STRICT", ", PRIMARY KEY(b DESC)) WITHOUT ROWID",
                        ", PRIMARY KEY(a, b)) WITHOUT ROWID, STRICT"});
  }
  std::string Added() {
    const std::string type = Type();
    return type + OneOf({" AS (json_extract(a, '$.kind'))", " AS (json_extract(b, '$.kind'))",
                         " AS (abs(a))", " AS (b)", " AS (c || 'x')", " NOT NULL DEFAULT 'text'",
                         " DEFAULT 1.5", " DEFAULT x'01' REFERENCES t0(a)"});
  }
  std::string Module() {
    return OneOf({"fts5(a, b)", "fts5(a, b, content='')", "fts5(a, content=t0)", "fts4(a, b)",
                  "fts4(content=t1)", "fts3(a, b)", "fts5vocab(x0, row)", "rtree(id, a, b)"});
  }
  std::string Dependent(const std::string& name, const std::string& table) {
    const std::string kind = OneOf({"INDEX", "UNIQUE INDEX", "VIEW", "TRIGGER"});
    const std::string head = "CREATE " + kind + " " + name;
    if (kind == "VIEW") return head + " AS SELECT a FROM " + table + " NOT INDEXED";
    if (kind == "TRIGGER")
      return head + " AFTER INSERT ON " + table + " BEGIN UPDATE t0 SET b = a; END";
    return head + " ON " + table +
           OneOf({"(b)", "(c)", "(length(a))", "(key) WHERE json_valid(a)"});
  }

  Random random_;
};

TEST_F(SqliteDumpTest, F1_RandomSchemasComeBackAfterRandomMigrations) {
  ForEachSeed(15, [this](std::uint64_t seed) {
    Begin();
    RandomSql sql(seed);
    for (int round = 0; round < 2 && !HasFailure(); ++round) {
      for (int step = 0; step < 60; ++step) original_->Run(sql.Next());
      ExpectToComeBack();
    }
  });
}

}  // namespace paxos::storage::sqlite_dump_test
