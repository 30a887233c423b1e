// check: how a fencing token stands (S05).
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {
namespace {

constexpr CommandHelp kCheckHelp = {
    .name = "check",
    .summary = "Whether a fencing token is the present holder's",
    .usage = "NAME TOKEN",
    .text =
        R"(Prints VALID if this very grant holds the lock now, STALE if another one does, NOT_HELD if nobody
does, and UNKNOWN if no grant of this lock has the token. The token of a waiter in a known recipe of
etcd or ZooKeeper is STALE until its turn comes. With --stale, VALID says only that the grant held
the lock at the time of that state.)",
    .examples = "lockctl check deploy $LOCK_TOKEN >/dev/null || exit",
    .exit_codes = "0 VALID; 1 STALE, NOT_HELD or UNKNOWN; 64 usage; 69 no server answers",
};

const char* Word(TokenStanding standing) {
  switch (standing) {
    case TokenStanding::kValid:
      return "VALID";
    case TokenStanding::kStale:
      return "STALE";
    case TokenStanding::kNotHeld:
      return "NOT_HELD";
    case TokenStanding::kUnknown:
      return "UNKNOWN";
  }
  return "?";
}

int CheckToken(const Settings& settings, const Check& check) {
  Cluster cluster(settings);
  const auto answer = Ask<TokenStanding>(cluster, check);
  if (!answer.view) return answer.exit_code;
  const char* const word = Word(*answer.view);
  if (settings.format == OutputFormat::kJson) {
    boost::json::object object;
    AddText(object, "name", check.name);
    AddId(object, "token", check.token.value());
    object["standing"] = word;
    PrintJson(WithStaleness(cluster, object));
  } else {
    std::printf("%s\n", word);
  }
  return *answer.view == TokenStanding::kValid ? 0 : static_cast<int>(ExitCode::kConflict);
}

}  // namespace

Command CheckCommand() {
  struct Flags {
    std::string name{};
    std::uint64_t token = 0;
  };
  Command command(kCheckHelp);
  const auto flags = std::make_shared<Flags>();
  command.AddOperand("NAME", "The lock", LockNameInto(flags->name));
  // 0, which is no token, is UNKNOWN like others that nobody was granted.
  command.AddOperand("TOKEN", "The fencing token, LOCK_TOKEN of whoever took the lock",
                     NumberInto(flags->token));
  DoesCheck(command, [flags](const Settings& settings) {
    return CheckToken(settings, Check{flags->name, Token(flags->token)});
  });
  return command;
}

}  // namespace lockservice
