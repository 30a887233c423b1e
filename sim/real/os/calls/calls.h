// What the replaced calls of the C library have in common. The program defines them, so they go
// before the C library's own, also for shared libraries. Each begins with PAXOS_UNLESS_SIMULATED:
// outside a run, and for the simulator's own code, it is the real call.
#pragma once

#include <dlfcn.h>

#include <cerrno>
#include <csignal>
#include <ctime>
#include <memory>

#include "sim/real/os/kernel.h"
#include "sim/real/os/memory.h"

// The C library's own function of this name.
#define PAXOS_REAL(name)                                     \
  [] {                                                       \
    static void* real = nullptr;                             \
    if (real == nullptr) real = paxos::sim::os::Real(#name); \
    return reinterpret_cast<decltype(&::name)>(real);        \
  }()

// Returns what the real call does, or goes on in Mode::kKernel.
#define PAXOS_UNLESS_SIMULATED(name, ...)                                   \
  if (!paxos::sim::os::IsSimulated()) return PAXOS_REAL(name)(__VA_ARGS__); \
  const paxos::sim::os::InKernel in_kernel

namespace paxos::sim::os {

// Before a run. It also makes the linker take all files of this folder.
void ReplaceCalls();
void LinkThreadCalls();
void LinkTimeCalls();
void LinkProcessCalls();
void LinkDescriptorCalls();
void LinkSocketCalls();
void LinkFileCalls();
void LinkNameCalls();
void ReplaceChance();

void* Real(const char* name);

inline Process& CallingProcess() { return *kernel().scheduler.running().process; }
inline Machine& CallingMachine() { return *CallingProcess().machine; }

// The description of this descriptor, if it is simulated and of this kind.
template <class Kind>
Kind* DescriptionOf(int fd) {
  return dynamic_cast<Kind*>(CallingProcess().descriptors.Find(fd));
}

// From the kernel's way to tell errors to the C library's.
template <class Number>
Number WithErrno(Number result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}

// After a write: the kernel raises SIGPIPE with this error.
inline long RaisingSigpipe(long result) {
  if (result == -EPIPE) kernel().processes.Signal(CallingProcess(), SIGPIPE);
  return result;
}

// In true time: when so much will have passed on the calling machine's clock.
Time After(Duration span);
// The same for a time-out in milliseconds, where a negative one means never.
Time AfterMilliseconds(int span);
// In true time: when the calling machine's clocks show this. Its size tells which clock is meant.
Time WhenShows(const timespec& time);
Duration DurationOf(const timespec& span);

// A descriptor for `description`, or minus an errno. Of `flags`, O_NONBLOCK counts.
int NewDescriptor(const std::shared_ptr<Description>& description, int flags);
// Whether the calling process may have one more descriptor.
bool HasFreeDescriptor();
// A description that gives bytes of the seed, for /dev/urandom.
std::shared_ptr<Description> OpenChance();
// Replaces the Xs at the end of `pattern`, as mkstemp does.
void DrawName(char* pattern);

// Repeats `attempt` while it gives -EAGAIN, unless the description does not block.
template <class Attempt>
long Blocking(Description& description, Attempt attempt) {
  const std::shared_ptr<Description> kept = description.shared_from_this();
  for (;;) {
    const long result = attempt();
    if (result != -EAGAIN || !description.is_blocking) return result;
    description.AddWaiter();
    kernel().scheduler.Block(kEndOfTime);
  }
}

// A file or a directory of a simulated disk. Its descriptor is the real file's.
struct OpenFile final : Description {
  OpenFile(std::shared_ptr<Inode> of, int with) : inode(std::move(of)), flags(with) {}
  const std::shared_ptr<Inode> inode;
  const int flags;
};
// At the descriptor's position if `offset` is negative.
long WriteFile(int fd, const OpenFile& file, std::string_view bytes, long offset);

}  // namespace paxos::sim::os
