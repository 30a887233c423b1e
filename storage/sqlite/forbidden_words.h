// What SQL must not say in a replicated machine. SQLite's authorizer is told of none of it, and it
// may do no harm until a rare value comes. So it is looked for in the text.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace paxos::storage::detail {

// In lower case and between single spaces, without punctuation, comments and what is quoted.
inline std::string WordsOfSql(std::string_view sql) {
  using Marks = std::pair<std::string_view, std::string_view>;
  std::string words = " ";
  for (; !sql.empty(); sql.remove_prefix(1)) {
    const char each = sql[0] >= 'A' && sql[0] <= 'Z' ? static_cast<char>(sql[0] | 0x20) : sql[0];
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

// Null if nothing is wrong with these statements.
inline const char* WhyForbidden(std::string_view sql) {
  const auto says = [words = WordsOfSql(sql)](std::initializer_list<const char*> phrases) {
    return std::ranges::any_of(
        phrases, [&](const char* phrase) { return words.find(phrase) != std::string::npos; });
  };
  if (says({" or rollback ", " conflict rollback ", " raise rollback ", " initially deferred "})) {
    return "use no ROLLBACK and no INITIALLY DEFERRED, since many calls share one transaction. Use "
           "ABORT, and constraints that are checked at once";
  }
  if (says({" last_insert_rowid ", " total_changes "}))
    return "last_insert_rowid() and total_changes() forget at each start. Use RETURNING";
  if (says({" random ", " randomblob ", " current_date ", " current_time ",
            " current_timestamp "})) {
    return "random() and the time of day differ between servers. Put such values into the call, or "
           "use the log's time. If this is the name of a column, quote it";
  }
  return nullptr;
}

}  // namespace paxos::storage::detail
