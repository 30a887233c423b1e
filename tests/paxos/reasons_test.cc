#include "paxos/core/reasons.h"

#include <gtest/gtest.h>

#include "paxos/members/change.h"
#include "paxos/session/protocol.h"
#include "paxos/verdict.h"

namespace paxos::detail::reasons_test {

TEST(ReasonsTest, TheNumberCountsWhateverTheWords) {
  const auto sent = [](const auto& said) {
    return ReasonOf(*DecodeWithReasons<std::decay_t<decltype(said)>>(EncodeWithReasons(said)));
  };
  EXPECT_EQ(sent(Refused{"das Log ist voll", ErrorReason::kLogFull}), ErrorReason::kLogFull);
  EXPECT_EQ(sent(Refused{"the log is full", ErrorReason::kUnspecified}), ErrorReason::kUnspecified);
  EXPECT_EQ(sent(Refused{"of a later release", ErrorReason{200}}), ErrorReason{200});
  EXPECT_EQ(sent(RefuseChange("a member named \"does not vote\" exists")),
            ErrorReason::kUnspecified);
}

TEST(ReasonsTest, AnEarlierVersionHasOnlyTheWords) {
  EXPECT_EQ(Encode(Refused{"no", ErrorReason::kLogFull}), "\x02no");
  EXPECT_EQ(Encode(RefuseChange("no", ErrorReason::kOldServers)), "\x03\x02no");
  EXPECT_EQ(Encode(VerdictFor(ServerState::kForked, VerdictCause::kFork, "a", "b")),
            Encode(ServerVerdict{ServerState::kForked, "a", "b"}));
}

TEST(ReasonsTest, C3_AForkIsKnownByItsCause) {
  const ServerVerdict ours = VerdictFor(ServerState::kServing, VerdictCause::kFork, "other words");
  EXPECT_TRUE(DecodeWithReasons<ServerVerdict>(EncodeWithReasons(ours))->Has(VerdictCause::kFork));
  EXPECT_FALSE(ours.Has(VerdictCause::kDamage));
  EXPECT_FALSE(ServerVerdict{}.Has(VerdictCause::kFork));
  const ServerVerdict later = VerdictFor(ServerState::kServing, VerdictCause{200}, "new");
  EXPECT_EQ(ToJson(DecodeWithReasons<ServerVerdict>(EncodeWithReasons(later))->causes),
            "[\"200\"]");
}

}  // namespace paxos::detail::reasons_test
