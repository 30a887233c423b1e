#include "lockservice/lockd/forked_heap.h"

#ifndef QUORATE_FORKED_HEAP

void lockservice::UseForkedHeap() {}

#else

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <new>

namespace lockservice {
namespace {

// The process is short-lived, so only large blocks are given back: those that a growing string or
// vector leaves behind. Whatever else is freed stays where it is, the server's blocks too.
class ForkedHeap {
 public:
  // Inlined, it would make each allocation of the server save registers.
  [[gnu::noinline]] void* Allocate(std::size_t bytes) {
    if (bytes < kLargeBytes) return AllocateSmall(bytes);
    const Block block{Map(bytes), bytes};
    if (Block* const unused = Find(nullptr)) *unused = block;
    return block.begin;
  }

  void Free(void* begin) {
    Block* const block = begin == nullptr ? nullptr : Find(begin);
    if (block == nullptr) return;
    munmap(block->begin, block->bytes);
    *block = Block{};
  }

 private:
  static constexpr std::size_t kLargeBytes = std::size_t{256} << 10;
  static constexpr std::size_t kChunkBytes = 4 * kLargeBytes;

  struct Block {
    char* begin = nullptr;
    std::size_t bytes = 0;
  };

  static char* Map(std::size_t bytes) {
    void* const pages =
        mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (pages == MAP_FAILED) _exit(1);
    return static_cast<char*>(pages);
  }

  void* AllocateSmall(std::size_t bytes) {
    constexpr std::size_t kAlignment = alignof(std::max_align_t);
    const std::size_t taken = (bytes / kAlignment + 1) * kAlignment;
    if (rest_.bytes < taken) rest_ = {Map(kChunkBytes), kChunkBytes};
    rest_.bytes -= taken;
    return rest_.begin + rest_.bytes;
  }

  Block* Find(const void* begin) {
    for (Block& block : large_)
      if (block.begin == begin) return &block;
    return nullptr;
  }

  std::array<Block, 32> large_{};
  Block rest_{};  // of the newest chunk
};

bool is_forked_copy = false;
constinit ForkedHeap forked_heap;

void* AllocateOrNull(std::size_t bytes) {
  if (is_forked_copy) return forked_heap.Allocate(bytes);
  return std::malloc(std::max<std::size_t>(bytes, 1));
}

void* AllocateOrThrow(std::size_t bytes) {
  void* const block = AllocateOrNull(bytes);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}

void Deallocate(void* block) {
  if (is_forked_copy) return forked_heap.Free(block);
  std::free(block);
}

}  // namespace

void UseForkedHeap() { is_forked_copy = true; }

}  // namespace lockservice

// mimalloc has each of these, so none falls back on another. The forms for over-aligned types stay
// mimalloc's: a snapshot has no such type. Inlined, they would look mismatched to the compiler.
[[gnu::noinline]] void* operator new(std::size_t bytes) {
  return lockservice::AllocateOrThrow(bytes);
}
[[gnu::noinline]] void* operator new[](std::size_t bytes) {
  return lockservice::AllocateOrThrow(bytes);
}
[[gnu::noinline]] void* operator new(std::size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return lockservice::AllocateOrNull(bytes);
}
[[gnu::noinline]] void* operator new[](std::size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return lockservice::AllocateOrNull(bytes);
}
[[gnu::noinline]] void operator delete(void* block) noexcept { lockservice::Deallocate(block); }
[[gnu::noinline]] void operator delete[](void* block) noexcept { lockservice::Deallocate(block); }
[[gnu::noinline]] void operator delete(void* block, std::size_t /*bytes*/) noexcept {
  lockservice::Deallocate(block);
}
[[gnu::noinline]] void operator delete[](void* block, std::size_t /*bytes*/) noexcept {
  lockservice::Deallocate(block);
}

#endif
