// The statements of a `lockctl txn` script, one on each line. txn.cc lists them in its help.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "lockservice/client/options_io.h"
#include "lockservice/lockctl/command.h"

namespace lockservice {

enum class Verb : std::uint8_t {
  kNone,
  kBegin,
  kAcquire,
  kGet,
  kIfVersion,
  kIfHeld,
  kSet,
  kDelete,
  kAdd,
  kCommit,
  kDiscard
};

struct Statement {
  Verb verb = Verb::kNone;  // kNone: an empty line or a comment
  std::string name{};
  std::string bytes{};
  std::uint64_t number = 0;  // a version or a token
  std::int64_t amount = 0;
  LockOptions lock{};
};

// The size of the open transaction's commit, counted as Transaction collects its parts. Of the
// bytes it counts names and values, so the client may still refuse a commit just below the limit.
class CommitSize {
 public:
  // kInvalidArgument: no server would take the commit.
  paxos::Status Add(const Statement& statement);

 private:
  struct Write {
    std::size_t bytes = 0;
    bool is_add = false;
  };
  void ForgetWrites(const std::string& name);

  std::multimap<std::string, Write> writes_;
  std::size_t parts_ = 0;
  std::size_t bytes_ = 0;
};

// Errors are kInvalidArgument.
class ScriptParser {
 public:
  paxos::Result<Statement> Parse(std::string_view line);
  // At the end of the script: its last transaction must have ended.
  [[nodiscard]] paxos::Status Finish() const;

 private:
  bool is_empty_ = true;
  bool is_open_ = false;
  CommitSize size_;
};

// A decimal number that may have a sign.
Reader AmountInto(std::int64_t& amount);

}  // namespace lockservice
