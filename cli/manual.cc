// The help of all commands as one manual page.
#include <cctype>

#include "cli/description.h"
#include "service/program/roff.h"

namespace paxos::cli {
namespace {

// A text with an indented table keeps its lines.
std::string RoffProse(std::string_view text) {
  const bool has_table = text.find("\n  ") != std::string_view::npos;
  return has_table ? ".nf\n" + RoffText(text) + ".fi\n" : RoffText(text);
}

std::string RoffFooter(const std::string& footer) {
  const std::size_t first = footer.find_first_not_of('\n');
  if (first == std::string::npos) return "";
  const std::size_t last = footer.find_last_not_of('\n');
  return ".PP\n.EX\n" + RoffText(footer.substr(first, last - first + 1)) + ".EE\n";
}

std::string RoffOption(const OptionDescription& option) {
  return option.help.empty() ? "" : RoffItem(option.usage, option.help);
}

std::string RoffCommand(const std::string& program, const CommandDescription& command) {
  const std::string usage = command.usage.empty() ? "" : ' ' + command.usage;
  std::string out =
      ".SS " + RoffText(program + ' ' + command.name + usage) + RoffProse(command.help);
  for (const OptionDescription& option : command.options) {
    if (!option.usage.ends_with("--help")) out += RoffOption(option);
  }
  if (!command.examples.empty())
    out += ".TP\nExamples:\n.EX\n" + RoffText(command.examples) + ".EE\n";
  if (!command.exit_codes.empty()) out += ".TP\nExit codes:\n" + RoffText(command.exit_codes);
  return out + RoffFooter(command.footer);
}

}  // namespace

std::string ManualOf(const ProgramDescription& program) {
  const CommandDescription& self = program.self;
  std::string page = ".nr HY 0\n.TH ";
  for (const char letter : self.name) page += static_cast<char>(std::toupper(letter));
  page += " 1 \"\" \"Quorate " + program.version + "\"\n.nh\n.ad l\n";
  page += ".SH NAME\n" + self.name + " \\- " + self.help + '\n';
  page += ".SH SYNOPSIS\n.B " + self.name + '\n' + self.usage + '\n';
  page += ".SH OVERVIEW\n" + RoffFooter(self.footer) + ".SH OPTIONS\n";
  for (const OptionDescription& option : self.options) page += RoffOption(option);
  page += ".SH COMMANDS\n";
  for (const CommandDescription& command : program.commands)
    page += RoffCommand(self.name, command);
  return page + ".SH SEE ALSO\n" + program.see_also;
}

}  // namespace paxos::cli
