#include "paxos/session/living_sessions.h"

#include <gtest/gtest.h>

#include <deque>

#include "paxos/base/random.h"
#include "quorate/machine.h"

namespace paxos::living_sessions_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Idle : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    return {""};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return ""; }
  [[nodiscard]] std::string Snapshot() const override { return ""; }
  Status Restore(std::string_view /*bytes*/) override { return Status::Ok(); }
  [[nodiscard]] bool MayRevoke() const override { return may_revoke; }
  void Swap(SessionStateMachine& /*other*/) override {}
  bool may_revoke = false;
};

class LivingSessionsTest : public testing::Test {
 protected:
  SessionResult Apply(Duration time, const SessionCommand& command) {
    return *Decode<SessionResult>(
        *table_.Apply({++index_, LogTime{} + time}, EncodeCommand(command)).reply);
  }
  SessionId Open(Duration time = {}) {
    return std::get<SessionOpened>(Apply(time, OpenSession{{1, index_.value()}, seconds{2}}))
        .session;
  }
  std::vector<SessionId> Foresee(Duration time, const SessionCommand& command) {
    return living_.Foresee(LogTime{} + time, EncodeCommand(command));
  }

  Idle machine_;
  SessionTable table_{{}, machine_};
  detail::LivingSessions living_;
  CommandIndex index_;
};

TEST_F(LivingSessionsTest, ATickSparesOnlyTheSessionThatWasRenewedInTime) {
  const SessionId early = Open();
  const SessionId late = Open();
  living_.Follow(table_);
  EXPECT_EQ(Foresee(seconds{2}, RenewSessions{{early}}), std::vector{early});
  Foresee(seconds{3}, Tick{});
  EXPECT_EQ(Foresee(seconds{3}, RenewSessions{{early, late}}), std::vector{early});
}

TEST_F(LivingSessionsTest, ItFollowsRenewalsAndRestores) {
  const std::string empty = table_.Snapshot();
  living_.Follow(table_);
  const SessionId session = Open();
  living_.Follow(table_);
  Apply(seconds{2}, RenewSessions{{session}});
  living_.Follow(table_);
  Foresee(seconds{3}, Tick{});
  EXPECT_EQ(Foresee(seconds{3}, RenewSessions{{session}}), std::vector{session});
  ASSERT_TRUE(table_.Restore(empty).ok());
  living_.Follow(table_);
  EXPECT_TRUE(Foresee(seconds{3}, RenewSessions{{session}}).empty());
}

TEST_F(LivingSessionsTest, ItFollowsAStateThatIsSwappedIn) {
  const SessionId session = Open();
  living_.Follow(table_);
  Idle other;
  SessionTable of_peer({}, other);
  table_.Swap(of_peer);
  living_.Follow(table_);
  EXPECT_TRUE(Foresee(seconds{1}, RenewSessions{{session}}).empty());
}

TEST_F(LivingSessionsTest, NothingIsForeseenForAMachineThatMayRevoke) {
  machine_.may_revoke = true;
  const SessionId session = Open();
  living_.Follow(table_);
  EXPECT_TRUE(Foresee(seconds{1}, RenewSessions{{session}}).empty());
}

TEST_F(LivingSessionsTest, T1_WhatIsForeseenComesTrueInRandomLogs) {
  Random random(1);
  Duration time{};
  std::deque<SessionId> recent{Open(), Open(), Open()};
  int foreseen = 0;
  for (int step = 0; step < 5000; ++step) {
    time += milliseconds(random.Below(600));
    if (random.Chance(1, 8)) {
      recent.pop_front();
      recent.push_back(Open(time));
      living_.Follow(table_);
    }
    const SessionId session = recent[random.Below(recent.size())];
    SessionCommand command = RenewSessions{{session}};
    if (random.Chance(1, 3)) command = Tick{};
    if (random.Chance(1, 20)) command = CloseSession{session};
    const std::vector<SessionId> alive = Foresee(time, command);
    const SessionResult result = Apply(time, command);
    if (alive.empty()) continue;
    ++foreseen;
    ASSERT_TRUE(result == SessionResult{SessionsRenewed{alive}}) << step;
  }
  EXPECT_GT(foreseen, 1000);
}

}  // namespace
}  // namespace paxos::living_sessions_test
