#include "paxos/base/large_string.h"

#include <malloc.h>
#include <sys/mman.h>

#include <algorithm>

namespace paxos::detail {
namespace {

constexpr std::size_t kSliceBytes = std::size_t{2} << 20;  // a multiple of every size of pages

}  // namespace

// What `last_use` gets does not depend on the string's address, since the simulator runs this.
void FreeInSlices(std::string& bytes, const std::function<void(std::string_view)>& last_use) {
  std::size_t pages = kSliceBytes - reinterpret_cast<std::uintptr_t>(bytes.data()) % kSliceBytes;
  std::size_t used = 0;
  do {
    const std::string_view slice = std::string_view(bytes).substr(used, kSliceBytes);
    if (last_use) last_use(slice);
    used += slice.size();
    // If the kernel refuses, the pages go with the string.
    for (; pages + kSliceBytes <= used; pages += kSliceBytes)
      ::madvise(bytes.data() + pages, kSliceBytes, MADV_DONTNEED);
  } while (used < bytes.size());
  std::string().swap(bytes);
}

void Reserve(std::string& bytes, std::size_t size) {
  if (size <= bytes.capacity()) return;
  size = std::max(size, 2 * bytes.capacity());
  if (bytes.size() < kSliceBytes) return bytes.reserve(size);
  std::string larger;
  larger.reserve(size);
  FreeInSlices(bytes, [&larger](std::string_view slice) { larger += slice; });
  bytes.swap(larger);
}

void MoveToEnd(std::string& bytes, std::string& tail) {
  Reserve(bytes, bytes.size() + tail.size());
  FreeInSlices(tail, [&bytes](std::string_view slice) { bytes += slice; });
}

void ReturnFreedMemory([[maybe_unused]] std::uint64_t state_bytes) {
#ifdef __GLIBC__
  if (state_bytes >= kSliceBytes) ::malloc_trim(0);
#endif
}

}  // namespace paxos::detail
