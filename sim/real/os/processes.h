// Starts and ends simulated processes and their threads. Each is a real process, and a child of the
// director's, which has one thread and so can fork at any time.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "sim/real/os/machine.h"

namespace paxos::sim::os {

class Processes {
 public:
  Processes();
  // The thread that has begun the run.
  Thread& director() { return threads_.front(); }
  // Once the rest of the kernel is there.
  void BeginToWatch();

  // ---- for the director
  // Runs `main` in a new process, in the folder of the machine's disk. It must not change what it
  // has captured, which is in the shared heap. Its result is the exit code.
  Process& Start(Machine& machine, std::string name, std::function<int()> main);
  // Ends all processes of the machine, or of all machines for null.
  void KillAll(const Machine* machine);
  // Waits until the killed processes are really gone, and have let go of their files.
  void Reap();

  // ---- for all
  // SIGKILL ends the process and its children at once. Another signal runs its handler, and ends
  // the process if there is none.
  void Signal(Process& process, int signal);
  // Null if there is none with this simulated pid.
  Process* Find(int pid);

  // ---- for the replaced calls
  // Null if the system refuses.
  Thread* StartThread(Process& process, void* (*run)(void*), void* argument);
  // As fork, with simulated pids.
  int Fork();

 private:
  Process& Add(Machine& machine, std::string name);
  [[noreturn]] void BeProcess(Process& process, Thread& first);
  bool IsRunningProcessGone();
  void OnEnded(Process& process, int status);
  void ReadRealOutput(Process& writer);

  const int directors_real_pid_;
  Machine directors_machine_;
  std::deque<Process> processes_;
  std::deque<Thread> threads_;
  std::vector<int> unreaped_;
  long output_read_ = 0;
  std::uint64_t turns_seen_ = 0;
  Duration stuck_since_{};
};

}  // namespace paxos::sim::os
