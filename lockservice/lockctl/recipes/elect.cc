// elect: a command that runs on one of several machines, and who that is.
#include <unistd.h>

#include <memory>

#include "lockservice/client/recipes/election_io.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/recipes/blocking.h"
#include "lockservice/lockctl/taking/lock_options.h"

namespace lockservice {
namespace {

constexpr CommandHelp kElectHelp = {
    .name = "elect",
    .summary = "Run a command on one of several machines, or follow who leads",
    .usage = "[OPTION...] NAME -- CMD...",
    .text =
        R"(Start it on each machine. One runs CMD, as `lockctl run` does, and the next takes over when that
CMD ends or its machine dies. LOCK_TOKEN is the leader's generation. --note is what observers see,
at most 1 KiB, by default the host's name. lockctl ends with CMD: have a service manager restart it.
With --observe and no CMD, it prints who leads, and then one line for each change.)",
    .examples = R"(lockctl elect --note 10.0.0.7:80 scheduler -- ./scheduler
lockctl elect --observe scheduler
lockctl -o json elect --observe --count 1 scheduler | jq -r .leader.note)",
    .exit_codes = "Those of lockctl run; with --observe, those of lockctl watch",
};

struct ElectFlags {
  RunFlags run{};
  bool observes = false;
  std::uint64_t count = UINT64_MAX;
};

int PrintLeader(const Settings& settings, const std::string& name,
                const std::optional<Elected>& leader) {
  boost::json::object object;
  AddText(object, "name", name);
  object["leader"] = nullptr;
  if (!leader) return PrintOutcome(settings, object, Printable(name) + ": nobody leads");
  boost::json::object& who = object["leader"].emplace_object();
  AddId(who, "generation", leader->generation.value());
  AddId(who, "session", leader->session.value());
  AddText(who, "note", leader->note);
  return PrintOutcome(settings, object,
                      Printable(name) + ": generation " + ShortText(leader->generation) +
                          ", session " + ShortText(leader->session) +
                          ", note: " + Printable(leader->note));
}

int ObserveLeaders(const Settings& settings, const std::string& name, std::uint64_t count) {
  const auto observer = Observer::Open(SessionOptionsFor(settings));
  if (!observer.has_value()) return FailWith(settings, observer.error());
  LeaderWatch leaders(**observer, name);
  return Follow(settings, count, [&](std::uint64_t) -> paxos::Result<std::uint64_t> {
    const auto leader = leaders.Next();
    if (!leader.has_value()) return leader.error();
    PrintLeader(settings, name, *leader);
    return 1U;
  });
}

std::string NameOfThisHost() {
  char name[256] = {};
  return gethostname(name, sizeof name - 1) == 0 ? name : "";
}

int Elect(const Settings& settings, ElectFlags flags) {
  AcquireFlags& lock = flags.run.acquire;
  if (flags.observes != flags.run.command.empty() || (!flags.observes && flags.count != UINT64_MAX))
    return Fail(ExitCode::kUsage, "elect: say either NAME -- CMD, or --observe [--count N] NAME");
  if (flags.observes && (lock.wait || lock.no_wait))
    return Fail(ExitCode::kUsage,
                "elect: -n and -w are for candidates; to look once, say --observe --count 1");
  if (flags.observes) return ObserveLeaders(settings, lock.name, flags.count);
  if (const auto valid = ValidateSize("--note", lock.note, kBusyNoteBytesMax); !valid.ok())
    return FailWith(settings, valid);
  if (lock.note.empty()) lock.note = NameOfThisHost();
  return CheckAndRun(settings, flags.run);
}

}  // namespace

Command ElectCommand() {
  Command command(kElectHelp);
  const auto flags = std::make_shared<ElectFlags>();
  command.options().AddFlag("--observe", "Follow who leads, and be no candidate",
                            [flags] { flags->observes = true; });
  command.options().Add("--count", "With --observe: end after so many lines",
                        NumberInto(flags->count));
  AddLockWords(command, flags->run.acquire);
  AddRunWords(command, flags->run);
  command.MayLackProgram();
  command.Does([flags](const Settings& settings) { return Elect(settings, *flags); });
  return command;
}

}  // namespace lockservice
