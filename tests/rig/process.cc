#include "tests/rig/process.h"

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

namespace rig {
namespace {

constexpr int kCannotOpen = 126;
constexpr int kCannotRun = 127;

bool Redirect(const std::string& file, int flags, int fd) {
  const int opened = ::open(file.c_str(), flags, 0644);
  return opened == fd || (opened >= 0 && ::dup2(opened, fd) == fd && ::close(opened) == 0);
}

std::vector<std::string> VariablesWith(const Environment& changes) {
  std::vector<std::string> all;
  for (char** variable = environ; *variable != nullptr; ++variable) all.emplace_back(*variable);
  for (const auto& [name, value] : changes) {
    const std::string prefix = name + "=";
    std::erase_if(all, [&](const std::string& each) { return each.starts_with(prefix); });
    all.push_back(prefix + value);
  }
  return all;
}

std::vector<char*> PointersTo(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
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

// The pause is not what makes a test pass: it only spares the processor.
bool Eventually(const std::function<bool()>& condition, std::chrono::milliseconds limit) {
  const auto end = std::chrono::steady_clock::now() + limit;
  constexpr timespec kPause{0, 5'000'000};
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    ::nanosleep(&kPause, nullptr);
  }
  return true;
}

std::string ReadAll(const std::string& file) {
  std::ostringstream text;
  text << std::ifstream(file, std::ios::binary).rdbuf();
  return text.str();
}

paxos::Result<Process> Process::Start(std::vector<std::string> command, ProcessOptions options) {
  if (options.err.empty()) options.err = options.out;
  std::vector<std::string> variables = VariablesWith(options.environment);
  const std::vector<char*> arguments = PointersTo(command);
  const std::vector<char*> environment = PointersTo(variables);
  // Other threads may run, so the child makes only calls that are safe between fork and exec.
  paxos::Result<Process> process = Fork([&] {
    constexpr int kAppend = O_WRONLY | O_CREAT | O_APPEND;
    if (!Redirect(options.input, O_RDONLY, STDIN_FILENO) ||
        !Redirect(options.out, kAppend, STDOUT_FILENO) ||
        !Redirect(options.err, kAppend, STDERR_FILENO))
      return kCannotOpen;
    ::execve(arguments[0], arguments.data(), environment.data());
    return kCannotRun;
  });
  if (process) process->options_ = std::move(options);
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

void Process::Kill() {
  if (!is_running()) return;
  Signal(SIGKILL);
  Wait();
}

Process& Process::operator=(Process&& other) noexcept {
  Kill();
  pid_ = std::exchange(other.pid_, 0);
  exit_code_ = other.exit_code_;
  options_ = std::move(other.options_);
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
  if (!is_running()) return;
  ::kill(pid_, signal);
  if (signal != SIGSTOP) return;
  siginfo_t info{};
  const int options = WSTOPPED | WEXITED | WNOWAIT;
  while (::waitid(P_PID, static_cast<id_t>(pid_), &info, options) < 0 && errno == EINTR) {
  }
}

bool Process::HasEnded() const {
  if (exit_code_) return true;
  siginfo_t info{};
  const int options = WEXITED | WNOHANG | WNOWAIT;
  return is_running() && ::waitid(P_PID, static_cast<id_t>(pid_), &info, options) == 0 &&
         info.si_pid == pid_;
}

int Process::Wait() {
  if (!is_running()) return exit_code_.value_or(-1);
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  exit_code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return *exit_code_;
}

int Process::ExitCode() {
  return Eventually([this] { return HasEnded(); }) ? Wait() : -1;
}

bool Process::Await(const std::string& file, const std::string& text) const {
  const auto is_said = [&] { return ReadAll(file).find(text) != std::string::npos; };
  return Eventually([&] { return is_said() || HasEnded(); }) && is_said();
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

}  // namespace rig
