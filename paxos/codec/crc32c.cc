#include "paxos/codec/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>

#if defined(__x86_64__)
#include <nmmintrin.h>
#define WITH_INSTRUCTION __attribute__((target("sse4.2")))
#elif defined(__AARCH64EL__) && defined(__linux__)
#include <sys/auxv.h>
#define WITH_INSTRUCTION
#endif

namespace paxos {
namespace crc32c_internal {
namespace {

constexpr std::uint32_t kPolynomial = 0x82f63b78;  // 0x1edc6f41 with its bits reversed
constexpr std::size_t kSlices = 8;

using Table = std::array<std::array<std::uint32_t, 256>, kSlices>;

// table[k][b] is what byte b does to the checksum when k more bytes follow it, so that eight bytes
// are eight independent look-ups ("slicing by 8", Kounavis and Berry, 2005).
constexpr Table MakeTable() {
  Table table{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
    table[0][byte] = crc;
  }
  for (std::size_t slice = 1; slice < kSlices; ++slice) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint32_t crc = table[slice - 1][byte];
      table[slice][byte] = (crc >> 8) ^ table[0][crc & 0xff];
    }
  }
  return table;
}

constexpr Table kTable = MakeTable();

constexpr std::uint32_t AddByte(std::uint32_t crc, char byte) {
  return (crc >> 8) ^ kTable[0][(crc ^ static_cast<std::uint8_t>(byte)) & 0xff];
}

std::uint64_t LoadLittleEndian(const char* bytes) {
  std::uint64_t word = 0;
  for (std::size_t i = 8; i > 0; --i) word = (word << 8) | static_cast<std::uint8_t>(bytes[i - 1]);
  return word;
}

std::uint32_t AddWord(std::uint32_t crc, std::uint64_t word) {
  word ^= crc;
  std::uint32_t sum = 0;
  for (std::size_t i = 0; i < kSlices; ++i) {
    sum ^= kTable[kSlices - 1 - i][(word >> (8 * i)) & 0xff];
  }
  return sum;
}

}  // namespace

std::uint32_t ByTable(std::string_view bytes, std::uint32_t seed) {
  std::uint32_t crc = ~seed;
  while (bytes.size() >= kSlices) {
    crc = AddWord(crc, LoadLittleEndian(bytes.data()));
    bytes.remove_prefix(kSlices);
  }
  for (const char byte : bytes) crc = AddByte(crc, byte);
  return ~crc;
}

#if defined(WITH_INSTRUCTION)

namespace {

#if defined(__x86_64__)

bool AskProcessor() { return __builtin_cpu_supports("sse4.2") != 0; }

WITH_INSTRUCTION std::uint64_t Add64(std::uint64_t crc, std::uint64_t word) {
  return _mm_crc32_u64(crc, word);
}
WITH_INSTRUCTION std::uint32_t Add32(std::uint32_t crc, std::uint32_t word) {
  return _mm_crc32_u32(crc, word);
}
WITH_INSTRUCTION std::uint32_t Add8(std::uint32_t crc, std::uint8_t byte) {
  return _mm_crc32_u8(crc, byte);
}

#else

bool AskProcessor() {
  static const bool has_crc = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
  return has_crc;
}

// The intrinsics of clang++ 14 exist only if the whole file is compiled for processors with them.
std::uint64_t Add64(std::uint64_t crc, std::uint64_t word) {
  asm(".arch_extension crc\n crc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(word));
  return crc;
}
std::uint32_t Add32(std::uint32_t crc, std::uint32_t word) {
  asm(".arch_extension crc\n crc32cw %w0, %w0, %w1" : "+r"(crc) : "r"(word));
  return crc;
}
std::uint32_t Add8(std::uint32_t crc, std::uint8_t byte) {
  asm(".arch_extension crc\n crc32cb %w0, %w0, %w1" : "+r"(crc) : "r"(byte));
  return crc;
}

#endif

// The instruction takes three cycles, and one can start in each. So three stripes of a long input
// are summed side by side, and joined afterwards.
constexpr std::size_t kStripeBytes = 512;

// kSkip[k][b] is what a stripe of zeros makes of a checksum whose byte k is b, and the others 0.
constexpr auto kSkip = [] {
  std::array<std::array<std::uint32_t, 256>, 4> skip{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = std::uint32_t{1} << bit;
    for (std::size_t i = 0; i < kStripeBytes; ++i) crc = AddByte(crc, 0);
    const std::size_t high = std::size_t{1} << (bit % 8);
    for (std::size_t low = 0; low < high; ++low)
      skip[bit / 8][high + low] = skip[bit / 8][low] ^ crc;
  }
  return skip;
}();

std::uint64_t SkipStripe(std::uint64_t crc) {
  return kSkip[0][crc & 0xff] ^ kSkip[1][(crc >> 8) & 0xff] ^ kSkip[2][(crc >> 16) & 0xff] ^
         kSkip[3][crc >> 24];
}

std::uint64_t LoadWord(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

}  // namespace

bool HasInstruction() { return AskProcessor(); }

WITH_INSTRUCTION std::uint32_t ByInstruction(std::string_view bytes, std::uint32_t seed) {
  std::uint64_t crc = static_cast<std::uint32_t>(~seed);
  for (; bytes.size() >= 3 * kStripeBytes; bytes.remove_prefix(3 * kStripeBytes)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (const char* at = bytes.data(); at < bytes.data() + kStripeBytes; at += sizeof crc) {
      crc = Add64(crc, LoadWord(at));
      second = Add64(second, LoadWord(at + kStripeBytes));
      third = Add64(third, LoadWord(at + 2 * kStripeBytes));
    }
    crc = SkipStripe(SkipStripe(crc) ^ second) ^ third;
  }
  for (; bytes.size() >= sizeof crc; bytes.remove_prefix(sizeof crc))
    crc = Add64(crc, LoadWord(bytes.data()));
  auto narrow = static_cast<std::uint32_t>(crc);
  if (bytes.size() >= sizeof(std::uint32_t)) {
    std::uint32_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof word);
    narrow = Add32(narrow, word);
    bytes.remove_prefix(sizeof word);
  }
  for (const char byte : bytes) narrow = Add8(narrow, static_cast<std::uint8_t>(byte));
  return ~narrow;
}

#else

bool HasInstruction() { return false; }

std::uint32_t ByInstruction(std::string_view bytes, std::uint32_t seed) {
  return ByTable(bytes, seed);
}

#endif

}  // namespace crc32c_internal

std::uint32_t Crc32c(std::string_view bytes, std::uint32_t seed) {
  using namespace crc32c_internal;
  return HasInstruction() ? ByInstruction(bytes, seed) : ByTable(bytes, seed);
}

}  // namespace paxos

#undef WITH_INSTRUCTION
