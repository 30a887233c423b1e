// The memory of a run. Each simulated process is a real one, so it has statics, file locks and an
// end of its own. What they have in common, the simulated kernel and the judges, lives in a heap
// that all of them map at one address. They are forks of one program, so pointers to code are valid
// everywhere too.
//
// `operator new` chooses the heap by what the calling thread is doing:
//
//   Mode::kOutside   no run: malloc
//   Mode::kProgram   simulated code: the private heap of its process
//   Mode::kKernel    the simulator's own code: the shared heap
//
// Addresses in both heaps depend on nothing but the run, so maps that are ordered by pointers
// repeat. Neither heap has a lock, since only one thread runs at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

namespace paxos::sim::os {

enum class Mode : std::uint8_t { kOutside, kProgram, kKernel };
extern constinit thread_local Mode current_mode;

// Whether a call of the C library comes from simulated code. The simulator's own calls are real.
inline bool IsSimulated() { return current_mode == Mode::kProgram; }

template <Mode mode>
class InMode {
 public:
  InMode() : before_(std::exchange(current_mode, mode)) {}
  ~InMode() { current_mode = before_; }
  InMode(const InMode&) = delete;
  InMode& operator=(const InMode&) = delete;

 private:
  Mode before_;
};

// Simulated code must hold one to change a shared object. Copy into such an object, and never move:
// the other processes cannot read a private heap.
using InKernel = InMode<Mode::kKernel>;

// Once, in the first process of a run. False: the addresses are taken.
bool MapHeaps();

// Each heap has 2^kHeapBits bytes, and the shared heap begins at kSharedHeap.
inline constexpr int kHeapBits = 34;
inline constexpr std::uintptr_t kSharedHeap = std::uintptr_t{4} << kHeapBits;

// What this process has allocated in Mode::kProgram, and not freed.
std::size_t BytesInPrivateHeap();

// For a new thread of this process. No stack is used twice. Empty if the system refuses.
std::span<std::byte> NewStack();

}  // namespace paxos::sim::os
