#include "paxos/reasons.h"

#include <gtest/gtest.h>

#include "paxos/compare/comparison.h"
#include "paxos/members/change.h"
#include "paxos/session/protocol.h"
#include "paxos/verdict.h"

namespace paxos::detail::reasons_test {

template <class T>
std::string WithReasons(const T& value) {
  std::string bytes;
  BinaryWriter(&bytes, kReasonsVersion).Write(value);
  return bytes;
}

TEST(ReasonsTest, TheNumberCountsWhateverTheWords) {
  const auto sent = [](const auto& said) {
    return ReasonOf(*DecodeWithReasons<std::decay_t<decltype(said)>>(WithReasons(said)));
  };
  EXPECT_EQ(sent(Refused{"das Log ist voll", ErrorReason::kLogFull}), ErrorReason::kLogFull);
  EXPECT_EQ(sent(Refused{"the log is full", ErrorReason::kUnspecified}), ErrorReason::kUnspecified);
  EXPECT_EQ(sent(Refused{"of a later release", ErrorReason{200}}), ErrorReason{200});
  EXPECT_EQ(sent(RefuseChange("a member named \"does not vote\" exists")),
            ErrorReason::kUnspecified);
}

TEST(ReasonsTest, AReleasedClientGetsTheBytesThatItKnows) {
  EXPECT_EQ(Encode(Refused{"no", ErrorReason::kLogFull}), "\x02no");
  EXPECT_EQ(Encode(RefuseChange("no", ErrorReason::kOldServers)), "\x03\x02no");
  EXPECT_EQ(Encode(VerdictFor(ServerState::kForked, VerdictCause::kFork, "a", "b")),
            Encode(ServerVerdict{ServerState::kForked, "a", "b"}));
}

TEST(ReasonsTest, AReleasedServersWordsStandForItsReason) {
  const auto read = DecodeWithReasons<Refused>(Encode(Refused{"the log is full (1 MiB)"}));
  EXPECT_EQ(ReasonOf(*read), ErrorReason::kLogFull);
  EXPECT_EQ(ReasonOr({}, Said::kRefusal, "a does not vote"), ErrorReason::kUnspecified);
  EXPECT_EQ(ReasonOr({}, Said::kCondemnation, "node 2's disk holds writes up to 0, but"),
            ErrorReason::kEmptyDisk);
}

TEST(ReasonsTest, OurWordsAreThoseThatReleasedClientsLookFor) {
  const auto of = [](const char* words) { return ReasonOr({}, Said::kChange, words); };
  EXPECT_EQ(of(kEarlierChangeWords), ErrorReason::kEarlierChange);
  EXPECT_EQ(of(kOldMembersWords), ErrorReason::kOldServers);
  for (const char* words :
       {kQuorumLostWords, kMemberDownWords, kNoSuccessorWords, kNoVoterWords, kHandOverFailedWords})
    EXPECT_EQ(of(words), ErrorReason::kMembersNotReady) << words;
  EXPECT_STREQ(kRepairOfFork,
               "Stop the servers of both sides, keep all directories, and restore one side's state "
               "as a new cluster, with a higher epoch for its fencing tokens. If you only replace "
               "servers, tokens can go back");
}

TEST(ReasonsTest, C3_AForkIsKnownByItsCauseOrByAReleasedServersAdvice) {
  const ServerVerdict ours = VerdictFor(ServerState::kServing, VerdictCause::kFork, "other words");
  EXPECT_TRUE(DecodeWithReasons<ServerVerdict>(WithReasons(ours))->Has(VerdictCause::kFork));
  const ServerVerdict released{ServerState::kServing, "n1 differs", kRepairOfFork};
  EXPECT_TRUE(released.Has(VerdictCause::kFork));
  EXPECT_FALSE(released.Has(VerdictCause::kDamage));
  EXPECT_FALSE(ServerVerdict{}.Has(VerdictCause::kFork));
  const ServerVerdict later = VerdictFor(ServerState::kServing, VerdictCause{200}, "new");
  EXPECT_EQ(ToJson(DecodeWithReasons<ServerVerdict>(WithReasons(later))->causes), "[\"200\"]");
}

}  // namespace paxos::detail::reasons_test
