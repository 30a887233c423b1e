#include "paxos/session/ascending_map.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "paxos/base/random.h"

namespace paxos::ascending_map_test {
namespace {

using Map = detail::AscendingMap<std::uint64_t, std::string>;

TEST(AscendingMapTest, BehavesAsAMapInAnyOrderOfErasing) {
  Random random(1);
  Map map;
  std::map<std::uint64_t, std::string> model;
  std::uint64_t last = 0;
  for (int step = 0; step < 5000; ++step) {
    if (random.Chance(step / 200 % 2 == 0 ? 3 : 1, 5)) {
      last += random.Chance(1, 8) ? 3U : 1U;
      map.try_emplace(map.end(), last, model[last] = std::to_string(last));
    }
    const std::uint64_t key =
        !model.empty() && random.Chance(1, 3) ? model.begin()->first : last + 2 - random.Below(60);
    ASSERT_EQ(map.contains(key), model.contains(key));
    if (model.erase(key) > 0) {
      ASSERT_EQ(map.extract(map.find(key)).mapped(), std::to_string(key));
    }
    ASSERT_EQ(map.size(), model.size());
    ASSERT_TRUE(std::ranges::equal(map, model));
  }
}

TEST(AscendingMapTest, AnOldEntryStaysInItsPlaceWhileOthersPass) {
  Map map;
  const std::string* const old = &map.try_emplace(map.end(), 1, "old")->second;
  for (std::uint64_t key = 2; key < 100; ++key) map.erase(map.try_emplace(map.end(), key));
  EXPECT_EQ(&map.find(1)->second, old);
}

TEST(AscendingMapTest, CopiesAndExtractedEntriesOutlastChanges) {
  Map map;
  map.try_emplace(map.end(), 1, "one");
  const Map copy = map;
  const auto taken = map.extract(map.begin());
  map.try_emplace(map.end(), 2, "two");
  EXPECT_EQ(taken.mapped(), "one");
  EXPECT_EQ(copy.find(1)->second, "one");
}

}  // namespace
}  // namespace paxos::ascending_map_test
