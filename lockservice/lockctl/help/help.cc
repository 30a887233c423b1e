#include "lockservice/lockctl/help/help.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "lockservice/lockctl/text.h"

namespace lockservice {
namespace {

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
    R"help(Examples: lockctl --endpoints 127.0.0.1:7201 run jobs/nightly -- ./backup.sh
Durations: 30 or 30s is seconds; also 500ms, 5m, 2h, 1d.
Exit codes: 0; 1 not free; 64 usage; 69 no server answers; 75 lock lost, or try later; and more.
)help";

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

std::string HelpTable(const std::string& title, const HelpRows& rows) {
  if (rows.empty()) return "";
  std::size_t width = 0;
  for (const auto& [left, right] : rows) width = std::max(width, left.size());
  std::string out = "\n" + title + ":\n";
  for (const auto& [left, right] : rows) {
    const std::string gap(width - left.size() + 2, ' ');
    out += "  " + left + gap + Wrapped(right, width + 4) + '\n';
  }
  return out;
}

std::string Indented(const char* title, std::string_view lines) {
  std::string out = "\n" + std::string(title) + ":\n  ";
  for (char c : lines) out += c == '\n' ? "\n  " : std::string(1, c);
  return out + '\n';
}

}  // namespace

HelpRows RowsOf(const Options& options) {
  HelpRows rows;
  for (const Option& option : options.all()) {
    if (option.help.empty()) continue;
    const std::string variable =
        option.variable == nullptr ? "" : " (or " + std::string(option.variable) + ")";
    rows.emplace_back(Joined(option.names, ",") + (option.takes_value ? " TEXT" : ""),
                      option.help + variable);
  }
  return rows;
}

std::string ClosingHelp() { return kExamples; }

std::string HelpOfAll(const Options& common, const std::list<Command>& commands) {
  HelpRows rows;
  for (const Command& command : commands)
    rows.emplace_back(command.help().name, command.help().summary);
  return "Usage: lockctl [OPTION...] COMMAND ...    Quorate's lock service; COMMAND --help says "
         "more" +
         HelpTable("Commands", rows) + HelpTable("Options of every command", RowsOf(common)) +
         kShortClosing;
}

std::string HelpOf(const Command& command) {
  const CommandHelp& help = command.help();
  HelpRows operands;
  for (const Operand& operand : command.operands())
    operands.emplace_back(operand.name, operand.help);
  return "Usage: " + command.Usage() + "\n\n" + help.text + '\n' + HelpTable("Operands", operands) +
         HelpTable("Options", RowsOf(command.options())) +
         "\nOptions of every command, such as --endpoints and -o json: lockctl --help\n" +
         Indented("Examples", help.examples) + Indented("Exit codes", help.exit_codes);
}

}  // namespace lockservice
