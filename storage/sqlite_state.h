// The state of a machine in an SQLite database, with all that a DiskState needs. Derive from it,
// and use Run and Select in Apply and Answer; docs/embed/disk.md has an example. It is all in
// headers, so link your program to SQLite 3.37 or newer.
//
// Statements must be deterministic: no random(), no 'now', and an ORDER BY wherever order shows. Do
// not BEGIN, COMMIT or ROLLBACK; savepoints work. Keep nothing in other members that the database
// does not have, since it is replaced under you when the server loads a snapshot.
//
// Its directory holds `state-N.db` in WAL mode, where the highest N counts. The note is in the
// table quorate_note. Other programs may read the database, and see it as of the last checkpoint.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "paxos/disk_state.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/dump.h"
#include "storage/sqlite/files.h"

namespace paxos::storage {

class SqliteState : public DiskState {
 public:
  // `schema` makes the tables of a new database. It must stay the same in later programs, like any
  // first state: change tables in Apply.
  explicit SqliteState(std::string schema) : schema_(std::move(schema)) {}

  // Runs one statement, whose `?` stand for `values`: integers, enums, ids, log times, doubles,
  // strings, and optionals of these. `sql` is compiled once and kept, so it should be a literal.
  // False: it has changed nothing, since it breaks a constraint, or the database has failed.
  template <class... Values>
  bool Run(std::string_view sql, const Values&... values) {
    return database_->Run(sql, values...);
  }

  // The rows of a statement, as tuples of these types, or as values if there is one column. There
  // are none once the database has failed, and the node then stops without a reply.
  template <class... Columns, class... Values>
  auto Select(std::string_view sql, const Values&... values) const {
    return database_->Select<Columns...>(sql, values...);
  }
  // The first row only, if there is one.
  template <class... Columns, class... Values>
  auto SelectOne(std::string_view sql, const Values&... values) const {
    auto rows = Select<Columns...>(sql, values...);
    return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
  }

  // ---- DiskState
  Status Open(const std::string& directory) override {
    directory_ = directory;
    const Result<std::uint64_t> newest = detail::KeepNewestDatabase(directory_);
    if (!newest) return newest.error();
    return OpenGeneration(*newest);
  }

  Result<std::string> ReadNote() override {
    std::optional<std::string> note = SelectOne<std::string>("SELECT note FROM quorate_note");
    if (!failure().ok()) return failure();
    return std::move(note).value_or("");
  }
  Status WriteNote(std::string_view note) override { return WriteNoteTo(*database_, note); }
  Status Commit() override { return database_->CommitAndBegin(); }
  [[nodiscard]] Status failure() const override { return database_->failure(); }

  std::unique_ptr<FrozenState> FreezeCommitted() override {
    return std::make_unique<detail::SqliteDump>(detail::DatabasePath(directory_, generation_));
  }

  std::unique_ptr<LoadedState> PrepareLoad() override {
    return std::make_unique<Loaded>(directory_ + "/loading-" + std::to_string(++loads_) + ".db");
  }

  // No name is used twice, so a dump of the former database may go on undisturbed.
  Status SwitchTo(LoadedState& state) override {
    auto& loaded = dynamic_cast<Loaded&>(state);
    const std::string former = detail::DatabasePath(directory_, generation_);
    Status renamed = detail::RenameDurably(loaded.path, directory_, generation_ + 1);
    if (!renamed.ok()) return renamed;
    loaded.path = former;
    loaded.database = std::move(database_);
    return OpenGeneration(generation_ + 1);
  }

 private:
  static constexpr const char* kMakeNote =
      "CREATE TABLE quorate_note(id INTEGER PRIMARY KEY, note BLOB) WITHOUT ROWID;";

  struct Loaded final : LoadedState {
    explicit Loaded(std::string file) : path(std::move(file)) {}
    ~Loaded() override {
      database.reset();
      detail::RemoveDatabase(path);
    }

    Status Load(StateSource& snapshot) override {
      database = std::make_unique<detail::SqliteConnection>(path);
      database->RunScript("PRAGMA journal_mode = OFF; PRAGMA synchronous = FULL; BEGIN");
      return detail::LoadDump(snapshot, *database);
    }
    Status Commit(std::string_view note) override {
      database->RunScript(kMakeNote);
      static_cast<void>(WriteNoteTo(*database, note));
      database->RunScript("COMMIT; PRAGMA journal_mode = WAL");
      return std::exchange(database, nullptr)->failure();
    }

    std::string path;
    std::unique_ptr<detail::SqliteConnection> database;
  };

  static Status WriteNoteTo(detail::SqliteConnection& database, std::string_view note) {
    database.Run("REPLACE INTO quorate_note VALUES (1, CAST(? AS BLOB))", note);
    return database.failure();
  }

  Status OpenGeneration(std::uint64_t generation) {
    generation_ = generation;
    database_ =
        std::make_unique<detail::SqliteConnection>(detail::DatabasePath(directory_, generation));
    database_->RunScript(
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA cache_size = -16384;"
        "PRAGMA journal_size_limit = 67108864; BEGIN IMMEDIATE");
    database_->ForbidOtherCommits();
    if (SelectOne<int>("SELECT 1 FROM sqlite_schema WHERE name = 'quorate_note'")) return failure();
    if (SelectOne<int>("SELECT 1 FROM sqlite_schema")) {
      return {ErrorCode::kForeign,
              detail::DatabasePath(directory_, generation) +
                  " was not made by a server. Remove it, and bring its rows in by calls"};
    }
    database_->RunScript(kMakeNote + schema_);
    const Status made = Commit();
    return made.ok() ? detail::SyncDirectoryAt(directory_) : made;
  }

  const std::string schema_;
  std::string directory_;
  std::uint64_t generation_ = 0;
  std::uint64_t loads_ = 0;
  std::unique_ptr<detail::SqliteConnection> database_;
};

}  // namespace paxos::storage
