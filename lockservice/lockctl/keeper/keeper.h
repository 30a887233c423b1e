// The keeper: a small process between lockctl and the command that runs under a lock, so that
// nothing of the command runs on when lockctl is killed, is stopped or hangs.
//
//   lockctl ── keeper ── CMD ── ...
//        '── messages ──'
//
//   to the keeper       "LOCK_NAME=a\0LOCK_TOKEN=3\0"    start CMD with this in its environment
//   from the keeper     CMD's pid, or -errno             it runs, or why no process could be made;
//                                                        -ETIME if it is too late to start CMD
//   to the keeper       a signal's number                to CMD and all that is its own
//   from the keeper     that number, and SIGCHLD         only if it may not signal them
//   to the keeper       closed, or shut down             kill all of it
//
// Without any message, it sends TERM and KILL at the times that lockctl keeps moving (end_times.h).
//
// The keeper ends once CMD and all that is its own have, with CMD's exit status as a shell tells
// it. It is made before lockctl changes any of what a process inherits, so CMD finds that as
// lockctl did: signals, their mask, standard files, limits. Only Ctrl-Z is ignored.
//
// Signals that ask the keeper itself to end, and SIGUSR1 and SIGUSR2, go to CMD and all that is its
// own.
//
// The alternatives fall short: the kernel's parent-death signal reaches neither CMD's children nor
// a process that changes its user, and not everybody may create cgroups.
#pragma once

#include <string>
#include <vector>

#include "lockservice/lockctl/keeper/end_times.h"

namespace lockservice {

// In a process made for it by lockctl, on its end of a SOCK_SEQPACKET pair.
[[noreturn]] void KeepCommand(int lockctl, EndTimes& times,
                              std::vector<std::string> command) noexcept;

}  // namespace lockservice
