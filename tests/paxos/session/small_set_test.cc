#include "paxos/session/client/small_set.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "paxos/random.h"

namespace paxos::session_small_set_test {
namespace {

TEST(SmallSetTest, BehavesAsAStandardSet) {
  Random random(1);
  SmallSet<std::uint64_t> small;
  std::set<std::uint64_t> standard;
  for (int step = 0; step < 5000; ++step) {
    const std::uint64_t value = random.Below(5);
    if (random.Chance(2, 5)) {
      small.Insert(value);
      standard.insert(value);
    } else {
      ASSERT_EQ(small.Erase(value), standard.erase(value) == 1) << step;
    }
    ASSERT_EQ(small.empty(), standard.empty()) << step;
    ASSERT_EQ(small.least().value_or(9), standard.empty() ? 9 : *standard.begin()) << step;
  }
}

}  // namespace
}  // namespace paxos::session_small_set_test
