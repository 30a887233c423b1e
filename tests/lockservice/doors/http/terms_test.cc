// The terms of a grant.
#include "tests/lockservice/doors/http/api_rig.h"

namespace lockservice::doors::http::terms_test {

using namespace std::chrono_literals;
using HttpTermsTest = ApiRig;

double TrustOf(const Received& grant) { return JsonAt<double>(grant, "/trust_seconds_from_send"); }

TEST_F(HttpTermsTest, ShowsTermsWithTheLockAndTheSession) {
  Hold("name=a&lock_delay=5&min_hold=1m&max_hold=1h");
  const std::string terms =
      R"("lock_delay_seconds":5,"min_hold_seconds":60,"max_hold_seconds":3600)";
  const Received lock = Get("lock?name=a");
  EXPECT_TRUE(lock.Has(terms)) << lock.body;
  EXPECT_TRUE(
      Get("session?id=" + std::to_string(JsonAt<int>(lock, "/holders/0/session"))).Has(terms));
}

TEST_F(HttpTermsTest, ALockDelayKeepsOthersOutAndAddsNoTrust) {
  EXPECT_EQ(TrustOf(Post("acquire", "name=a&ttl=10&lock_delay=20")), 9.801);
  rig.Advance(11s);
  EXPECT_EQ(Post("acquire", "name=a").status, 409);
  rig.Advance(20s);
  EXPECT_EQ(Post("acquire", "name=a").status, 200);
}

TEST_F(HttpTermsTest, AMinHoldOutlastsARelease) {
  EXPECT_EQ(Post("release", Post("acquire", "name=a&min_hold=1m").body).status, 200);
  EXPECT_EQ(Post("acquire", "name=a").status, 409);
  rig.Advance(60s);
  EXPECT_EQ(Post("acquire", "name=a").status, 200);
}

TEST_F(HttpTermsTest, TrustEndsAtTheMaxHold) {
  const Received grant = Post("acquire", "name=a&ttl=1h&max_hold=100");
  EXPECT_EQ(TrustOf(grant), 98.01);
  rig.Advance(90s);
  EXPECT_EQ(TrustOf(Post("renew", grant.body)), 9.801);
  rig.Advance(10s);
  EXPECT_EQ(Post("renew", grant.body).status, 410);
}

TEST_F(HttpTermsTest, AFarMaxHoldAddsNoTrust) {
  const Received grant = Post("acquire", "name=a&ttl=10&max_hold=1h");
  EXPECT_EQ(TrustOf(grant), 9.801);
  EXPECT_EQ(TrustOf(Post("renew", grant.body)), 9.801);
}

TEST_F(HttpTermsTest, AMaxHoldCountsFromTheEndOfTheWait) {
  const std::string first = "name=a" + Hold("name=a&ttl=1h");
  HttpRig::Client waiter = Begin("POST", "acquire?name=a&ttl=1h&wait=10m&max_hold=10");
  rig.Advance(90s);
  Post("release", first);
  EXPECT_EQ(TrustOf(waiter.Take().value_or(Received{})), 98.01);
}

TEST_F(HttpTermsTest, ARenewalWithoutAMaxHoldReadsNothing) {
  const std::string held = "name=a" + Hold("name=a&min_hold=1");
  EXPECT_EQ(Post("renew", held).status, 200);
  EXPECT_EQ(rig.gateway.counted.reads, 0U);
}

TEST_F(HttpTermsTest, RefusesTermsThatMakeNoSense) {
  for (const std::string terms :
       {"lock_delay=61", "min_hold=367d", "min_hold=2&max_hold=1", "max_hold=soon", "durable"})
    EXPECT_EQ(Post("acquire", "name=a&" + terms).status, 400) << terms;
}

}  // namespace lockservice::doors::http::terms_test
