// kill_at N PROGRAM ARGUMENT...: runs the program, and ends it by SIGKILL before the Nth system
// call by which any of its threads changes a file, or by which it exits. Its children are not
// watched. The exit code is 137 after the kill, 77 if ptrace is forbidden, or else the program's.
#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

bool IsDataFile(pid_t thread, unsigned long long fd) {
  const std::string path = "/proc/" + std::to_string(thread) + "/fd/" + std::to_string(fd);
  struct stat file {};
  return fd > STDERR_FILENO && stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode);
}

// A sync does not count: a kill before it leaves the same files as a kill before the next change.
bool EntersAChange(pid_t thread) {
  __ptrace_syscall_info call{};
  if (ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof call, &call) <= 0 ||
      call.op != PTRACE_SYSCALL_INFO_ENTRY)
    return false;
  switch (call.entry.nr) {
    case SYS_openat:
      return (call.entry.args[2] & (O_CREAT | O_TRUNC)) != 0;
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendfile:
      return IsDataFile(thread, call.entry.args[0]);
#ifdef SYS_mkdir  // newer architectures lack these
    case SYS_mkdir:
    case SYS_rmdir:
    case SYS_rename:
    case SYS_link:
    case SYS_symlink:
    case SYS_unlink:
    case SYS_chmod:
#endif
#ifdef SYS_renameat
    case SYS_renameat:
#endif
    case SYS_mkdirat:
    case SYS_renameat2:
    case SYS_linkat:
    case SYS_symlinkat:
    case SYS_unlinkat:
    case SYS_fchmod:
    case SYS_fchmodat:
    case SYS_ftruncate:
    case SYS_fallocate:
    case SYS_copy_file_range:
    case SYS_exit_group:
      return true;
    default:
      return false;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return 64;
  long left = std::atol(argv[1]);
  const pid_t program = fork();
  if (program == 0) {
    if (ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) != 0) _exit(77);
    execv(argv[2], argv + 2);
    std::perror(argv[2]);
    _exit(127);
  }
  constexpr long kOptions = PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_EXITKILL;
  constexpr int kAtCall = SIGTRAP | 0x80;
  int status = 0;
  for (pid_t thread = 0; (thread = waitpid(-1, &status, __WALL)) > 0;) {
    if (!WIFSTOPPED(status)) {
      if (thread != program) continue;
      return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    }
    const int signal = WSTOPSIG(status);
    if (signal == SIGTRAP) ptrace(PTRACE_SETOPTIONS, thread, nullptr, kOptions);
    if (signal == kAtCall && EntersAChange(thread) && --left == 0) kill(program, SIGKILL);
    const bool is_for_tracer = signal == kAtCall || signal == SIGTRAP || signal == SIGSTOP;
    ptrace(PTRACE_SYSCALL, thread, nullptr, is_for_tracer ? 0L : long{signal});
  }
  return 70;
}
