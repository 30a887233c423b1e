// lockd's commands and options as plain values, and the manual page and the completion for bash
// that are made of them. describe.h takes them from the parser of the command line.
#pragma once

#include <string>
#include <vector>

namespace lockservice {

struct OptionDescription {
  std::vector<std::string> names{};  // "-V", "--version"
  std::string help{};
  bool takes_value = false;
  bool is_required = false;
  std::vector<std::string> choices{};  // empty: any value
  std::string default_value{};
};

struct CommandDescription {
  std::string name{};
  std::string help{};
  std::string footer{};  // examples and exit codes, in lines that must be kept
  std::vector<OptionDescription> options{};
  std::vector<CommandDescription> commands{};
};

// For man(1).
std::string ManualOf(const CommandDescription& lockd);
std::string CompletionOf(const CommandDescription& lockd);

}  // namespace lockservice
