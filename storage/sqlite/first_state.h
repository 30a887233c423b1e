// What the schema of an SqliteState puts into a new database, in memory. It tells whether a
// database has any row that a command has written.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "storage/sqlite/database.h"

namespace paxos::storage::detail {

class FirstState {
 public:
  enum class Likeness : std::uint8_t {
    kSame,
    kNoOtherRows,  // each table is as it was at first, or empty
    kOtherRows,
  };

  explicit FirstState(const SqliteSetup& setup) : schema_(setup.schema) {
    first_.RunSettings(setup.settings, SqliteConnection::Database::kNew);
    first_.SetClock([this] {
      has_read_clock_ = true;
      return TimeOfDay{};
    });
    first_.RunScript("BEGIN;" + schema_);
  }

  // The schema has written rows with 'now', which was the start of 1970.
  [[nodiscard]] bool has_read_clock() const { return has_read_clock_; }

  // Reads no more rows than the first state has, and one.
  Likeness CompareWith(SqliteConnection& database) {
    const std::vector<std::string> first_tables = TablesOf(first_);
    Likeness likeness = DefinitionsOf(database) == DefinitionsOf(first_) &&
                                CountersOf(database) == CountersOf(first_)
                            ? Likeness::kSame
                            : Likeness::kNoOtherRows;
    for (const std::string& table : TablesOf(database)) {
      const bool is_first = std::ranges::count(first_tables, table) > 0;
      const Rows first = is_first ? RowsOf(first_, table, SIZE_MAX) : Rows{};
      const Rows rows = RowsOf(database, table, first.size() + 1);
      if (rows == first) continue;
      if (!rows.empty()) return Likeness::kOtherRows;
      likeness = Likeness::kNoOtherRows;
    }
    return likeness;
  }

  // In a database that is the same, so that the schema's rows get the time of its clock.
  void MakeAgainIn(SqliteConnection& database) const {
    database.Migrate([&database] {
      for (const auto& [type, name] : database.Select<std::string, std::string>(
               "SELECT type, name FROM sqlite_schema WHERE type IN ('table', 'view') AND name != "
               "'quorate_note' AND name NOT GLOB 'sqlite_*' ORDER BY rootpage > 0, name"))
        database.RunScript("DROP " + type + " IF EXISTS " + QuotedName(name));
    });
    database.RunScript(schema_);
  }

 private:
  using Rows = std::vector<std::string>;

  // Shadow tables differ between versions of SQLite, and their virtual tables show their rows.
  static std::vector<std::string> TablesOf(SqliteConnection& database) {
    return database.Select<std::string>(
        "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'virtual') "
        "AND name != 'quorate_note' AND name NOT GLOB 'sqlite_*'");
  }

  static std::vector<std::string> DefinitionsOf(SqliteConnection& database) {
    std::vector<std::string> all = database.Select<std::string>(
        "SELECT sql FROM sqlite_schema WHERE name != 'quorate_note' AND name NOT GLOB 'sqlite_*' "
        "AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY name");
    for (std::string& sql : all) sql = TokensOfSql(sql);
    return all;
  }

  // Of AUTOINCREMENT. They tell of rows that were deleted, whose ids must not be used again.
  static std::vector<std::string> CountersOf(SqliteConnection& database) {
    if (database.Select<int>("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'").empty())
      return {};
    return database.Select<std::string>(
        "SELECT name || ' ' || seq FROM sqlite_sequence ORDER BY 1");
  }

  // A table whose SQL fails, as a generated column may, counts as one empty row.
  static Rows RowsOf(SqliteConnection& database, const std::string& table, std::size_t rows_max) {
    Rows rows;
    database.BeginQuestion();
    const bool is_read =
        database.Step("SELECT * FROM " + QuotedName(table) + " NOT INDEXED",
                      SqliteValues::Binding(), [&](sqlite3_stmt* row) {
                        std::string& values = rows.emplace_back();
                        for (int column = 0; column < sqlite3_column_count(row); ++column)
                          values.append(SqliteValues::BytesOf(row, column)) += '\0';
                        return rows.size() < rows_max;
                      });
    const Status read = database.EndQuestion();
    if (!read.ok() && read.code() != ErrorCode::kInternal) database.Check(SQLITE_IOERR, table);
    return is_read ? rows : Rows(1);
  }

  const std::string schema_;
  bool has_read_clock_ = false;
  SqliteConnection first_;
};

}  // namespace paxos::storage::detail
