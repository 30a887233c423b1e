// Fills a new database from a dump (dump.h). It takes whatever the dumped database held, also rows
// and tables that SQLite would refuse if they were new.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/sqlite/dump.h"
#include "storage/sqlite/lenient_table.h"

namespace paxos::storage::detail {

// Takes the first row off `rows`.
inline int BindDumpedRow(sqlite3_stmt* statement, std::string_view& rows) {
  // A row without values would take nothing off, and the load would never end.
  int code = sqlite3_bind_parameter_count(statement) > 0 ? SQLITE_OK : SQLITE_CORRUPT;
  for (int place = 1; place <= sqlite3_bind_parameter_count(statement) && code == SQLITE_OK;
       ++place) {
    BinaryReader reader(rows);
    std::uint8_t type = 0;
    std::int64_t integer = 0;
    std::uint64_t number = 0;  // the bits of a float, or a length
    reader.Read(type);
    if (type == SQLITE_INTEGER) reader.Read(integer);
    if (type == SQLITE_FLOAT || type == SQLITE_TEXT || type == SQLITE_BLOB) reader.Read(number);
    const std::size_t size = type == SQLITE_TEXT || type == SQLITE_BLOB ? number : 0;
    if (!reader.ok() || size > reader.remaining()) return SQLITE_CORRUPT;
    const std::string_view bytes = rows.substr(rows.size() - reader.remaining(), size);
    rows = rows.substr(rows.size() - reader.remaining() + size);
    if (type == SQLITE_INTEGER) {
      code = sqlite3_bind_int64(statement, place, integer);
    } else if (type == SQLITE_FLOAT) {
      code = sqlite3_bind_double(statement, place, std::bit_cast<double>(number));
    } else if (type == SQLITE_TEXT) {
      code = SqliteValues::BindText(statement, place, bytes);
    } else if (type == SQLITE_BLOB) {
      code = sqlite3_bind_blob64(statement, place, bytes.data(), size, SQLITE_STATIC);
    } else {
      code = type == SQLITE_NULL ? sqlite3_bind_null(statement, place) : SQLITE_CORRUPT;
    }
  }
  return code;
}

// Into a database with only the library's table. Its transaction is open, also afterwards.
class DumpLoader {
 public:
  explicit DumpLoader(SqliteConnection& database) : database_(database) {
    // A schema that SQLite reads may have texts in double quotes, which some builds forbid in a new
    // one.
    if (database_.ok()) sqlite3_db_config(database_.handle(), SQLITE_DBCONFIG_DQS_DDL, 1, nullptr);
  }

  Status Load(StateSource& dump) {
    const Result<std::string> first = dump.ReadRecord();
    if (!first || *first != Encode(DumpPart{kDumpBegins}))
      return {ErrorCode::kForeign, "it was not written by a machine on SQLite"};
    Status status = database_.failure();
    while (dump.remaining() > 0 && status.ok()) {
      const Result<std::string> record = dump.ReadRecord();
      const Result<DumpPart> part = record ? Decode<DumpPart>(*record) : record.error();
      status = part ? Take(*part) : part.error();
    }
    return status.ok() ? Finish() : status;
  }

  // Call Finish after the last part.
  Status Take(const DumpPart& part) {
    // One sync at the end would keep the disk busy for long, and the log waiting.
    constexpr std::size_t kBytesPerSync = 8 * 1024 * 1024;
    if (part.sql.starts_with(kDumpedLevel))
      WriteOwnRow(database_, OwnRow::kLevel, part.sql.substr(kDumpedLevel.size()));
    if (part.sql.starts_with(kDumpedClock))
      WriteOwnRow(database_, OwnRow::kClock, part.sql.substr(kDumpedClock.size()));
    if (part.rows.empty() && TokensOfSql(part.sql).empty()) return database_.failure();
    if (!IsOfADump(part.sql))
      return {ErrorCode::kDamaged, "it has a statement that no snapshot of SQLite contains"};
    if (lenient_ && lenient_->insert != part.sql) EndLeniency();
    part.rows.empty() ? RunOnce(part.sql) : Insert(part);
    unsynced_bytes_ += part.rows.size();
    if (unsynced_bytes_ < kBytesPerSync) return database_.failure();
    unsynced_bytes_ = 0;
    return database_.CommitAndBegin();
  }

  Status Finish() {
    EndLeniency();
    return database_.failure();
  }

 private:
  // The table whose rows are being loaded under its lenient definition.
  struct Lenient {
    std::string insert{};
    std::string table{};
    std::string own_definition{};
  };

  void RunOnce(const std::string& sql) {
    if (sql == "DELETE FROM \"sqlite_sequence\"" && !database_.HasCounterTable())
      database_.MakeCounterTable();
    if (sql == "DELETE FROM \"sqlite_stat4\"") MakeTableOfSamples();
    const std::vector<SqlToken> tokens = SplitSql(sql);
    if (tokens.size() > 5 && tokens[1].Is("virtual") && HasModule(tokens[5].LowerName())) {
      // The module is not asked. FTS4 would look for a content table that comes later or is gone,
      // and each module would make its shadow tables in its own way, and not as the dump has them.
      ChangeSchema("INSERT INTO sqlite_schema VALUES ('table', ?1, ?1, 0, ?2)", tokens[3].Name(),
                   sql);
    } else if (tokens.size() > 3 && tokens[1].Is("table") && tokens[3].Is("(") &&
               !CanBeCreated(sql)) {
      // ADD COLUMN takes more than CREATE TABLE does, such as a column that depends on itself.
      database_.Run(LenientTable::DefinitionFor(sql));
      Redefine(tokens[2].Name(), sql);
    } else {
      database_.Run(sql);
    }
  }

  // A build without SQLITE_ENABLE_STAT4 neither makes nor uses it. It keeps the rows all the same,
  // so that its dump equals that of other builds.
  void MakeTableOfSamples() {
    database_.RunScript(
        "PRAGMA writable_schema = ON;"
        "CREATE TABLE IF NOT EXISTS sqlite_stat4(tbl,idx,neq,nlt,ndlt,sample);"
        "PRAGMA writable_schema = OFF");
  }

  bool HasModule(const std::string& name) {
    return !database_.Select<int>("SELECT 1 FROM pragma_module_list WHERE name = ?", name).empty();
  }

  // SQLite checks a row before it writes any of it, so a refused row needs no rollback.
  void Insert(const DumpPart& part) {
    std::string_view rows = part.rows;
    int code = InsertUntilRefused(part.sql, rows);
    const int kind = PrimaryCode(code);
    if (!lenient_ && (kind == SQLITE_ERROR || kind == SQLITE_CONSTRAINT || kind == SQLITE_TOOBIG)) {
      BeginLeniency(part.sql);
      code = InsertUntilRefused(part.sql, rows);
    }
    database_.Check(code, part.sql);
  }

  // Takes each row that it has inserted off `rows`. It bypasses the connection, whose first failure
  // would be final.
  int InsertUntilRefused(const std::string& sql, std::string_view& rows) {
    if (!database_.ok()) return SQLITE_OK;
    sqlite3_stmt* statement = nullptr;
    int code = sqlite3_prepare_v2(database_.handle(), sql.c_str(), -1, &statement, nullptr);
    for (std::string_view rest = rows; code == SQLITE_OK && !rest.empty();) {
      code = BindDumpedRow(statement, rest);
      if (code == SQLITE_OK) code = sqlite3_step(statement);
      if (code != SQLITE_DONE) break;
      code = sqlite3_reset(statement);
      rows = rest;
    }
    sqlite3_finalize(statement);  // which leaves the message of a failure with the connection
    return code;
  }

  void BeginLeniency(const std::string& insert) {
    const std::vector<SqlToken> tokens = SplitSql(insert);
    lenient_ = {insert, tokens.size() > 2 ? tokens[2].Name() : ""};
    for (std::string& sql : database_.Select<std::string>(
             "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?", lenient_->table))
      lenient_->own_definition = std::move(sql);
    Redefine(lenient_->table, LenientTable::DefinitionFor(lenient_->own_definition));
  }

  void EndLeniency() {
    if (lenient_) Redefine(lenient_->table, lenient_->own_definition);
    lenient_.reset();
  }

  void Redefine(const std::string& table, const std::string& sql) {
    ChangeSchema("UPDATE sqlite_schema SET sql = ?2 WHERE type = 'table' AND name = ?1", table,
                 sql);
  }

  // RESET makes SQLite read the schema again.
  void ChangeSchema(std::string_view change, const std::string& table, const std::string& sql) {
    database_.RunScript("PRAGMA writable_schema = ON");
    database_.Run(change, table, sql);
    database_.RunScript("PRAGMA writable_schema = RESET");
  }

  // Others could reach beyond the database, as ATTACH and VACUUM INTO do.
  static bool IsOfADump(const std::string& sql) {
    const auto begins = {"CREATE ",  "INSERT INTO ",           "DELETE FROM ",
                         "ANALYZE ", "PRAGMA user_version = ", "PRAGMA application_id = "};
    return std::ranges::any_of(begins, [&](std::string_view begin) {
      return sqlite3_strnicmp(sql.c_str(), begin.data(), static_cast<int>(begin.size())) == 0;
    });
  }

  SqliteConnection& database_;
  std::optional<Lenient> lenient_;
  std::size_t unsynced_bytes_ = 0;
};

}  // namespace paxos::storage::detail
