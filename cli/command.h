// How a command of lockctl or quoratectl describes itself: its help, the words that it takes, and
// what it does. line.h reads a command line for them; service/program/arguments.h says what the
// words mean.
#pragma once

#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "service/program/arguments.h"
#include "service/program/program.h"

namespace paxos::cli {

// A number from 1 to `max`.
Reader CountInto(std::uint32_t& count, std::uint32_t max);
// One of a few fixed words.
Reader ChoiceInto(std::string& choice, std::vector<std::string> choices);

struct Operand {
  std::string name{};
  std::string help{};
  Reader reader{};
  bool is_required = true;
};

struct Option {
  std::vector<std::string> names{};  // "-w", "--wait"
  std::string help{};                // empty: not shown
  bool takes_value = false;
  const char* variable = nullptr;  // must be given, or be in this variable of the environment
  Reader reader{};                 // of a flag: gets ""
  const char* unless = nullptr;    // with this option, `variable` is neither needed nor read
  bool is_required = false;
};

// Options, of the program itself or of one of its commands. What they say is kept where the readers
// say, which must outlive the reading.
class Options {
 public:
  // `names` are separated by commas: "-w,--wait". Of several, the last counts.
  void Add(std::string_view names, std::string help, Reader reader);
  void AddRequired(std::string_view names, std::string help, Reader reader);
  void AddFlag(std::string_view names, std::string help, std::function<void()> set);
  // From the environment unless given, but from one of them. See Option::unless.
  void AddIdentifier(std::string_view name, const char* variable, std::string help, Reader reader,
                     const char* unless = nullptr);
  // People know it from flock(1), and it has no meaning here.
  void Refuse(std::string_view names, std::string why);

  [[nodiscard]] const std::list<Option>& all() const { return options_; }

 private:
  std::list<Option> options_;
};

// What `lockctl NAME --help` says besides the operands and options. Texts are whole lines.
struct CommandHelp {
  const char* name;
  const char* summary;  // a few words, for `lockctl --help`
  const char* usage;    // what follows "lockctl NAME "
  const char* text;     // what it does, and what to know first
  const char* examples;
  const char* exit_codes;
};

class Syntax {
 public:
  explicit Syntax(const CommandHelp& help) : help_(help) {}

  void AddOperand(std::string name, std::string help, Reader reader) {
    operands_.push_back({std::move(name), std::move(help), std::move(reader)});
  }
  void AddOptionalOperand(std::string name, std::string help, Reader reader) {
    operands_.push_back({std::move(name), std::move(help), std::move(reader), false});
  }
  // Its last operand may come many times.
  void RepeatsLastOperand() { repeats_last_operand_ = true; }
  [[nodiscard]] Options& options() { return options_; }
  // After its operands comes a program to start, with words of its own: into `program`.
  void TakesProgram(std::vector<std::string>& program) { program_ = &program; }
  // It says so itself if it needs a program and has none.
  void MayLackProgram() { may_lack_program_ = true; }
  // A word such as -1 is an operand, and no option.
  void TakesNegativeNumbers() { takes_negative_numbers_ = true; }
  void NeedsNoServer() { servers_ = Servers::kNone; }
  // It says so itself if it finds no endpoints in its settings.
  void MayNeedServer() { servers_ = Servers::kPerhaps; }

  [[nodiscard]] const CommandHelp& help() const { return help_; }
  // "lockctl get NAME"
  [[nodiscard]] std::string Usage() const;
  [[nodiscard]] const std::vector<Operand>& operands() const { return operands_; }
  [[nodiscard]] const Options& options() const { return options_; }
  [[nodiscard]] std::vector<std::string>* program() const { return program_; }
  [[nodiscard]] bool may_lack_program() const { return may_lack_program_; }
  [[nodiscard]] bool takes_negative_numbers() const { return takes_negative_numbers_; }
  [[nodiscard]] bool repeats_last_operand() const { return repeats_last_operand_; }
  enum class Servers { kNeeded, kPerhaps, kNone };
  [[nodiscard]] Servers servers() const { return servers_; }

 private:
  CommandHelp help_;
  std::vector<Operand> operands_;
  Options options_;
  std::vector<std::string>* program_ = nullptr;
  bool may_lack_program_ = false;
  bool takes_negative_numbers_ = false;
  Servers servers_ = Servers::kNeeded;
  bool repeats_last_operand_ = false;
};
using Syntaxes = std::vector<const Syntax*>;

// `Settings` has what the options of all commands say.
template <class Settings>
class CommandWith : public Syntax {
 public:
  using Syntax::Syntax;
  // Returns the exit code, having said why.
  void Does(std::function<int(const Settings&)> action) { action_ = std::move(action); }
  [[nodiscard]] int Perform(const Settings& settings) const { return action_(settings); }

 private:
  std::function<int(const Settings&)> action_;
};

}  // namespace paxos::cli
