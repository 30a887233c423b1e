// The state of a machine in an SQLite database, with all that a DiskState needs. Derive from it,
// and use Run and Select in Apply and Answer; docs/embed/disk.md has an example. It is all in
// headers, so link your program to SQLite 3.37 or newer.
//
// Statements must be deterministic: no random(), no 'now', and an ORDER BY wherever order shows. Do
// not BEGIN, COMMIT or ROLLBACK, also not at a conflict; savepoints work. Keep nothing in other
// members that the database does not have, since it is replaced under you when the server loads a
// snapshot.
//
// Its directory holds `state-N.db` in WAL mode, where the highest N counts. The note is in the
// table quorate_note, whose row 0 has the words of the schema. Other programs may open the database
// read-only, and see its last checkpoint.
#pragma once

#include <algorithm>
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
#include "storage/sqlite/wal_mover.h"

namespace paxos::storage {

class SqliteState : public DiskState {
 public:
  // `schema` makes the tables of a new database. It must stay the same in later programs, like any
  // first state: change tables in Apply. `settings` are pragmas for each connection, such as
  // "PRAGMA foreign_keys = ON". Those that change results must stay the same as well.
  explicit SqliteState(std::string schema, std::string settings = {})
      : schema_(std::move(schema)), settings_(std::move(settings)) {}

  // Runs one statement, whose `?` stand for `values`: integers, enums, ids, log times, doubles,
  // strings, and optionals of these. `sql` is compiled once and kept, so it should be a literal.
  // False: it is refused, or the database has failed.
  template <class... Values>
  bool Run(std::string_view sql, const Values&... values) {
    return database_->Run(sql, values...);
  }

  // The rows of a statement, as tuples of these types, or as values if there is one column. There
  // are none if it is refused, or once the database has failed: the node then stops without a
  // reply.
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

  // Why the last statement was refused, or empty: its values break a constraint, or are no JSON, or
  // the like. It has then changed nothing. The words differ between versions of SQLite, so keep
  // them out of replies and the state.
  [[nodiscard]] const std::string& refusal() const { return database_->refusal(); }

  // ---- DiskState
  Status Open(const std::string& directory) override {
    directory_ = directory;
    if (const char* why = detail::WhyForbidden(schema_))
      return Status(ErrorCode::kInvalidArgument, why).Annotate("the schema");
    Result<detail::FoundDatabases> found = detail::FindDatabases(directory_);
    if (!found) return found.error();
    former_ = std::move(found->former);
    return OpenGeneration(found->newest);
  }

  Result<std::string> ReadNote() override {
    std::string note;
    for (const auto& part :
         Select<std::string>("SELECT note FROM quorate_note WHERE id > 0 ORDER BY id"))
      note += part;
    if (!failure().ok()) return failure();
    return note;
  }
  Status WriteNote(std::string_view note) override { return WriteNoteTo(*database_, note); }
  // A node commits only a database that it has accepted.
  Status Commit() override {
    Status committed = database_->CommitAndBegin();
    if (committed.ok()) std::ranges::for_each(std::exchange(former_, {}), detail::RemoveDatabase);
    return committed;
  }
  [[nodiscard]] Status failure() const override { return database_->failure(); }

  std::unique_ptr<FrozenState> FreezeCommitted() override {
    return std::make_unique<detail::SqliteDump>(detail::DatabasePath(directory_, generation_));
  }

  std::unique_ptr<LoadedState> PrepareLoad() override {
    return std::make_unique<Loaded>(directory_ + "/loading-" + std::to_string(++loads_) + ".db",
                                    settings_);
  }

  // No name is used twice, so a dump of the former database may go on undisturbed.
  Status SwitchTo(LoadedState& state) override {
    auto& loaded = dynamic_cast<Loaded&>(state);
    const std::string former = detail::DatabasePath(directory_, generation_);
    Status renamed = detail::RenameDurably(loaded.path, directory_, generation_ + 1);
    if (!renamed.ok()) return renamed;
    loaded.path = former;
    loaded.database = std::move(database_);
    loaded.mover = std::move(mover_);
    return OpenGeneration(generation_ + 1);
  }

 private:
  static constexpr const char* kMakeNote =
      "CREATE TABLE quorate_note(id INTEGER PRIMARY KEY, note BLOB) WITHOUT ROWID;";

  struct Loaded final : LoadedState {
    Loaded(std::string file, std::string pragmas)
        : path(std::move(file)), settings(std::move(pragmas)) {}
    ~Loaded() override {
      mover.reset();
      database.reset();
      detail::RemoveDatabase(path);
    }

    Status Load(StateSource& snapshot) override {
      database = std::make_unique<detail::SqliteConnection>(path);
      database->RunScript(settings);
      database->RunScript(
          "PRAGMA foreign_keys = OFF; PRAGMA journal_mode = OFF; PRAGMA synchronous = FULL; BEGIN");
      return detail::LoadDump(snapshot, *database);
    }
    Status Commit(std::string_view note) override {
      database->RunScript(kMakeNote);
      if (Status written = WriteNoteTo(*database, note); !written.ok()) return written;
      database->RunScript("COMMIT; PRAGMA journal_mode = WAL");
      return std::exchange(database, nullptr)->failure();
    }

    std::string path;
    const std::string settings;
    std::unique_ptr<detail::SqliteConnection> database;
    std::unique_ptr<detail::WalMover> mover;  // of the former database
  };

  // In parts, since SQLite bounds the length of a value.
  static Status WriteNoteTo(detail::SqliteConnection& database, std::string_view note) {
    constexpr std::size_t kPartBytes = 1024 * 1024;
    bool is_written = database.Run("DELETE FROM quorate_note WHERE id > 0");
    for (std::size_t at = 0; at < note.size() && is_written; at += kPartBytes) {
      is_written = database.Run("INSERT INTO quorate_note VALUES (?, CAST(? AS BLOB))", at + 1,
                                note.substr(at, kPartBytes));
    }
    if (is_written || !database.ok()) return database.failure();
    return {ErrorCode::kInternal, "the table quorate_note: " + database.refusal()};
  }

  Status OpenGeneration(std::uint64_t generation) {
    generation_ = generation;
    const std::string path = detail::DatabasePath(directory_, generation);
    mover_.reset();
    database_ = std::make_unique<detail::SqliteConnection>(path);
    database_->RunScript("PRAGMA cache_size = -16384;" + settings_);
    // Changed pages stay in memory until the commit. If a statement is undone over pages that were
    // spilled, SQLite before 3.50.2 writes wrong checksums, and a crash loses the later commits.
    database_->RunScript(
        "PRAGMA cache_spill = OFF; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
        "PRAGMA journal_size_limit = 67108864; BEGIN IMMEDIATE");
    if (!failure().ok()) return failure();
    database_->Guard();
    mover_ = std::make_unique<detail::WalMover>(*database_, path);
    if (SelectOne<int>("SELECT 1 FROM sqlite_schema WHERE name = 'quorate_note'"))
      return CheckSchema(path);
    if (SelectOne<int>("SELECT 1 FROM sqlite_schema")) {
      return {ErrorCode::kForeign,
              path + " was not made by a server. Remove it, and bring its rows in by calls"};
    }
    database_->RunScript(kMakeNote);
    database_->RunScript(schema_);
    if (Status kept = CheckSchema(path); !kept.ok()) return kept;
    const Status made = database_->CommitAndBegin();
    return made.ok() ? detail::SyncDirectoryAt(directory_) : made;
  }

  // With another schema, a server that replays the log from its beginning would get another state.
  Status CheckSchema(const std::string& path) {
    const std::string words = detail::WordsOfSql(schema_);
    Run("INSERT OR IGNORE INTO quorate_note VALUES (0, ?)", words);
    const auto kept = SelectOne<std::string>("SELECT note FROM quorate_note WHERE id = 0");
    if (kept == words || !failure().ok()) return failure();
    return {ErrorCode::kForeign,
            path +
                " was made with another schema. Give SqliteState that one, and "
                "change tables in a call of a new machine level"};
  }

  const std::string schema_;
  const std::string settings_;
  std::string directory_;
  std::vector<std::string> former_;  // databases that a crash has left
  std::uint64_t generation_ = 0;
  std::uint64_t loads_ = 0;
  std::unique_ptr<detail::SqliteConnection> database_;
  std::unique_ptr<detail::WalMover> mover_;
};

}  // namespace paxos::storage
