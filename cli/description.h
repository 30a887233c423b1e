// A program's commands and options as plain values, and the manual page and the completion for bash
// that are made of them. Our programs fill in the values from their parsers.
#pragma once

#include <string>
#include <vector>

namespace paxos::cli {

// An option or an operand.
struct OptionDescription {
  std::string usage{};               // "-w,--wait TEXT"
  std::string help{};                // empty: neither shown nor offered
  std::vector<std::string> names{};  // "-w", "--wait"; an operand has none
  bool takes_value = false;
  std::vector<std::string> choices{};  // empty: any value
};

struct CommandDescription {
  std::string name{};
  std::string usage{};  // what follows the name
  std::string help{};
  std::vector<OptionDescription> options{};
  std::vector<std::string> choices{};  // for the first operand
  std::string examples{};
  std::string exit_codes{};
  std::string footer{};  // in lines that must be kept
};

struct ProgramDescription {
  CommandDescription self{};
  std::vector<CommandDescription> commands{};
  std::string version{};
  std::string see_also{};        // in roff
  bool shares_options = false;   // its own options may also follow a command
  bool starts_programs = false;  // a program follows "--"
};

// For man(1).
std::string ManualOf(const ProgramDescription& program);
std::string CompletionOf(const ProgramDescription& program);

}  // namespace paxos::cli
