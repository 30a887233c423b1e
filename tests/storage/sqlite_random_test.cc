// Random schemas, page sizes and lengths of values. An SqliteState must have the same rows as a
// plain database in memory that gets the same statements, and must never report damage [K4].
// QUORATE_SEEDS and QUORATE_FIRST_SEED choose the seeds, and with_sqlite the version of SQLite.
#include <gtest/gtest.h>

#include <cstdlib>

#include "paxos/base/random.h"
#include "storage/sqlite_state.h"
#include "tests/seeds.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_random_test {

using std::to_string;

struct Machine : SqliteState {
  using SqliteState::SqliteState;
  void OnNewLevel(std::uint32_t /*level*/) override { migrate(); }
  std::function<void()> migrate;
};

class RandomRun {
 public:
  explicit RandomRun(std::uint64_t seed) : random_(seed) {
    settings_ = "PRAGMA page_size = " + to_string(page_bytes_);
    settings_ += "; PRAGMA cache_size = " + OneOf({"10", "50", "2000"});
    settings_ += "; PRAGMA secure_delete = " + OneOf({"ON", "OFF"});
    settings_ += "; PRAGMA mmap_size = " + OneOf({"0", "100000000"});
    for (std::uint64_t i = 0; i < tables_; ++i) {
      schema_ += DrawTable("t" + to_string(i)) + ";";
      schema_ += DrawIndex("t" + to_string(i)) + ";";
    }
    schema_ += "CREATE VIRTUAL TABLE words USING fts5(id, a, b)";
    model_.RunScript(schema_);
    Restart();
  }

  void Step() {
    const std::string table = "t" + to_string(random_.Below(tables_));
    const std::uint64_t kind = random_.Below(16);
    const std::uint64_t some = random_.Below(5);
    if (kind < 5) Insert(kind == 0 ? "words" : table);
    if (kind == 5) Run("UPDATE " + table + " SET b = ? WHERE id % 5 = ?", DrawValue(), some);
    if (kind == 6) Run("DELETE FROM " + table + " WHERE id % 5 = ?", some);
    if (kind == 7) state_->ShrinkDatabase(static_cast<std::uint32_t>(some * 50));
    if (kind == 8) Rebuild(table);
    if (kind == 9) Run("ANALYZE");
    if (kind == 10) Check();
    if (kind == 11) Compare();
    if (kind >= 12) {
      ASSERT_EQ(state_->Commit(), Status::Ok());
    }
    if (kind == 13) Restart();
    if (kind == 14) Crash();
    if (kind == 15) LoadOwnSnapshot();
    ASSERT_EQ(state_->failure(), Status::Ok()) << kind << " " << settings_ << "; " << schema_;
  }

 private:
  std::string OneOf(const std::vector<const char*>& all) { return all[random_.Below(all.size())]; }

  std::string DrawTable(const std::string& name) {
    std::string sql = "CREATE TABLE " + name + "(id INTEGER, a ";
    sql += OneOf({"", "TEXT", "BLOB", "COLLATE NOCASE"}) + ", b";
    for (std::uint64_t more = random_.Below(4); more > 0; --more) {
      sql += ", c" + to_string(more) +
             OneOf({"", " DEFAULT 1.5", " AS (length(b))", " AS (substr(a, 9)) STORED"});
    }
    return sql +
           OneOf({")", ", PRIMARY KEY(id))", ", PRIMARY KEY(id AUTOINCREMENT))", ", UNIQUE(a, id))",
                  ", PRIMARY KEY(id)) WITHOUT ROWID", ", PRIMARY KEY(a DESC, id)) WITHOUT ROWID"});
  }
  std::string DrawIndex(const std::string& table) {
    return "CREATE INDEX of_" + table + " ON " + table +
           OneOf({"(id)", "(a)", "(b, a)", "(length(a))", "(b) WHERE id % 2"});
  }

  // Often so long that about a power of two is left for the last overflow page. A row that
  // overflows keeps at least an eighth of a page in its tree.
  std::string DrawValue() {
    std::uint64_t length = random_.Below(random_.Chance(1, 3) ? 3 * page_bytes_ : 20);
    if (random_.Chance(1, 3)) {
      length = page_bytes_ / 8 + (page_bytes_ >> random_.Between(1, 3));
      length -= random_.Below(60);
    }
    std::string value;
    while (value.size() < length)
      value += "w" + to_string(random_.Next()) + std::string(length / 20, ' ');
    return value.substr(0, length);
  }

  template <class... Values>
  void Run(const std::string& sql, const Values&... values) {
    ASSERT_TRUE(model_.Run(sql, values...)) << model_.failure().message();
    ASSERT_TRUE(state_->Run(sql, values...)) << state_->refusal() << state_->failure().message();
  }

  void Insert(const std::string& table) {
    for (std::uint64_t rows = random_.Below(30); rows > 0; --rows) {
      const std::string text = DrawValue();
      Run("INSERT INTO " + table + "(id, a, b) VALUES (?, ?, ?)", ++last_id_, text,
          SqliteBlob{DrawValue()});
    }
  }

  void Rebuild(const std::string& table) {
    state_->migrate = [&] {
      const bool is_undone = random_.Chance(1, 4);
      Run("SAVEPOINT rebuild");
      Run(DrawTable("next"));
      Run("INSERT INTO next(id, a, b) SELECT id, a, b FROM " + table);
      Run("DROP TABLE " + table);
      Run("ALTER TABLE next RENAME TO " + table);
      Run(DrawIndex(table));
      if (is_undone) Run("ROLLBACK TO rebuild");
      Run("RELEASE rebuild");
    };
    state_->OnNextCommand({}, state_->MigratedLevel() + 1);
  }

  void Compare() {
    for (std::uint64_t i = 0; i <= tables_; ++i) {
      const std::string sql =
          "SELECT id, a, b FROM " + (i < tables_ ? "t" + to_string(i) : "words") + " ORDER BY id";
      ASSERT_TRUE((state_->Select<int, std::string, std::string>(sql) ==
                   model_.Select<int, std::string, std::string>(sql)))
          << sql << ": " << state_->failure().message();
    }
  }

  void Check() {
    const auto step = state_->BeginDatabaseCheck();
    while (step && step().value_or(false)) {
    }
    EXPECT_FALSE(state_->WantsCheckpoint());
  }

  void Restart() {
    ASSERT_EQ(state_.emplace(schema_, settings_).Open(folder_ / ""), Status::Ok());
    Compare();
  }

  // After a failure the WAL stays as it is. The mark makes the start read all pages.
  void Crash() {
    const auto path = state_->SelectOne<std::string>("SELECT file FROM pragma_database_list");
    ASSERT_FALSE(state_->Run("a wrong statement"));
    ASSERT_EQ(detail::MakeEmptyFile(path.value() + "-suspect"), Status::Ok());
    Restart();
  }

  void LoadOwnSnapshot() {
    const Result<std::string> snapshot = ReadAll(*state_->FreezeCommitted());
    ASSERT_TRUE(snapshot) << snapshot.error().message();
    StateSource source(*snapshot);
    ASSERT_EQ(RestoreInto(*state_, source), Status::Ok());
    EXPECT_TRUE(ReadAll(*state_->FreezeCommitted()).value_or("") == *snapshot);
    Compare();
  }

  Random random_;
  const std::uint64_t page_bytes_ = random_.Chance(1, 2) ? 4096U : 512U << random_.Below(8);
  const std::uint64_t tables_ = random_.Between(1, 3);
  std::string schema_;
  std::string settings_;
  int last_id_ = 0;
  TempDirectory folder_;
  detail::SqliteConnection model_;
  std::optional<Machine> state_;
};

TEST(SqliteRandomTest, K4_NoSchemaAndNoValueLooksLikeDamageOrComesBackChanged) {
  if (const char* wanted = std::getenv("QUORATE_SQLITE_VERSION")) {
    ASSERT_STREQ(sqlite3_libversion(), wanted);
  }
  SCOPED_TRACE(std::string("SQLite ") + sqlite3_libversion());
  ForEachSeed(12, [](std::uint64_t seed) {
    RandomRun run(seed);
    for (int step = 0; step < 60 && !HasFailure(); ++step) run.Step();
  });
}

}  // namespace paxos::storage::sqlite_random_test
