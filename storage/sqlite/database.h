// The database that an SqliteState uses: how it is opened, checked, committed and closed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/sqlite/own_rows.h"
#include "storage/sqlite/page_check.h"
#include "storage/sqlite/wal_mover.h"

namespace paxos::storage::detail {

// As SqliteState was given them.
struct SqliteSetup {
  std::string schema{};
  std::string settings{};

  // Covers the schema but for its layout, and the settings that change results.
  [[nodiscard]] std::uint32_t Digest() const {
    SqliteConnection probe;
    probe.RunSettings(settings, SqliteConnection::Database::kNew);
    std::string all = TokensOfSql(schema);
    for (const char* sql :
         {"PRAGMA foreign_keys", "PRAGMA recursive_triggers", "SELECT 'a' LIKE 'A'"})
      for (const std::string& value : probe.Select<std::string>(sql)) all += value;
    SqliteConnection plain;
    for (const char* sql :
         {"PRAGMA analysis_limit", "PRAGMA automatic_index", "PRAGMA ignore_check_constraints",
          "PRAGMA legacy_alter_table", "PRAGMA reverse_unordered_selects"}) {
      const auto values = probe.Select<std::string>(sql);
      if (!values.empty() && values != plain.Select<std::string>(sql)) all += sql + values[0];
    }
    return Crc32c(all);
  }

  [[nodiscard]] Status Validate() const {
    const auto wrong = [](const char* part, const std::string& why) {
      return Status(ErrorCode::kInvalidArgument, why).Annotate(part);
    };
    if (const char* why = WhyForbidden(schema)) return wrong("the schema", why);
    const std::vector<SqlToken> tokens = SplitSql(settings);
    for (std::size_t at = 0; at < tokens.size(); ++at) {
      if ((at > 0 && !tokens[at - 1].Is(";")) || tokens[at].IsAnyOf({"pragma", "select", ";"}))
        continue;
      return wrong("the settings", std::string(tokens[at].text) +
                                       " would run at each start of a server. Give only pragmas, "
                                       "and change the database in a call or in OnNewLevel");
    }
    SqliteConnection probe;
    probe.RunSettings(settings, SqliteConnection::Database::kNew);
    if (probe.Select<int>("PRAGMA query_only") == std::vector{1})
      return wrong("the settings", "with PRAGMA query_only, no call could be stored");
    if (probe.Select<int>("SELECT length(CAST('a' AS BLOB))") == std::vector{2})
      return wrong("the settings", "PRAGMA encoding must be UTF-8, in which texts are returned");
    return Status::Ok();
  }

  // Makes the library's table in a new database.
  void WriteTo(SqliteConnection& database) const {
    database.RunScript(kMakeOwnTable);
    WriteOwnRow(database, OwnRow::kSchemaWords, WordsOfSql(schema));
    WriteOwnRow(database, OwnRow::kSchemaDigest, Digest());
    if (database.file()->has_checksums()) WriteOwnRow(database, OwnRow::kHasChecksums, "");
  }
};

class SqliteDatabase {
 public:
  SqliteDatabase() = default;
  // Drops the open transaction. SQLite may remove the WAL only once that has been moved in order.
  ~SqliteDatabase() {
    if (!mover_ || is_replaced_ || !failure().ok()) return;
    connection_->RunScript("ROLLBACK");
    if (mover_->Finish()) connection_->RemoveWalAtClose();
  }
  SqliteDatabase(const SqliteDatabase&) = delete;
  SqliteDatabase& operator=(const SqliteDatabase&) = delete;

  // Makes the database if it is missing. kDamaged: nothing of it may be used.
  Status Open(const std::string& path, const SqliteSetup& setup) {
    if (Status connected = ConnectAsWritten(path, setup.settings); !connected.ok())
      return connected;
    const bool is_ours = HasOwnTable();
    if (is_ours) commits_ = ReadOwnRow<std::uint64_t>(*connection_, OwnRow::kCommits).value_or(0);
    if (Status whole = CheckForDamage(); !whole.ok()) return whole;
    if (!is_ours && !IsEmpty()) {
      return {ErrorCode::kForeign,
              path + " was not made by a server. Remove it, and bring its rows in by calls"};
    }
    connection_->Guard();
    mover_.emplace(*connection_);
    if (is_ours) return CheckSchema(setup);
    setup.WriteTo(*connection_);
    connection_->RunScript(setup.schema);
    const Status made = Commit();
    return made.ok() ? SyncDirectoryAt(std::filesystem::path(path).parent_path()) : made;
  }

  // After Open, even if that has failed.
  [[nodiscard]] SqliteConnection& connection() { return *connection_; }
  [[nodiscard]] const std::shared_ptr<DatabaseFile>& file() const { return connection_->file(); }
  // Also the damage that another thread has met.
  [[nodiscard]] Status failure() const {
    return file()->is_damaged() ? file()->damage() : connection_->failure();
  }

  Status Commit() {
    if (!failure().ok()) return failure();
    WriteOwnRow(*connection_, OwnRow::kCommits, ++commits_);
    return connection_->CommitAndBegin().ok() ? Status::Ok() : failure();
  }

  // A migration may rewrite more than fits into memory, so its pages spill into the WAL.
  //
  // At the commit, SQLite computes checksums from the first frame that was overwritten. If a
  // savepoint has undone that frame, versions before 3.50.2 leave some out, and a crash loses this
  // commit and all later ones. So a frame is overwritten first, which no savepoint can undo.
  void Migrate(const std::function<void()>& change) {
    for (const std::uint64_t commits : {commits_ + 1, commits_}) {
      WriteOwnRow(*connection_, OwnRow::kCommits, commits);
      connection_->SpillPages();
    }
    connection_->Migrate(change);
    connection_->KeepPagesInMemory();
  }

  void Shrink(std::uint32_t pages_max) {
    if (pages_max == 0 || connection_->Select<int>("PRAGMA freelist_count") == std::vector{0})
      return;
    if (connection_->Run("PRAGMA incremental_vacuum(" + std::to_string(pages_max) + ")"))
      mover_->MoveAtNextCommit();
  }

  // Its only commit is the one that made it.
  [[nodiscard]] bool IsUnused() {
    return commits_ == 1 && ReadNoteOf(*connection_).value_or("unreadable").empty();
  }

  [[nodiscard]] bool HasBadWal() const { return mover_ && mover_->IsBad(); }

  // Its files are about to be removed.
  void OnReplaced() { is_replaced_ = true; }

 private:
  void Connect(const std::string& path, const std::string& settings, DatabaseFile::Pages pages) {
    connection_.emplace(std::make_shared<DatabaseFile>(path, pages),
                        "PRAGMA cache_size = -16384;" + settings);
    connection_->KeepPagesInMemory();  // Migrate says why
    connection_->RunScript(
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
        "PRAGMA journal_size_limit = 67108864; BEGIN IMMEDIATE");
  }

  // Wrong checksums are damage, unless a program without them has written last.
  Status ConnectAsWritten(const std::string& path, const std::string& settings) {
    Connect(path, settings, DatabaseFile::Pages::kChecked);
    const bool is_checked = IsEmpty() || ClaimsChecksums();
    Status checked = failure();
    if (checked.ok() ? is_checked : checked.code() != ErrorCode::kDamaged) return checked;
    Connect(path, settings, DatabaseFile::Pages::kUnchecked);
    if (!checked.ok() && !WasWrittenByAnother() && !MayBeOfRelease3()) return checked;
    if (HasOwnTable()) EraseOwnRow(*connection_, OwnRow::kHasChecksums);
    return failure();
  }

  // Release 0.3 has made it, or has committed a note to it. Or some program has closed it after a
  // crash, and so has moved commits of which there is no record.
  bool WasWrittenByAnother() {
    bool is_so = false;
    if (ClaimsChecksums()) {
      is_so = ReadOwnRow<std::uint64_t>(*connection_, OwnRow::kCommits) >
                  ReadWalMove(file()->path()).commits &&
              !connection_->has_read_wal() && !file()->WasSuspect();
    } else {
      is_so = connection_->ReservedBytes() == 0 || !ReadNoteOf(*connection_).value_or("").empty();
    }
    return is_so && connection_->ok();
  }
  // It cannot be read at the moment, and has no record of ours.
  [[nodiscard]] bool MayBeOfRelease3() const {
    return failure().code() == ErrorCode::kIo && ReadWalMove(file()->path()).commits == 0;
  }

  bool IsEmpty() { return connection_->Select<int>("SELECT 1 FROM sqlite_schema LIMIT 1").empty(); }
  bool HasOwnTable() {
    return !connection_->Select<int>("SELECT 1 FROM sqlite_schema WHERE name = 'quorate_note'")
                .empty();
  }
  bool ClaimsChecksums() {
    return HasOwnTable() && ReadOwnRow<std::string>(*connection_, OwnRow::kHasChecksums);
  }

  // [K4] Each commit changes the row of commits, so that row came from the WAL, unless that is
  // empty or wholly moved.
  Status CheckForDamage() {
    if (!failure().ok()) return failure();
    const WalMove move = ReadWalMove(file()->path());
    if (commits_ < move.commits ||
        (move.is_under_way && file()->has_checksums() && connection_->wal_index().frames == 0)) {
      return file()->OnDamage(file()->path() + " has lost a part of commit " +
                              std::to_string(move.commits) +
                              ": its WAL is damaged or gone, or the file is an old copy");
    }
    if (move.is_under_way && !connection_->has_read_wal() &&
        !WriteWalMove(file()->path(), {move.commits}))
      return {ErrorCode::kIo, file()->path() + "-moved cannot be written"};
    Status whole = file()->WasSuspect() ? CheckPagesInUse(file()) : Status::Ok();
    if (whole.ok()) file()->OnAccepted();
    return whole;
  }

  // With another schema, a server that replays the log from its beginning would get another state.
  // Release 0.3 kept only its words.
  Status CheckSchema(const SqliteSetup& setup) {
    const auto agrees = [this]<class T>(OwnRow row, const T& value) {
      const std::optional<T> kept = ReadOwnRow<T>(*connection_, row);
      if (!kept) WriteOwnRow(*connection_, row, value);
      return kept.value_or(value) == value;
    };
    const bool is_same = agrees(OwnRow::kSchemaWords, WordsOfSql(setup.schema)) &&
                         agrees(OwnRow::kSchemaDigest, setup.Digest());
    if (is_same || !failure().ok()) return failure();
    return {ErrorCode::kForeign, file()->path() +
                                     " was made with another schema or other settings. Give "
                                     "SqliteState those, and change tables in OnNewLevel"};
  }

  std::optional<SqliteConnection> connection_;
  std::optional<WalMover> mover_;  // once the database is known to be whole
  std::uint64_t commits_ = 0;
  bool is_replaced_ = false;
};

}  // namespace paxos::storage::detail
