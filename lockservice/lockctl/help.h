// What lockctl says about itself, beside its commands.
#pragma once

#include "cli/help.h"
#include "lockservice/lockctl/command.h"

namespace lockservice {

constexpr const char* kExamples = R"help(
Examples:
  export LOCK_ENDPOINTS=127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203
  lockctl run jobs/nightly -- ./backup.sh              one machine at a time
  lockctl run -n -E 0 jobs/nightly -- ./backup.sh      or not at all, and that is fine
  lockctl run -w 30 db -- sh -c 'lockctl guard /srv/db.mark $LOCK_TOKEN -- ./migrate'
  l=$(lockctl acquire --ttl 5m deploy) || exit; eval "$l"     held until the script releases it
  lockctl release --session $LOCK_SESSION --token $LOCK_TOKEN deploy
  export LOCK_TLS=/etc/quorate/tls LOCK_AUTH_FILE=~/lock.token     servers with TLS and rules

Durations: 30 or 30s is seconds; also 500ms, 5m, 2h, 1d.
Exit codes: 0; 1 the lock is not free (-E), or a token not the newest; 64 usage; 65 damaged file;
69 no server answers; 74 output not written; 75 the lock was lost, there is no leader, or try later;
77 no permission; run and guard: CMD's own, 128 + signal.
)help";

// With it, the help fits 40 lines. The manual page has kExamples instead.
constexpr const char* kShortClosing =
    R"help(Examples: lockctl run jobs/nightly -- ./backup.sh    Durations: 30 (seconds), 500ms, 5m, 2h, 1d.
Exit codes: 0; 1 not free; 64 usage; 69 no server answers; 75 lock lost, or try later; and more.
)help";

constexpr CommandHelp kManualHelp = {
    .name = "manual",
    .summary = "Print the manual page",
    .usage = "",
    .text = "Prints the help of all commands for man(1). An installation has it as lockctl(1).",
    .examples = "lockctl manual | man -l -",
    .exit_codes = "0 printed; 64 usage; 74 output not written",
};

constexpr CommandHelp kCompletionHelp = {
    .name = "completion",
    .summary = "Print the script with which bash completes lockctl",
    .usage = "",
    .text =
        "Prints a script for bash that completes commands and options. An installation has it "
        "where\n"
        "bash-completion finds it.",
    .examples = "source <(lockctl completion)",
    .exit_codes = "0 printed; 64 usage; 74 output not written",
};

constexpr ProgramHelp kLockctlHelp = {
    .title = "Quorate's lock service.",
    .closing = kShortClosing,
    .summary = "locks for processes on many machines",
    .overview = kExamples,
    .see_also = ".BR flock (1),\n.BR lockd (1)\n",
    .manual = kManualHelp,
    .completion = kCompletionHelp,
};

}  // namespace lockservice
