#include "lockservice/lockd/dev/server_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <string_view>

#include "service/program/exit_code.h"

namespace lockservice::dev {
namespace {

// Between fork and exec, where nothing may allocate.
[[noreturn]] void BecomeServer(pid_t parent, const std::vector<char*>& words, int log) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(static_cast<int>(ExitCode::kSystem));
  setsid();
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  dup2(log, STDOUT_FILENO);
  dup2(log, STDERR_FILENO);
  execv(words.front(), words.data());
  constexpr std::string_view kWhy = "lockd: the program is gone, or cannot be executed\n";
  [[maybe_unused]] const ssize_t written = write(log, kWhy.data(), kWhy.size());
  _exit(static_cast<int>(ExitCode::kSystem));
}

std::string LastLineOf(const std::string& path) {
  constexpr std::streamoff kTailBytes = 4096;
  std::ifstream file(path, std::ios::ate);
  file.seekg(std::max<std::streamoff>(0, std::streamoff{file.tellg()} - kTailBytes));
  std::string last;
  for (std::string line; std::getline(file, line);) {
    // A server that fails while it serves says why, and then that it has stopped.
    if (!line.empty() && !line.ends_with(" stopped")) last = line;
  }
  return last;
}

}  // namespace

bool Death::is_final() const {
  constexpr std::array kFinal{ExitCode::kConflict, ExitCode::kUsage,   ExitCode::kDamaged,
                              ExitCode::kNoInput,  ExitCode::kForeign, ExitCode::kNotPermitted,
                              ExitCode::kConfig,   ExitCode::kRemoved};
  return std::ranges::find(kFinal, static_cast<ExitCode>(exit_code)) != kFinal.end();
}

ServerProcess::ServerProcess(const std::string& program, const Folder& folder, const Place& place)
    : place_(place),
      log_(folder.LogOf(place.name)),
      words_{program,
             "run",
             "--cluster=" + folder.cluster_file(),
             "--dir=" + folder.DirectoryOf(place.name),
             "--redis=" + ShortText(place.redis),
             "--http=" + ShortText(place.http),
             "--zookeeper=" + ShortText(place.zookeeper)} {}

ServerProcess::~ServerProcess() {
  if (!is_running()) return;
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

paxos::Status ServerProcess::Start() {
  const int log = open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (log < 0) return {paxos::ErrorCode::kIo, "open " + log_ + ": " + std::strerror(errno)};
  std::vector<char*> words;
  for (std::string& word : words_) words.push_back(word.data());
  words.push_back(nullptr);
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child == 0) BecomeServer(parent, words, log);
  const int error = errno;
  close(log);
  if (child < 0)
    return {paxos::ErrorCode::kIo, "start " + place_.name + ": " + std::strerror(error)};
  pid_ = child;
  return paxos::Status::Ok();
}

// Somebody may have paused it, to see what the others do.
void ServerProcess::AskToStop() const {
  if (!is_running()) return;
  kill(pid_, SIGTERM);
  kill(pid_, SIGCONT);
}

std::optional<Death> ServerProcess::Reap() {
  int status = 0;
  if (!is_running() || waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  pid_ = 0;
  if (WIFSIGNALED(status)) return Death{.signal = WTERMSIG(status)};
  return Death{.exit_code = WEXITSTATUS(status)};
}

std::string ServerProcess::Describe(const Death& death) const {
  if (death.signal != 0)
    return place_.name + " was killed by signal " + std::to_string(death.signal) + ".";
  if (death.exit_code == 0) return place_.name + " was stopped.";
  return place_.name + " ended with exit code " + std::to_string(death.exit_code) + ". " + log_ +
         " says:\n  " + LastLineOf(log_);
}

}  // namespace lockservice::dev
