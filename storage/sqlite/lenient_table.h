// A table may hold rows that INSERT would refuse, since ADD COLUMN does not try the old rows: a
// generated column fails on them, or a default has the wrong type for a STRICT table. To load such
// rows, the table gets a *lenient* definition for a while, which stores rows and keys in the same
// way and checks nothing more.
//
//   CREATE TABLE t(a ANY NOT NULL, b ANY AS (json_extract(a, '$.b'))) STRICT
//   CREATE TABLE t(a BLOB, b BLOB AS (NULL))
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/sqlite/connection.h"
#include "storage/sqlite/sql_tokens.h"

namespace paxos::storage::detail {

// It tries in a database of its own, since one that is being loaded cannot undo a failure.
inline bool CanBeCreated(const std::string& table) { return SqliteConnection().Run(table); }

class LenientTable {
 public:
  // `sql` is a CREATE TABLE that SQLite has accepted.
  static std::string DefinitionFor(std::string_view sql) { return LenientTable(sql).Rewrite(); }

 private:
  // The definition of a column, or constraints of the table.
  struct Item {
    std::span<const SqlToken> tokens{};

    [[nodiscard]] auto Find(std::string_view word) const {
      return std::ranges::find_if(
          tokens, [word](const SqlToken& each) { return each.depth == 1 && each.Is(word); });
    }
    [[nodiscard]] bool Has(std::string_view word) const { return Find(word) != tokens.end(); }
    // Of a generated column, with its parentheses. Otherwise empty.
    [[nodiscard]] std::span<const SqlToken> Expression() const {
      if (!Has("as")) return {};
      const auto opens = Find("as") + 1;
      return {opens, std::ranges::find(opens + 1, tokens.end(), 1, &SqlToken::depth) + 1};
    }
    // What it computes is written to the table or to an index.
    [[nodiscard]] bool IsWritten() const {
      const auto after = Has("as") ? Find("as") + 1 + std::ssize(Expression()) : tokens.end();
      return (after != tokens.end() && after->Is("stored")) || Has("unique") || Has("primary");
    }
  };

  explicit LenientTable(std::string_view sql) : sql_(sql), tokens_(SplitSql(sql)) {
    auto end = std::ranges::find_if(tokens_, [](const SqlToken& each) { return each.Is("("); });
    while (end != tokens_.end() && !end->Is(")")) {
      const auto begin = end + 1;
      end = std::find_if(begin, tokens_.end(), [](const SqlToken& each) {
        return each.depth == 0 || (each.depth == 1 && each.Is(","));
      });
      items_.push_back({{begin, end}});
    }
    options_ = {end, tokens_.end()};
  }

  // A virtual column that a stored value or a key depends on was computed for every row.
  [[nodiscard]] std::set<const Item*> NeededItems() const {
    std::set<const Item*> needed;
    std::vector<SqlToken> used;  // by the needed items
    for (std::size_t before = 1; std::exchange(before, needed.size()) != needed.size();) {
      for (const Item& item : items_) {
        if (needed.contains(&item)) continue;
        const bool is_generated = item.Has("as");
        const auto is_reference = [&](const SqlToken& each) { return RefersTo(each, item); };
        if (!item.IsWritten() && !(is_generated && std::ranges::any_of(used, is_reference)))
          continue;
        needed.insert(&item);
        for (const SqlToken& each : is_generated ? item.Expression() : item.tokens)
          if (each.depth > 1) used.push_back(each);
      }
    }
    return needed;
  }

  // A word with the column's name may also be a keyword, a type, a function, a collation or a text.
  // What SQLite says to another name in its place tells. In doubt it is a reference.
  [[nodiscard]] bool RefersTo(const SqlToken& word, const Item& column) const {
    if (word.LowerName() != column.tokens[0].LowerName()) return false;
    std::string probe(sql_);
    probe.replace(PlaceOf(word), word.text.size(),
                  word.text[0] == '\'' ? "'quorate_x'" : "[quorate_x]");
    SqliteConnection scratch;
    return !scratch.Run(probe) && !BlamesTheProbe(sqlite3_errmsg(scratch.handle()));
  }

  [[nodiscard]] std::size_t PlaceOf(const SqlToken& token) const {
    return static_cast<std::size_t>(token.text.data() - sql_.data());
  }

  std::string Rewrite() {
    const auto has_option = [this](std::string_view word) {
      return std::ranges::any_of(options_, [word](const SqlToken& each) { return each.Is(word); });
    };
    const std::set<const Item*> needed = NeededItems();
    for (const Item& item : items_) {
      // Without STRICT, a column of the type ANY would turn texts into numbers.
      if (has_option("strict") && item.tokens.size() > 1 && item.tokens[1].LowerName() == "any")
        Replace(item.tokens.subspan(1, 1), " BLOB ");
      if (item.Has("as") && !needed.contains(&item)) Replace(item.Expression(), "(NULL)");
      DropNotNull(item.tokens);
    }
    Replace(options_, has_option("without") ? ") WITHOUT ROWID" : ")");
    std::string lenient(sql_);
    for (const auto& [at, change] : changes_) lenient.replace(at, change.length, change.text);
    return lenient;
  }

  void DropNotNull(std::span<const SqlToken> tokens) {
    for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
      if (tokens[i].depth != 1 || !tokens[i].Is("not") || !tokens[i + 1].Is("null")) continue;
      const bool has_clause = i + 4 < tokens.size() && tokens[i + 3].Is("conflict");
      Replace(tokens.subspan(i, has_clause ? 5 : 2), " ");
    }
  }

  void Replace(std::span<const SqlToken> tokens, const char* text) {
    if (tokens.empty()) return;
    const std::size_t begin = PlaceOf(tokens.front());
    changes_[begin] = {PlaceOf(tokens.back()) + tokens.back().text.size() - begin, text};
  }

  struct Change {
    std::size_t length = 0;
    const char* text = "";
  };

  const std::string_view sql_;
  const std::vector<SqlToken> tokens_;
  std::vector<Item> items_;
  std::span<const SqlToken> options_;                      // from the closing parenthesis on
  std::map<std::size_t, Change, std::greater<>> changes_;  // by their places, the last one first
};

}  // namespace paxos::storage::detail
