// A connection to an SQLite database whose first failure is final: later statements do nothing. So
// no write follows a transaction that SQLite has rolled back over a full disk [K3].
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "quorate/result.h"
#include "storage/sqlite/checked_vfs.h"
#include "storage/sqlite/files.h"
#include "storage/sqlite/forbidden_words.h"
#include "storage/sqlite/values.h"
#include "storage/sqlite/wal_index.h"

namespace paxos::storage::detail {

inline int PrimaryCode(int extended) { return extended % 256; }

class SqliteConnection : private SqliteValues {
 public:
  enum class Database : std::uint8_t { kNew, kUsed };

  // To an empty database in memory.
  SqliteConnection()
      : file_(std::make_shared<DatabaseFile>(":memory:", DatabaseFile::Pages::kUnchecked)) {
    constexpr int kFlags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    Check(sqlite3_open_v2(":memory:", &handle_, kFlags, vfs_.name()), "open");
  }
  // One more, to a database that is open.
  explicit SqliteConnection(std::shared_ptr<DatabaseFile> file) : file_(std::move(file)) {
    Open(0);
  }
  // The first, which makes the database if it is missing.
  SqliteConnection(std::shared_ptr<DatabaseFile> file, const std::string& settings)
      : file_(std::move(file)) {
    Open(SQLITE_OPEN_CREATE);
    std::error_code error;
    const bool is_new = ok() && std::filesystem::file_size(file_->path(), error) == 0;
    if (int bytes = kPageChecksumBytes; is_new && file_->has_checksums())
      sqlite3_file_control(handle_, "main", SQLITE_FCNTL_RESERVE_BYTES, &bytes);
    if (is_new) reads_->committed_pages = 0;
    RunSettings(settings, is_new ? Database::kNew : Database::kUsed);
    if (!is_new) return;
    // The settings may have written the first page already, as `user_version = 1` does.
    const bool has_page = std::filesystem::file_size(file_->path(), error) > 0;
    RunScript("PRAGMA auto_vacuum = INCREMENTAL");
    if (has_page) RunScript("VACUUM");
  }
  // It rolls the open transaction back, and leaves the WAL as it is.
  ~SqliteConnection() {
    ForgetStatements();
    sqlite3_close_v2(handle_);
  }
  SqliteConnection(const SqliteConnection&) = delete;
  SqliteConnection& operator=(const SqliteConnection&) = delete;

  [[nodiscard]] bool ok() const { return failure_.ok(); }
  [[nodiscard]] const Status& failure() const { return failure_; }
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  [[nodiscard]] bool is_in_question() const { return work_ == Work::kQuestion; }
  [[nodiscard]] bool is_in_migration() const { return work_ == Work::kMigration; }
  // What SQLite had counted at the end of the last statement. None if that only reads.
  [[nodiscard]] std::optional<std::int64_t> changed_rows() const { return changed_rows_; }
  [[nodiscard]] sqlite3* handle() const { return handle_; }
  [[nodiscard]] const std::shared_ptr<DatabaseFile>& file() const { return file_; }
  [[nodiscard]] bool has_read_wal() const { return reads_ != nullptr && reads_->has_read_wal; }
  [[nodiscard]] int ReservedBytes() const {
    int bytes = -1;
    if (ok()) sqlite3_file_control(handle_, "main", SQLITE_FCNTL_RESERVE_BYTES, &bytes);
    return bytes;
  }

  // Only once a statement has read the database.
  [[nodiscard]] WalIndex wal_index() const { return WalIndex::Of(handle_); }

  // If this is the last connection.
  void RemoveWalAtClose() {
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, nullptr);
  }
  // What 'now' is.
  void SetClock(std::function<TimeOfDay()> clock) { vfs_.SetClock(std::move(clock)); }

  // Is told of mistakes that are no failure: the kind as a literal, and the statement.
  using PointOut = std::function<void(const char* mistake, std::string_view sql)>;
  void PointOutMistakesTo(PointOut tell) { point_out_ = std::move(tell); }
  void Tell(const char* mistake, std::string_view sql = {}) const { point_out_(mistake, sql); }

  void RunScript(const std::string& sql) {
    if (ok()) Check(sqlite3_exec(handle_, sql.c_str(), nullptr, nullptr, nullptr), sql);
  }

  // Settings run whenever a server starts, so they must leave a used database as it is.
  void RunSettings(const std::string& settings, Database database) {
    if (!ok()) return;
    sqlite3_set_authorizer(handle_, AuthorizeSetting, &database);
    RunScript(settings);
    sqlite3_set_authorizer(handle_, nullptr, nullptr);
  }

  // The program has made a mistake, after which it must not go on.
  void FailAsWrong(std::string_view doing, const char* why) {
    Fail(ErrorCode::kInternal, doing, why);
  }
  // The statement that is being bound or run will be refused. `why` is a literal.
  void Veto(const char* why) { veto_ = why; }

  // Takes in what a function of SQLite has returned. A virtual table may hide a bad page behind any
  // other code.
  void Check(int code, std::string_view doing) {
    if (reads_ != nullptr && reads_->has_met_damage)
      return Fail(ErrorCode::kDamaged, doing, "a page has a wrong checksum, or cannot be read");
    if (code == kTemporaryFileFails) return Fail(ErrorCode::kIo, doing, kNoRoomToSort);
    code = PrimaryCode(code);
    if (code == SQLITE_OK) return;
    if (code == SQLITE_RANGE)
      return Fail(ErrorCode::kInternal, doing, "it needs one value for each `?`");
    if (code == SQLITE_AUTH)
      return Fail(ErrorCode::kInternal, doing, work_ == Work::kQuestion ? kOnlyRead : kNotKept);
    const bool is_damage = (code == SQLITE_CORRUPT && !IsStaleIndex(code)) || code == SQLITE_NOTADB;
    const bool is_mistake = code == SQLITE_ERROR || code == SQLITE_CORRUPT;
    const ErrorCode other = is_mistake ? ErrorCode::kInternal : ErrorCode::kIo;
    const ErrorReason reason =
        code == SQLITE_FULL && ok() ? ErrorReason::kDiskFull : failure_.reason();
    Fail(is_damage ? ErrorCode::kDamaged : other, doing, sqlite3_errmsg(handle_));
    failure_ = failure_.WithReason(reason);
  }

  // [K3] In between, statements may only read. Their error is returned, and is no failure unless it
  // is damage, or has cost the transaction.
  void BeginQuestion() {
    if (ok()) work_ = Work::kQuestion;
  }
  Status EndQuestion() {
    const bool is_harmless = std::exchange(work_, Work::kCalls) == Work::kQuestion &&
                             !file_->is_damaged() && sqlite3_get_autocommit(handle_) == 0;
    return is_harmless ? std::exchange(failure_, Status::Ok()) : failure_;
  }

  // From here on it is a failure if a transaction ends in any other way than by CommitAndBegin, or
  // if a statement leaves something with the connection, which the next process would not have.
  void Guard() {
    if (!ok()) return;
    CountCommittedPages();
    is_guarded_ = true;
    sqlite3_commit_hook(
        handle_, [](void* is_guarded) { return *static_cast<bool*>(is_guarded) ? 1 : 0; },
        &is_guarded_);
    sqlite3_set_authorizer(handle_, Authorize, this);
    sqlite3_update_hook(handle_, OnRowWritten, this);
  }
  Status CommitAndBegin() {
    const bool was_guarded = std::exchange(is_guarded_, false);
    RunScript("COMMIT");
    if (ok()) reads_->spilled.reset();
    RunScript("BEGIN IMMEDIATE");
    CountCommittedPages();
    is_guarded_ = was_guarded;
    return failure_;
  }

  // Changed pages stay in memory until the commit. This is a limit that is never reached, since
  // `cache_spill = OFF` could not be lifted inside a transaction.
  void KeepPagesInMemory() { RunUnguarded("PRAGMA cache_spill = 2147483647"); }
  // Writes the changed pages to the WAL without a commit, and later ones when the cache is full.
  void SpillPages() {
    RunUnguarded("PRAGMA cache_spill = 1");
    if (!ok()) return;
    if (!reads_->spilled) reads_->spilled.emplace(reads_->page_bytes);
    // This function leaves no message with the connection.
    const int code = sqlite3_db_cacheflush(handle_);
    if (code != SQLITE_OK) Fail(ErrorCode::kIo, "write to the WAL", sqlite3_errstr(code));
    if (code == SQLITE_FULL) failure_ = failure_.WithReason(ErrorReason::kDiskFull);
  }

  // `bind` and `on_row` get the statement, and `on_row` returns whether to go on. False: it has
  // failed, or is refused.
  template <class Bind, class OnRow>
  bool Step(std::string_view sql, Bind bind, OnRow on_row) {
    sqlite3_stmt* const statement = Prepare(sql);
    if (statement == nullptr) return false;
    // SQLite itself undoes the first rows of a statement only after some errors.
    const bool may_be_undone = is_guarded_ && sqlite3_stmt_readonly(statement) == 0;
    if (work_ == Work::kQuestion && (may_be_undone || sqlite3_column_count(statement) == 0)) {
      Fail(ErrorCode::kInternal, sql, kOnlyRead);
      return false;
    }
    has_written_ |= may_be_undone;
    if (may_be_undone) RunScript("SAVEPOINT quorate_statement");
    veto_ = nullptr;
    int code = bind(statement);
    if (code == SQLITE_OK) code = sqlite3_step(statement);
    while (code == SQLITE_ROW) code = on_row(statement) ? sqlite3_step(statement) : SQLITE_DONE;
    const bool is_refused = Conclude(sql, statement, code);
    changed_rows_ = may_be_undone ? std::optional(sqlite3_changes64(handle_)) : std::nullopt;
    if (may_be_undone && is_refused) RunScript("ROLLBACK TO quorate_statement");
    if (may_be_undone) RunScript("RELEASE quorate_statement");
    return code == SQLITE_DONE && !is_refused && ok();
  }

  template <class... Values>
  bool Run(std::string_view sql, const Values&... values) {
    return Step(sql, Binding(values...), [](sqlite3_stmt* /*row*/) { return true; });
  }

  template <class... Columns, class... Values>
  auto Select(std::string_view sql, const Values&... values) {
    return SelectBinding<Columns...>(sql, Binding(values...));
  }
  template <class... Columns, class Bind>
  auto SelectBinding(std::string_view sql, Bind bind) {
    using Tuple = std::tuple<Columns...>;
    using Row = std::conditional_t<sizeof...(Columns) == 1, std::tuple_element_t<0, Tuple>, Tuple>;
    std::vector<Row> rows;
    const bool is_done = Step(sql, bind, [&](sqlite3_stmt* row) {
      rows.push_back(RowOf<Row, Columns...>(row, std::index_sequence_for<Columns...>{}));
      return true;
    });
    if (!is_done) rows.clear();
    return rows;
  }

  // The table sqlite_sequence, which only AUTOINCREMENT makes.
  bool HasCounterTable() {
    return !Select<int>("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'").empty();
  }
  void MakeCounterTable() {
    RunUnguarded(
        "CREATE TABLE quorate_note_counter(id INTEGER PRIMARY KEY AUTOINCREMENT);"
        "DROP TABLE quorate_note_counter");
  }

  // Foreign keys rest while `change` runs, so that dropping a table deletes no rows of another, and
  // are checked afterwards. A refusal is a failure, or a table could be dropped without its copy.
  void Migrate(const std::function<void()>& change) {
    int has_keys = 0;
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_ENABLE_FKEY, -1, &has_keys);
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_ENABLE_FKEY, 0, nullptr);
    work_ = Work::kMigration;
    has_written_ = false;
    change();
    if (has_keys != 0 && has_written_) {
      for (const std::string& table :
           Select<std::string>("SELECT * FROM pragma_foreign_key_check LIMIT 1"))
        Fail(ErrorCode::kInternal, table, "OnNewLevel leaves rows whose foreign key has no parent");
      // Renaming a table takes its children's references along.
      for (const std::string& table : Select<std::string>(
               "SELECT key.\"table\" FROM sqlite_schema AS child, "
               "pragma_foreign_key_list(child.name) "
               "AS key WHERE lower(key.\"table\") NOT IN (SELECT lower(name) FROM sqlite_schema)"))
        Fail(ErrorCode::kInternal, table, "OnNewLevel leaves a reference to a table that is gone");
    }
    work_ = Work::kCalls;
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_ENABLE_FKEY, has_keys, nullptr);
  }

 private:
  enum class Work : std::uint8_t { kCalls, kQuestion, kMigration };

  static constexpr std::size_t kStatementsMax = 256;
  static constexpr const char* kOnlyRead = "a question may only read, since one server answers it";
  static constexpr const char* kNotKept =
      "this would last only as long as the process. Use no temporary or attached table, and give "
      "such pragmas to SqliteState as its settings";
  static constexpr const char* kNoRoomToSort =
      "a temporary file cannot be written: make room in the data directory, or in SQLITE_TMPDIR if "
      "that is set";
  static constexpr const char* kPragmaIsIgnored =
      "PRAGMA optimize and analysis_limit are ignored in a call, since their effect depends on "
      "what this process has done before. Use ANALYZE";
  static constexpr const char* kChangeIsRefused =
      "a call's CREATE, ALTER or DROP does not fit the tables, and is refused. Change tables in "
      "OnNewLevel, which runs only once";

  void Open(int flags) {
    constexpr int kBusyMilliseconds = 1000;  // another program may be reading the WAL back
    flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX;
    Check(sqlite3_open_v2(file_->path().c_str(), &handle_, flags, vfs_.name()), "open");
    if (!ok()) return;
    // Otherwise FTS5 loses the kind of an error that it meets in ORDER BY rank.
    sqlite3_extended_result_codes(handle_, 1);
    reads_ = &CheckedVfs::ReadsOf(handle_);
    reads_->has_checksums = file_->has_checksums();
    sqlite3_busy_timeout(handle_, kBusyMilliseconds);
    sqlite3_db_config(handle_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  }

  void RunUnguarded(const std::string& sql) {
    const bool was_guarded = std::exchange(is_guarded_, false);
    RunScript(sql);
    is_guarded_ = was_guarded;
  }

  void CountCommittedPages() {
    for (const auto pages : Select<std::int64_t>("PRAGMA page_count")) {
      reads_->committed_pages = pages;
      reads_->written_since.clear();
    }
  }

  // An FTS index whose content table was changed behind its back. Without checksums, that cannot be
  // told from damage, which must not change what a call does.
  [[nodiscard]] bool IsStaleIndex(int code) const {
    return code == SQLITE_CORRUPT && sqlite3_extended_errcode(handle_) == SQLITE_CORRUPT_VTAB &&
           (file_->has_checksums() || work_ == Work::kQuestion);
  }

  // After a statement's last step. True: it is refused, for a reason that all servers meet alike.
  bool Conclude(std::string_view sql, sqlite3_stmt* statement, int extended) {
    const int code = PrimaryCode(extended);
    const bool has_last_id = std::exchange(has_last_id_, false);
    const bool is_stale = IsStaleIndex(code);
    const bool is_refused =
        is_guarded_ && (code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH ||
                        code == SQLITE_TOOBIG || is_stale || code == SQLITE_ERROR ||
                        (has_last_id && (code == SQLITE_DONE || code == SQLITE_FULL)) ||
                        (veto_ != nullptr && code == SQLITE_DONE));
    const char* const why = veto_ != nullptr ? veto_
                            : has_last_id    ? "no row may have the highest id"
                            : is_stale       ? "an FTS index does not fit its content: rebuild it"
                                             : sqlite3_errmsg(handle_);
    refusal_ = is_refused ? why : "";
    Check(code == SQLITE_DONE || is_refused ? SQLITE_OK : extended, sql);
    if (is_refused && (work_ == Work::kMigration || (work_ == Work::kQuestion && is_stale)))
      Fail(ErrorCode::kInternal, sql, refusal_.c_str());
    sqlite3_reset(statement);
    // It may no longer fit the schema, which is a failure on a server that has not kept it.
    if (is_refused && code == SQLITE_ERROR) {
      sqlite3_finalize(statements_.extract(statements_.find(sql)).mapped());
      Prepare(sql);
    }
    if (is_guarded_ && sqlite3_get_autocommit(handle_) != 0)
      Fail(ErrorCode::kInternal, sql, "only a checkpoint may end the transaction");
    return is_refused;
  }

  // SQLite counts these as reading: pragmas that act as they are compiled, and two ways to
  // optimize.
  static bool WritesUnseen(int action, const char* name, const char* argument) {
    if (action == SQLITE_FUNCTION) return sqlite3_stricmp(argument, "optimize") == 0;
    if (action != SQLITE_PRAGMA) return false;
    if (argument == nullptr) return sqlite3_stricmp(name, "optimize") == 0;
    return sqlite3_strlike("%info", name, 0) != 0 && sqlite3_strlike("%list", name, 0) != 0 &&
           sqlite3_strlike("%check", name, 0) != 0;
  }

  // After the highest row id, SQLite draws ids at random, or says that the disk is full.
  static void OnRowWritten(void* self, int action, const char* /*database*/, const char* /*table*/,
                           sqlite3_int64 id) {
    if (action != SQLITE_DELETE && id == std::numeric_limits<sqlite3_int64>::max())
      static_cast<SqliteConnection*>(self)->has_last_id_ = true;
  }

  // The library decides how the file is locked and written.
  static int AuthorizeSetting(void* database, int action, const char* name,
                              const char* /*argument*/, const char* /*schema*/,
                              const char* /*trigger*/) {
    if (action != SQLITE_PRAGMA) return SQLITE_OK;
    const SqlToken pragma{name};
    const bool is_ignored =
        pragma.IsAnyOf({"optimize", "defer_foreign_keys", "journal_mode", "locking_mode",
                        "wal_checkpoint", "incremental_vacuum", "schema_version"}) ||
        (*static_cast<Database*>(database) == Database::kUsed &&
         pragma.IsAnyOf({"user_version", "application_id", "auto_vacuum"}));
    return is_ignored ? SQLITE_IGNORE : SQLITE_OK;
  }

  static int Authorize(void* self, int action, const char* name, const char* argument,
                       const char* database, const char* /*trigger*/) {
    const auto& connection = *static_cast<SqliteConnection*>(self);
    if (!connection.is_guarded_) return SQLITE_OK;
    const bool is_question = connection.work_ == Work::kQuestion;
    if (is_question && WritesUnseen(action, name, argument)) return SQLITE_DENY;
    // Logs of release 0.3 may have these, so they are no failure.
    if (action == SQLITE_PRAGMA &&
        (sqlite3_stricmp(name, "optimize") == 0 ||
         (argument != nullptr && sqlite3_stricmp(name, "analysis_limit") == 0))) {
      connection.point_out_(kPragmaIsIgnored, name);
      return SQLITE_IGNORE;
    }
    const bool is_temporary =
        action == SQLITE_INSERT && database != nullptr && std::string_view(database) == "temp";
    if (is_temporary || action == SQLITE_ATTACH) return SQLITE_DENY;
    if (action != SQLITE_PRAGMA || argument == nullptr) return SQLITE_OK;
    for (const char* setting :
         {"automatic_index", "cache_spill", "case_sensitive_like", "defer_foreign_keys",
          "foreign_keys", "ignore_check_constraints", "legacy_alter_table", "query_only",
          "recursive_triggers", "reverse_unordered_selects"}) {
      if (sqlite3_stricmp(name, setting) == 0) return SQLITE_DENY;
    }
    return SQLITE_OK;
  }

  sqlite3_stmt* Prepare(std::string_view sql) {
    if (!ok()) return nullptr;
    if (const auto found = statements_.find(sql); found != statements_.end()) return found->second;
    if (const char* why = is_guarded_ ? WhyForbidden(sql) : nullptr) {
      Fail(ErrorCode::kInternal, sql, why);
      return nullptr;
    }
    if (statements_.size() == kStatementsMax) ForgetStatements();
    sqlite3_stmt* statement = nullptr;
    const char* rest = nullptr;
    const auto compile = [&] {
      return sqlite3_prepare_v2(handle_, sql.data(), static_cast<int>(sql.size()), &statement,
                                &rest);
    };
    int code = compile();
    // A dump leaves that table out if it is empty and unused, so only some servers have it.
    if (code == SQLITE_ERROR && is_guarded_ && MissesCounterTable(sqlite3_errmsg(handle_))) {
      MakeCounterTable();
      code = compile();
    }
    // Whether a change fits the tables depends on the calls before it, as a constraint does.
    const bool is_refused = code == SQLITE_ERROR && is_guarded_ && work_ == Work::kCalls &&
                            ChangesTables(sql) && BlamesTheTables(sqlite3_errmsg(handle_));
    Check(is_refused ? SQLITE_OK : code, sql);
    if (is_refused) {
      refusal_ = sqlite3_errmsg(handle_);
      point_out_(kChangeIsRefused, sql);
      return nullptr;
    }
    const auto used = ok() ? static_cast<std::size_t>(rest - sql.data()) : sql.size();
    if (statement == nullptr || !TokensOfSql(sql.substr(used)).empty())
      Fail(ErrorCode::kInternal, sql, "this must be exactly one statement");
    if (ok()) return statements_.emplace(sql, statement).first->second;
    sqlite3_finalize(statement);
    return nullptr;
  }

  void ForgetStatements() {
    for (const auto& [sql, statement] : std::exchange(statements_, {})) sqlite3_finalize(statement);
  }

  void Fail(ErrorCode code, std::string_view doing, const char* why) {
    constexpr std::size_t kShownBytes = 200;
    if (!ok()) return;
    const std::string what = why + (" (" + std::string(doing.substr(0, kShownBytes)) + ")");
    const bool is_for_client = work_ == Work::kQuestion && code == ErrorCode::kInternal;
    failure_ = {code, is_for_client ? what : file_->path() + ": " + what};
    if (code == ErrorCode::kDamaged) static_cast<void>(file_->OnDamage(failure_.message()));
  }

  const std::shared_ptr<DatabaseFile> file_;
  CheckedVfs vfs_{file_->path()};
  PageReads* reads_ = nullptr;
  PointOut point_out_ = [](const char* /*mistake*/, std::string_view /*sql*/) {};
  Work work_ = Work::kCalls;
  bool has_written_ = false;  // in a migration
  sqlite3* handle_ = nullptr;
  std::map<std::string, sqlite3_stmt*, std::less<>> statements_;
  bool is_guarded_ = false;
  bool has_last_id_ = false;  // the statement that runs has written it
  const char* veto_ = nullptr;
  std::optional<std::int64_t> changed_rows_;
  Status failure_;
  std::string refusal_;
};

}  // namespace paxos::storage::detail
