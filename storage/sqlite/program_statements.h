// Runs the statements of the program, as opposed to the library's own. From kTermsLevel on [U1]:
//
// - A call that ignores a refused statement is undone, so that no half of a call stays.
// - changes() counts the program's last INSERT, UPDATE or DELETE in this command. SQLite's own
//   count also has the library's statements, and those that a savepoint makes FTS5 run.
// - What differs between servers is a wrong statement in a command.
// - ANALYZE keeps no samples, which only some builds of SQLite take and use.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/sqlite/connection.h"
#include "storage/sqlite/rebuilt_tables.h"

namespace paxos::storage {
namespace detail {

// The first refusal in a command that the program has not looked at. Statements are numbered.
struct IgnoredRefusal {
  // It covers later refusals too, since `a && b` looks only at the first.
  void OnLookAt(std::uint64_t looked_at) {
    if (looked_at <= statement) statement = 0;
  }

  std::uint64_t statement = 0;  // 0: there is none
  std::string what{};
};

}  // namespace detail

// What SqliteState::Run returns: a bool that knows whether the program has looked at it.
class SqlOutcome {
 public:
  SqlOutcome() = default;
  SqlOutcome(detail::IgnoredRefusal& ignored, std::uint64_t failed)
      : ignored_(&ignored), statement_(failed) {}

  operator bool() const {  // NOLINT(google-explicit-constructor): it stands for a bool
    if (ignored_ != nullptr) ignored_->OnLookAt(statement_);
    return ignored_ == nullptr;
  }

 private:
  detail::IgnoredRefusal* ignored_ = nullptr;  // null: the statement has run
  std::uint64_t statement_ = 0;
};

namespace detail {

class ProgramStatements {
 public:
  enum class Rules : std::uint8_t { kOld, kTerms };

  // Goes on with this database, which must not run a statement once this object is gone.
  void Use(SqliteConnection& database) {
    *this = {};
    database_ = &database;
    if (!database.ok()) return;
    database.Check(
        sqlite3_create_function(database.handle(), "changes", 0, SQLITE_UTF8 | SQLITE_INNOCUOUS,
                                this, Changes, nullptr, nullptr),
        "define changes()");
  }

  void EnterCommand(Rules rules) {
    LeaveCommand();
    rules_ = rules;
    is_in_command_ = true;
  }

  void Migrate(const std::function<void()>& change) {
    if (rules_ == Rules::kTerms) rebuilt_ = std::make_unique<RebuiltTables>(*database_);
    change();
    if (rebuilt_) std::exchange(rebuilt_, nullptr)->Finish();
    changes_ = 0;
  }

  template <class... Values>
  SqlOutcome Run(std::string_view sql, const Values&... values) {
    const Traits traits = Begin(sql);
    const bool has_run = database_->Step(sql, Binding(traits, values...),
                                         [](sqlite3_stmt* /*row*/) { return true; });
    End(traits);
    if (has_run) return {};
    if (IsInCall() && database_->ok() && ignored_.statement == 0)
      ignored_ = {number_, database_->refusal() + ": " + std::string(sql)};
    return {ignored_, number_};
  }

  template <class... Columns, class... Values>
  auto Select(std::string_view sql, const Values&... values) {
    const Traits traits = Begin(sql);
    auto rows = database_->SelectBinding<Columns...>(sql, Binding(traits, values...));
    End(traits);
    return rows;
  }

  const std::string& ReadRefusal() {
    ignored_.OnLookAt(number_);
    return database_->refusal();
  }

  // As DiskState::EndCall.
  Status EndCall() {
    const bool is_undone = std::exchange(ignored_.statement, 0) != 0;
    if (is_undone && has_savepoint_) database_->RunScript("ROLLBACK TO quorate_command");
    if (is_undone) database_->Tell(kCallIsUndone, ignored_.what);
    ReleaseSavepoint();
    return is_undone ? Status(ErrorCode::kInvalidArgument, ignored_.what) : Status::Ok();
  }

  void LeaveCommand() {
    if (std::exchange(ignored_.statement, 0) != 0) database_->Tell(kRestStays, ignored_.what);
    ReleaseSavepoint();
    is_in_command_ = false;
    changes_ = 0;
  }

 private:
  // What the text of a statement says.
  struct Traits {
    const char* why_servers_differ = nullptr;
    bool only_selects = false;
    bool counts_rows = false;
    bool analyzes = false;
    bool binds_date_modifier = false;
  };

  static constexpr std::size_t kTraitsMax = 256;
  static constexpr const char* kCallIsUndone =
      "a call has ignored that a statement was refused, so the call is undone, and its client gets "
      "an error. Test the result of Run, or write OR IGNORE";
  static constexpr const char* kRestStays =
      "the program has ignored that a statement was refused. The other statements stay, since only "
      "the Apply of a typed machine can be undone. Test the result of Run, or write OR IGNORE";

  static Traits TraitsOf(std::string_view sql) {
    const std::vector<SqlToken> tokens = SplitSql(sql);
    const SqlToken verb = tokens.empty() ? SqlToken{} : tokens.front();
    const auto is_bound = [](const SqlToken& token) {
      return token.text.find_first_of("?:@$") == 0;
    };
    return {.why_servers_differ = WhyServersDiffer(sql),
            .only_selects = verb.Is("select"),
            .counts_rows = verb.IsAnyOf({"insert", "replace", "update", "delete", "with"}),
            .analyzes = verb.Is("analyze"),
            .binds_date_modifier = std::ranges::any_of(DateModifiersOf(sql), is_bound)};
  }

  [[nodiscard]] bool HasTerms() const {
    return rules_ == Rules::kTerms && is_in_command_ && !database_->is_in_question();
  }
  [[nodiscard]] bool IsInCall() const { return HasTerms() && !database_->is_in_migration(); }

  Traits Begin(std::string_view sql) {
    ++number_;
    if (database_->is_in_question()) return {};
    auto known = traits_.find(sql);
    if (known == traits_.end()) {
      if (traits_.size() == kTraitsMax) traits_.clear();
      known = traits_.emplace(sql, TraitsOf(sql)).first;
    }
    const Traits& traits = known->second;
    if (const char* why = traits.why_servers_differ)
      HasTerms() ? database_->FailAsWrong(sql, why) : database_->Tell(why, sql);
    if (rebuilt_) rebuilt_->OnStatement(sql);
    // After a trigger, SQLite goes back to its count of the statement before. That must not be one
    // of a checkpoint, which servers make at different times.
    if (IsInCall() && !traits.only_selects && !std::exchange(has_savepoint_, true))
      database_->RunScript("SAVEPOINT quorate_command; DELETE FROM quorate_note WHERE 0");
    return traits;
  }

  template <class... Values>
  auto Binding(const Traits& traits, const Values&... values) {
    return [&, this](sqlite3_stmt* statement) {
      const int code = SqliteValues::Binding(values...)(statement);
      counts_before_ = CountsOfSqlite();
      if (traits.binds_date_modifier && HasTerms()) RefuseBoundTimeZone(statement);
      return code;
    };
  }

  // A client may have sent that value, so it must not end the server.
  void RefuseBoundTimeZone(sqlite3_stmt* statement) {
    const std::unique_ptr<char, void (*)(void*)> sql(sqlite3_expanded_sql(statement), sqlite3_free);
    if (sql && NamesTimeZone(sql.get())) database_->Veto(kZonesDiffer);
  }

  void End(const Traits& traits) {
    const bool has_run = database_->refusal().empty();
    if (traits.counts_rows && database_->changed_rows()) {
      changes_ = has_run ? *database_->changed_rows() : 0;
      counted_statement_ = number_;
    }
    if (traits.analyzes && has_run && HasTerms() &&
        !database_->Select<int>("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_stat4'").empty())
      database_->RunScript("DELETE FROM sqlite_stat4; ANALYZE sqlite_schema");
  }

  // It also ends the savepoints that the program has left open, as a checkpoint would at any time.
  void ReleaseSavepoint() {
    if (std::exchange(has_savepoint_, false)) database_->RunScript("RELEASE quorate_command");
  }

  [[nodiscard]] std::pair<std::int64_t, std::int64_t> CountsOfSqlite() const {
    return {sqlite3_changes64(database_->handle()), sqlite3_total_changes64(database_->handle())};
  }

  // Inside a trigger, SQLite's count is that of the trigger's last statement, and is right.
  static void Changes(sqlite3_context* call, int /*count*/, sqlite3_value** /*arguments*/) {
    auto& self = *static_cast<ProgramStatements*>(sqlite3_user_data(call));
    const auto counts = self.CountsOfSqlite();
    const bool is_ours = self.rules_ == Rules::kTerms && counts == self.counts_before_;
    if (is_ours) self.ignored_.OnLookAt(self.counted_statement_);
    sqlite3_result_int64(call, is_ours ? self.changes_ : counts.first);
  }

  SqliteConnection* database_ = nullptr;
  std::map<std::string, Traits, std::less<>> traits_;
  Rules rules_ = Rules::kOld;
  bool is_in_command_ = false;
  bool has_savepoint_ = false;
  std::uint64_t number_ = 0;  // of the last statement
  IgnoredRefusal ignored_;
  std::int64_t changes_ = 0;
  std::uint64_t counted_statement_ = 0;                  // whose rows changes_ has
  std::pair<std::int64_t, std::int64_t> counts_before_;  // the statement that runs
  std::unique_ptr<RebuiltTables> rebuilt_;               // during a migration
};

}  // namespace detail
}  // namespace paxos::storage
