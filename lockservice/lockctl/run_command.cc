// run: its words and help. run.cc does what they say.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/taking/lock_options.h"

namespace lockservice {
namespace {

constexpr CommandHelp kRunHelp = {
    .name = "run",
    .summary = "Run a command under a lock",
    .usage = "[OPTION...] NAME -- CMD...",
    .text =
        R"(Runs CMD while it holds the lock, and ends it before the lock can be somebody else's. The lock is
held until CMD and all that it leaves behind have ended, but for daemons; Ctrl-Z does not stop them.
If lockctl is killed, all of it is killed too; if lockctl is stopped, all of it is ended in time.
A `lockctl break` or --max-hold ends it with 75.
A set-user-ID CMD such as sudo is refused, since lockctl could not end it: say `sudo lockctl run`.
CMD finds LOCK_NAME, LOCK_TOKEN, LOCK_SESSION, LOCK_ENDPOINTS and LOCK_VALID_UNTIL_MS in its
environment, and LOCK_MODE, LOCK_MODE_TOKEN, LOCK_PLACES and LOCK_ALSO for `lockctl guard`.
A durable lock is released only if CMD ends with 0, but a break or its --max-hold frees it too.
Until then, the next run of its --owner takes it over, and finds LOCK_TAKEN_OVER=1.)",
    .examples = R"(lockctl run jobs/nightly -- ./backup.sh
lockctl run -n -E 0 jobs/nightly -- ./backup.sh      or not at all, and that is fine
lockctl run -w 30 db -c 'pg_dump shop | gzip >shop.gz'
lockctl run -s db -- ./report                        beside other readers
lockctl run -n -E 0 --min-hold 50m mail -- ./send    once an hour, from cron on all machines)",
    .exit_codes =
        R"(CMD's own, 128 + signal if one ended it, 127 if it does not exist, 126 if it cannot be run;
1 the lock is not free (-E); 64 usage; 69 no server answers; 71 the system refused; 75 the lock was
lost, or try later; 77 CMD is set-user-ID)",
};

constexpr std::chrono::milliseconds kUsualKillGrace{5'000};

void RefuseWhatFlockHas(Options& options) {
  options.Refuse("--close",
                 "the lock is held until all that CMD leaves behind has ended, but for daemons");
  options.Refuse("-F,--no-fork", "lockctl must go on beside CMD, to keep the lock alive");
}

// Looks for `program` as execvp does, and in the same places if there is no PATH.
bool BecomesAnotherUser(const std::string& program) {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(std::string(path != nullptr ? path : "/bin:/usr/bin") + ":");
  for (std::string folder; std::getline(folders, folder, ':');) {
    const bool is_path = folder.empty() || program.find('/') != std::string::npos;
    const std::string file = is_path ? program : folder.append("/").append(program);
    struct stat about {};
    if (access(file.c_str(), X_OK) == 0 && stat(file.c_str(), &about) == 0 &&
        S_ISREG(about.st_mode))
      return (about.st_mode & S_ISUID) != 0 && about.st_uid != geteuid();
  }
  return false;
}

// The program of a line for the shell is taken to be its first word.
std::string ProgramOf(const std::vector<std::string>& command) {
  std::string program = command.front();
  if (command.size() >= 3 && command[1] == "-c" && (program == "sh" || program.ends_with("/sh")))
    std::istringstream(command[2]) >> program;
  return program;
}

}  // namespace

int CheckAndRun(const Settings& settings, RunFlags flags) {
  if (!flags.kill_grace) flags.kill_grace = std::min(kUsualKillGrace, flags.acquire.ttl / 4);
  if (*flags.kill_grace * 2 > flags.acquire.ttl)
    return Fail(ExitCode::kUsage, "run: --kill-grace must be at most half of --ttl");
  if (const std::string program = ProgramOf(flags.command);
      geteuid() != 0 && BecomesAnotherUser(program)) {
    return Fail(ExitCode::kNotPermitted,
                program +
                    " becomes another user, so lockctl could not end it when the lock is "
                    "lost; start lockctl itself as that user, as in `sudo lockctl run`");
  }
  return RunUnderLock(settings, flags);
}

void AddRunWords(Command& command, RunFlags& flags) {
  command.TakesProgram(flags.command);
  command.options().Add("--kill-grace",
                        "From TERM to KILL when the lock is being lost (seconds; default 5s or a "
                        "quarter of --ttl)",
                        DurationInto(flags.kill_grace));
  command.options().Add("-c,--command", "A line for /bin/sh, instead of -- CMD",
                        ShellLineInto(flags.command));
  RefuseWhatFlockHas(command.options());
}

Command RunCommand() {
  Command command(kRunHelp);
  const auto flags = std::make_shared<RunFlags>();
  AddLockWords(command, flags->acquire);
  AddKindWords(command, flags->acquire);
  AddRunWords(command, *flags);
  command.Does([flags](const Settings& settings) { return CheckAndRun(settings, *flags); });
  return command;
}

}  // namespace lockservice
