// A script with which bash completes a program's commands and options.
#include <boost/algorithm/string/replace.hpp>

#include "cli/description.h"

namespace paxos::cli {
namespace {

// bash splits words at = and : as well, so those are joined again first. Where nothing is offered,
// bash completes names of files.
constexpr const char* kCompleter = R"bash(
_PROGRAM() {
  local options='' starts_programs='' choices='' command='' awaited='' words=() word last='' i
  local typed=${2-${COMP_WORDS[COMP_CWORD]}}
  local -A values=()
  COMPREPLY=()
  for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
    if [[ ${#words[@]} -gt 0 && ( $word =~ ^[=:]+$ || $last =~ ^[=:]+$ ) ]]; then
      words[-1]+=$word
    else
      words+=("$word")
    fi
    last=$word
  done
  _PROGRAM_learn ''
  for ((i = 0; i < ${#words[@]} - 1; i++)); do
    word=${words[i]}
    if [[ $awaited ]]; then
      awaited=''
    elif [[ $word == -- ]]; then
      if ((i == ${#words[@]} - 2)) && [[ $starts_programs && $typed != */* ]]; then
        mapfile -t COMPREPLY < <(compgen -c -- "$typed")
      fi
      return 0
    elif [[ $word == -* ]]; then
      [[ ! ${values[$word]+known} ]] || awaited=$word
    elif [[ $command ]]; then
      choices=''
    elif [[ $word != help ]]; then
      command=$word choices=''
      _PROGRAM_learn "$command"
    fi
  done
  [[ $awaited || ${words[-1]} != ?*=* ]] || awaited=${words[-1]%%=*}
  if [[ $awaited ]]; then
    choices=${values[$awaited]-} typed=${typed#=}
  elif [[ $typed == -* ]]; then
    choices=$options
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$typed")
}
complete -o default -F _PROGRAM PROGRAM
)bash";

std::string BashWords(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += ' ' + word;
  return text;
}

// Adds the command's options, and the choices for their values and for its first operand.
std::string BashAssignments(const CommandDescription& command) {
  std::string shown;
  std::string values;
  for (const OptionDescription& option : command.options) {
    if (!option.help.empty()) shown += BashWords(option.names);
    if (!option.takes_value) continue;
    for (const std::string& name : option.names)
      values += " [" + name + "]='" + BashWords(option.choices) + "'";
  }
  return "options+='" + shown + "' values+=(" + values + ") choices='" +
         BashWords(command.choices) + "' ;;\n";
}

}  // namespace

std::string CompletionOf(const ProgramDescription& program) {
  CommandDescription self = program.self;
  std::string script = "# Made by `PROGRAM completion`.\n_PROGRAM_learn() {\n";
  if (!program.shares_options) script += "  options=''\n";
  if (program.starts_programs) script += "  starts_programs=yes\n";
  script += "  case $1 in\n";
  for (const CommandDescription& command : program.commands) {
    self.choices.push_back(command.name);
    script += "    '" + command.name + "') " + BashAssignments(command);
  }
  script += "    '') " + BashAssignments(self) + "  esac\n}\n" + kCompleter;
  return boost::replace_all_copy(script, "PROGRAM", self.name);
}

}  // namespace paxos::cli
