#include "paxos/large_string.h"

#include <sys/mman.h>

#include <cstddef>
#include <cstdint>

namespace paxos::detail {

void FreeInSlices(std::string& bytes) {
  constexpr std::size_t kSliceBytes = std::size_t{4} << 20;  // a multiple of every size of pages
  const auto address = reinterpret_cast<std::uintptr_t>(bytes.data());
  // If the kernel refuses, the pages go with the string.
  for (std::size_t at = kSliceBytes - address % kSliceBytes; at + kSliceBytes <= bytes.size();
       at += kSliceBytes)
    ::madvise(bytes.data() + at, kSliceBytes, MADV_DONTNEED);
  std::string().swap(bytes);
}

}  // namespace paxos::detail
