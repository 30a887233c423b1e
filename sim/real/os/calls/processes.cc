// Processes, and what they can learn of themselves.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {

void LinkProcessCalls() {}

extern "C" {

pid_t getpid() noexcept {
  PAXOS_UNLESS_SIMULATED(getpid);
  return CallingProcess().pid;
}

pid_t getppid() noexcept {
  PAXOS_UNLESS_SIMULATED(getppid);
  const Process* const parent = CallingProcess().parent;
  return parent != nullptr ? parent->pid : 1;
}

int gethostname(char* name, size_t size) noexcept {
  PAXOS_UNLESS_SIMULATED(gethostname, name, size);
  std::snprintf(name, size, "%s", CallingMachine().name.c_str());
  return 0;
}

int getrusage(int who, rusage* usage) noexcept {
  PAXOS_UNLESS_SIMULATED(getrusage, who, usage);
  *usage = {};
  return 0;
}

pid_t fork() noexcept {
  PAXOS_UNLESS_SIMULATED(fork);
  return kernel().processes.Fork();
}

// A simulated pid must never get to the real kernel. A process reaches itself and its children.
int kill(pid_t pid, int signal) noexcept {
  PAXOS_UNLESS_SIMULATED(kill, pid, signal);
  Process& self = CallingProcess();
  Process* const target = kernel().processes.Find(pid);
  if (target == nullptr || (target != &self && target->parent != &self)) return WithErrno(-ESRCH);
  if (target == &self && signal == SIGKILL) std::raise(SIGKILL);
  if (signal != 0) kernel().processes.Signal(*target, signal);
  return 0;
}

pid_t waitpid(pid_t pid, int* status, int options) {
  PAXOS_UNLESS_SIMULATED(waitpid, pid, status, options);
  const Process* const child = kernel().processes.Find(pid);
  if (child == nullptr || child->parent != &CallingProcess()) return WithErrno(-ECHILD);
  if (!child->status && (options & WNOHANG) != 0) return 0;
  while (!child->status) kernel().scheduler.Block(kEndOfTime, child);
  if (status != nullptr) *status = *child->status;
  return pid;
}

}  // extern "C"
}  // namespace paxos::sim::os
