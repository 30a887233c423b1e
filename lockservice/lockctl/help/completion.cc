// completion: a script with which bash completes lockctl's commands and options.
#include <algorithm>
#include <cstdio>

#include "lockservice/lockctl/help/help.h"

namespace lockservice {
namespace {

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

// bash splits words at = and : as well, so those are joined again first. Where nothing is offered,
// bash completes names of files.
constexpr const char* kCompleter = R"bash(
_lockctl() {
  local options='' valued='' choices='' command='' awaited='' words=() word last='' i
  local typed=${2-${COMP_WORDS[COMP_CWORD]}}
  COMPREPLY=()
  for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
    if [[ ${#words[@]} -gt 0 && ( $word =~ ^[=:]+$ || $last =~ ^[=:]+$ ) ]]; then
      words[-1]+=$word
    else
      words+=("$word")
    fi
    last=$word
  done
  _lockctl_learn ''
  for ((i = 0; i < ${#words[@]} - 1; i++)); do
    word=${words[i]}
    if [[ $awaited ]]; then
      awaited=''
    elif [[ $word == -- ]]; then
      if ((i == ${#words[@]} - 2)) && [[ $typed != */* ]]; then
        mapfile -t COMPREPLY < <(compgen -c -- "$typed")
      fi
      return 0
    elif [[ $word == -* ]]; then
      [[ "$valued " != *" $word "* ]] || awaited=$word
    elif [[ $command ]]; then
      choices=''
    elif [[ $word != help ]]; then
      command=$word choices=''
      _lockctl_learn "$command"
    fi
  done
  if [[ $awaited == -o || $awaited == --output || ${words[-1]} == --output=* ]]; then
    choices='human json' typed=${typed#=}
  elif [[ $awaited || ${words[-1]} == *=* ]]; then
    choices=''
  elif [[ $typed == -* ]]; then
    choices=$options
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$typed")
}
complete -o default -F _lockctl lockctl
)bash";

// What may follow the command `name`. `choices`: for its first operand.
std::string BashCase(const std::string& name, const Options& options, const std::string& choices) {
  std::string shown;
  std::string valued;
  for (const Option& option : options.all()) {
    for (const std::string& each : option.names) {
      if (!option.help.empty()) shown += ' ' + each;
      if (option.takes_value) valued += ' ' + each;
    }
  }
  return "    '" + name + "') options+='" + shown + "' valued+='" + valued + "' choices='" +
         choices + "' ;;\n";
}

// "save show" for the usage "save|show FILE".
std::string ChoicesOf(const Command& command) {
  const std::string usage = command.help().usage;
  std::string first = usage.substr(0, usage.find(' '));
  if (first.find('|') == std::string::npos) return "";
  std::replace(first.begin(), first.end(), '|', ' ');
  return first;
}

std::string CompletionOf(const Options& common, const std::list<Command>& commands) {
  std::string names = "help";
  std::string cases;
  for (const Command& command : commands) {
    names += ' ' + std::string(command.help().name);
    cases += BashCase(command.help().name, command.options(), ChoicesOf(command));
  }
  return "# Made by `lockctl completion`.\n_lockctl_learn() {\n  case $1 in\n" +
         BashCase("", common, names) + cases + "  esac\n}\n" + kCompleter;
}

}  // namespace

Command CompletionCommand(const Options& common, const std::list<Command>& commands) {
  Command command(kCompletionHelp);
  command.NeedsNoServer();
  command.Does([&common, &commands](const Settings&) {
    std::fputs(CompletionOf(common, commands).c_str(), stdout);
    return 0;
  });
  return command;
}

}  // namespace lockservice
