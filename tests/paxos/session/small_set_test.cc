#include "paxos/session/client/small_set.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "paxos/base/random.h"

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

TEST(SmallSetTest, KeepsItsOrderWhenSomeOfAnAscendingRunLeaveEarly) {
  Random random(2);
  SmallSet<std::uint64_t> small;
  std::set<std::uint64_t> standard;
  for (std::uint64_t next = 100; next < 20'000; ++next) {
    const std::uint64_t comes = random.Chance(1, 50) ? next - random.Below(100) : next;
    small.Insert(comes);
    standard.insert(comes);
    while (!standard.empty() && random.Chance(1, 2)) {
      const std::uint64_t goes =
          random.Chance(1, 50) ? next - random.Below(100) : *standard.begin();
      ASSERT_EQ(small.Erase(goes), standard.erase(goes) == 1) << next;
    }
    ASSERT_EQ(small.least().value_or(0), standard.empty() ? 0 : *standard.begin()) << next;
  }
}

}  // namespace
}  // namespace paxos::session_small_set_test
