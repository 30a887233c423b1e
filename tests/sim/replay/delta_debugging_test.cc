#include "sim/replay/delta_debugging.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <set>
#include <vector>

namespace paxos::sim::replay_delta_debugging_test {
namespace {

// The numbers 0 to 99, some of which are needed.
struct Numbers {
  explicit Numbers(std::set<int> needed) : needed_(std::move(needed)) {
    std::iota(left_.begin(), left_.end(), 0);
  }

  Reducible list() {
    return {[this] { return left_.size(); },
            [this](std::size_t from, std::size_t count) { return Drop(from, count); },
            [this] { return attempts_ >= attempts_max_; }};
  }
  bool Drop(std::size_t from, std::size_t count) {
    ++attempts_;
    std::vector<int> rest = left_;
    const auto begin = rest.begin() + static_cast<std::ptrdiff_t>(from);
    rest.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
    const bool has_all = std::includes(rest.begin(), rest.end(), needed_.begin(), needed_.end());
    if (has_all) left_ = rest;
    return has_all;
  }

  std::set<int> needed_;
  std::vector<int> left_ = std::vector<int>(100);
  int attempts_ = 0;
  int attempts_max_ = 1000;
};

TEST(ReduceTest, LeavesWhatIsNeeded) {
  for (const std::set<int>& needed :
       {std::set<int>{}, std::set<int>{0}, std::set<int>{99}, std::set<int>{3, 17, 18, 80}}) {
    Numbers numbers(needed);
    Reduce(numbers.list());
    EXPECT_EQ(numbers.left_, std::vector<int>(needed.begin(), needed.end()));
    EXPECT_LT(numbers.attempts_, 100);
  }
}

TEST(ReduceTest, EndsWhenItIsLate) {
  Numbers numbers({});
  numbers.attempts_max_ = 1;
  Reduce(numbers.list());
  EXPECT_EQ(numbers.left_.size(), 50U);
}

}  // namespace
}  // namespace paxos::sim::replay_delta_debugging_test
