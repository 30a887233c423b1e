#include "lockservice/doors/leasing/steps.h"

#include "tests/lockservice/doors/leasing/mount_fixture.h"

namespace lockservice::doors::leasing::steps_test {

using std::chrono::seconds;

class LeasingStepsTest : public MountFixture {
 protected:
  LeasingStepsTest() : MountFixture({.door = Door::kEtcd, .serve = [](http::Exchange&) {}}) {
    steps_.Open(seconds{10}, "", [this](LeaseId lease) { lease_ = lease; });
    gateway_.Deliver();
  }

  Sight Take() {
    steps_.Try({lease_, {.claims = {Claim{"a"}}, .note = "the same value"}}, [](const Tried&) {});
    gateway_.Deliver();
    return {ViewOf("a")};
  }
  bool Free(const Sight& seen) {
    bool was_held = false;
    steps_.Free("a", seen, [&was_held](bool answer) { was_held = answer; });
    gateway_.Deliver();
    return was_held;
  }

  FakeExchange& exchange_ = Begin("POST", "/");
  Steps steps_{exchange_, [](const paxos::Status& why) {
                 return http::HttpResponse{500, Name(why.code())};
               }};
  LeaseId lease_;
};

TEST_F(LeasingStepsTest, AReleaseThatWasHeldUpSparesTheNextGrantOfTheSameLeaseAndValue) {
  const Sight first = Take();
  ASSERT_TRUE(Free(first));
  const Sight second = Take();
  EXPECT_FALSE(Free(first));
  EXPECT_TRUE(Free(second));
}

TEST_F(LeasingStepsTest, ATryTakesALockThatOnlyThisServerStillSawHeld) {
  gateway_.Native(Acquire{"a"});
  Tried tried;
  steps_.Try({lease_, {.claims = {Claim{"a"}}}}, [&tried](const Tried& answer) { tried = answer; });
  gateway_.Native(Release{"a", {}, Token{1}});
  gateway_.Deliver();
  EXPECT_EQ(tried.granted, Token{2});
}

}  // namespace lockservice::doors::leasing::steps_test
