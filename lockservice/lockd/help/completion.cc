// `lockd completion`: a script with which bash completes lockd's commands and options.
#include <string>

#include "lockservice/lockd/help/description.h"

namespace lockservice {
namespace {

// bash makes a word of the = in --option=value. Where nothing is offered, it completes names of
// files.
constexpr const char* kLockdCompleter = R"bash(
_lockd() {
  local path=lockd commands='' options='' choices='' word
  local typed=${2-${COMP_WORDS[COMP_CWORD]}} last=${COMP_WORDS[COMP_CWORD - 1]}
  [[ $last != = ]] || last=${COMP_WORDS[COMP_CWORD - 2]}
  _lockd_learn "$path"
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ $word && "$commands " == *" $word "* ]]; then
      path+=" $word"
      _lockd_learn "$path"
    fi
  done
  if [[ $last == -* ]] && _lockd_learn "$path $last"; then
    typed=${typed#=}
  elif [[ $typed == -* ]]; then
    choices=$options
  else
    choices=$commands
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$typed")
}
complete -o default -F _lockd lockd
)bash";

// What may follow the command, and each of its options that takes a value.
std::string BashCases(const std::string& path, const CommandDescription& command) {
  std::string commands;
  std::string options;
  std::string cases;
  for (const OptionDescription& option : command.options) {
    std::string choices;
    for (const std::string& choice : option.choices) choices += ' ' + choice;
    for (const std::string& name : option.names) {
      if (!name.starts_with('-')) continue;
      options += ' ' + name;
      if (option.takes_value)
        cases += "    '" + path + ' ' + name + "') choices='" + choices + "' ;;\n";
    }
  }
  for (const CommandDescription& each : command.commands) {
    commands += ' ' + each.name;
    cases += BashCases(path + ' ' + each.name, each);
  }
  return "    '" + path + "') commands='" + commands + "' options='" + options + "' ;;\n" + cases;
}

}  // namespace

std::string CompletionOf(const CommandDescription& lockd) {
  return "# Made by `lockd completion`.\n_lockd_learn() {\n  case $1 in\n" +
         BashCases("lockd", lockd) + "    *) return 1 ;;\n  esac\n}\n" + kLockdCompleter;
}

}  // namespace lockservice
