// What a migration loses without a word when it rebuilds a table: the table's triggers, its unique
// indexes, and the counter of AUTOINCREMENT. The counter is put back. Any other loss fails the
// migration, unless the migration has dropped that trigger or index by name, or has replaced it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

class RebuiltTables {
 public:
  // Before the migration.
  explicit RebuiltTables(SqliteConnection& database) : database_(database), rules_(ReadRules()) {
    if (!database_.HasCounterTable()) return;
    counters_ = database_.Select<std::string, std::int64_t>(
        "SELECT name, seq FROM sqlite_sequence ORDER BY name");
  }

  void OnStatement(std::string_view sql) {
    if (HasAnyOf(WordsOfSql(sql), {" sqlite_sequence "})) counters_.clear();  // it sees to them
    std::vector<SqlToken> tokens = SplitSql(sql);
    std::erase_if(tokens, [](const SqlToken& token) { return token.Is(";"); });
    if (tokens.size() < 3 || !tokens[0].Is("drop") || !tokens[1].IsAnyOf({"trigger", "index"}))
      return;
    for (auto& [kind, names] : rules_) std::erase(names, tokens.back().LowerName());
  }

  // After the migration.
  void Finish() {
    Rules now = ReadRules();
    for (const auto& [kind, names] : rules_) {
      if (now[kind].size() >= names.size() || DefinitionOf(kind.first).empty()) continue;
      for (const std::string& name : names) {
        if (name.starts_with("sqlite_autoindex_") || Exists(name)) continue;
        database_.FailAsWrong(name,
                              "OnNewLevel has rebuilt a table, and has lost a trigger or a unique "
                              "index. Make it again, or drop it by name before the rebuild");
      }
    }
    for (const auto& [table, counter] : counters_) PutBack(table, counter);
  }

 private:
  // The names, for a table and for "trigger" or "index". All is in lower case.
  using Rules = std::map<std::pair<std::string, std::string>, std::vector<std::string>>;

  Rules ReadRules() {
    Rules rules;
    for (const auto& [table, type, name] : database_.Select<std::string, std::string, std::string>(
             "SELECT lower(tbl_name), type, lower(name) FROM sqlite_schema WHERE type = 'trigger' "
             "OR (type = 'index' AND (sql IS NULL OR sql GLOB 'CREATE UNIQUE *')) ORDER BY name"))
      rules[{table, type}].push_back(name);
    return rules;
  }

  bool Exists(const std::string& name) {
    return !database_.Select<int>("SELECT 1 FROM sqlite_schema WHERE lower(name) = ?", name)
                .empty();
  }

  // Of a table or a view. Empty if there is none.
  std::string DefinitionOf(const std::string& table) {
    const auto found = database_.Select<std::string>(
        "SELECT sql FROM sqlite_schema WHERE type IN ('table', 'view') AND lower(name) = lower(?)",
        table);
    return found.empty() ? "" : found.front();
  }

  void PutBack(const std::string& table, std::int64_t counter) {
    if (!HasAnyOf(WordsOfSql(DefinitionOf(table)), {" autoincrement "})) return;
    database_.Run("UPDATE sqlite_sequence SET seq = ?2 WHERE lower(name) = lower(?1) AND seq < ?2",
                  table, counter);
    database_.Run(
        "INSERT INTO sqlite_sequence SELECT name, ?2 FROM sqlite_schema WHERE type = 'table' AND "
        "lower(name) = lower(?1) AND name NOT IN (SELECT name FROM sqlite_sequence)",
        table, counter);
  }

  SqliteConnection& database_;
  Rules rules_;
  std::vector<std::tuple<std::string, std::int64_t>> counters_;
};

}  // namespace paxos::storage::detail
