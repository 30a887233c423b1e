#include "sim/real/os/guard.h"

#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <vector>

#include "paxos/check.h"
#include "sim/real/os/memory.h"

namespace paxos::sim::os {
namespace {

struct SystemCall {
  int number;
  const char* name;
};

// clang-format off
#define PAXOS_CALL(name) SystemCall{SYS_##name, #name}
constexpr SystemCall kGuarded[] = {
    PAXOS_CALL(futex), PAXOS_CALL(ppoll), PAXOS_CALL(pselect6), PAXOS_CALL(epoll_pwait),
    PAXOS_CALL(nanosleep), PAXOS_CALL(clock_nanosleep), PAXOS_CALL(wait4),
    PAXOS_CALL(rt_sigtimedwait), PAXOS_CALL(rt_sigsuspend), PAXOS_CALL(signalfd4),
    PAXOS_CALL(timer_create), PAXOS_CALL(setitimer), PAXOS_CALL(times), PAXOS_CALL(getrandom),
    PAXOS_CALL(socket), PAXOS_CALL(socketpair), PAXOS_CALL(pipe2), PAXOS_CALL(eventfd2),
    PAXOS_CALL(inotify_init1), PAXOS_CALL(execve), PAXOS_CALL(execveat), PAXOS_CALL(io_setup),
    PAXOS_CALL(io_uring_setup), PAXOS_CALL(semtimedop), PAXOS_CALL(msync), PAXOS_CALL(sync),
    PAXOS_CALL(syncfs), PAXOS_CALL(pwritev), PAXOS_CALL(pwritev2),
#ifdef SYS_poll
    PAXOS_CALL(poll), PAXOS_CALL(select), PAXOS_CALL(pause), PAXOS_CALL(alarm), PAXOS_CALL(vfork),
#endif
};
#undef PAXOS_CALL
// clang-format on

void OnGuardedCall(int /*signal*/, siginfo_t* facts, void* /*context*/) {
  current_mode = Mode::kOutside;
  for (const SystemCall& call : kGuarded) {
    if (call.number == facts->si_syscall)
      ::dprintf(STDERR_FILENO, "the simulator does not replace the system call %s\n", call.name);
  }
  ::_exit(kUnreplacedCall);
}

// The place of 32 bits of an argument.
std::uint32_t HalfOfArgument(std::size_t number, std::size_t half) {
  const std::size_t in_memory = std::endian::native == std::endian::little ? half : 1 - half;
  return static_cast<std::uint32_t>(offsetof(seccomp_data, args) + 8 * number + 4 * in_memory);
}

std::vector<sock_filter> Filter() {
  constexpr sock_filter kAllow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  constexpr sock_filter kTrap = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP);
  // Any futex may be woken, but only the scheduler's may be waited for.
  std::vector<sock_filter> filter = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_futex, 0, 7),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, HalfOfArgument(0, 1)),
      BPF_STMT(BPF_ALU | BPF_RSH | BPF_K, kHeapBits - 32),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kSharedHeap >> kHeapBits, 2, 0),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, HalfOfArgument(1, 0)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, FUTEX_WAKE_PRIVATE, 0, 1),
      kAllow,
      kTrap};
  for (const SystemCall& call : kGuarded) {
    filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<unsigned>(call.number), 0, 1));
    filter.push_back(kTrap);
  }
  filter.push_back(kAllow);
  return filter;
}

}  // namespace

void GuardAgainstOtherCalls() {
  struct sigaction action {};
  action.sa_sigaction = OnGuardedCall;
  action.sa_flags = SA_SIGINFO;
  ::sigaction(SIGSYS, &action, nullptr);
  std::vector<sock_filter> filter = Filter();
  const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  // Without this flag, some kernels slow the process down to defend it against Spectre.
  const bool has_seccomp_filter = ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                                            SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) == 0;
  PAXOS_CHECK("SECCOMP", has_seccomp_filter, errno);
}

}  // namespace paxos::sim::os
