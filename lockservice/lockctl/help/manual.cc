// manual: the help of all commands as one manual page.
#include <cstdio>
#include <string_view>

#include "lockservice/lockctl/help/help.h"
#include "lockservice/roff.h"

namespace lockservice {
namespace {

constexpr CommandHelp kManualHelp = {
    .name = "manual",
    .summary = "Print the manual page",
    .usage = "",
    .text = "Prints the help of all commands for man(1). An installation has it as lockctl(1).",
    .examples = "lockctl manual | man -l -",
    .exit_codes = "0 printed; 64 usage; 74 output not written",
};

// A text with an indented table keeps its lines.
std::string RoffProse(std::string_view text) {
  const bool has_table = text.find("\n  ") != std::string_view::npos;
  return has_table ? ".nf\n" + RoffText(text) + ".fi\n" : RoffText(text);
}

std::string RoffList(const HelpRows& rows) {
  std::string out;
  for (const auto& [words, meaning] : rows) out += RoffItem(words, meaning);
  return out;
}

std::string RoffSection(const Command& command) {
  const CommandHelp& help = command.help();
  HelpRows operands;
  for (const Operand& operand : command.operands())
    operands.emplace_back(operand.name, operand.help);
  return ".SS " + RoffText(command.Usage()) + RoffProse(help.text) + RoffList(operands) +
         RoffList(RowsOf(command.options())) + ".TP\nExamples:\n.EX\n" + RoffText(help.examples) +
         ".EE\n.TP\nExit codes:\n" + RoffText(help.exit_codes);
}

std::string ManualOf(const Options& common, const std::list<Command>& commands) {
  std::string page = ".nr HY 0\n.TH LOCKCTL 1 \"\" \"Quorate " QUORATE_VERSION "\"\n";
  page += ".nh\n.ad l\n.SH NAME\nlockctl \\- locks for processes on many machines\n";
  page += ".SH SYNOPSIS\n.B lockctl\n[OPTION...] COMMAND ...\n.SH OVERVIEW\n.EX\n" +
          RoffText(ClosingHelp());
  page += ".EE\n.SH OPTIONS\n" + RoffList(RowsOf(common)) + ".SH COMMANDS\n";
  for (const Command& command : commands) page += RoffSection(command);
  return page + ".SH SEE ALSO\n.BR flock (1),\n.BR lockd (1)\n";
}

}  // namespace

Command ManualCommand(const Options& common, const std::list<Command>& commands) {
  Command command(kManualHelp);
  command.NeedsNoServer();
  command.Does([&common, &commands](const Settings&) {
    std::fputs(ManualOf(common, commands).c_str(), stdout);
    return 0;
  });
  return command;
}

}  // namespace lockservice
