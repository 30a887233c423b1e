#include "cli/command.h"

#include <algorithm>

#include "cli/text.h"

namespace paxos::cli {

Reader CountInto(std::uint32_t& count, std::uint32_t max) {
  return [&count, max](const std::string& word) {
    const auto number = ParseNumber(word, max);
    if (!number.has_value()) return number.error();
    count = static_cast<std::uint32_t>(*number);
    return count == 0 ? BadWord("must be at least 1") : Status::Ok();
  };
}

Reader ChoiceInto(std::string& choice, std::vector<std::string> choices) {
  return [&choice, choices = std::move(choices)](const std::string& word) {
    choice = word;
    if (std::ranges::contains(choices, word)) return Status::Ok();
    return BadWord('"' + word + "\" is none of " + Joined(choices, ", "));
  };
}

void Options::Add(std::string_view names, std::string help, Reader reader) {
  options_.push_back({.names = SplitAt(',', names),
                      .help = std::move(help),
                      .takes_value = true,
                      .reader = std::move(reader)});
}

void Options::AddRequired(std::string_view names, std::string help, Reader reader) {
  Add(names, std::move(help), std::move(reader));
  options_.back().is_required = true;
}

void Options::AddFlag(std::string_view names, std::string help, std::function<void()> set) {
  options_.push_back({.names = SplitAt(',', names),
                      .help = std::move(help),
                      .reader = [set = std::move(set)](const std::string&) {
                        set();
                        return Status::Ok();
                      }});
}

void Options::AddIdentifier(std::string_view name, const char* variable, std::string help,
                            Reader reader, const char* unless) {
  options_.push_back({.names = {std::string(name)},
                      .help = std::move(help),
                      .takes_value = true,
                      .variable = variable,
                      .reader = std::move(reader),
                      .unless = unless});
}

void Options::Refuse(std::string_view names, std::string why) {
  options_.push_back(
      {.names = SplitAt(',', names),
       .reader = [why = std::move(why)](const std::string&) { return BadWord(why); }});
}

std::string Syntax::Usage() const {
  const std::string words = help_.usage;
  return ProgramName() + " " + std::string(help_.name) + (words.empty() ? "" : " ") + words;
}

}  // namespace paxos::cli
