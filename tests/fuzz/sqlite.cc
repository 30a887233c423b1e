// The snapshot of a machine on SQLite, as a peer or a backup gives it. Whatever loads must give a
// snapshot that stays the same when it is loaded and written again.
#include <cstdlib>
#include <filesystem>

#include "storage/sqlite/dump_loader.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

namespace sqlite = paxos::storage::detail;

// A snapshot is written through a second connection, so the database needs a file.
class ScratchDatabase {
 public:
  ScratchDatabase() {
    constexpr int kStepsMax = 1'000'000;
    PAXOS_CHECK("FUZZ", mkdtemp(folder_.data()) != nullptr, folder_);
    connection_.emplace(std::make_shared<sqlite::DatabaseFile>(
                            folder_ + "/db", sqlite::DatabaseFile::Pages::kChecked),
                        "PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF");
    // A schema's expressions may rightly take any amount of time and memory.
    sqlite3_limit(connection_->handle(), SQLITE_LIMIT_LENGTH, 100'000);
    sqlite3_progress_handler(
        connection_->handle(), kStepsMax, [](void* /*unused*/) { return 1; }, nullptr);
    connection_->RunScript(
        "PRAGMA ignore_check_constraints = ON; PRAGMA secure_delete = ON; BEGIN");
    connection_->RunScript(sqlite::kMakeOwnTable);
    PAXOS_CHECK("FUZZ", connection_->ok(), connection_->failure());
  }
  ~ScratchDatabase() { std::filesystem::remove_all(folder_); }
  ScratchDatabase(const ScratchDatabase&) = delete;
  ScratchDatabase& operator=(const ScratchDatabase&) = delete;

  paxos::Result<std::string> LoadAndWrite(std::string_view snapshot) {
    paxos::StateSource source(snapshot);
    const paxos::Status loaded = sqlite::DumpLoader(*connection_).Load(source);
    return loaded.ok() ? RunAndWrite("") : loaded;
  }

  paxos::Result<std::string> RunAndWrite(const std::string& sql) {
    connection_->RunScript(sql + "; COMMIT");
    if (!connection_->ok()) return connection_->failure();
    sqlite::SqliteDump dump(connection_->file());
    return paxos::ReadAll(dump);
  }

 private:
  std::string folder_ = std::filesystem::temp_directory_path() / "quorate-fuzz-XXXXXX";
  std::optional<sqlite::SqliteConnection> connection_;
};

void RunSqliteSnapshot(std::string_view bytes) {
  const auto first = ScratchDatabase().LoadAndWrite(bytes);
  if (!first) return;
  const auto second = ScratchDatabase().LoadAndWrite(*first);
  PAXOS_CHECK("FUZZ", second.has_value(), second.error());
  PAXOS_CHECK("FUZZ", *second == *first);
}

Seeds SqliteSnapshots() {
  Seeds seeds;
  for (const char* sql :
       {"CREATE TABLE t(a, b); INSERT INTO t VALUES (-7, 1.5), ('text', x'00ff'), (NULL, '')",
        "CREATE TABLE t(a PRIMARY KEY, b AS (a + 1)) WITHOUT ROWID; INSERT INTO t VALUES (1), (2);"
        "CREATE INDEX i ON t(b); ANALYZE",
        "CREATE TABLE t(a INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t VALUES (5);"
        "CREATE VIEW v AS SELECT a FROM t; CREATE TRIGGER r DELETE ON t BEGIN SELECT 1; END",
        "CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t VALUES ('red fox')",
        "PRAGMA user_version = 3; PRAGMA application_id = 4; INSERT INTO quorate_note VALUES (-3, "
        "2)"})
    seeds.push_back(*ScratchDatabase().RunAndWrite(sql));
  return seeds;
}

}  // namespace

std::vector<Target> SqliteTargets() {
  return {{"sqlite_snapshot", RunSqliteSnapshot, SqliteSnapshots}};
}

}  // namespace fuzz
