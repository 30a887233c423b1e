// What a program says about itself: --help, the manual page, and completion for bash. All three are
// made from the commands' descriptions (command.h).
#pragma once

#include <list>
#include <string>

#include "cli/command.h"
#include "cli/description.h"
#include "cli/output.h"

namespace paxos::cli {

struct ProgramHelp {
  const char* title;     // a sentence for --help
  const char* closing;   // the last lines of --help
  const char* summary;   // a few words for the manual page
  const char* overview;  // of the manual page, in whole lines
  const char* see_also;  // in roff
  CommandHelp manual;
  CommandHelp completion;
};

// All commands on one screen, with examples.
std::string HelpOfAll(const ProgramHelp& program, const Options& common, const Syntaxes& commands);
// One command: its usage, operands, options, examples and exit codes.
std::string HelpOf(const Syntax& command);
ProgramDescription DescriptionOf(const ProgramHelp& program, const Options& common,
                                 const Syntaxes& commands);

template <class Command>
Syntaxes SyntaxesOf(const std::list<Command>& commands) {
  Syntaxes all;
  for (const Command& command : commands) all.push_back(&command);
  return all;
}

// Adds the commands `manual` and `completion`. All arguments must outlive them.
template <class Command>
void AddManualAndCompletion(const ProgramHelp& program, const Options& common,
                            std::list<Command>& commands) {
  const auto add = [&](const CommandHelp& help, auto* text_of) {
    Command& command = commands.emplace_back(help);
    command.NeedsNoServer();
    command.Does([&program, &common, &commands, text_of](const auto& /*settings*/) {
      return PrintText(text_of(DescriptionOf(program, common, SyntaxesOf(commands))));
    });
  };
  add(program.manual, ManualOf);
  add(program.completion, CompletionOf);
}

}  // namespace paxos::cli
