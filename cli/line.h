// Reads a command line: which command it names, and what its words say.
//
//   lockctl [OPTION...] COMMAND [OPTION... | OPERAND...] [-- PROGRAM...]
//
// getopt_long(3) tells options from operands, as it does for flock(1). What follows "--" is never
// an option: the program, or an operand that begins with a dash.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "cli/command.h"
#include "quorate/result.h"

namespace paxos::cli {

class Line {
 public:
  Line(const Options& common, const Syntaxes& commands) : common_(common), commands_(commands) {}

  // Tells options, operands and the program apart. kInvalidArgument: what is wrong, and the right
  // form.
  Status Split(int argc, char** argv);
  // Has the readers read them: all options, whatever is wrong with one; then the operands. The
  // same.
  [[nodiscard]] Status ReadOptions() const;
  [[nodiscard]] Status ReadOperands() const;

  // Null: none is named (yet).
  [[nodiscard]] const Syntax* command() const { return command_; }
  [[nodiscard]] bool Has(std::string_view option) const;

 private:
  struct Name {
    const Option* option;
    std::string text;  // "-w" or "--wait"
  };
  struct Found {
    Name name;
    std::string value;
  };
  using Words = std::vector<std::string>;

  void ListNames();
  int NextCode(int argc, char** argv) const;  // getopt_long's
  [[nodiscard]] const Name* FindName(int code) const;
  Status OnOption(int code, const char* word);
  Status OnOperand(const std::string& word, const Words& rest);
  Status OnCommandName(const std::string& name);
  void OnWordsAfterDashes(Words words);

  [[nodiscard]] std::size_t OperandsMissing() const;
  [[nodiscard]] Status UnknownOption(const std::string& word) const;
  [[nodiscard]] Status ProgramWithoutDashes(Words program) const;
  [[nodiscard]] Status ReadProgram(const std::string& usage) const;
  static Status ReadFromEnvironment(const Option& option);

  const Options& common_;
  const Syntaxes& commands_;
  const Syntax* command_ = nullptr;
  std::vector<Name> names_;  // of the options that are valid here; getopt knows them by place
  std::vector<Found> found_;
  Words operands_;
  Words program_;
};

}  // namespace paxos::cli
