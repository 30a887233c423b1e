#include "cli/line.h"

#include <getopt.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "cli/text.h"

namespace paxos::cli {

namespace {

// getopt's code for a long name is its place in the list plus this, beyond every letter's.
constexpr int kFirstCode = 1000;
constexpr int kOperandCode = 1;

bool IsLetter(const std::string& name) { return name.size() == 2; }

bool IsNegativeNumber(const char* word) {
  return word != nullptr && word[0] == '-' &&
         std::isdigit(static_cast<unsigned char>(word[1])) != 0;
}

// As a shell takes it: quoted only where it must be.
std::string ShellWord(const std::string& word) {
  const bool is_plain = !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-_./:,=+@%").find(c) != std::string_view::npos;
  });
  return is_plain ? word : ShellQuoted(word);
}

std::string ShellLine(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += ' ' + ShellWord(word);
  return line;
}

// "--nonblock=true" is "--nonblock".
std::optional<bool> ParseFlagValue(const char* value) {
  const std::string_view text = value == nullptr ? "true" : value;
  if (text == "true" || text == "yes" || text == "on" || text == "1") return true;
  if (text == "false" || text == "no" || text == "off" || text == "0") return false;
  return std::nullopt;
}

// A word from a variable may have a line end. Names, notes and values take any bytes, and keep it.
Status ReadWord(const Reader& reader, const std::string& word) {
  Status status = reader(word);
  const std::string bare = WithoutLineEnd(word);
  return status.ok() || bare == word ? status : reader(bare);
}

}  // namespace

// ---- telling words apart --------------------------------------------------------------------

Status Line::Split(int argc, char** argv) {
  optind = 0;  // from the beginning
  opterr = 0;
  while (true) {
    ListNames();
    const char* const word = argv[std::clamp(optind, 1, argc)];
    if (command_ != nullptr && command_->takes_negative_numbers() && IsNegativeNumber(word)) {
      operands_.emplace_back(argv[optind++]);
      continue;
    }
    const int code = NextCode(argc, argv);
    if (code == -1) break;
    const Status status = code == kOperandCode ? OnOperand(optarg, {argv + optind, argv + argc})
                                               : OnOption(code, word);
    if (!status.ok()) return status;
  }
  OnWordsAfterDashes({argv + optind, argv + argc});
  return Status::Ok();
}

int Line::NextCode(int argc, char** argv) const {
  std::string letters = "-:";  // operands in their order; a missing value is told apart
  std::vector<option> long_names;
  for (std::size_t i = 0; i < names_.size(); ++i) {
    const auto& [each, name] = names_[i];
    const int has_value = each->takes_value ? required_argument : optional_argument;
    if (IsLetter(name))
      letters += name.substr(1) + (each->takes_value ? ":" : "");
    else
      long_names.push_back(
          {name.c_str() + 2, has_value, nullptr, kFirstCode + static_cast<int>(i)});
  }
  // These abbreviations keep their meaning beside later options with the same first letter.
  for (const option& each : std::vector(long_names)) {
    for (const auto& [name, letter] : {std::pair{"patience", "p"},
                                       {"output", "o"},
                                       {"token", "t"},
                                       {"last", "l"},
                                       {"lock", "l"},
                                       {"lock", "lo"},
                                       {"lock", "loc"}}) {
      if (std::string_view(each.name) == name)
        long_names.push_back({letter, each.has_arg, nullptr, each.val});
    }
  }
  long_names.push_back({});
  return getopt_long(argc, argv, letters.c_str(), long_names.data(), nullptr);
}

// A command's own are valid once it is named.
void Line::ListNames() {
  names_.clear();
  const auto list = [this](const Options& options) {
    for (const Option& option : options.all())
      for (const std::string& name : option.names) names_.push_back({&option, name});
  };
  list(common_);
  if (command_ != nullptr) list(command_->options());
}

const Line::Name* Line::FindName(int code) const {
  if (code >= kFirstCode) return &names_[static_cast<std::size_t>(code - kFirstCode)];
  const std::string letter = {'-', static_cast<char>(code)};
  const auto found = std::ranges::find(names_, letter, &Name::text);
  return found == names_.end() ? nullptr : &*found;
}

Status Line::OnOption(int code, const char* word) {
  if (code == ':') return BadWord(FindName(optopt)->text + " needs a value");
  if (code == '?') return UnknownOption(word);
  const Name& name = *FindName(code);
  if (name.option->takes_value) {
    found_.push_back({name, optarg});
    return Status::Ok();
  }
  const std::optional<bool> is_set = ParseFlagValue(optarg);
  if (!is_set) return BadWord(name.text + " takes no value");
  if (*is_set) found_.push_back({name, ""});
  return Status::Ok();
}

Status Line::OnOperand(const std::string& word, const Words& rest) {
  if (command_ == nullptr) return OnCommandName(word);
  if (command_->program() != nullptr && OperandsMissing() == 0) {
    Words program = {word};
    program.append_range(rest);
    return ProgramWithoutDashes(std::move(program));
  }
  operands_.push_back(word);
  return Status::Ok();
}

Status Line::OnCommandName(const std::string& name) {
  if (name == "help") {  // `lockctl help run`
    found_.push_back({*FindName('h'), ""});
    return Status::Ok();
  }
  std::string known;
  for (const Syntax* command : commands_) {
    if (command->help().name == name) command_ = command;
    known += (known.empty() ? "" : ", ") + std::string(command->help().name);
  }
  if (command_ != nullptr) return Status::Ok();
  return BadWord("there is no command \"" + name + "\"; there are " + known);
}

// `lockctl run -- ./backup.sh` lacks a name; `lockctl run -- -job -- ./backup.sh` does not.
void Line::OnWordsAfterDashes(Words words) {
  const bool takes_program = command_ != nullptr && command_->program() != nullptr;
  auto next = words.begin();
  while (next != words.end() && (!takes_program || (OperandsMissing() > 0 && next->front() == '-')))
    operands_.push_back(*next++);
  if (next != words.begin() && next != words.end() && *next == "--") ++next;
  program_.assign(next, words.end());
}

// ---- what is wrong with them ----------------------------------------------------------------

std::size_t Line::OperandsMissing() const {
  const auto required =
      static_cast<std::size_t>(std::ranges::count_if(command_->operands(), &Operand::is_required));
  return required - std::min(required, operands_.size());
}

Status Line::UnknownOption(const std::string& word) const {
  if (command_ == nullptr)
    return BadWord("unknown option " + word + "; a command's own options come after its name");
  const std::string name = command_->help().name;
  const bool may_be_operand = operands_.size() < command_->operands().size();
  const std::string hint = may_be_operand
                               ? "; if it is the " + command_->operands()[operands_.size()].name +
                                     ", say " + ProgramName() + " " + name + ShellLine(operands_) +
                                     " -- " + ShellWord(word)
                               : "";
  return BadWord("unknown option " + word + hint);
}

// As flock(1) has it. Here it would be anybody's guess where a name with spaces ends.
Status Line::ProgramWithoutDashes(Words program) const {
  if (std::ranges::contains(program, "--"))
    return BadWord("what is " + ShellWord(program.front()) + " before -- ? Say " +
                   command_->Usage());
  std::string options;
  for (const auto& [name, value] : found_)
    options += " " + name.text + (name.option->takes_value ? " " + ShellWord(value) : "");
  return BadWord("the command goes after -- : say " + ProgramName() + " " +
                 std::string(command_->help().name) + options + ShellLine(operands_) + " --" +
                 ShellLine(program));
}

// ---- what they say --------------------------------------------------------------------------

bool Line::Has(std::string_view option) const {
  return std::ranges::any_of(found_, [&](const Found& found) {
    return std::ranges::contains(found.name.option->names, option);
  });
}

Status Line::ReadOptions() const {
  Status first;
  const auto note = [&first](Status status) {
    if (first.ok()) first = std::move(status);
  };
  for (const auto& [name, value] : found_) {
    const Status status = ReadWord(name.option->reader, value);
    if (!status.ok()) note(BadWord(name.text + ": " + status.message()));
  }
  if (command_ == nullptr) return first;
  for (const Option& option : command_->options().all()) {
    if (option.is_required && !Has(option.names.front()))
      note(BadWord(option.names.front() + " is missing; say " + command_->Usage()));
    const bool is_waived =
        option.unless != nullptr &&
        std::ranges::any_of(SplitAt(',', option.unless), std::bind_front(&Line::Has, this));
    if (option.variable != nullptr && !is_waived && !Has(option.names.front()))
      note(ReadFromEnvironment(option));
  }
  return first;
}

Status Line::ReadFromEnvironment(const Option& option) {
  const char* const value = std::getenv(option.variable);
  if (value == nullptr || *value == '\0')
    return BadWord(option.names.front() + " is missing, and " + option.variable +
                   (value == nullptr ? " is not in the environment (export it)" : " is empty"));
  const Status status = option.reader(value);
  return status.ok() ? status : BadWord(std::string(option.variable) + ": " + status.message());
}

Status Line::ReadOperands() const {
  const auto& all = command_->operands();
  const std::string usage = "; say " + command_->Usage();
  if (OperandsMissing() > 0) return BadWord(all[operands_.size()].name + " is missing" + usage);
  if (operands_.size() > all.size() && !command_->repeats_last_operand())
    return BadWord("what is " + ShellWord(operands_[all.size()]) +
                   (all.empty() ? " ?" : " ? A name with spaces needs quotes") + usage);
  for (std::size_t i = 0; i < operands_.size(); ++i) {
    const Operand& operand = all[std::min(i, all.size() - 1)];
    if (Status status = ReadWord(operand.reader, operands_[i]); !status.ok())
      return BadWord(operand.name + ": " + status.message());
  }
  return command_->program() == nullptr ? Status::Ok() : ReadProgram(usage);
}

// An option may have brought one already.
Status Line::ReadProgram(const std::string& usage) const {
  std::vector<std::string>& program = *command_->program();
  if (!program.empty() && !program_.empty())
    return BadWord("one command, please: -c or --, not both");
  if (!program_.empty()) program = program_;
  return program.empty() && !command_->may_lack_program() ? BadWord("no command" + usage)
                                                          : Status::Ok();
}

}  // namespace paxos::cli
