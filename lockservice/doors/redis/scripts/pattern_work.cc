#include "lockservice/doors/redis/scripts/pattern_work.h"

#include <algorithm>
#include <cctype>
#include <vector>

namespace lockservice::doors::redis {
namespace {

// `letter` is what follows a "%".
bool IsOfLuaClass(unsigned char byte, unsigned char letter) {
  const auto or_complement = [letter](int is_in) { return (is_in != 0) == (letter >= 'a'); };
  // clang-format off
  switch (std::tolower(letter)) {
    case 'a': return or_complement(std::isalpha(byte));
    case 'c': return or_complement(std::iscntrl(byte));
    case 'd': return or_complement(std::isdigit(byte));
    case 'l': return or_complement(std::islower(byte));
    case 'p': return or_complement(std::ispunct(byte));
    case 's': return or_complement(std::isspace(byte));
    case 'u': return or_complement(std::isupper(byte));
    case 'w': return or_complement(std::isalnum(byte));
    case 'x': return or_complement(std::isxdigit(byte));
    case 'z': return or_complement(byte == 0 ? 1 : 0);
    default: return byte == letter;
  }
  // clang-format on
}

// 0 outside the text.
unsigned char ByteOfText(std::string_view text, std::size_t at) {
  return at < text.size() ? static_cast<unsigned char>(text[at]) : 0;
}

// An atom stands for one byte: a character, ".", a class such as "%d", or a set in brackets.
bool FitsAtom(unsigned char byte, std::string_view atom) {
  if (atom.size() == 1) return atom[0] == '.' || ByteOfText(atom, 0) == byte;
  if (atom[0] == '%') return IsOfLuaClass(byte, ByteOfText(atom, 1));
  const bool is_negated = atom[1] == '^';
  bool is_listed = false;
  for (std::size_t at = is_negated ? 2 : 1; at + 1 < atom.size() && !is_listed; ++at) {
    const unsigned char low = ByteOfText(atom, at);
    if (low != '%' && atom[at + 1] == '-' && at + 3 < atom.size()) at += 2;
    is_listed = low == '%' ? IsOfLuaClass(byte, ByteOfText(atom, ++at))
                           : low <= byte && byte <= ByteOfText(atom, at);
  }
  return is_listed != is_negated;
}

// Empty: it is malformed.
std::string_view FirstAtom(std::string_view pattern) {
  std::size_t size = pattern.starts_with('%') ? 2 : 1;
  if (pattern.starts_with('[')) {
    const std::size_t first = pattern.starts_with("[^") ? 2 : 1;
    for (size = first; size < pattern.size() && (size == first || pattern[size] != ']');)
      size += pattern[size] == '%' ? 2U : 1U;
    ++size;
  }
  return size <= pattern.size() ? pattern.substr(0, size) : std::string_view();
}

class CountingMatcher {
 public:
  CountingMatcher(std::string_view subject, std::size_t steps_max)
      : subject_(subject), steps_max_(steps_max) {}

  PatternWork Search(const PatternSearch& search) {
    std::string_view pattern = search.pattern;
    if (!search.is_plain) pattern = pattern.substr(0, pattern.find('\0'));
    const bool is_anchored = !search.is_plain && search.may_anchor && pattern.starts_with('^');
    if (is_anchored) pattern.remove_prefix(1);
    for (std::size_t at = search.from;
         at <= subject_.size() && work_.matches < search.matches_max && GoesOn();
         at = std::max(at + 1, end_)) {
      if (search.is_plain ? HasText(at, pattern) : Matches(at, pattern)) ++work_.matches;
      if (is_anchored) break;
    }
    return work_;
  }

 private:
  struct Capture {
    std::size_t begin = 0;
    std::size_t end = 0;
    bool is_open = true;
    bool is_position = false;
  };

  [[nodiscard]] bool GoesOn() const { return !is_malformed_ && work_.steps <= steps_max_; }
  bool Reject() {
    is_malformed_ = true;
    return false;
  }

  // Whether all of `rest` matches from `at` on. It leaves the captures as they were.
  bool Matches(std::size_t at, std::string_view rest) {
    ++work_.steps;
    if (!GoesOn() || (rest == "$" && at != subject_.size())) return false;
    if (rest.empty() || rest == "$") {
      end_ = at;
      return true;
    }
    if (rest[0] == '(') return MatchesOpening(at, rest.substr(1));
    if (rest[0] == ')') return MatchesClosing(at, rest.substr(1));
    const unsigned char escaped = rest[0] == '%' ? ByteOfText(rest, 1) : 0;
    if (escaped == 'b') return MatchesBalanced(at, rest.substr(2));
    if (escaped == 'f') return MatchesFrontier(at, rest.substr(2));
    if (std::isdigit(escaped) != 0) return MatchesCaptured(at, rest.substr(1));
    return MatchesAtoms(at, rest);
  }

  bool MatchesAtoms(std::size_t at, std::string_view rest) {
    const std::string_view atom = FirstAtom(rest);
    if (atom.empty()) return Reject();
    rest.remove_prefix(atom.size());
    const auto fits = [&](std::size_t place) {
      work_.steps += 1 + atom.size() / 4;
      return GoesOn() && place < subject_.size() && FitsAtom(ByteOfText(subject_, place), atom);
    };
    const unsigned char times = ByteOfText(rest, 0);
    if (times != '*' && times != '+' && times != '?' && times != '-')
      return fits(at) && Matches(at + 1, rest);
    rest.remove_prefix(1);
    if (times == '-') {
      work_.steps += atom.size() / 4;
      while (!Matches(at, rest)) {
        if (!fits(at++)) return false;
      }
      return true;
    }
    std::size_t count = 0;
    while ((times != '?' || count == 0) && fits(at + count)) ++count;
    for (; count > 0 && GoesOn(); --count) {
      if (Matches(at + count, rest)) return true;
    }
    return times != '+' && Matches(at, rest);
  }

  bool MatchesOpening(std::size_t at, std::string_view rest) {
    constexpr std::size_t kCapturesMax = 32;
    if (captures_.size() == kCapturesMax) return Reject();
    captures_.push_back({.begin = at, .is_position = rest.starts_with(')')});
    const bool matches = Matches(at, rest);
    captures_.pop_back();
    return matches;
  }

  bool MatchesClosing(std::size_t at, std::string_view rest) {
    std::size_t nth = captures_.size();
    while (nth > 0 && !captures_[nth - 1].is_open) --nth;
    if (nth-- == 0) return Reject();
    captures_[nth].end = at;
    captures_[nth].is_open = false;
    const bool matches = Matches(at, rest);
    captures_[nth].is_open = true;
    return matches;
  }

  bool MatchesCaptured(std::size_t at, std::string_view rest) {
    const auto nth = static_cast<std::size_t>(rest[0] - '1');
    if (nth >= captures_.size() || captures_[nth].is_open) return Reject();
    const Capture capture = captures_[nth];
    const std::string_view text = subject_.substr(capture.begin, capture.end - capture.begin);
    return !capture.is_position && HasText(at, text) && Matches(at + text.size(), rest.substr(1));
  }

  bool MatchesBalanced(std::size_t at, std::string_view rest) {
    if (rest.size() < 2) return Reject();
    if (ByteOfText(subject_, at) != ByteOfText(rest, 0)) return false;
    for (int depth = 1; ++at < subject_.size(); ++work_.steps) {
      depth += subject_[at] == rest[1] ? -1 : subject_[at] == rest[0] ? 1 : 0;
      if (depth == 0) return Matches(at + 1, rest.substr(2));
    }
    return false;
  }

  bool MatchesFrontier(std::size_t at, std::string_view rest) {
    const std::string_view set = FirstAtom(rest);
    if (!set.starts_with('[')) return Reject();
    work_.steps += set.size();
    return !FitsAtom(ByteOfText(subject_, at - 1), set) &&
           FitsAtom(ByteOfText(subject_, at), set) && Matches(at, rest.substr(set.size()));
  }

  bool HasText(std::size_t at, std::string_view text) {
    std::size_t equal = 0;
    while (equal < text.size() && at + equal < subject_.size() &&
           subject_[at + equal] == text[equal])
      ++equal;
    work_.steps += 1 + equal / 4;
    return equal == text.size();
  }

  const std::string_view subject_;
  const std::size_t steps_max_;
  PatternWork work_;
  std::vector<Capture> captures_;
  std::size_t end_ = 0;  // of the latest match
  bool is_malformed_ = false;
};

}  // namespace

PatternWork WorkOf(const PatternSearch& search, std::size_t steps_max) {
  return CountingMatcher(search.subject, steps_max).Search(search);
}

}  // namespace lockservice::doors::redis
