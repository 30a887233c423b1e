#pragma once

#include <initializer_list>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

namespace layering {

// The files that a rule is for: those that match one of the patterns and none of the exceptions.
// Both are regular expressions without alternatives, so that a file or folder which has moved
// leaves a whole pattern without a match.
class Files {
 public:
  using Patterns = std::initializer_list<const char*>;

  explicit Files(Patterns patterns);
  [[nodiscard]] Files And(Patterns patterns) const;
  [[nodiscard]] Files Except(Patterns patterns) const;

  [[nodiscard]] bool Has(std::string_view path) const;
  // The patterns and exceptions that match none of `paths`.
  [[nodiscard]] std::vector<std::string> Unmatched(const std::vector<std::string>& paths) const;

 private:
  struct Pattern {
    std::string text;
    std::regex regex;
    bool is_exception = false;
  };
  std::vector<Pattern> patterns_;
};

// What of the lock service runs in the simulator too. The files around it that use Asio end in _io.
const Files& PureLockService();

// The patterns of the rules below that match none of `paths`.
std::vector<std::string> UnmatchedPatterns(const std::vector<std::string>& paths);

// The text with every comment blanked out, so that prose may name what code may not use. Line
// breaks stay, and string literals are kept as they are.
std::string WithoutComments(std::string_view text);

// What is wrong with one source file, a sentence each, empty when it keeps the rules:
//  - includes point inward only: lockservice -> service -> {net, storage} -> paxos -> std, and the
//    simulator's library knows paxos alone;
//  - the folders of each library have an order, and none includes from a higher one;
//  - a file includes the header of its name before all others;
//  - third-party headers stay in the folder that owns them;
//  - words that would break determinism or purity (a clock, chance, a thread) stay out of the core
//    and the simulator;
//  - the lock table asks objects/rules.h in place of comparing levels;
//  - nothing is left marked for later.
// `path` is relative to the root of the tree, such as "paxos/node.h".
std::vector<std::string> Violations(std::string_view path, std::string_view text);

}  // namespace layering
