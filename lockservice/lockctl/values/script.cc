#include "lockservice/lockctl/values/script.h"

#include <algorithm>
#include <array>
#include <vector>

#include "lockservice/lockctl/lockctl.h"
#include "lockservice/protocol.h"

namespace lockservice {
namespace {

// The client keeps 16 KiB of each request for what it says of other calls.
constexpr std::size_t kCommitBytesMax = kRequestBytesMax - 16 * 1024;

struct StatementForm {
  const char* word;
  Verb verb;
  std::size_t operands;
  const char* usage;
};
constexpr std::array<StatementForm, 11> kStatementForms = {{
    {"begin", Verb::kBegin, 0, ""},
    {"acquire", Verb::kAcquire, 1, " NAME [shared] [tree] [nowait]"},
    {"get", Verb::kGet, 1, " NAME"},
    {"if-version", Verb::kIfVersion, 2, " NAME VERSION"},
    {"if-absent", Verb::kIfVersion, 1, " NAME"},
    {"if-held", Verb::kIfHeld, 2, " NAME TOKEN"},
    {"set", Verb::kSet, 2, " NAME VALUE"},
    {"delete", Verb::kDelete, 1, " NAME"},
    {"add", Verb::kAdd, 2, " NAME NUMBER"},
    {"commit", Verb::kCommit, 0, ""},
    {"discard", Verb::kDiscard, 0, ""},
}};

// Takes a word in quotes off `rest`.
paxos::Result<std::string> TakeQuotedWord(std::string_view& rest) {
  constexpr std::string_view kEscapes = "nrt\"\\";
  constexpr std::string_view kMeanings = "\n\r\t\"\\";
  const char quote = rest.front();
  std::string word;
  for (std::size_t i = 1; i < rest.size(); ++i) {
    if (rest[i] == quote) {
      rest.remove_prefix(i + 1);
      return word;
    }
    const bool is_escape = quote == '"' && rest[i] == '\\' && i + 1 < rest.size() &&
                           kEscapes.find(rest[i + 1]) != std::string_view::npos;
    word += is_escape ? kMeanings[kEscapes.find(rest[++i])] : rest[i];
  }
  return BadWord(std::string("the closing ") + quote + " is missing");
}

paxos::Result<std::string> TakeScriptWord(std::string_view& rest) {
  if (rest.front() == '"' || rest.front() == '\'') return TakeQuotedWord(rest);
  std::string word(rest.substr(0, std::min(rest.find(' '), rest.find('\t'))));
  rest.remove_prefix(word.size());
  return word;
}

paxos::Result<std::vector<std::string>> SplitScriptLine(std::string_view line) {
  if (line.find('\0') != std::string_view::npos)
    return BadWord("this is not UTF-8 text; save the file as UTF-8");
  std::vector<std::string> words;
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (line.empty() || line.front() == '#') return words;
    const auto word = TakeScriptWord(line);
    if (!word.has_value()) return word.error();
    words.push_back(*word);
  }
}

paxos::Result<StatementForm> FormOf(const std::string& word) {
  std::vector<std::string> known;
  for (const StatementForm& form : kStatementForms) {
    if (word == form.word) return form;
    known.emplace_back(form.word);
  }
  return BadWord("there is no statement \"" + word + "\"; there are " + Joined(known, ", "));
}

paxos::Status ReadLockWord(const std::string& word, LockOptions& lock) {
  if (word == "shared") lock.mode = Mode::kShared;
  if (word == "exclusive") lock.mode = Mode::kExclusive;
  if (word == "tree") lock.tree = true;
  if (word == "nowait") lock.timeout = std::chrono::milliseconds{0};
  std::string known;
  return ChoiceInto(known, {"shared", "exclusive", "tree", "nowait"})(word);
}

paxos::Status ReadWordAfterName(const std::string& word, Statement& statement) {
  if (statement.verb == Verb::kAcquire) return ReadLockWord(word, statement.lock);
  if (statement.verb == Verb::kIfVersion) return NumberInto(statement.number)(word);
  if (statement.verb == Verb::kIfHeld) return TokenInto(statement.number)(word);
  if (statement.verb == Verb::kAdd) return AmountInto(statement.amount)(word);
  statement.bytes = word;
  return ValidateSize("the value", word, kValueBytesMax);
}

paxos::Result<Statement> StatementOf(const std::vector<std::string>& words) {
  const auto form = FormOf(words.front());
  if (!form.has_value()) return form.error();
  const std::size_t operands = words.size() - 1;
  if (operands < form->operands || (operands > form->operands && form->verb != Verb::kAcquire))
    return BadWord("say " + words.front() + form->usage + "; a word with spaces needs quotes");
  Statement statement{form->verb};
  if (operands == 0) return statement;
  statement.name = words[1];
  paxos::Status status = ValidateName(statement.name);
  for (std::size_t i = 2; i < words.size() && status.ok(); ++i)
    status = ReadWordAfterName(words[i], statement);
  if (!status.ok()) return status;
  return statement;
}

}  // namespace

paxos::Status CommitSize::Add(const Statement& statement) {
  const Verb verb = statement.verb;
  const auto first = writes_.lower_bound(statement.name);  // a set or delete precedes all adds
  const bool reads_own_write = verb == Verb::kGet && first != writes_.end() &&
                               first->first == statement.name && !first->second.is_add;
  if (statement.name.empty() || reads_own_write) return paxos::Status::Ok();
  const std::size_t bytes = statement.name.size() + statement.bytes.size();
  if (verb == Verb::kSet || verb == Verb::kDelete) ForgetWrites(statement.name);
  if (verb == Verb::kSet || verb == Verb::kDelete || verb == Verb::kAdd)
    writes_.emplace(statement.name, Write{bytes, verb == Verb::kAdd});
  ++parts_;
  bytes_ += bytes;
  if (parts_ > kTransactionPartsMax) {
    return BadWord("a transaction has at most " + std::to_string(kTransactionPartsMax) +
                   " parts, which are its locks, checks, reads and writes; commit sooner");
  }
  if (bytes_ <= kCommitBytesMax) return paxos::Status::Ok();
  return BadWord("a transaction has at most " + std::to_string(kCommitBytesMax) +
                 " bytes, and the names and values of this one have " + std::to_string(bytes_) +
                 "; commit sooner");
}

void CommitSize::ForgetWrites(const std::string& name) {
  for (auto [each, end] = writes_.equal_range(name); each != end; ++each)
    bytes_ -= each->second.bytes;
  parts_ -= writes_.erase(name);
}

paxos::Result<Statement> ScriptParser::Parse(std::string_view line) {
  const auto words = SplitScriptLine(line);
  if (!words.has_value()) return words.error();
  if (words->empty()) return Statement{};
  auto statement = StatementOf(*words);
  if (!statement.has_value()) return statement;
  if (statement->verb == Verb::kBegin && is_open_)
    return BadWord("say commit or discard before the next begin");
  is_open_ = statement->verb != Verb::kCommit && statement->verb != Verb::kDiscard;
  is_empty_ = false;
  if (!is_open_) size_ = {};
  if (paxos::Status fits = size_.Add(*statement); !fits.ok()) return fits;
  return statement;
}

paxos::Status ScriptParser::Finish() const {
  if (is_empty_) return BadWord("the script has no statements");
  return is_open_
             ? BadWord(
                   "the script must end with commit or discard; its last transaction has no effect")
             : paxos::Status::Ok();
}

Reader AmountInto(std::int64_t& amount) {
  return [&amount](const std::string& word) {
    const bool has_plus = word.starts_with('+') && !word.starts_with("+-");
    const std::optional<std::int64_t> number = NumberInValue(word.substr(has_plus ? 1 : 0));
    amount = number.value_or(0);
    if (number) return paxos::Status::Ok();
    return BadWord('"' + word + "\" is not a whole number of 64 bits");
  };
}

}  // namespace lockservice
