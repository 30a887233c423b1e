#include "bench/lockbench/process.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace bench {
namespace {

constexpr int kCannotRun = 127;

// In the child: only calls that are safe between fork and exec.
int RunInChild(int log, char* const* arguments) {
  ::dup2(log, STDOUT_FILENO);
  ::dup2(log, STDERR_FILENO);
  ::execv(arguments[0], arguments);
  return kCannotRun;
}

double SecondsOnClock(clockid_t clock) {
  timespec time{};
  if (::clock_gettime(clock, &time) != 0) return 0;
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

// The fields 16 and 17 of proc(5). The second field is a name in brackets, which may have spaces.
double ChildrenCpuSeconds(pid_t pid) {
  std::string line;
  std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), line);
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  std::string skipped;
  for (int field = 3; field < 16; ++field) fields >> skipped;
  double user = 0;
  double system = 0;
  fields >> user >> system;
  return (user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace

paxos::Result<Process> Process::Start(const std::vector<std::string>& command,
                                      const std::string& log) {
  std::vector<char*> arguments;
  for (const std::string& argument : command)
    arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);
  const int file = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (file < 0)
    return paxos::Status(paxos::ErrorCode::kIo, "open " + log + ": " + std::strerror(errno));
  paxos::Result<Process> process = Fork([&] { return RunInChild(file, arguments.data()); });
  ::close(file);
  return process;
}

paxos::Result<Process> Process::Fork(const std::function<int()>& main) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::_exit(::getppid() == parent ? main() : kCannotRun);  // the parent may have ended already
  }
  if (child < 0)
    return paxos::Status(paxos::ErrorCode::kIo, std::string("fork: ") + std::strerror(errno));
  return Process(child);
}

Process::~Process() {
  if (!is_running()) return;
  Signal(SIGKILL);
  Wait();
}

Process::Process(Process&& other) noexcept : pid_(std::exchange(other.pid_, 0)) {}

Process& Process::operator=(Process&& other) noexcept {
  std::swap(pid_, other.pid_);
  return *this;
}

paxos::Status Process::SetIdle(bool is_idle) const {
  const sched_param none{};
  std::error_code gone;
  for (const auto& thread :
       std::filesystem::directory_iterator("/proc/" + std::to_string(pid_) + "/task", gone)) {
    const pid_t id = std::stoi(thread.path().filename().string());
    if (sched_setscheduler(id, is_idle ? SCHED_IDLE : SCHED_OTHER, &none) != 0 && errno == EPERM)
      return {paxos::ErrorCode::kNotPermitted, "only root may raise a server's priority again"};
  }
  return paxos::Status::Ok();
}

void Process::Signal(int signal) const {
  if (is_running()) ::kill(pid_, signal);
}

bool Process::has_ended() const {
  siginfo_t info{};
  const int options = WEXITED | WNOHANG | WNOWAIT;
  return is_running() && ::waitid(P_PID, static_cast<id_t>(pid_), &info, options) == 0 &&
         info.si_pid == pid_;
}

int Process::Wait() {
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  pid_ = 0;
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

double CpuSeconds(pid_t pid) {
  clockid_t clock{};
  return ::clock_getcpuclockid(pid, &clock) == 0 ? SecondsOnClock(clock) + ChildrenCpuSeconds(pid)
                                                 : 0;
}

double OwnCpuSeconds() { return SecondsOnClock(CLOCK_PROCESS_CPUTIME_ID); }

double ResidentMegabytes(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(status, line);)
    if (line.starts_with("VmRSS:")) return std::stod(line.substr(6)) / 1024;
  return 0;
}

bool IsInMemory(const std::string& directory) {
  struct statfs info {};
  if (::statfs(directory.c_str(), &info) != 0) return false;
  return info.f_type == TMPFS_MAGIC || info.f_type == RAMFS_MAGIC;
}

}  // namespace bench
