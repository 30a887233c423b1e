#include "sim/real/os/memory.h"

#include <sys/mman.h>

#include <array>
#include <bit>
#include <cstdlib>
#include <new>

namespace paxos::sim::os {
namespace {

constexpr std::size_t kHeapBytes = std::size_t{1} << kHeapBits;
constexpr std::uintptr_t kPrivateHeap = kSharedHeap + kHeapBytes;
constexpr std::uintptr_t kStacks = kPrivateHeap + kHeapBytes;
constexpr std::size_t kStackBytes = std::size_t{8} << 20;
constexpr std::size_t kStackGapBytes = std::size_t{1} << 16;  // not mapped, so overflows show

// Stands at the start of its mapping. Blocks come in four sizes for each power of two, and each
// begins with the number of its size.
class Heap {
 public:
  static Heap& At(std::uintptr_t address) { return *reinterpret_cast<Heap*>(address); }

  void* Take(std::size_t bytes) {
    if (bytes >= kHeapBytes) return nullptr;
    const std::size_t last = std::max(bytes + sizeof(Block), 4 * sizeof(Block) + 1) - 1;
    const auto shift = static_cast<std::size_t>(std::bit_width(last)) - 3;
    const std::size_t size = 4 * shift + (last >> shift & 3);
    const std::size_t whole = BytesOf(size);
    taken_ += whole;
    Block* block = free_[size];
    if (block != nullptr) {
      free_[size] = block->next;
      return block + 1;
    }
    if (sizeof(Heap) + used_ + whole > kHeapBytes) return nullptr;
    block = reinterpret_cast<Block*>(reinterpret_cast<std::byte*>(this + 1) + used_);
    used_ += whole;
    block->size = size;
    return block + 1;
  }

  void Give(void* memory) {
    Block* block = static_cast<Block*>(memory) - 1;
    taken_ -= BytesOf(block->size);
    block->next = std::exchange(free_[block->size], block);
  }

  [[nodiscard]] std::size_t taken() const { return taken_; }

 private:
  static std::size_t BytesOf(std::size_t size) { return (5 + size % 4) << size / 4; }

  struct alignas(16) Block {
    std::size_t size;
    Block* next;
  };

  alignas(Block) std::size_t used_;
  std::size_t taken_;
  std::array<Block*, 4 * kHeapBits> free_;
};

bool MapAt(std::uintptr_t address, std::size_t bytes, int flags) {
  void* const wanted = reinterpret_cast<void*>(address);
  return ::mmap(wanted, bytes, PROT_READ | PROT_WRITE,
                flags | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE, -1, 0) == wanted;
}

bool has_heaps = false;
std::size_t stacks_made = 0;

}  // namespace

constinit thread_local Mode current_mode = Mode::kOutside;

bool MapHeaps() {
  has_heaps =
      MapAt(kSharedHeap, kHeapBytes, MAP_SHARED) && MapAt(kPrivateHeap, kHeapBytes, MAP_PRIVATE);
  return has_heaps;
}

std::size_t BytesInPrivateHeap() { return Heap::At(kPrivateHeap).taken(); }

std::span<std::byte> NewStack() {
  const std::uintptr_t stack = kStacks + stacks_made++ * (kStackBytes + kStackGapBytes);
  if (!MapAt(stack, kStackBytes, MAP_PRIVATE | MAP_STACK)) return {};
  return {reinterpret_cast<std::byte*>(stack), kStackBytes};
}

}  // namespace paxos::sim::os

// The other forms of new and delete call these, except those for wide alignments, which use malloc.
void* operator new(std::size_t bytes) {
  using namespace paxos::sim::os;
  void* const memory =
      current_mode == Mode::kOutside
          ? std::malloc(bytes + 1)
          : Heap::At(current_mode == Mode::kKernel ? kSharedHeap : kPrivateHeap).Take(bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

void operator delete(void* memory) noexcept {
  using namespace paxos::sim::os;
  const std::uintptr_t heap = reinterpret_cast<std::uintptr_t>(memory) >> kHeapBits << kHeapBits;
  if (has_heaps && (heap == kSharedHeap || heap == kPrivateHeap))
    Heap::At(heap).Give(memory);
  else
    std::free(memory);
}

void operator delete(void* memory, std::size_t /*bytes*/) noexcept { operator delete(memory); }
