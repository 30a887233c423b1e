// What the simulated kernel knows of machines, their processes and their threads. These objects are
// in the shared heap, and last as long as the run.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/real/os/descriptors.h"
#include "sim/real/os/disk.h"
#include "sim/world/clock.h"

namespace paxos::sim::os {

struct Machine {
  std::string name{};
  std::uint32_t address = 0;  // its own IPv4 address, in the byte order of the host
  std::unique_ptr<Disk> disk{};
  bool is_on = true;
  // All its monotonic clocks show this.
  Clock clock{};
  // What the clock of the day shows, less what `clock` shows.
  Duration epoch{};

  // ---- faults
  // No process gets a descriptor with this number or a higher one.
  int descriptors_max = std::numeric_limits<int>::max();
  // Threads lose the processor now and then, for up to this time.
  Duration stall_max{};
  // Is called before a socket takes bytes.
  std::function<void()> before_send{};
};

struct Process;

struct Thread {
  enum class State : std::uint8_t { kRunnable, kBlocked, kEnded };

  Process* process = nullptr;
  // The word on which the real thread sleeps. Scheduler has its bits.
  std::atomic<std::uint32_t> turn = 0;
  State state = State::kBlocked;
  const void* waits_on = nullptr;  // an address in its process, such as that of a mutex
  std::uint64_t waits = 0;         // how often it has blocked, which tells stale time-outs
  bool has_timed_out = false;

  pthread_t id{};
  void* (*run)(void*) = nullptr;
  void* argument = nullptr;
  void* result = nullptr;
};

struct Process {
  Machine* machine = nullptr;
  std::string name{};
  int pid = 0;  // as simulated code sees it
  int real_pid = 0;
  Process* parent = nullptr;  // if simulated code has forked it
  std::function<int()> main{};

  std::vector<Thread*> threads{};   // that have not ended
  std::vector<Thread*> unjoined{};  // that have
  int mutex_waiters = 0;
  DescriptorTable descriptors{};
  std::vector<int> signals{};  // that wait to be handled
  bool is_frozen = false;

  // As waitpid gives it, once the process has ended.
  std::optional<int> status{};
  std::string last_line{};  // that it wrote to standard output or error
};

}  // namespace paxos::sim::os
