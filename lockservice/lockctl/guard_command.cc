// guard: its words and help. guard.cc does what they say.
#include <cstdlib>
#include <memory>
#include <sstream>

#include "lockservice/access/environment.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "service/program/program.h"

namespace lockservice {
namespace {

constexpr CommandHelp kGuardHelp = {
    .name = "guard",
    .summary = "Run a command unless a later holder has been here",
    .usage = "[OPTION...] FILE TOKEN -- CMD...",
    .text =
        R"(Runs CMD unless FILE has seen a higher token. For whatever touches the resource that the lock
protects, to read it or to write it. One command is inside at a time; the others wait.
Readers and holders of permits may be inside together, and do not make each other stale. Versions
without shared locks refuse FILE from then on. If TOKEN is the LOCK_MODE_TOKEN of the environment,
as under `lockctl run`, LOCK_MODE and LOCK_PLACES say how it enters. Otherwise the options do.)",
    .examples = R"(lockctl run db -- sh -c 'lockctl guard /srv/db.mark $LOCK_TOKEN -- ./migrate'
lockctl guard -w 30 /srv/db.mark $LOCK_TOKEN -- ./write
lockctl run -s db -c 'lockctl guard /srv/db.mark $LOCK_TOKEN -- ./report'
lockctl sem gpus 4 -c 'lockctl guard /srv/gpu.mark $LOCK_TOKEN -- ./train')",
    .exit_codes =
        R"(CMD's own, 127 if it does not exist, 126 if it cannot be run; 1 the token is stale; 64 usage;
65 FILE is damaged; 66 no such directory; 74 the disk failed; 75 another command was inside for all
of -w; 77 no permission)",
};

paxos::Status ReadGuardMode(const std::string& word, GuardEntry& entry) {
  for (const Mode mode : kModes) {
    entry.mode = mode;
    if (word == ModeWord(mode) || word == Name(mode)) return paxos::Status::Ok();
  }
  return BadWord('"' + word + "\" is no mode; say exclusive, shared, permits, IS, IX or SIX");
}

// LOCK_PLACES is empty under a lock without permits.
paxos::Status ReadGuardPlaces(const std::string& word, GuardEntry& entry) {
  std::istringstream places(word);
  for (std::string each; std::getline(places, each, ',');) {
    const auto place = ParseNumber(each, kPlacesMax - 1);
    if (!place.has_value()) return place.error();
    entry.places.push_back(static_cast<std::uint32_t>(*place));
    entry.mode = Mode::kPermits;
  }
  return paxos::Status::Ok();
}

// A job enters as it holds its lock. The further names of a grant of permits are exclusive, and
// FILE may be for one of those; to enter as a writer is safe for both. LOCK_TOKEN does not say
// whose mode LOCK_MODE is, since a script may have overwritten it with the token of another lock.
paxos::Status EnterAsJobHolds(GuardEntry& entry) {
  const std::string mode = detail::Variable("LOCK_MODE");
  const auto own = ParseNumber(detail::Variable("LOCK_MODE_TOKEN"));
  if (mode.empty() || !own.has_value() || Token(*own) != entry.token) return paxos::Status::Ok();
  if (mode != ModeWord(Mode::kPermits)) return ReadGuardMode(mode, entry).Annotate("LOCK_MODE");
  if (!detail::Variable("LOCK_ALSO").empty()) {
    Say("warning: this token holds permits and exclusive names, so it enters as a writer; say "
        "--places $LOCK_PLACES or --mode exclusive");
    ErrorLines().Flush(std::chrono::seconds{1});  // what still waits is lost when CMD begins
    return paxos::Status::Ok();
  }
  entry.mode = Mode::kPermits;
  return ReadGuardPlaces(detail::Variable("LOCK_PLACES"), entry).Annotate("LOCK_PLACES");
}

struct GuardWords {
  GuardFlags guard{};
  std::uint64_t token = 0;
  bool no_wait = false;
  bool has_mode = false;
};

int CheckAndGuard(GuardWords words) {
  GuardEntry& entry = words.guard.entry;
  if (words.no_wait) words.guard.wait = std::chrono::milliseconds{0};
  entry.token = Token(words.token);
  if (!words.has_mode && entry.places.empty()) {
    if (const paxos::Status read = EnterAsJobHolds(entry); !read.ok())
      return Fail(ExitCode::kUsage, "guard: " + read.message());
  }
  return RunGuarded(words.guard);
}

void AddEntryWords(Options& options, GuardWords& words) {
  GuardEntry& entry = words.guard.entry;
  options.AddFlag("-s,--shared", "Enter as a reader", [&words] {
    words.has_mode = true;
    words.guard.entry.mode = Mode::kShared;
  });
  options.Add("--mode",
              "exclusive, shared or permits; or IS, IX or SIX (default: LOCK_MODE for the job's "
              "own token, otherwise exclusive)",
              [&words](const std::string& word) {
                words.has_mode = true;
                return ReadGuardMode(word, words.guard.entry);
              });
  options.Add("--places", "LOCK_PLACES of a holder of permits; each has the guard FILE.place-N",
              [&entry](const std::string& word) { return ReadGuardPlaces(word, entry); });
  options.Add(
      "--ancestor",
      "For a lock taken with --tree: the FILE of an ancestor. Repeat it for each, the topmost "
      "first",
      [&entry](const std::string& word) { return FileInto(entry.ancestors.emplace_back())(word); });
}

}  // namespace

Command GuardCommand() {
  Command command(kGuardHelp);
  const auto flags = std::make_shared<GuardWords>();
  command.AddOperand("FILE", "Keeps the highest token seen; made if missing",
                     FileInto(flags->guard.file));
  command.AddOperand("TOKEN", "LOCK_TOKEN of the lock that protects the resource",
                     TokenInto(flags->token));
  Options& options = command.options();
  options.Add("-w,--wait,--timeout",
              "Wait so long at most for the command that is inside (seconds; default: for ever)",
              DurationInto(flags->guard.wait));
  options.AddFlag("-n,--nonblock,--nb", "Fail at once if a command is inside",
                  [flags = flags.get()] { flags->no_wait = true; });
  AddEntryWords(options, *flags);
  command.TakesProgram(flags->guard.command);
  command.NeedsNoServer();
  command.Does([flags](const Settings&) { return CheckAndGuard(*flags); });
  return command;
}

}  // namespace lockservice
