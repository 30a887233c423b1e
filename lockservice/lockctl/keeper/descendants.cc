#include "lockservice/lockctl/keeper/descendants.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

namespace lockservice {
namespace {

// "71 (a (strange) name) S 70 71 60 ...", see proc(5). None: it has ended, whatever else of its
// main thread has.
std::optional<Process> Parse(const std::string& stat) {
  const std::size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  Process process;
  char state = 0;
  long threads = 0;
  const int read = std::sscanf(
      stat.c_str() + name_end + 1,
      " %c %d %d %d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %ld %*d %" SCNu64, &state,
      &process.parent, &process.group, &process.session, &threads, &process.began);
  const bool is_over = state == 'X' || (state == 'Z' && threads <= 1);
  if (read != 6 || is_over) return std::nullopt;
  return process;
}

// Reading fails if the process ends after the file was opened. Unlike stream iterators, getline
// does not throw then.
std::optional<Process> ReadProcess(const std::filesystem::path& directory) {
  std::ifstream file(directory / "stat");
  std::string stat;
  std::getline(file, stat, '\0');
  return Parse(stat);
}

// unshare(1) without --mount-proc leaves a process with the /proc of another pid namespace, where
// its numbers mean others.
bool IsProcOfOthers() {
  std::error_code error;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self", error);
  return error ? error == std::errc::no_such_file_or_directory : self != std::to_string(getpid());
}

}  // namespace

std::optional<Processes> AllProcesses(const std::function<void()>& meanwhile) {
  Processes all;
  if (IsProcOfOthers()) return all;
  std::error_code error;
  std::filesystem::directory_iterator each("/proc", error);
  for (const std::filesystem::directory_iterator end; !error && each != end;
       each.increment(error)) {
    const pid_t pid = std::atoi(each->path().filename().c_str());
    if (pid <= 0) continue;
    if (meanwhile) meanwhile();
    if (const auto process = ReadProcess(each->path())) all.emplace(pid, *process);
  }
  if (error) return std::nullopt;
  return all;
}

std::set<pid_t> Children() {
  std::set<pid_t> children;
  for (const auto& [pid, process] : AllProcesses().value_or(Processes{}))
    if (process.parent == getpid()) children.insert(pid);
  return children;
}

// A descriptor goes on meaning the process that it was opened for, whoever gets the number next.
bool SendSignal(pid_t pid, const Process& process, int signal) {
  const int descriptor = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  if (descriptor < 0 && errno != ENOSYS) return true;
  const auto present = ReadProcess("/proc/" + std::to_string(pid));
  const bool is_same = present && present->began == process.began;
  const long sent = !is_same         ? 0
                    : descriptor < 0 ? kill(pid, signal)
                                     : syscall(SYS_pidfd_send_signal, descriptor, signal, 0, 0);
  const bool is_permitted = sent == 0 || errno != EPERM;
  if (descriptor >= 0) close(descriptor);
  return is_permitted;
}

}  // namespace lockservice
