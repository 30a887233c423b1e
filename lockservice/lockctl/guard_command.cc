// guard: its words and help. guard.cc does what they say.
#include <memory>

#include "lockservice/lockctl/command.h"

namespace lockservice {
namespace {

constexpr CommandHelp kGuardHelp = {
    .name = "guard",
    .summary = "Run a command unless a later holder has been here",
    .usage = "[OPTION...] FILE TOKEN -- CMD...",
    .text =
        R"(Runs CMD unless FILE has seen a higher token. For whatever touches the resource that the lock
protects, to read it or to write it. One command is inside at a time; the others wait.)",
    .examples = R"(lockctl run db -- sh -c 'lockctl guard /srv/db.mark $LOCK_TOKEN -- ./migrate'
lockctl guard -w 30 /srv/db.mark $LOCK_TOKEN -- ./write)",
    .exit_codes =
        R"(CMD's own, 127 if it does not exist, 126 if it cannot be run; 1 the token is stale; 64 usage;
65 FILE is damaged; 66 no such directory; 74 the disk failed; 75 another command was inside for all
of -w; 77 no permission)",
};

}  // namespace

Command GuardCommand() {
  struct Flags {
    GuardFlags guard{};
    bool no_wait = false;
  };
  Command command(kGuardHelp);
  const auto flags = std::make_shared<Flags>();
  command.AddOperand("FILE", "Keeps the highest token seen; made if missing",
                     FileInto(flags->guard.file));
  command.AddOperand("TOKEN", "LOCK_TOKEN of the lock that protects the resource",
                     TokenInto(flags->guard.token));
  Options& options = command.options();
  options.Add("-w,--wait,--timeout",
              "Wait so long at most for the command that is inside (seconds; default: for ever)",
              DurationInto(flags->guard.wait));
  options.AddFlag("-n,--nonblock,--nb", "Fail at once if a command is inside",
                  [flags = flags.get()] { flags->no_wait = true; });
  command.TakesProgram(flags->guard.command);
  command.NeedsNoServer();
  command.Does([flags](const Settings&) {
    if (flags->no_wait) flags->guard.wait = std::chrono::milliseconds{0};
    return RunGuarded(flags->guard);
  });
  return command;
}

}  // namespace lockservice
