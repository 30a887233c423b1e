// An SQLite database as a stream of its schema and rows. Unlike its pages, these are equal on all
// servers, and leave out free space.
//
// The stream is records (state_source.h), each an encoded DumpPart. A row is its values, each as
// SQLite's number for its type and then its bytes, in the forms of paxos/codec/archive.h.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/codec/archive.h"
#include "paxos/snapshots/save_purpose.h"
#include "paxos/state_source.h"
#include "storage/sqlite/own_rows.h"

namespace paxos::storage::detail {

// A statement, which is run once for each row, or once if there are none.
struct DumpPart {
  std::string sql{};
  std::string rows{};
  friend PAXOS_SERIALIZE(DumpPart, sql, rows);
};

inline constexpr const char* kDumpBegins = "-- quorate sqlite dump 1";
// With the number of OwnRow::kLevel. It is a comment, which release 0.3 passes over.
inline constexpr std::string_view kDumpedLevel = "-- level ";
// With the text of OwnRow::kClock.
inline constexpr std::string_view kDumpedClock = "-- clock ";

// The database as it is when this is made.
class SqliteDump final : public FrozenState {
 public:
  using Take = std::function<Status(const DumpPart& part)>;

  explicit SqliteDump(std::shared_ptr<DatabaseFile> file) : database_(std::move(file)) {
    database_.RunScript("BEGIN; SELECT count(*) FROM sqlite_schema");
  }

  Status WriteTo(const Sink& sink) override {
    return ForEachPart([&sink](const DumpPart& part) { return WriteRecord(sink, Encode(part)); });
  }

  Status ForEachPart(Take take) {
    take_ = std::move(take);
    Write({kDumpBegins});
    for (const int version : database_.Select<int>("PRAGMA user_version"))
      Write({"PRAGMA user_version = " + std::to_string(version)});
    for (const int id : database_.Select<int>("PRAGMA application_id"))
      if (id != 0) Write({"PRAGMA application_id = " + std::to_string(id)});
    if (const auto level = ReadOwnRow<std::string>(database_, OwnRow::kLevel))
      Write({std::string(kDumpedLevel) + *level});
    if (const auto clock = ReadOwnRow<std::string>(database_, OwnRow::kClock))
      Write({std::string(kDumpedClock) + *clock});
    // Shadow tables hold the rows of a virtual table. In release 0.5, loading that makes them.
    for (const std::string& sql : Schema("list.type IN ('table', 'virtual')", "sql")) Write({sql});
    // SQLite also takes a table for a shadow that only has the name of one.
    for (const std::string& rest : Schema("list.type = 'shadow'", "substr(sql, 14)"))
      Write({"CREATE TABLE IF NOT EXISTS " + rest});
    for (const std::string& table : Schema("list.type IN ('table', 'shadow')", "own.name"))
      WriteRows(table);
    if (HasCounters()) WriteRows("sqlite_sequence");
    // After the rows, so that triggers do not fire.
    for (const std::string& sql : Schema("own.type != 'table'", "sql")) Write({sql});
    WriteStatistics();
    database_.RunScript("COMMIT");
    return written_.ok() ? database_.failure() : written_;
  }

 private:
  static constexpr std::size_t kPartBytes = 256 * 1024;

  std::vector<std::string> Schema(const std::string& condition, const std::string& column) {
    return database_.Select<std::string>(
        "SELECT " + column +
        " FROM sqlite_schema AS own LEFT JOIN pragma_table_list AS list ON list.schema = 'main' "
        "AND list.name = own.name AND own.type = 'table' WHERE own.name NOT GLOB 'sqlite_*' AND "
        "(own.name != 'quorate_note' OR own.type != 'table') AND " +
        condition + " ORDER BY iif(list.type = 'shadow', own.name, ''), own.rowid");
  }

  // Those of AUTOINCREMENT. Their table outlives the tables that need it, but release 0.5 can load
  // it only with one of them [U1]. Unused it is left out, since servers that have loaded
  // such a dump lack it, and must not differ for that [C4]. SqliteConnection makes it when needed.
  bool HasCounters() {
    if (!database_.HasCounterTable()) return false;
    const auto counts = [](const std::string& sql) {
      return HasAnyOf(WordsOfSql(sql), {" autoincrement "});
    };
    if (std::ranges::any_of(Schema("list.type IN ('table', 'shadow')", "sql"), counts)) return true;
    constexpr const char* kIsInUse =
        "SELECT 1 FROM sqlite_sequence UNION ALL SELECT 1 FROM sqlite_schema WHERE type IN "
        "('view', "
        "'trigger') AND instr(lower(sql), 'sqlite_sequence') LIMIT 1";
    return purpose_.AllowsExactForms() && !database_.Select<int>(kIsInUse).empty();
  }

  // Those of ANALYZE choose a statement's plan, and so the order in which it changes rows. Each
  // server has other rows in quorate_note, and may have analyzed the tables in another order.
  void WriteStatistics() {
    const auto tables = database_.Select<std::string>(
        "SELECT name FROM sqlite_schema WHERE name GLOB 'sqlite_stat[14]' ORDER BY name");
    if (!tables.empty()) Write({"ANALYZE sqlite_schema"});
    const std::string of_program = " WHERE tbl IS NOT 'quorate_note'";
    for (const std::string& table : tables) {
      // [C4] Only some builds of SQLite make this table.
      if (table == "sqlite_stat4" && purpose_.core_level >= kTermsLevel &&
          database_.Select<int>("SELECT 1 FROM " + table + of_program + " LIMIT 1").empty())
        continue;
      WriteRows(table, "", of_program + " ORDER BY tbl, rowid");
    }
  }

  // Empty if no statement can see it: a column may have any of these names.
  std::string RowIdOf(const std::string& table) {
    for (const char* name : {"_rowid_", "rowid", "oid"}) {
      const auto found = database_.Select<int>(
          "SELECT 1 FROM pragma_table_list(?1) WHERE NOT wr AND NOT EXISTS "
          "(SELECT 1 FROM pragma_table_xinfo(?1) WHERE lower(name) = ?2)",
          table, name);
      if (!found.empty()) return name;
    }
    return "";
  }

  void Write(const DumpPart& part) {
    if (written_.ok() && database_.ok()) written_ = take_(part);
  }

  // Row ids are kept, since statements may depend on them.
  void WriteRows(const std::string& table) {
    const std::string rowid = RowIdOf(table);
    const std::string order = rowid.empty() ? KeyOf(table) : rowid;
    WriteRows(table, rowid, order.empty() ? " NOT INDEXED" : " ORDER BY " + order);
  }

  void WriteRows(const std::string& table, const std::string& rowid, const std::string& clauses) {
    const bool has_rowid = !rowid.empty();
    std::string columns = has_rowid ? "," + rowid : "";
    std::string places = has_rowid ? ",?" : "";
    for (const std::string& name :
         database_.Select<std::string>("SELECT name FROM pragma_table_info(?)", table)) {
      columns += "," + QuotedName(name);
      places += ",?";
    }
    if (!database_.ok() || !written_.ok()) return;
    columns.erase(0, 1);
    Write({"DELETE FROM " + QuotedName(table)});
    DumpPart part{"INSERT INTO " + QuotedName(table) + "(" + columns + ") VALUES (" +
                  places.substr(1) + ")"};
    database_.Step(
        "SELECT " + columns + " FROM " + QuotedName(table) + clauses,
        [](sqlite3_stmt* /*statement*/) { return SQLITE_OK; },
        [&](sqlite3_stmt* row) {
          AppendRow(row, part.rows);
          if (part.rows.size() < kPartBytes) return true;
          Write(part);
          part.rows.clear();
          return written_.ok();
        });
    if (!part.rows.empty()) Write(part);
  }

  std::string KeyOf(const std::string& table) {
    std::string key;
    for (const std::string& name : database_.Select<std::string>(
             "SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk", table))
      key += (key.empty() ? "" : ",") + QuotedName(name);
    return key;
  }

  static void AppendRow(sqlite3_stmt* row, std::string& out) {
    for (int column = 0; column < sqlite3_column_count(row); ++column) {
      const int type = sqlite3_column_type(row, column);
      out += static_cast<char>(type);
      if (type == SQLITE_INTEGER) EncodeTo(std::int64_t{sqlite3_column_int64(row, column)}, &out);
      if (type == SQLITE_FLOAT)
        EncodeTo(std::bit_cast<std::uint64_t>(sqlite3_column_double(row, column)), &out);
      if (type != SQLITE_TEXT && type != SQLITE_BLOB) continue;
      const std::string_view bytes = SqliteValues::BytesOf(row, column);
      EncodeTo(bytes.size(), &out);
      out += bytes;
    }
  }

  const paxos::detail::SavePurpose purpose_ = paxos::detail::CurrentSavePurpose();
  SqliteConnection database_;
  Take take_;
  Status written_;
};

}  // namespace paxos::storage::detail
