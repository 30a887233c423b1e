// For tests that draw their input. QUORATE_SEEDS and QUORATE_FIRST_SEED choose other seeds.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <string>

namespace paxos {

// Stops at the first seed that fails, and names it.
inline void ForEachSeed(std::uint64_t usual_count, const std::function<void(std::uint64_t)>& test) {
  const auto number = [](const char* name, std::uint64_t otherwise) {
    const char* const text = std::getenv(name);
    return text != nullptr ? std::stoull(text) : otherwise;
  };
  const std::uint64_t first = number("QUORATE_FIRST_SEED", 1);
  const std::uint64_t end = first + number("QUORATE_SEEDS", usual_count);
  for (std::uint64_t seed = first; seed < end && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    test(seed);
  }
}

}  // namespace paxos
