// A new TTL whose call is delayed, on a log whose time stands still as it does after a failover.
#include "lockservice/doors/leasing/new_ttl.h"

#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice::doors::leasing::new_ttl_test {

using namespace std::chrono_literals;

class NewTtlTest : public LeasesFixture, public testing::WithParamInterface<std::uint32_t> {
 protected:
  NewTtlTest() { log.RaiseLevel(GetParam()); }

  [[nodiscard]] LeaseAction NewTtl(Ttl ttl) const {
    return AfterRead({{"x"}, {}, ttl}, log.Ask<LeaseView>(DescribeLease{"x"}), log.index());
  }
};

INSTANTIATE_TEST_SUITE_P(Levels, NewTtlTest, testing::Values(kLeasesLevel, kRenewalsLevel));

TEST_P(NewTtlTest, S32_AnAbandonedRenewalDoesNotUndoALaterOne) {
  const LeaseId lease = Open(30s, Trying({X("x")}));
  const LeaseAction abandoned = NewTtl(1s);
  Act(KeepHeld{{"x"}});
  ASSERT_EQ(leased().ttl, 30s);
  Act(abandoned);
  EXPECT_EQ(Left(lease), 30'300);
}

TEST_P(NewTtlTest, S32_NorDoesItWhenTheDeadlineHasChangedAndComeBack) {
  const LeaseId lease = Open(30s, Trying({X("x")}));
  const LeaseAction abandoned = NewTtl(1s);
  Act(NewTtl(5s));
  Act(NewTtl(30s));
  Act(abandoned);
  EXPECT_EQ(Left(lease), 30'300);
}

TEST_P(NewTtlTest, U1_AFirstAndALongerTtlWorkAtEveryLevelAndAShorterOneFromLevel4) {
  const LeaseId lease = Open(kEndless, Trying({X("x")}));
  Act(NewTtl(5s));
  EXPECT_EQ(Left(lease), 5050);
  Act(NewTtl(9s));
  EXPECT_EQ(Left(lease), 9090);
  Act(NewTtl(1s));
  EXPECT_EQ(Left(lease), GetParam() < kRenewalsLevel ? 9090 : 1010);
}

}  // namespace lockservice::doors::leasing::new_ttl_test
