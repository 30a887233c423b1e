// A connection to an SQLite database whose first failure is final: later statements do nothing. So
// no write follows a transaction that SQLite has rolled back over a full disk [K3].
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "paxos/codec/shape.h"
#include "paxos/result.h"
#include "storage/sqlite/forbidden_words.h"

namespace paxos::storage::detail {

class SqliteConnection {
 public:
  explicit SqliteConnection(std::string path) : path_(std::move(path)) {
    constexpr int kFlags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    constexpr int kBusyMilliseconds = 1000;  // another program may be reading the WAL back
    Check(sqlite3_open_v2(path_.c_str(), &handle_, kFlags, nullptr), "open");
    if (ok()) sqlite3_busy_timeout(handle_, kBusyMilliseconds);
  }
  // It rolls the open transaction back.
  ~SqliteConnection() {
    ForgetStatements();
    if (!ok()) KeepWalAtClose();
    sqlite3_close_v2(handle_);
  }
  SqliteConnection(const SqliteConnection&) = delete;
  SqliteConnection& operator=(const SqliteConnection&) = delete;

  [[nodiscard]] bool ok() const { return failure_.ok(); }
  [[nodiscard]] const Status& failure() const { return failure_; }
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  [[nodiscard]] sqlite3* handle() const { return handle_; }

  // The last connection moves the WAL into the file and removes it. After a failed sync, only a new
  // start writes all of its pages again.
  void KeepWalAtClose() {
    if (handle_ != nullptr)
      sqlite3_db_config(handle_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  }

  void RunScript(const std::string& sql) {
    if (ok()) Check(sqlite3_exec(handle_, sql.c_str(), nullptr, nullptr, nullptr), sql);
  }

  // From here on it is a failure if a transaction ends in any other way than by CommitAndBegin, or
  // if a statement leaves something with the connection, which the next process would not have.
  void Guard() {
    if (!ok()) return;
    is_guarded_ = true;
    sqlite3_commit_hook(
        handle_, [](void* is_guarded) { return *static_cast<bool*>(is_guarded) ? 1 : 0; },
        &is_guarded_);
    sqlite3_set_authorizer(handle_, Authorize, nullptr);
    sqlite3_update_hook(handle_, OnRowWritten, this);
  }
  Status CommitAndBegin() {
    const bool was_guarded = std::exchange(is_guarded_, false);
    RunScript("COMMIT; BEGIN IMMEDIATE");
    is_guarded_ = was_guarded;
    return failure_;
  }

  // `bind` and `on_row` get the statement, and `on_row` returns whether to go on. False: it has
  // failed, or is refused.
  template <class Bind, class OnRow>
  bool Step(std::string_view sql, Bind bind, OnRow on_row) {
    sqlite3_stmt* const statement = Prepare(sql);
    if (statement == nullptr) return false;
    // SQLite itself undoes the first rows of a statement only after some errors.
    const bool may_be_undone = is_guarded_ && sqlite3_stmt_readonly(statement) == 0;
    if (may_be_undone) RunScript("SAVEPOINT quorate_statement");
    int code = bind(statement);
    if (code == SQLITE_OK) code = sqlite3_step(statement);
    while (code == SQLITE_ROW) code = on_row(statement) ? sqlite3_step(statement) : SQLITE_DONE;
    // These depend on the call alone, so all servers meet them alike.
    const bool has_last_id = std::exchange(has_last_id_, false);
    const bool is_refused =
        is_guarded_ &&
        (code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH || code == SQLITE_TOOBIG ||
         code == SQLITE_ERROR || (has_last_id && (code == SQLITE_DONE || code == SQLITE_FULL)));
    const char* const why =
        has_last_id ? "no row may have the highest id" : sqlite3_errmsg(handle_);
    refusal_ = is_refused ? why : "";
    if (code != SQLITE_DONE && !is_refused) Check(code, sql);
    sqlite3_reset(statement);
    // It may no longer fit the schema, which is a failure on a server that has not kept it.
    if (is_refused && code == SQLITE_ERROR) {
      sqlite3_finalize(statements_.extract(statements_.find(sql)).mapped());
      Prepare(sql);
    }
    if (is_guarded_ && sqlite3_get_autocommit(handle_) != 0)
      Fail(ErrorCode::kInternal, sql, "only a checkpoint may end the transaction");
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
    using Tuple = std::tuple<Columns...>;
    using Row = std::conditional_t<sizeof...(Columns) == 1, std::tuple_element_t<0, Tuple>, Tuple>;
    std::vector<Row> rows;
    const bool is_done = Step(sql, Binding(values...), [&](sqlite3_stmt* row) {
      rows.push_back(RowOf<Row, Columns...>(row, std::index_sequence_for<Columns...>{}));
      return true;
    });
    if (!is_done) rows.clear();
    return rows;
  }

  static std::string_view BytesOf(sqlite3_stmt* row, int column) {
    const auto* bytes = static_cast<const char*>(sqlite3_column_blob(row, column));
    return {bytes, static_cast<std::size_t>(sqlite3_column_bytes(row, column))};
  }
  // SQLite would take a null pointer for NULL. The bytes must last until the statement has run.
  static int BindText(sqlite3_stmt* statement, int place, std::string_view text) {
    return sqlite3_bind_text64(statement, place, text.empty() ? "" : text.data(), text.size(),
                               SQLITE_STATIC, SQLITE_UTF8);
  }

 private:
  static constexpr std::size_t kStatementsMax = 256;

  // After the highest row id, SQLite draws ids at random, or says that the disk is full.
  static void OnRowWritten(void* self, int action, const char* /*database*/, const char* /*table*/,
                           sqlite3_int64 id) {
    if (action != SQLITE_DELETE && id == std::numeric_limits<sqlite3_int64>::max())
      static_cast<SqliteConnection*>(self)->has_last_id_ = true;
  }

  static int Authorize(void* /*unused*/, int action, const char* name, const char* argument,
                       const char* database, const char* /*trigger*/) {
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

  template <class... Values>
  static auto Binding(const Values&... values) {
    return [&](sqlite3_stmt* statement) {
      const bool fits = sqlite3_bind_parameter_count(statement) == sizeof...(Values);
      int code = fits ? SQLITE_OK : SQLITE_RANGE;
      [[maybe_unused]] int place = 0;
      ((code = code == SQLITE_OK ? Bind(statement, ++place, values) : code), ...);
      return code;
    };
  }

  template <class T>
  static int Bind(sqlite3_stmt* statement, int place, const T& value) {
    if constexpr (shape::Optional<T>) {
      return value ? Bind(statement, place, *value) : sqlite3_bind_null(statement, place);
    } else if constexpr (std::is_convertible_v<const T&, std::string_view>) {
      return BindText(statement, place, value);
    } else if constexpr (std::is_floating_point_v<T>) {
      return sqlite3_bind_double(statement, place, value);
    } else if constexpr (shape::Id<T>) {
      return Bind(statement, place, value.value());
    } else if constexpr (shape::TimePoint<T>) {
      return Bind(statement, place, value.time_since_epoch().count());
    } else if constexpr (shape::Duration<T>) {
      return Bind(statement, place, value.count());
    } else {
      return sqlite3_bind_int64(statement, place, static_cast<sqlite3_int64>(value));
    }
  }

  template <class T>
  static T Column(sqlite3_stmt* row, int column) {
    if constexpr (shape::Optional<T>) {
      if (sqlite3_column_type(row, column) == SQLITE_NULL) return std::nullopt;
      return Column<typename T::value_type>(row, column);
    } else if constexpr (shape::Bytes<T>) {
      return T(BytesOf(row, column));
    } else if constexpr (std::is_floating_point_v<T>) {
      return static_cast<T>(sqlite3_column_double(row, column));
    } else if constexpr (shape::Id<T> || shape::Duration<T>) {
      return T(Column<typename T::rep>(row, column));
    } else if constexpr (shape::TimePoint<T>) {
      return T(Column<typename T::duration>(row, column));
    } else {
      return static_cast<T>(sqlite3_column_int64(row, column));
    }
  }

  template <class Row, class... Columns, std::size_t... kColumn>
  static Row RowOf(sqlite3_stmt* row, std::index_sequence<kColumn...> /*all*/) {
    return Row(Column<Columns>(row, kColumn)...);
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
    Check(sqlite3_prepare_v2(handle_, sql.data(), static_cast<int>(sql.size()), &statement, &rest),
          sql);
    if (statement != nullptr) statements_.emplace(sql, statement);
    const auto used = ok() ? static_cast<std::size_t>(rest - sql.data()) : 0;
    if (statement == nullptr || sql.find_first_not_of(" \t\r\n;", used) != std::string_view::npos)
      Fail(ErrorCode::kInternal, sql, "this must be exactly one statement");
    return ok() ? statement : nullptr;
  }

  void ForgetStatements() {
    for (const auto& [sql, statement] : std::exchange(statements_, {})) sqlite3_finalize(statement);
  }

  void Check(int code, std::string_view doing) {
    if (code == SQLITE_OK) return;
    if (code == SQLITE_RANGE)
      return Fail(ErrorCode::kInternal, doing, "it needs one value for each `?`");
    if (code == SQLITE_AUTH) {
      return Fail(ErrorCode::kInternal, doing,
                  "this would last only as long as the process. Use no temporary or attached "
                  "table, and give such pragmas to SqliteState as its settings");
    }
    const bool is_damage = code == SQLITE_CORRUPT || code == SQLITE_NOTADB;
    const ErrorCode other = code == SQLITE_ERROR ? ErrorCode::kInternal : ErrorCode::kIo;
    const ErrorReason reason =
        code == SQLITE_FULL && ok() ? ErrorReason::kDiskFull : failure_.reason();
    Fail(is_damage ? ErrorCode::kDamaged : other, doing, sqlite3_errmsg(handle_));
    failure_ = failure_.WithReason(reason);
  }
  void Fail(ErrorCode code, std::string_view doing, const char* why) {
    constexpr std::size_t kShownBytes = 200;
    if (ok())
      failure_ = {code,
                  path_ + ": " + why + " (" + std::string(doing.substr(0, kShownBytes)) + ")"};
  }

  const std::string path_;
  sqlite3* handle_ = nullptr;
  std::map<std::string, sqlite3_stmt*, std::less<>> statements_;
  bool is_guarded_ = false;
  bool has_last_id_ = false;  // the statement that runs has written it
  Status failure_;
  std::string refusal_;
};

}  // namespace paxos::storage::detail
