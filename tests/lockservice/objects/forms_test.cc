// The forms in which a lock is asked for, as one request with one outcome.
#include "lockservice/objects/locks/forms.h"

#include <gtest/gtest.h>

#include "lockservice/objects/locks/lock_set.h"

namespace lockservice::objects_forms_test {
namespace {

constexpr paxos::SessionId kAnn{1};
constexpr paxos::SessionId kBob{2};
constexpr paxos::SessionId kCid{3};

TEST(FormsTest, AnAcquireIsATakeOfOneNameInX) {
  const LockRequest request =
      detail::RequestForAcquire({.session = kAnn}, {"x", OwnerId{7}, Queueing::kTry, "why"});
  EXPECT_EQ(request.take, (Take{{Claim{"x"}}, OwnerId{7}, Queueing::kTry, "why"}));
  EXPECT_TRUE(request.is_acquire);
}

TEST(FormsTest, S31_EachFormHearsOfAGrantInItsOwnReply) {
  const Taken taken{{Token{5}, 2}};
  EXPECT_EQ(detail::ReplyToTake(taken), OperationReply(taken));
  EXPECT_EQ(detail::ReplyToAcquire(taken), OperationReply(Granted{Token{5}, 2}));
  EXPECT_EQ(detail::ReplyToLease(kAnn, taken), OperationReply(Leased{kAnn, kEndless, taken}));
}

TEST(FormsTest, S31_OnlyAnAcquireHearsOfADenialAsBusy) {
  const Busy busy{Holder{.session = kBob, .note = "why"}, 3};
  const Denied denied{busy.holder, busy.waiting, Denial::kBusy, "x"};
  EXPECT_EQ(detail::ReplyToTake(denied), OperationReply(denied));
  EXPECT_EQ(detail::ReplyToAcquire(denied), OperationReply(busy));
  EXPECT_EQ(detail::ReplyToLease(kAnn, denied), OperationReply(denied));
}

TEST(FormsTest, ALockSetWithoutLeasesAnswersEachWaiterInItsForm) {
  const LockTableOptions options;
  const paxos::ApplyContext now{.index = paxos::CommandIndex{1}};
  EventLog events(options);
  LockSet locks(options, now, events);
  locks.Acquire(RequestFor({.session = kAnn}, {{Claim{"x"}, Claim{"y"}}}));
  locks.Acquire(detail::RequestForAcquire({.session = kBob, .seq = 4}, {"x"}));
  locks.Acquire(RequestFor({.session = kCid, .seq = 5}, {{Claim{"y"}}}));
  locks.FreeGrant(kAnn, Token{1});
  locks.Serve();
  const std::vector<paxos::LateReply> expected{
      {kBob, 4, paxos::Encode(OperationReply(Granted{Token{2}, 1}))},
      {kCid, 5, paxos::Encode(OperationReply(Taken{{Token{3}, 1}}))}};
  EXPECT_EQ(locks.TakeLate(), expected);
}

}  // namespace
}  // namespace lockservice::objects_forms_test
