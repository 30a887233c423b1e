// Pieces of the manual pages of our programs, in roff, the language of man(1).
#pragma once

#include <string>
#include <string_view>

namespace paxos::cli {

// Lines that roff prints as they are, so that examples can be copied from the screen.
inline std::string RoffText(std::string_view text) {
  std::string out = "\\&";
  for (const char c : text) {
    switch (c) {
      case '\\':
        out += "\\e";
        break;
      case '-':
        out += "\\-";
        break;
      case '\'':
        out += "\\(aq";
        break;
      case '`':
        out += "\\(ga";
        break;
      case '\n':
        out += "\n\\&";
        break;
      default:
        out += c;
    }
  }
  return out + '\n';
}

// An entry of a list: what to type, and what it means.
inline std::string RoffItem(std::string_view words, std::string_view meaning) {
  return ".TP\n.B " + RoffText(words) + RoffText(meaning);
}

}  // namespace paxos::cli
