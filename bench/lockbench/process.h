#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "paxos/result.h"

namespace bench {

// A child process. It never outlives this object, nor this program however that ends.
class Process {
 public:
  Process() = default;
  // What it says goes to the end of the file `log`.
  static paxos::Result<Process> Start(const std::vector<std::string>& command,
                                      const std::string& log);
  // A copy of this process, which must have one thread. It ends with the code that `main` returns.
  static paxos::Result<Process> Fork(const std::function<int()>& main);
  // Kills it if it runs.
  ~Process();
  Process(Process&& other) noexcept;
  Process& operator=(Process&& other) noexcept;

  void Signal(int signal) const;
  // While it is idle, it and its children get a processor only if nobody else wants one. To end
  // that takes root.
  paxos::Status SetIdle(bool is_idle) const;
  // Whether it has ended by itself; Wait then says how, at once.
  [[nodiscard]] bool has_ended() const;
  // Until it has ended; its exit code, or 128 + the signal that ended it.
  int Wait();
  [[nodiscard]] bool is_running() const { return pid_ != 0; }
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  explicit Process(pid_t pid) : pid_(pid) {}

  pid_t pid_ = 0;
};

// User and system time of all threads of a process that runs, and of its children that have ended,
// such as those that write a server's snapshots; 0 if it cannot be had.
double CpuSeconds(pid_t pid);
double OwnCpuSeconds();
double ResidentMegabytes(pid_t pid);

// True if files there live in memory: syncs cost nothing, and figures mean nothing.
bool IsInMemory(const std::string& directory);

}  // namespace bench
