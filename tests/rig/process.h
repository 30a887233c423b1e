// Child processes for tests and benchmarks, and waiting for what they do.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "quorate/result.h"

namespace rig {

// Far beyond what anything takes on a busy machine; a test that needs it has failed.
inline constexpr std::chrono::seconds kLong{60};

// Asks until the condition is true, or the time is over.
bool Eventually(const std::function<bool()>& condition, std::chrono::milliseconds limit = kLong);

// Empty if there is no such file.
std::string ReadAll(const std::string& file);

using Environment = std::vector<std::pair<std::string, std::string>>;

struct ProcessOptions {
  std::string out{};  // the file that standard output is appended to
  std::string err{};  // the same for standard error; empty: `out`
  std::string input = "/dev/null";
  Environment environment{};  // on top of this program's; the last value of a name counts
};

// A child process. It never outlives this object, nor the thread that started it.
class Process {
 public:
  Process() = default;
  // The exit code is 126 if a file cannot be opened, and 127 if the program cannot be run.
  static paxos::Result<Process> Start(std::vector<std::string> command, ProcessOptions options);
  // A copy of this process, which must have one thread. It ends with the code that `main` returns.
  static paxos::Result<Process> Fork(const std::function<int()>& main);
  ~Process() { Kill(); }
  Process(Process&& other) noexcept { *this = std::move(other); }
  Process& operator=(Process&& other) noexcept;

  // After SIGSTOP it waits until all threads have stopped, which on a busy machine takes a while.
  void Signal(int signal) const;
  // SIGKILL, and waits for the end.
  void Kill();
  // While it is idle, it and its children get a processor only if nobody else wants one. To end
  // that takes root.
  paxos::Status SetIdle(bool is_idle) const;

  [[nodiscard]] bool HasEnded() const;
  // Until it has ended; its exit code, or 128 + the signal that ended it.
  int Wait();
  // As Wait, but -1 if the process does not end within kLong.
  int ExitCode();
  // It was started, and nobody has waited for its end.
  [[nodiscard]] bool is_running() const { return pid_ != 0 && !exit_code_; }
  [[nodiscard]] pid_t pid() const { return pid_; }

  [[nodiscard]] std::string Out() const { return ReadAll(options_.out); }
  [[nodiscard]] std::string Err() const { return ReadAll(options_.err); }
  // False if the process ends without having said so.
  bool AwaitOut(const std::string& text) const { return Await(options_.out, text); }
  bool AwaitErr(const std::string& text) const { return Await(options_.err, text); }

 private:
  explicit Process(pid_t pid) : pid_(pid) {}
  bool Await(const std::string& file, const std::string& text) const;

  pid_t pid_ = 0;
  std::optional<int> exit_code_;
  ProcessOptions options_;
};

// User and system time of all threads of a process that runs, and of its children that have ended,
// such as those that write a server's snapshots; 0 if it cannot be had.
double CpuSeconds(pid_t pid);
double OwnCpuSeconds();
double ResidentMegabytes(pid_t pid);

// True if files there live in memory: syncs cost nothing, and figures mean nothing.
bool IsInMemory(const std::string& directory);

}  // namespace rig
