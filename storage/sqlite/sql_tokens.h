// Splits SQL into its words, quoted texts and signs.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace paxos::storage::detail {

inline char InLowerCase(char each) {
  return each >= 'A' && each <= 'Z' ? static_cast<char>(each | 0x20) : each;
}

struct SqlToken {
  std::string_view text{};  // within the statement
  int depth = 0;            // of parentheses; a parenthesis itself has that of its outside

  [[nodiscard]] bool Is(std::string_view word) const {
    return std::ranges::equal(text, word, {}, InLowerCase);
  }
  [[nodiscard]] bool IsAnyOf(std::initializer_list<std::string_view> words) const {
    return std::ranges::any_of(words, [this](std::string_view word) { return Is(word); });
  }
  // Without its quotes.
  [[nodiscard]] std::string Name() const {
    if (text.find_first_of("'\"`[") != 0) return std::string(text);
    std::string name;
    for (std::size_t at = 1; at + 1 < text.size(); ++at) {
      name += text[at];
      if (text[at] == text.back()) ++at;
    }
    return name;
  }
  [[nodiscard]] std::string LowerName() const {
    std::string name = Name();
    std::ranges::transform(name, name.begin(), InLowerCase);
    return name;
  }
};

inline std::size_t LengthOfToken(std::string_view sql) {
  const auto is_of_word = [](char each) {
    return (InLowerCase(each) >= 'a' && InLowerCase(each) <= 'z') || (each >= '0' && each <= '9') ||
           each == '_' || each == '$' || static_cast<unsigned char>(each) >= 0x80;
  };
  const auto through = [sql](std::string_view closes, std::size_t from) {
    return std::min(sql.find(closes, from), sql.size() - closes.size()) + closes.size();
  };
  if (sql.starts_with("--") || sql.starts_with("/*"))
    return through(sql[0] == '-' ? "\n" : "*/", 2);
  if (sql[0] == '[') return through("]", 1);
  std::size_t length = 0;
  if (sql.find_first_of("'\"`") == 0) {  // a doubled quote stands for one
    while (length < sql.size() && sql[length] == sql[0])
      length = through(sql.substr(0, 1), length + 1);
    return length;
  }
  while (length < sql.size() && is_of_word(sql[length])) ++length;
  return std::max<std::size_t>(length, 1);
}

// Words, what is quoted, and single signs.
inline std::vector<SqlToken> SplitSql(std::string_view sql) {
  std::vector<SqlToken> tokens;
  for (int depth = 0; !sql.empty();) {
    const std::string_view text = sql.substr(0, LengthOfToken(sql));
    sql.remove_prefix(text.size());
    if (text.find_first_of(" \t\r\n\f") == 0 || text.starts_with("--") || text.starts_with("/*"))
      continue;
    if (text == ")") --depth;
    tokens.push_back({text, depth});
    if (text == "(") ++depth;
  }
  return tokens;
}

inline std::string QuotedName(std::string_view name) {
  std::string quoted = "\"";
  for (const char each : name) quoted.append(each == '"' ? 2 : 1, each);
  return quoted + '"';
}

}  // namespace paxos::storage::detail
