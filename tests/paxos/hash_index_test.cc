#include "paxos/base/hash_index.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>

namespace paxos::hash_index_test {
namespace {

using Id = StrongId<struct IdTag>;

// By default it wants the last place of the array, so that a run wraps around the end.
struct Colliding {
  int number = 0;
  std::uint64_t hash = ~std::uint64_t{0};
  friend bool operator==(const Colliding&, const Colliding&) = default;
};
std::uint64_t HashOf(std::uint64_t /*seed*/, const Colliding& key) { return key.hash; }

TEST(HashIndexTest, FindsNothingWhileItIsEmpty) {
  HashIndex<Id, int> index;
  index.Erase(Id{1});
  EXPECT_EQ(index.Find(Id{1}), nullptr);
  EXPECT_EQ(index.size(), 0U);
}

TEST(HashIndexTest, FindsWhatStoodBehindAnErasedEntry) {
  HashIndex<Colliding, int> index;
  for (int number = 1; number <= 3; ++number) index[{number}] = number;
  index.Erase({1});
  EXPECT_EQ(index.Find({1}), nullptr);
  EXPECT_EQ(*index.Find({2}), 2);
  EXPECT_EQ(*index.Find({3}), 3);
  EXPECT_EQ(index[{1}], 0) << "a new entry has nothing of an old one";
}

TEST(HashIndexTest, AnEntryInTheFirstPlaceStaysThereWhenTheLastPlaceIsFreed) {
  HashIndex<Colliding, int> index;
  const Colliding first{.number = 2, .hash = 0};
  index[{1}] = 1;
  index[first] = 2;
  index.Erase({1});
  EXPECT_NE(index.Find(first), nullptr);
}

TEST(HashIndexTest, HoldsWhatAMapHoldsWhileItGrowsAndShrinks) {
  constexpr std::uint64_t kKeys = 6000;
  Random random(1);
  HashIndex<Id, std::string> index(random.Next());
  std::map<Id, std::string> map;
  for (const std::uint64_t adds_in_100 : {90U, 1U, 50U}) {
    for (int step = 0; step < 30'000; ++step) {
      const Id id{random.Next() % kKeys};
      if (random.Next() % 100 < adds_in_100) {
        index[id] = map[id] = std::to_string(step);
      } else {
        index.Erase(id);
        map.erase(id);
      }
    }
    ASSERT_EQ(index.size(), map.size());
    for (Id id; id.value() < kKeys; ++id) {
      const std::string* found = index.Find(id);
      ASSERT_EQ(found == nullptr ? "" : *found, map.contains(id) ? map[id] : "") << id.value();
    }
  }
}

}  // namespace
}  // namespace paxos::hash_index_test
