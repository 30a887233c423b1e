// What SQL must not say in a replicated machine. SQLite's authorizer is told of none of it, and it
// may do no harm until a rare value comes. So it is looked for in the text.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/sqlite/sql_tokens.h"

namespace paxos::storage::detail {

// In lower case and between single spaces, without punctuation, comments and what is quoted.
inline std::string WordsOfSql(std::string_view sql) {
  using Marks = std::pair<std::string_view, std::string_view>;
  std::string words = " ";
  for (; !sql.empty(); sql.remove_prefix(1)) {
    const char each = InLowerCase(sql[0]);
    const bool is_of_word =
        (each >= 'a' && each <= 'z') || (each >= '0' && each <= '9') || each == '_';
    if (is_of_word || words.back() != ' ') words += is_of_word ? each : ' ';
    for (const auto& [opens, closes] :
         {Marks("'", "'"), {"\"", "\""}, {"`", "`"}, {"[", "]"}, {"--", "\n"}, {"/*", "*/"}}) {
      if (!sql.starts_with(opens)) continue;
      const std::size_t end = sql.find(closes, opens.size());
      if (end == std::string_view::npos) return words;
      sql.remove_prefix(end + closes.size() - 1);
      break;
    }
  }
  return words.back() == ' ' ? words : words + ' ';
}

// All that SQLite reads of it: words in lower case, signs, and what is quoted, each with a space
// after it. Comments and semicolons are left out.
inline std::string TokensOfSql(std::string_view sql) {
  const auto is_of_word = [](char each) { return WordsOfSql({&each, 1}) != " "; };
  const auto through = [&sql](std::string_view closes, std::size_t from) {
    return std::min(sql.find(closes, from), sql.size() - closes.size()) + closes.size();
  };
  std::string tokens;
  for (std::size_t length = 1; !sql.empty(); sql.remove_prefix(std::exchange(length, 1))) {
    if (sql.starts_with("--") || sql.starts_with("/*")) {
      length = through(sql[0] == '-' ? "\n" : "*/", 2);
    } else if (is_of_word(sql[0])) {
      while (length < sql.size() && is_of_word(sql[length])) ++length;
      tokens += WordsOfSql(sql.substr(0, length)).substr(1);
    } else if (sql.find_first_not_of(" \t\r\n\f;") == 0) {
      if (sql.substr(0, 1).find_first_of("'\"`[") == 0)
        length = through(sql[0] == '[' ? "]" : sql.substr(0, 1), 1);
      tokens.append(sql.substr(0, length)) += ' ';
    }
  }
  return tokens;
}

inline bool HasAnyOf(std::string_view text, std::initializer_list<const char*> phrases) {
  return std::ranges::any_of(
      phrases, [&](const char* phrase) { return text.find(phrase) != std::string_view::npos; });
}

// The first token of each argument of a date function, but for its first argument.
inline std::vector<SqlToken> DateModifiersOf(std::string_view sql) {
  const std::vector<SqlToken> tokens = SplitSql(sql);
  std::vector<SqlToken> modifiers;
  std::vector<bool> is_of_date;  // for each open parenthesis
  for (std::size_t at = 1; at < tokens.size(); ++at) {
    const SqlToken& before = tokens[at - 1];
    if (before.Is(",") && !is_of_date.empty() && is_of_date.back()) modifiers.push_back(tokens[at]);
    if (tokens[at].Is(")") && !is_of_date.empty()) is_of_date.pop_back();
    if (!tokens[at].Is("(")) continue;
    is_of_date.push_back(
        before.IsAnyOf({"date", "time", "datetime", "julianday", "unixepoch", "strftime"}));
  }
  return modifiers;
}

inline bool NamesTimeZone(std::string_view sql) {
  return std::ranges::any_of(DateModifiersOf(sql), [](const SqlToken& modifier) {
    return modifier.IsAnyOf({"'localtime'", "'utc'"});
  });
}
inline constexpr const char* kZonesDiffer =
    "a statement has 'localtime' or 'utc', so servers in different time zones will differ. Put the "
    "offset into the call";

// Null if the statement does the same on all servers. A question may have any of this.
inline const char* WhyServersDiffer(std::string_view sql) {
  if (NamesTimeZone(sql)) return kZonesDiffer;
  const std::string words = WordsOfSql(sql);
  const std::vector<SqlToken> tokens = SplitSql(sql);
  SqlToken pragma;
  if (tokens.size() > 1 && tokens[0].Is("pragma"))
    pragma = tokens[tokens.size() > 3 && tokens[2].Is(".") ? 3 : 1];
  const auto has_pragma = [&](std::initializer_list<std::string> names) {
    return std::ranges::any_of(names, [&](const std::string& name) {
      return pragma.Is(name) || HasAnyOf(words, {(" pragma_" + name + " ").c_str()});
    });
  };
  if (has_pragma({"count_changes", "locking_mode", "trusted_schema"}))
    return "this would last only as long as the process. Give it to SqliteState as a setting";
  const bool differs = has_pragma({"page_count", "freelist_count", "data_version", "schema_version",
                                   "database_list", "compile_options", "wal_checkpoint"}) ||
                       HasAnyOf(words, {" from dbstat ", " join dbstat ", " sqlite_dbpage "}) ||
                       (HasAnyOf(words, {" rootpage "}) &&
                        HasAnyOf(words, {" sqlite_schema ", " sqlite_master "})) ||
                       HasAnyOf(TokensOfSql(sql), {" sqlite_version (", " sqlite_source_id (",
                                                   " sqlite_offset (", " sqlite_compileoption_"});
  return differs ? "the database's pages, its file and the version of SQLite differ between "
                   "servers. Read them only in a question"
                 : nullptr;
}

inline bool ChangesTables(std::string_view sql) {
  const std::string words = WordsOfSql(sql);
  return words.starts_with(" create ") || words.starts_with(" alter ") ||
         words.starts_with(" drop ");
}

// SQLite has one code for these errors, for bad syntax, and for a function that this server lacks.
// Its own tables are not the same on all servers either.
inline bool BlamesTheTables(std::string_view error) {
  if (error.find("no such table: ") != std::string_view::npos) {
    std::string table(error.substr(error.find_last_of(" .") + 1));
    for (char& each : table) each = InLowerCase(each);
    return !table.starts_with("sqlite_") && table != "dbstat";
  }
  return HasAnyOf(error, {"duplicate column name", "already exists", "there is already",
                          "no such column", "no such index", "no such view", "no such trigger"});
}

inline bool BlamesTheProbe(std::string_view error) {
  return HasAnyOf(error, {"syntax error", "function: quorate_x", "sequence: quorate_x"});
}

inline bool MissesCounterTable(std::string_view error) {
  return error.starts_with("no such table: ") && WordsOfSql(error).ends_with(" sqlite_sequence ");
}

// Null if nothing is wrong with these statements.
inline const char* WhyForbidden(std::string_view sql) {
  const std::string words = WordsOfSql(sql);
  if (HasAnyOf(words, {" or rollback ", " conflict rollback ", " raise rollback ",
                       " initially deferred "})) {
    return "use no ROLLBACK and no INITIALLY DEFERRED, since many calls share one transaction. Use "
           "ABORT, and constraints that are checked at once";
  }
  if (HasAnyOf(words, {" last_insert_rowid ", " total_changes "}))
    return "last_insert_rowid() and total_changes() forget at each start. Use RETURNING";
  if (HasAnyOf(words, {" random ", " randomblob ", " current_date ", " current_time ",
                       " current_timestamp "})) {
    return "random() and CURRENT_TIMESTAMP differ between servers. Put random values into the "
           "call, "
           "and write datetime('now'). If this is the name of a column, quote it";
  }
  return nullptr;
}

}  // namespace paxos::storage::detail
