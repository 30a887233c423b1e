#include "cli/help.h"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include "cli/description.h"
#include "cli/text.h"
#include "quorate/version.h"

namespace paxos::cli {
namespace {

using HelpRows = std::vector<OptionDescription>;

constexpr std::size_t kWidth = 100;

// `text` in lines that begin at column `indent` and end before kWidth.
std::string Wrapped(std::string_view text, std::size_t indent) {
  std::string out;
  while (text.size() > kWidth - indent) {
    const std::size_t space = text.rfind(' ', kWidth - indent);
    out += std::string(text.substr(0, space)) + '\n' + std::string(indent, ' ');
    text.remove_prefix(space + 1);
  }
  return out + std::string(text);
}

std::string HelpTable(const std::string& title, HelpRows rows) {
  std::erase_if(rows, [](const OptionDescription& row) { return row.help.empty(); });
  if (rows.empty()) return "";
  std::size_t width = 0;
  for (const OptionDescription& row : rows) width = std::max(width, row.usage.size());
  std::string out = "\n" + title + ":\n";
  for (const OptionDescription& row : rows) {
    const std::string gap(width - row.usage.size() + 2, ' ');
    out += "  " + row.usage + gap + Wrapped(row.help, width + 4) + '\n';
  }
  return out;
}

std::string Indented(const char* title, std::string_view lines) {
  std::string out = "\n" + std::string(title) + ":\n  ";
  for (char c : lines) out += c == '\n' ? "\n  " : std::string(1, c);
  return out + '\n';
}

HelpRows RowsOf(const Options& options) {
  HelpRows rows;
  for (const Option& option : options.all()) {
    OptionDescription row{Joined(option.names, ",") + (option.takes_value ? " TEXT" : ""),
                          option.help, option.names, option.takes_value};
    if (option.variable != nullptr) row.help += " (or " + std::string(option.variable) + ")";
    if (option.names.back() == "--output") row.choices = {"human", "json"};
    rows.push_back(std::move(row));
  }
  return rows;
}

HelpRows OperandsOf(const Syntax& command) {
  HelpRows rows;
  for (const Operand& operand : command.operands()) rows.push_back({operand.name, operand.help});
  return rows;
}

// "save" and "show" for the usage "save|show FILE".
std::vector<std::string> ChoicesIn(const std::string& usage) {
  std::vector<std::string> choices = SplitAt('|', usage.substr(0, usage.find(' ')));
  if (choices.size() == 1) choices.clear();
  return choices;
}

}  // namespace

ProgramDescription DescriptionOf(const ProgramHelp& program, const Options& common,
                                 const Syntaxes& commands) {
  ProgramDescription all{.self = {.name = ProgramName(),
                                  .usage = "[OPTION...] COMMAND ...",
                                  .help = program.summary,
                                  .options = RowsOf(common),
                                  .choices = {"help"},
                                  .footer = program.overview},
                         .version = QUORATE_VERSION_TEXT,
                         .see_also = program.see_also,
                         .shares_options = true};
  for (const Syntax* each : commands) {
    const Syntax& command = *each;
    all.starts_programs |= command.program() != nullptr;
    const CommandHelp& help = command.help();
    HelpRows rows = OperandsOf(command);
    for (const OptionDescription& row : RowsOf(command.options())) rows.push_back(row);
    all.commands.push_back({help.name, help.usage, help.text, rows, ChoicesIn(help.usage),
                            help.examples, help.exit_codes});
  }
  return all;
}

std::string HelpOfAll(const ProgramHelp& program, const Options& common, const Syntaxes& commands) {
  HelpRows rows;
  for (const Syntax* command : commands)
    rows.push_back({command->help().name, command->help().summary});
  return "Usage: " + ProgramName() + " [OPTION...] COMMAND ...    " + program.title + " " +
         HelpTable("Commands, each with a --help", rows).substr(1) +
         HelpTable("Options of every command", RowsOf(common)).substr(1) +  // no room for a gap
         program.closing;
}

std::string HelpOf(const Syntax& command) {
  const CommandHelp& help = command.help();
  return "Usage: " + command.Usage() + "\n\n" + help.text + '\n' +
         HelpTable("Operands", OperandsOf(command)) +
         HelpTable("Options", RowsOf(command.options())) +
         "\nOptions of every command, such as --endpoints and -o json: " + ProgramName() +
         " --help\n" + Indented("Examples", help.examples) +
         Indented("Exit codes", help.exit_codes);
}

}  // namespace paxos::cli
