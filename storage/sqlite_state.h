// The state of a machine in an SQLite database, with all that a DiskState needs. Derive from it,
// and use Run and Select in Apply and Answer; docs/embed/disk.md has an example. It is all in
// headers, so link your program to SQLite 3.37 or newer.
//
// Write an ORDER BY wherever order shows. A statement that could differ between servers, such as
// random(), or that would end the transaction which many calls share, ends the server instead.
// Savepoints work, and 'now' is the time of day that the leader has put into the log. In a question
// it is the server's clock, but not before the last call. Rows that the schema inserts get the time
// at which the cluster began. PRAGMA optimize is ignored, since its effect depends on what the
// process has done before. ANALYZE works, but keeps no samples in sqlite_stat4.
//
// Its directory holds `state-N.db` in WAL mode, where the highest N that has a checkpoint counts.
// Each page has a checksum [K4]. The table quorate_note is the library's own. Other programs may
// open the database read-only, and see its last checkpoint.
#pragma once

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "paxos/disk_state.h"
#include "paxos/state_machine.h"
#include "storage/sqlite/database.h"
#include "storage/sqlite/dump_loader.h"
#include "storage/sqlite/files.h"
#include "storage/sqlite/first_state.h"
#include "storage/sqlite/member_watch.h"
#include "storage/sqlite/program_statements.h"
#include "storage/sqlite/sql_clock.h"

namespace paxos::storage {

class SqliteState : public DiskState {
 public:
  // `schema` makes the tables of a new database. It must stay the same in later programs, like any
  // first state: change tables in OnNewLevel. `settings` are pragmas for each connection, such as
  // "PRAGMA foreign_keys = ON". Those that change results or query plans must stay the same as
  // well. Other statements, query_only and UTF-16 are refused there, and pragmas that manage the
  // file, such as journal_mode, are ignored. user_version and application_id count only for a new
  // database.
  explicit SqliteState(std::string schema, std::string settings = {})
      : setup_{std::move(schema), std::move(settings)} {}

  // Runs one statement, whose `?` stand for `values`: integers, enums, ids, log times, doubles,
  // strings, SqliteBlobs, vectors of bytes, and optionals of these. `sql` is compiled once and
  // kept, so it should be a literal. The result converts to false if the statement is refused, or
  // the database has failed. A typed call that looks at neither the result, nor refusal(), nor
  // changes() is then undone with its events and late replies, and its client gets an error.
  template <class... Values>
  SqlOutcome Run(std::string_view sql, const Values&... values) {
    return statements_.Run(sql, values...);
  }

  // The rows of a statement, as tuples of these types, or as values if there is one column. There
  // are none if it is refused, or once the database has failed: the node then stops without a
  // reply. A wrong statement in a question only gives that question an error.
  template <class... Columns, class... Values>
  auto Select(std::string_view sql, const Values&... values) const {
    return statements_.Select<Columns...>(sql, values...);
  }
  // The first row only, if there is one.
  template <class... Columns, class... Values>
  auto SelectOne(std::string_view sql, const Values&... values) const {
    auto rows = Select<Columns...>(sql, values...);
    return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
  }

  // Why the last statement was refused, or empty: its values break a constraint, or are no JSON, or
  // the like. It has then changed nothing. The words differ between versions of SQLite, so keep
  // them out of replies and the state. Also refused are a CREATE, ALTER or DROP with a missing or
  // duplicate name, 'localtime' or 'utc' as a bound modifier, and the row id 2^63 - 1, after which
  // SQLite would pick ids at random.
  [[nodiscard]] const std::string& refusal() const { return statements_.ReadRefusal(); }

  // Gives so many free pages back to the file system, soon after the next checkpoint. Rows keep
  // their ids. Call it wherever the state may change.
  void ShrinkDatabase(std::uint32_t pages_max) { database_->Shrink(pages_max); }

  // Override it to change tables. Foreign keys are checked at its end, so a table can be rebuilt,
  // and a refused statement counts as a wrong one. Examine tries it on a server's data. A rebuilt
  // table keeps its AUTOINCREMENT counter, unless the migration names sqlite_sequence.
  void OnNewLevel(std::uint32_t /*level*/) override {}

  // Only in OnNewLevel. In a database that release 0.6 or older has filled, 'now' counts from 1970.
  // This makes it the time of day, and returns what to add to times that were computed from 'now'.
  // That is zero if 'now' was the time of day already.
  std::chrono::seconds UseTimeOfDay() {
    detail::SqliteConnection& connection = database_->connection();
    const auto ahead = connection.is_in_migration() ? clock_.UseTimeOfDay() : std::nullopt;
    if (!ahead)
      connection.FailAsWrong("UseTimeOfDay", "call it in OnNewLevel, for a level that is new");
    return ahead.value_or(std::chrono::seconds{});
  }

  // Typed calls it, unless the class says `static constexpr bool kHasScratchMembers = true`.
  template <class Derived>
  void WatchMembersOf(const Derived& derived) {
    members_.Watch(derived, *this);
  }

  // ---- DiskState
  Status Open(const std::string& directory) override {
    directory_ = directory;
    if (Status valid = setup_.Validate(); !valid.ok()) return valid;
    if (detail::NamesTimeZone(setup_.schema)) PointOut(detail::kZonesDiffer);
    Result<detail::FoundDatabases> found = detail::FindDatabases(directory_);
    if (!found) return found.error();
    former_ = std::move(found->former);
    Status opened = OpenGeneration(found->newest);
    return opened.ok() && database_->IsUnused() ? TakeBackWholeDatabase() : opened;
  }

  // A damaged database stays until its successor has a checkpoint.
  Status OpenToServe(const std::string& directory,
                     const std::function<void(const std::string&)>& warn) override {
    Status opened = Open(directory);
    if (opened.ok() && !database_->file()->has_checksums()) opened = AddChecksums(warn);
    if (opened.ok() && std::ranges::count(former_, generation_) > 0) {
      warn(database_->file()->path() +
           " was set aside as damaged, but all its pages are right, so it is used again");
    }
    if (opened.code() != ErrorCode::kDamaged) return opened;
    warn("the database is damaged: " + opened.message() +
         ". A new one takes its place, and is filled from the log or by the other servers");
    const Status made = detail::MakeEmptyFile(detail::DatabasePath(directory_, generation_ + 1));
    return made.ok() ? Open(directory) : made;
  }

  Result<std::string> ReadNote() override { return detail::ReadNoteOf(database_->connection()); }
  Status WriteNote(std::string_view note) override {
    return detail::WriteNoteTo(database_->connection(), note);
  }
  // A node commits only a database that it has accepted.
  Status Commit() override {
    SqliteState::LeaveCommand();
    Status committed = database_->Commit();
    if (!committed.ok()) return committed;
    for (const std::uint64_t generation : std::exchange(former_, {}))
      detail::RemoveDatabase(detail::DatabasePath(directory_, generation));
    return committed;
  }
  [[nodiscard]] Status failure() const override { return database_->failure(); }

  std::unique_ptr<FrozenState> FreezeCommitted() override {
    return std::make_unique<detail::SqliteDump>(database_->file());
  }

  std::unique_ptr<LoadedState> PrepareLoad() override {
    return std::make_unique<Loaded>(NextLoadPath(), setup_);
  }

  // No name is used twice, so a dump of the former database may go on undisturbed.
  Status SwitchTo(LoadedState& state) override {
    auto& loaded = dynamic_cast<Loaded&>(state);
    const std::string former = database_->file()->path();
    Status renamed = detail::RenameDurably(loaded.path, directory_, generation_ + 1);
    if (!renamed.ok()) return renamed;
    loaded.path = former;
    loaded.former = std::move(database_);
    loaded.former->OnReplaced();
    return OpenGeneration(generation_ + 1);
  }

  void EnterCommand(const ApplyContext& context) override {
    const bool has_terms = context.levels.core >= kTermsLevel || context.time_of_day;
    members_.Remember();
    statements_.EnterCommand(has_terms ? Statements::Rules::kTerms : Statements::Rules::kOld);
    clock_.EnterCommand(context.log_time, context.time_of_day);
    // After a migration, a new database could not be told from a used one.
    const bool migrates = has_terms && level_ < context.levels.machine;
    if (!clock_.is_chosen() && (context.time_of_day || migrates)) ChooseClock();
    OnNextCommand(context.log_time, context.levels.machine);
  }
  void OnNextCommand(LogTime log_time, std::uint32_t level) override {
    clock_.SetLogTime(log_time);
    while (level_ < level && failure().ok()) {
      database_->Migrate([this] { statements_.Migrate([this] { OnNewLevel(level_ + 1); }); });
      WriteOwnRow(database_->connection(), detail::OwnRow::kLevel, ++level_);
    }
  }
  Status EndCall() override {
    members_.Compare(database_->connection());
    return statements_.EndCall();
  }
  void LeaveCommand() override {
    members_.Compare(database_->connection());
    statements_.LeaveCommand();
    clock_.LeaveCommand();
  }

  [[nodiscard]] std::uint32_t MigratedLevel() const override { return level_; }
  void PointOutMistakesTo(const std::function<void(const std::string&)>& tell) override {
    tell_ = tell;
  }

  void BeginQuestion() override { database_->connection().BeginQuestion(); }
  Status EndQuestion() override { return database_->connection().EndQuestion(); }

  std::function<Result<bool>()> BeginDatabaseCheck() override {
    const auto page_bytes = SelectOne<std::size_t>("PRAGMA page_size");
    if (!page_bytes) return nullptr;
    return detail::PageCheck(database_->file(), *page_bytes);
  }

  [[nodiscard]] bool WantsCheckpoint() const override { return database_->HasBadWal(); }

  [[nodiscard]] bool MayChangeThreads() const override { return true; }
  [[nodiscard]] std::uint32_t FirstStateDigest() const override { return setup_.Digest(); }

 private:
  using Statements = detail::ProgramStatements;

  struct Loaded final : LoadedState {
    Loaded(std::string file, detail::SqliteSetup given)
        : path(std::move(file)), setup(std::move(given)) {}
    ~Loaded() override {
      former.reset();
      database.reset();
      detail::RemoveDatabase(path);
    }

    detail::DumpLoader Begin() {
      using File = detail::DatabaseFile;
      database = std::make_unique<detail::SqliteConnection>(
          std::make_shared<File>(path, File::Pages::kChecked), setup.settings);
      // Without secure_delete, a page that is freed might never be written.
      database->RunScript(
          "PRAGMA foreign_keys = OFF; PRAGMA ignore_check_constraints = ON; PRAGMA secure_delete = "
          "ON;"
          "PRAGMA journal_mode = OFF; PRAGMA synchronous = FULL; BEGIN");
      setup.WriteTo(*database);
      return detail::DumpLoader(*database);
    }
    Status Load(StateSource& snapshot) override { return Begin().Load(snapshot); }
    Status Commit(std::string_view note) override {
      if (Status written = detail::WriteNoteTo(*database, note); !written.ok()) return written;
      database->RunScript("COMMIT; PRAGMA journal_mode = WAL");
      database->RemoveWalAtClose();
      return std::exchange(database, nullptr)->failure();
    }

    std::string path;
    const detail::SqliteSetup setup;
    std::unique_ptr<detail::SqliteConnection> database;
    std::unique_ptr<detail::SqliteDatabase> former;
  };

  void PointOut(const char* mistake, std::string_view sql = {}) {
    constexpr std::size_t kShownBytes = 200;
    if (!tell_ || !told_.insert(mistake).second) return;
    tell_(mistake + (sql.empty() ? "" : " (" + std::string(sql.substr(0, kShownBytes)) + ")"));
  }

  std::string NextLoadPath() { return directory_ + "/loading-" + std::to_string(++loads_) + ".db"; }

  Status OpenGeneration(std::uint64_t generation) {
    generation_ = generation;
    database_ = std::make_unique<detail::SqliteDatabase>();
    Status opened = database_->Open(detail::DatabasePath(directory_, generation), setup_);
    if (opened.ok()) return BeginToUse();
    statements_.Use(database_->connection());  // whose failure they report
    return opened;
  }

  // Release 0.4 took whole databases for damaged, with SQLite 3.45 or newer, and a disk may fail a
  // read only once. Such a database is as of a checkpoint, which the node compares with its log as
  // at any start [K1, K2]. Nothing is removed before the node has accepted it.
  Status TakeBackWholeDatabase() {
    for (std::uint64_t& generation : former_) {
      const std::string path = detail::DatabasePath(directory_, generation);
      auto former = std::make_unique<detail::SqliteDatabase>();
      // With the mark, Open reads all pages.
      Status opened = detail::MakeEmptyFile(path + "-suspect");
      if (opened.ok()) opened = former->Open(path, setup_);
      const Result<std::string> note =
          opened.ok() ? detail::ReadNoteOf(former->connection()) : opened;
      // A full disk says nothing about the database, which may be the last copy.
      if (!note && note.error().code() != ErrorCode::kDamaged)
        return note.error().Annotate("check the database that was set aside");
      if (!note || note->empty() || !former->file()->has_checksums()) continue;
      generation = generation_;  // the unused database is removed in its place
      database_ = std::move(former);
      return BeginToUse();
    }
    return Status::Ok();
  }

  Status BeginToUse() {
    detail::SqliteConnection& connection = database_->connection();
    level_ = detail::ReadOwnRow<std::uint32_t>(connection, detail::OwnRow::kLevel).value_or(1);
    connection.PointOutMistakesTo(
        [this](const char* mistake, std::string_view sql) { PointOut(mistake, sql); });
    statements_.Use(connection);
    clock_.Use(connection);
    const Result<std::string> note = detail::ReadNoteOf(connection);
    return note ? Status::Ok() : note.error();
  }

  // It goes by the rows alone, which are all that a server with a snapshot knows of the past.
  void ChooseClock() {
    detail::FirstState first(setup_);
    const auto likeness = first.CompareWith(database_->connection());
    if (likeness == detail::FirstState::Likeness::kOtherRows) return clock_.KeepLogTime();
    clock_.BeginWithTimeOfDay([&] {
      if (likeness == detail::FirstState::Likeness::kSame && first.has_read_clock())
        first.MakeAgainIn(database_->connection());
    });
  }

  // By a copy, as for a snapshot, which keeps the rows' ids. Release 0.3 can use the copy too.
  Status AddChecksums(const std::function<void(const std::string&)>& warn) {
    constexpr std::uintmax_t kBytesForTheLog = std::uintmax_t{256} << 20;
    const std::string path = database_->file()->path();
    std::error_code error;
    const std::uintmax_t needed = std::filesystem::file_size(path, error) / 4 * 5 + kBytesForTheLog;
    Status copied(ErrorCode::kIo, "a copy needs " + std::to_string(needed >> 20) + " MiB free");
    Loaded copy(NextLoadPath(), setup_);
    if (std::filesystem::space(directory_, error).available >= needed) {
      warn(path + " is copied once, to give its pages checksums");
      detail::DumpLoader loader = copy.Begin();
      // Only a program that gets as far as a checkpoint may fix it.
      detail::EraseOwnRow(*copy.database, detail::OwnRow::kSchemaDigest);
      copied = detail::SqliteDump(database_->file()).ForEachPart([&](const auto& part) {
        return loader.Take(part);
      });
      if (copied.ok()) copied = loader.Finish();
    }
    const Result<std::string> note = SqliteState::ReadNote();
    if (!failure().ok()) return failure();
    if (copied.ok()) copied = copy.Commit(*note);
    if (copied.ok()) return SqliteState::SwitchTo(copy);
    warn(path + " has no checksums, so damage can go unnoticed: " + copied.message() +
         ". The next start tries again");
    return Status::Ok();
  }

  const detail::SqliteSetup setup_;
  std::function<void(const std::string&)> tell_;
  std::set<std::string_view> told_;
  std::string directory_;
  std::vector<std::uint64_t> former_;  // databases that a crash has left, or that are damaged
  std::uint64_t generation_ = 0;       // the highest in the directory
  std::uint64_t loads_ = 0;
  std::uint32_t level_ = 1;
  mutable Statements statements_;
  detail::SqlClock clock_;
  detail::MemberWatch members_;
  std::unique_ptr<detail::SqliteDatabase> database_;
};

}  // namespace paxos::storage
