// `lockd manual`: the help of all commands as one manual page.
#include <string>

#include "lockservice/lockd/help/description.h"
#include "lockservice/roff.h"

namespace lockservice {
namespace {

std::string Listed(const std::vector<std::string>& words, const char* separator) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : separator) + word;
  return text;
}

std::string RoffOption(const OptionDescription& option) {
  std::string words = Listed(option.names, ", ");
  if (option.takes_value && words.starts_with('-'))
    words += option.choices.empty() ? " VALUE" : ' ' + Listed(option.choices, "|");
  std::string meaning = option.help;
  if (option.is_required) meaning += " (required)";
  if (option.takes_value && !option.default_value.empty())
    meaning += " (default " + option.default_value + ")";
  return RoffItem(words, meaning);
}

std::string RoffFooter(const std::string& footer) {
  const std::size_t first = footer.find_first_not_of('\n');
  if (first == std::string::npos) return "";
  const std::size_t last = footer.find_last_not_of('\n');
  return ".PP\n.EX\n" + RoffText(footer.substr(first, last - first + 1)) + ".EE\n";
}

// Commands inherit the footer of their parent, and the option --help.
std::string RoffCommands(const std::string& path, const CommandDescription& parent) {
  std::string out;
  for (const CommandDescription& command : parent.commands) {
    out += ".SS " + RoffText(path + ' ' + command.name) + RoffText(command.help + '.');
    for (const OptionDescription& option : command.options) {
      if (option.names.back() != "--help") out += RoffOption(option);
    }
    if (command.footer != parent.footer) out += RoffFooter(command.footer);
    out += RoffCommands(path + ' ' + command.name, command);
  }
  return out;
}

}  // namespace

std::string ManualOf(const CommandDescription& lockd) {
  std::string page = ".nr HY 0\n.TH LOCKD 1 \"\" \"Quorate " QUORATE_VERSION "\"\n";
  page += ".nh\n.ad l\n.SH NAME\nlockd \\- a server of Quorate's lock service\n";
  page += ".SH SYNOPSIS\n.B lockd\nCOMMAND [OPTION...]\n.SH OVERVIEW\n" + RoffFooter(lockd.footer);
  page += ".SH OPTIONS\n";
  for (const OptionDescription& option : lockd.options) page += RoffOption(option);
  page += ".SH COMMANDS\n" + RoffCommands("lockd", lockd);
  return page + ".SH SEE ALSO\n.BR lockctl (1),\n" +
         RoffText("/usr/share/doc/quorate-lockd/docs/operate/install.md");
}

}  // namespace lockservice
