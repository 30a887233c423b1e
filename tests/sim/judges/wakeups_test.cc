#include "sim/judges/wakeups.h"

#include <gtest/gtest.h>

#include "sim/judges/violation.h"

namespace paxos::sim::judges_wakeups_test {
namespace {

using detail::Wakeups;

class WakeupsTest : public testing::Test {
 protected:
  void SetUp() override { trace.AddListener(judge); }

  void WakeAsOftenAsAllowed(NodeId node, Number client) {
    for (std::uint64_t i = 0; i < Wakeups::kMaxPerWindow; ++i) Wake(node, client);
  }
  void Wake(NodeId node, Number client) {
    now += Duration{1};
    trace.Add(now, EventKind::kWake, node, client);
  }

  ThrowingChecks throwing;
  Wakeups judge;
  Trace trace;
  Time now{};
};

TEST_F(WakeupsTest, EachServerAndEachClientHasItsOwnBound) {
  WakeAsOftenAsAllowed(NodeId{1}, {});
  WakeAsOftenAsAllowed(NodeId{2}, {});
  WakeAsOftenAsAllowed(NodeId{}, {1});
  EXPECT_THROW(Wake(NodeId{1}, {}), Violation);
  EXPECT_THROW(Wake(NodeId{}, {1}), Violation);
}

TEST_F(WakeupsTest, OnlyTimersWithinOneWindowCount) {
  WakeAsOftenAsAllowed(NodeId{1}, {});
  EXPECT_NO_THROW(trace.Add(now, EventKind::kDurable, NodeId{1}));
  now += Wakeups::kWindow;
  EXPECT_NO_THROW(WakeAsOftenAsAllowed(NodeId{1}, {}));
}

}  // namespace
}  // namespace paxos::sim::judges_wakeups_test
