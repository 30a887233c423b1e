#include "lockservice/lockctl/help.h"

#include <algorithm>
#include <cstdio>
#include <sstream>
#include <string_view>
#include <utility>

#include "lockservice/lockctl/text.h"
#include "lockservice/text/description.h"

namespace lockservice {
namespace {

using HelpRows = std::vector<OptionDescription>;

constexpr std::size_t kWidth = 100;

constexpr const char* kExamples = R"help(
Examples:
  export LOCK_ENDPOINTS=127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203
  lockctl run jobs/nightly -- ./backup.sh              one machine at a time
  lockctl run -n -E 0 jobs/nightly -- ./backup.sh      or not at all, and that is fine
  lockctl run -w 30 db -- sh -c 'lockctl guard /srv/db.mark $LOCK_TOKEN -- ./migrate'
  l=$(lockctl acquire --ttl 5m deploy) || exit; eval "$l"     held until the script releases it
  lockctl release --session $LOCK_SESSION --token $LOCK_TOKEN deploy
  export LOCK_TLS=/etc/quorate/tls LOCK_AUTH_FILE=~/lock.token     servers with TLS and rules

Durations: 30 or 30s is seconds; also 500ms, 5m, 2h, 1d.
Exit codes: 0; 1 the lock is not free (-E), or a token not the newest; 64 usage; 65 damaged file;
69 no server answers; 74 output not written; 75 the lock was lost, there is no leader, or try later;
77 no permission; run and guard: CMD's own, 128 + signal.
)help";

// With it, the help fits 40 lines. The manual page has kExamples instead.
constexpr const char* kShortClosing =
    R"help(Examples: lockctl run jobs/nightly -- ./backup.sh    Durations: 30 (seconds), 500ms, 5m, 2h, 1d.
Exit codes: 0; 1 not free; 64 usage; 69 no server answers; 75 lock lost, or try later; and more.
)help";

constexpr CommandHelp kManualHelp = {
    .name = "manual",
    .summary = "Print the manual page",
    .usage = "",
    .text = "Prints the help of all commands for man(1). An installation has it as lockctl(1).",
    .examples = "lockctl manual | man -l -",
    .exit_codes = "0 printed; 64 usage; 74 output not written",
};

constexpr CommandHelp kCompletionHelp = {
    .name = "completion",
    .summary = "Print the script with which bash completes lockctl",
    .usage = "",
    .text =
        "Prints a script for bash that completes commands and options. An installation has it "
        "where\n"
        "bash-completion finds it.",
    .examples = "source <(lockctl completion)",
    .exit_codes = "0 printed; 64 usage; 74 output not written",
};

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

HelpRows OperandsOf(const Command& command) {
  HelpRows rows;
  for (const Operand& operand : command.operands()) rows.push_back({operand.name, operand.help});
  return rows;
}

// "save" and "show" for the usage "save|show FILE".
std::vector<std::string> ChoicesIn(const std::string& usage) {
  std::istringstream first(usage.substr(0, usage.find(' ')));
  std::vector<std::string> choices;
  for (std::string choice; std::getline(first, choice, '|');) choices.push_back(choice);
  if (choices.size() == 1) choices.clear();
  return choices;
}

ProgramDescription DescriptionOf(const Options& common, const std::list<Command>& commands) {
  ProgramDescription lockctl{.self = {.name = "lockctl",
                                      .usage = "[OPTION...] COMMAND ...",
                                      .help = "locks for processes on many machines",
                                      .options = RowsOf(common),
                                      .choices = {"help"},
                                      .footer = kExamples},
                             .version = QUORATE_VERSION,
                             .see_also = ".BR flock (1),\n.BR lockd (1)\n",
                             .shares_options = true,
                             .starts_programs = true};
  for (const Command& command : commands) {
    const CommandHelp& help = command.help();
    HelpRows rows = OperandsOf(command);
    for (const OptionDescription& row : RowsOf(command.options())) rows.push_back(row);
    lockctl.commands.push_back({help.name, help.usage, help.text, rows, ChoicesIn(help.usage),
                                help.examples, help.exit_codes});
  }
  return lockctl;
}

Command CommandThatPrints(const CommandHelp& help, const std::function<std::string()>& text) {
  Command command(help);
  command.NeedsNoServer();
  command.Does([text](const Settings&) {
    std::fputs(text().c_str(), stdout);
    return 0;
  });
  return command;
}

}  // namespace

std::string HelpOfAll(const Options& common, const std::list<Command>& commands) {
  HelpRows rows;
  for (const Command& command : commands)
    rows.push_back({command.help().name, command.help().summary});
  return "Usage: lockctl [OPTION...] COMMAND ...    Quorate's lock service. " +
         HelpTable("Commands, each with a --help", rows).substr(1) +
         HelpTable("Options of every command", RowsOf(common)).substr(1) +  // no room for a gap
         kShortClosing;
}

std::string HelpOf(const Command& command) {
  const CommandHelp& help = command.help();
  return "Usage: " + command.Usage() + "\n\n" + help.text + '\n' +
         HelpTable("Operands", OperandsOf(command)) +
         HelpTable("Options", RowsOf(command.options())) +
         "\nOptions of every command, such as --endpoints and -o json: lockctl --help\n" +
         Indented("Examples", help.examples) + Indented("Exit codes", help.exit_codes);
}

Command ManualCommand(const Options& common, const std::list<Command>& commands) {
  return CommandThatPrints(kManualHelp, [&] { return ManualOf(DescriptionOf(common, commands)); });
}

Command CompletionCommand(const Options& common, const std::list<Command>& commands) {
  return CommandThatPrints(kCompletionHelp,
                           [&] { return CompletionOf(DescriptionOf(common, commands)); });
}

}  // namespace lockservice
