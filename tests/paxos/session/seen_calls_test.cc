#include "paxos/session/seen_calls.h"

#include <gtest/gtest.h>

#include "paxos/base/random.h"
#include "paxos/codec/archive.h"

namespace paxos::seen_calls_test {
namespace {

using detail::SeenCalls;

// Release 0.4 keeps a std::map, and serves in the same cluster.
TEST(SeenCallsTest, HasTheBytesOfAMapAfterEachChange) {
  Random random(1);
  SeenCalls seen;
  std::map<std::uint64_t, SeenCalls::Reply> model;
  for (std::uint64_t low = 20; low < 1000; low += random.Below(2)) {
    const std::uint64_t seq = low + random.Below(12);
    ASSERT_EQ(seen.Find(seq) != nullptr, model.contains(seq));
    ASSERT_EQ(seen.HasSeqAbove(seq), model.upper_bound(seq) != model.end());
    ASSERT_EQ(seen.FindOrAdd(seq), model[seq]);
    if (random.Chance(9, 10)) seen.FindOrAdd(seq) = model[seq] = "reply";
    if (random.Chance(1, 20))
      seen.FindOrAdd(model.begin()->first) = model.begin()->second = "later";
    if (random.Chance(3, 4)) continue;
    const std::vector kept{low - 8, low - 7, low - 3 - random.Below(3), low - random.Below(3)};
    const std::size_t forgotten = std::erase_if(model, [&](const auto& call) {
      return call.first < low && call.second && std::ranges::count(kept, call.first) == 0;
    });
    ASSERT_EQ(seen.ForgetBelow(low, kept), 5 * forgotten);
    ASSERT_EQ(Encode(seen), Encode(model));
  }
  EXPECT_EQ(Encode(*Decode<SeenCalls>(Encode(model))), Encode(model));
}

TEST(SeenCallsTest, ASeqThatIsNamedAfterAHigherOneIsNotKept) {
  SeenCalls seen;
  for (std::uint64_t seq = 1; seq <= 3; ++seq) seen.FindOrAdd(seq) = "r";
  EXPECT_EQ(seen.ForgetBelow(4, std::vector<std::uint64_t>{3, 1}), 2U);
  EXPECT_NE(seen.Find(3), nullptr);
}

TEST(SeenCallsTest, RefusesBytesWhoseSeqsDoNotAscend) {
  EXPECT_FALSE(
      Decode<SeenCalls>(Encode(std::vector<SeenCalls::Call>{{2, "a"}, {1, "b"}})).has_value());
}

}  // namespace
}  // namespace paxos::seen_calls_test
