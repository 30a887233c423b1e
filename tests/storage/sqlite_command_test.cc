// What statements do inside the commands of a typed machine, in new logs and in old ones.
#include <gtest/gtest.h>

#include "paxos/typed/machine.h"
#include "storage/sqlite_state.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::sqlite_command_test {

using namespace std::chrono_literals;

constexpr const char* kSchema = R"(
  CREATE TABLE accounts(id INTEGER PRIMARY KEY AUTOINCREMENT, balance CHECK (balance >= 0));
  CREATE TABLE bans(user PRIMARY KEY, until);
  CREATE UNIQUE INDEX one_each ON bans(until);
  CREATE TABLE notes(id INTEGER PRIMARY KEY, body);
  CREATE VIRTUAL TABLE words USING fts5(body, content = notes, content_rowid = id);
  CREATE TRIGGER added AFTER INSERT ON notes BEGIN
    INSERT INTO words(rowid, body) VALUES (new.id, new.body); END;
  INSERT INTO accounts VALUES (1, 100), (2, 0);)";
constexpr TimeOfDay kMarch2021 = std::chrono::sys_days{2021y / 3 / 4} + 12h;

using Script = std::function<std::string(SqliteState& sql, Context& context)>;

// The test says what its calls and its migration do.
struct Scripted : SqliteState {
  using Call = int;
  Scripted(const std::string& schema, const Script& given) : SqliteState(schema), script(&given) {}
  std::string Apply(int /*call*/, Context& context) { return (*script)(*this, context); }
  void OnNewLevel(std::uint32_t /*level*/) override { migrate(*this); }

  const Script* script;
  static inline std::function<void(SqliteState&)> migrate;
};

class SqliteCommandTest : public testing::Test {
 protected:
  SqliteCommandTest() { Found(kSchema); }

  void Found(const std::string& schema) {
    machine_.reset();
    folder_.emplace();
    schema_ = schema;
    Restart();
  }
  void Restart() {
    if (machine_) {
      ASSERT_EQ(database().Commit(), Status::Ok());
    }
    machine_.emplace(std::in_place, schema_, script_);
    database().PointOutMistakesTo([this](const std::string& line) { told_ += line; });
    ASSERT_EQ(database().Open(*folder_ / ""), Status::Ok());
  }
  DiskState& database() { return *machine_->disk_state(); }

  void UseOldRules() { at_ = {.log_time = at_.log_time, .levels = {kExactStateLevel, 1}}; }
  void UseNewRules() { at_.levels.core = kTermsLevel, at_.time_of_day = kMarch2021; }

  Result<std::string> Call(Script script) {
    script_ = std::move(script);
    machine_->BeforeCommand(at_);
    const CallOutcome outcome = machine_->Apply(
        {.log_time = at_.log_time, .levels = at_.levels, .time_of_day = at_.time_of_day},
        EncodeCall<Scripted>(0));
    late_ = outcome.late;
    machine_->TakeEvents(events_);
    return DecodeReply<std::string>(*outcome.reply);
  }
  // The first value of the last statement.
  std::string Call(const std::vector<std::string>& statements) {
    const auto run = [&](SqliteState& sql, Context& /*context*/) {
      std::string value;
      for (const std::string& each : statements)
        value = sql.SelectOne<std::string>(each).value_or("none");
      return value;
    };
    return Call(run).value_or("error");
  }
  std::string Ask(const std::string& sql) {
    database().BeginQuestion();
    std::string value = machine_->logic().SelectOne<std::string>(sql).value_or("none");
    EXPECT_EQ(database().EndQuestion(), Status::Ok());
    return value;
  }
  std::string Balances() { return Ask("SELECT group_concat(balance) FROM accounts"); }

  // Returns the message of a failure.
  std::string Migrate(const std::vector<const char*>& statements) {
    Scripted::migrate = [statements](SqliteState& sql) {
      for (const char* each : statements) sql.Run(each);
    };
    ++at_.levels.machine;
    machine_->BeforeCommand(at_);
    machine_->TakeEvents(events_);
    return database().failure().message();
  }

  std::optional<TempDirectory> folder_;
  std::string schema_;
  Script script_;
  std::optional<Typed<Scripted>> machine_;
  ApplyContext at_{.log_time = LogTime{61s}, .levels = {kTermsLevel, 1}, .time_of_day = kMarch2021};
  std::vector<EmittedEvent> events_;
  std::vector<LateReply> late_;
  std::string told_;
};

using Sql = std::vector<std::string>;
constexpr const char* kCredit = "UPDATE accounts SET balance = balance + 500 WHERE id = 2";
constexpr const char* kOverdraw = "UPDATE accounts SET balance = balance - 500 WHERE id = 1";
constexpr const char* kBan = "INSERT INTO bans VALUES ('bob', datetime('now', '+1 day'))";
constexpr const char* kIsBanned = "SELECT until > datetime('now') FROM bans";
constexpr const char* kNow = "SELECT datetime('now')";

std::string TransferCarelessly(SqliteState& sql, Context& context) {
  sql.Run(kCredit);
  sql.Run(kOverdraw);
  context.Emit("transferred", 500);
  context.Reply<int>({}, 500);
  return "done";
}

TEST_F(SqliteCommandTest, ACallThatIgnoresARefusalIsUndoneWithItsEventsAndReplies) {
  Call(Sql{"UPDATE accounts SET balance = 7 WHERE id = 2"});
  const Result<std::string> reply = Call(TransferCarelessly);
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(Balances(), "100,7");
  EXPECT_TRUE(events_.empty() && late_.empty());
  EXPECT_NE(told_.find("CHECK constraint failed"), std::string::npos) << told_;
  EXPECT_EQ(Call(Sql{kCredit, "SELECT sum(balance) FROM accounts"}), "607");
}

TEST_F(SqliteCommandTest, U1_AnOldLogKeepsTheHalfOfSuchACall) {
  UseOldRules();
  EXPECT_EQ(Call(TransferCarelessly).value_or("error"), "done");
  EXPECT_EQ(Balances(), "100,500");
}

TEST_F(SqliteCommandTest, ACallThatLooksAtARefusalInAnyWayGoesOn) {
  const std::vector<std::function<bool(SqliteState&)>> overdraws{
      [](SqliteState& sql) { return sql.Run(kOverdraw); },
      [](SqliteState& sql) { return sql.Run(kOverdraw), sql.refusal().empty(); },
      [](SqliteState& sql) {
        return sql.Run(kOverdraw), sql.SelectOne<int>("SELECT changes()") > 0;
      },
      [](SqliteState& sql) { return !sql.Select<int>(kOverdraw).empty(); },
      [](SqliteState& sql) {
        const auto first = sql.Run(kOverdraw);
        const auto second = sql.Run(kOverdraw);
        return first && second;
      }};
  for (const auto& overdraw : overdraws) {
    const auto reply = Call([&](SqliteState& sql, Context& /*context*/) {
      sql.Run(kCredit);
      return overdraw(sql) ? "paid" : "refused";
    });
    EXPECT_EQ(reply.value_or("error"), "refused");
  }
  EXPECT_EQ(Balances(), "100,2500");
  EXPECT_EQ(told_, "");
}

TEST_F(SqliteCommandTest, LookingAtALaterRefusalDoesNotCoverAnEarlierOne) {
  EXPECT_FALSE(Call([](SqliteState& sql, Context& /*context*/) {
    sql.Run(kOverdraw);
    return sql.Run(kOverdraw) ? "paid" : "refused";
  }));
}

TEST_F(SqliteCommandTest, ASavepointWorksInItsCallAndEndsWithIt) {
  Call(Sql{"SAVEPOINT a", kCredit, "ROLLBACK TO a", "RELEASE a", "SAVEPOINT open", kCredit});
  Call(Sql{"ROLLBACK TO open"});
  EXPECT_EQ(Balances(), "100,500");
}

TEST_F(SqliteCommandTest, ChangesCountsTheLastStatementOfThisCall) {
  const std::string insert = "INSERT INTO notes(body) VALUES ('one'), ('two'), ('three')";
  EXPECT_EQ(Call(Sql{insert, "SELECT 1", "SELECT changes()"}), "3");
  EXPECT_EQ(Call(Sql{insert, "INSERT INTO bans VALUES (changes(), 1) RETURNING user"}), "3");
  ASSERT_EQ(database().WriteNote("the library's own row"), Status::Ok());
  EXPECT_EQ(Call(Sql{"SELECT changes()"}), "0");
}

TEST_F(SqliteCommandTest, ChangesInATriggerCountsTheStatementBeforeIt) {
  Call(
      Sql{"CREATE TRIGGER counts AFTER DELETE ON notes BEGIN UPDATE accounts SET balance = 1; "
          "INSERT INTO bans VALUES ('changed', changes()); END"});
  EXPECT_EQ(
      Call(Sql{"INSERT INTO notes VALUES (1, '')", "DELETE FROM notes", "SELECT until FROM bans"}),
      "2");
}

TEST_F(SqliteCommandTest, ChangesInATriggerDoesNotCountTheLibrarysOwnWrites) {
  Call(
      Sql{"CREATE TRIGGER counts AFTER UPDATE ON accounts BEGIN "
          "INSERT INTO notes(body) VALUES (changes()); END"});
  ASSERT_EQ(database().WriteNote("the library's own row"), Status::Ok());
  EXPECT_EQ(Call(Sql{"UPDATE accounts SET balance = 1", "SELECT group_concat(body) FROM notes"}),
            "0,0");
}

TEST_F(SqliteCommandTest, AnOldDatabaseThatIsEmptyAgainGivesNoIdTwice) {
  Found(
      "CREATE TABLE jobs(id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE TABLE born(at);"
      "INSERT INTO born VALUES (datetime('now'))");
  UseOldRules();
  Call(Sql{"INSERT INTO jobs DEFAULT VALUES", "DELETE FROM jobs"});
  UseNewRules();
  EXPECT_EQ(Call(Sql{"INSERT INTO jobs DEFAULT VALUES RETURNING id"}), "2");
}

TEST_F(SqliteCommandTest, WhatDiffersBetweenServersIsWrongInACallButNotInAQuestionOrAnOldLog) {
  for (const char* sql :
       {"PRAGMA page_count", "PRAGMA main.freelist_count", "SELECT * FROM pragma_page_count",
        "SELECT rootpage FROM sqlite_schema", "SELECT sqlite_version()",
        "SELECT file FROM pragma_database_list", "SELECT date(0, 'unixepoch', 'localtime')"}) {
    Found(kSchema);
    UseOldRules();
    EXPECT_NE(Call(Sql{sql}), "none") << sql;
    UseNewRules();
    EXPECT_NE(Ask(sql), "none") << sql;
    Call(Sql{sql});
    EXPECT_NE(database().failure().message().find("differ"), std::string::npos) << sql;
  }
}

TEST_F(SqliteCommandTest, AColumnMayHaveTheNameOfWhatDiffers) {
  EXPECT_EQ(Call(Sql{"CREATE TABLE books(page_count, sqlite_version, rootpage)",
                     "INSERT INTO books VALUES (9, 1, 1) RETURNING page_count"}),
            "9");
}

TEST_F(SqliteCommandTest, ABoundTimeZoneIsRefusedOnlyAsAModifier) {
  const auto reply = Call([](SqliteState& sql, Context& /*context*/) {
    EXPECT_FALSE(sql.Run("INSERT INTO bans VALUES ('a', date(0, ?))", "LocalTime"));
    EXPECT_TRUE(sql.Run("INSERT INTO bans VALUES (?, date(0, ?))", "utc", "+1 day"));
    return sql.SelectOne<std::string>("SELECT group_concat(user) FROM bans").value_or("");
  });
  EXPECT_EQ(reply.value_or("error"), "utc");
}

TEST_F(SqliteCommandTest, C4_AnalyzeLeavesTheSameDumpWithEachBuildOfSqlite) {
  Call(Sql{kBan, "ANALYZE"});
  const paxos::detail::SavingFor newest({.core_level = kTermsLevel});
  const std::string dump = machine_->Snapshot();
  EXPECT_NE(dump.find("sqlite_stat1"), std::string::npos);
  EXPECT_EQ(dump.find("sqlite_stat4"), std::string::npos);
}

TEST_F(SqliteCommandTest, NowIsTheTimeOfDayOfTheLogInANewCluster) {
  machine_->BeforeCommand({.levels = {kExactStateLevel, 1}});
  EXPECT_EQ(Call(Sql{kBan, "SELECT until FROM bans"}), "2021-03-05 12:00:00");
  Restart();
  EXPECT_EQ(Call(Sql{kNow}), "2021-03-04 12:00:00");
  ASSERT_EQ(machine_->Restore(machine_->Snapshot()), Status::Ok());
  EXPECT_EQ(Call(Sql{kNow}), "2021-03-04 12:00:00");
  EXPECT_EQ(told_, "");
}

TEST_F(SqliteCommandTest, AQuestionGoesOnWithTheClockOfCallsAndIsNeverBeforeThem) {
  Call(Sql{kBan});
  EXPECT_EQ(Ask(kIsBanned), "0");  // no command has come since 2021
  at_.time_of_day = std::chrono::sys_days{2200y / 1 / 1};
  Call(Sql{});
  EXPECT_EQ(Ask(kNow), "2200-01-01 00:00:00");
}

TEST_F(SqliteCommandTest, RowsOfTheSchemaGetTheTimeAtWhichTheLogBegan) {
  Found(kSchema + std::string(kBan) + "; CREATE VIEW shown AS SELECT until FROM bans");
  EXPECT_EQ(Call(Sql{"SELECT until FROM shown"}), "2021-03-05 11:58:59");
  EXPECT_EQ(Balances(), "100,0");
  EXPECT_EQ(told_, "");
}

TEST_F(SqliteCommandTest, NowIsRefusedRatherThan1970WhileANewLogHasNoTimeOfDay) {
  at_.time_of_day.reset();
  EXPECT_EQ(Migrate({kCredit}), "");
  EXPECT_EQ(Call(Sql{kNow}), "none");
  UseNewRules();
  EXPECT_EQ(Call(Sql{kNow}), "2021-03-04 12:00:00");
}

TEST_F(SqliteCommandTest, U1_ADeadlineOfAnOldDatabaseDoesNotJump) {
  UseOldRules();
  Call(Sql{kBan});
  UseNewRules();
  at_.time_of_day = detail::CheckedVfs::SystemTime();
  EXPECT_EQ(Call(Sql{kIsBanned}), "1");
  ASSERT_EQ(machine_->Restore(machine_->Snapshot()), Status::Ok());
  EXPECT_EQ(Ask(kIsBanned), "1");
  EXPECT_EQ(Call(Sql{"DELETE FROM bans", kNow}), "1970-01-01 00:01:01");
  Restart();
  EXPECT_EQ(Call(Sql{kNow}), "1970-01-01 00:01:01");
  EXPECT_NE(told_.find("UseTimeOfDay"), std::string::npos);
}

TEST_F(SqliteCommandTest, U1_QuestionsOfAnOldDatabaseKeepTheTimeOfDayUnlessACallAsksForNow) {
  UseOldRules();
  Call(Sql{kCredit});
  UseNewRules();
  Call(Sql{});
  machine_->logic().Select<int>(kNow);  // as NextTickDue might, on one server
  EXPECT_GT(Ask(kNow), "2021");
}

TEST_F(SqliteCommandTest, AnOldDatabaseWithoutRowsOfItsOwnGetsTheTimeOfDay) {
  UseOldRules();
  Call(Sql{kBan, "DELETE FROM bans", "DELETE FROM accounts", "CREATE TABLE later(a)"});
  UseNewRules();
  EXPECT_EQ(Call(Sql{kNow}), "2021-03-04 12:00:00");
}

TEST_F(SqliteCommandTest, AMigrationMovesAnOldDatabaseToTheTimeOfDay) {
  UseOldRules();
  Call(Sql{kBan});
  UseNewRules();
  Scripted::migrate = [](SqliteState& sql) {
    sql.Run("UPDATE bans SET until = datetime(until, ? || ' seconds')", sql.UseTimeOfDay());
  };
  at_.levels.machine = 3;  // the second migration finds nothing to add
  EXPECT_EQ(Call(Sql{"SELECT until FROM bans"}), "2021-03-05 12:00:00");
  Restart();
  EXPECT_EQ(Call(Sql{kNow}), "2021-03-04 12:00:00");
}

TEST_F(SqliteCommandTest, U1_ReadsTheBytesThatTheFirstReleaseWithAClockWrote) {
  for (const auto& [clock, now] : {std::pair("-- clock day", "2021-03-04 12:00:00"),
                                   {"-- clock unused", "1970-01-01 00:01:01"},
                                   {"-- clock log 1614859139", "1970-01-01 00:01:01"}}) {
    std::string dump;
    const auto append = [&](std::string_view bytes) { return dump += bytes, Status::Ok(); };
    for (const char* sql : {"-- quorate sqlite dump 1", clock})
      ASSERT_EQ(WriteRecord(append, Encode(detail::DumpPart{sql})), Status::Ok());
    ASSERT_EQ(machine_->Restore(dump), Status::Ok());
    EXPECT_EQ(Call(Sql{kNow}), now);
  }
  EXPECT_EQ(DecodeReply<int>("\x02").error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(SqliteCommandTest, ARebuiltTableKeepsItsCounter) {
  Call(Sql{"INSERT INTO accounts VALUES (40, 0)", "DELETE FROM accounts WHERE id = 40"});
  for (const char* copy : {"INSERT INTO next SELECT * FROM accounts", "SELECT 'no rows'"}) {
    EXPECT_EQ(Migrate({"CREATE TABLE next(id INTEGER PRIMARY KEY AUTOINCREMENT, balance)", copy,
                       "DROP TABLE accounts", "ALTER TABLE next RENAME TO accounts"}),
              "");
    EXPECT_EQ(Ask("SELECT group_concat(name || seq) FROM sqlite_sequence"), "accounts40");
  }
}

TEST_F(SqliteCommandTest, AMigrationThatLosesATriggerOrAUniqueIndexFails) {
  EXPECT_NE(Migrate({"DROP TABLE notes", "CREATE TABLE notes(id, body)"}).find("(added)"),
            std::string::npos);
  Found(kSchema);
  EXPECT_NE(Migrate({"ALTER TABLE bans RENAME TO old", "CREATE TABLE bans(user PRIMARY KEY, until)",
                     "DROP TABLE old"})
                .find("(one_each)"),
            std::string::npos);
}

TEST_F(SqliteCommandTest, AMigrationMayDropOrReplaceATriggerOrAUniqueIndex) {
  EXPECT_EQ(Migrate({"DROP TRIGGER IF EXISTS main.\"Added\";", "DROP TABLE notes",
                     "CREATE TABLE notes(id, body)", "DROP TABLE bans",
                     "CREATE TABLE bans(user PRIMARY KEY, until UNIQUE)"}),
            "");
  EXPECT_EQ(Migrate({"DROP TABLE bans", "CREATE TABLE bans(user, until)"}), "");
}

struct Counting : SqliteState {
  using Call = int;
  Counting() : SqliteState("CREATE TABLE t(a)") {}
  int Apply(int amount) { return sum += amount; }
  int sum = 0;
};
struct CountingForMetrics : Counting {
  static constexpr bool kHasScratchMembers = true;
};

Status FailureAfterAdding(int amount, ServiceMachine&& machine) {
  const TempDirectory folder;
  EXPECT_EQ(machine.disk_state()->Open(folder / ""), Status::Ok());
  machine.BeforeCommand({});
  machine.Apply({}, EncodeCall<Counting>(amount));
  return machine.disk_state()->failure();
}

TEST(SqliteMemberTest, K3_ACallThatChangesADataMemberFailsBeforeItsReply) {
  EXPECT_NE(FailureAfterAdding(1, Typed<Counting>()).message().find("a data member has changed"),
            std::string::npos);
  EXPECT_EQ(FailureAfterAdding(0, Typed<Counting>()), Status::Ok());
  EXPECT_EQ(FailureAfterAdding(1, Typed<CountingForMetrics>()), Status::Ok());
}

}  // namespace paxos::storage::sqlite_command_test
