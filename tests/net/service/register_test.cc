#include "service/files/register.h"

#include <gtest/gtest.h>

#include "paxos/base/random.h"
#include "service/common/epoch.h"
#include "service/common/names.h"
#include "service/host/gossip.h"
#include "service/host/host_claims.h"
#include "service/host/packed_register.h"

namespace paxos::service::detail::register_test {
namespace {

InstanceKey Key(std::uint64_t genesis, std::uint64_t id) {
  return {0, GenesisDigest{genesis}, InstanceId{id}};
}
InstanceRecord On(const std::string& host, Fate fate = Fate::kLiving, std::uint64_t version = 0) {
  return {fate, version, {{host, {host + ":1"}}}};
}
Register With(const std::string& group, const InstanceKey& key, const InstanceRecord& record) {
  Register known;
  known.Note(group, key, record);
  return known;
}
Register Merged(Register one, const Register& other) {
  one.Merge(other);
  return one;
}

Register Draw(Random& random, const std::string& group = "g") {
  Register known;
  for (std::uint64_t left = random.Below(4); left > 0; --left) {
    InstanceRecord record =
        On(random.Chance(1, 2) ? "a" : "b", static_cast<Fate>(random.Below(4)), random.Below(2));
    record.homes.begin()->second.has_deleted = random.Chance(1, 4);
    const std::uint64_t id = random.Below(3);
    // What was known of an instance before it had its id is not kept.
    known.Note(group, Key(1 + random.Below(2), id), id == 0 ? InstanceRecord{record.fate} : record);
  }
  if (random.Chance(1, 4)) known.RetireHost(random.Chance(1, 2) ? "a" : "b");
  return known;
}

TEST(RegisterTest, TheOrderOfMergesDoesNotMatter) {
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    const Register a = Draw(random);
    const Register b = Draw(random);
    const Register c = Draw(random);
    ASSERT_EQ(Merged(a, b), Merged(b, a));
    ASSERT_EQ(Merged(Merged(a, b), c), Merged(a, Merged(b, c)));
    ASSERT_TRUE(Merged(a, b).Includes(a));
    ASSERT_EQ(a.Includes(b), Merged(a, b) == a);
    ASSERT_EQ(*Register::Parse(Encode(a)), a);
  }
}

TEST(PackedRegisterTest, N1_SaysWhatARegisterSaysAfterTheSameMerges) {
  Random random(1);
  Register plain;
  PackedRegister packed;
  const auto draw_name = [&] { return std::to_string(random.Below(200)); };
  for (int i = 0; i < 500; ++i) {
    Register news = Draw(random, draw_name());
    news.Merge(Draw(random, draw_name()));
    if (random.Chance(1, 100)) news.RetireUser(draw_name());
    ASSERT_EQ(packed.Includes(news), plain.Includes(news));
    plain.Merge(news);
    packed = packed.MergedWith(news);
    ASSERT_EQ(packed.bytes(), Encode(plain));
    const std::string name = draw_name();
    const InstanceKey key = Key(1, random.Below(3));
    ASSERT_EQ(packed.InstancesOf(name), plain.InstancesOf(name));
    ASSERT_EQ(packed.HasEnded(name, key), plain.HasEnded(name, key));
  }
  EXPECT_GT(packed.size(), 127U);  // so the count has grown to two bytes
  EXPECT_EQ(packed.Unpack(), plain);
}

TEST(PackedRegisterTest, KeepsAnInstanceAtHandOnlyWhileItsFateIsReplaced) {
  const Register replaced = With("g", Key(1, 1), On("a", Fate::kReplaced));
  const PackedRegister packed =
      PackedRegister().MergedWith(replaced).MergedWith(With("h", Key(2, 2), On("a")));
  EXPECT_EQ(packed.retired_and_replaced(), replaced);
  EXPECT_EQ(packed.MergedWith(With("g", Key(1, 1), On("a", Fate::kDeleted))).retired_and_replaced(),
            Register{});
  EXPECT_TRUE(packed.IsAllNamedBy({.groups = {"g", "h"}}));
  EXPECT_FALSE(packed.IsAllNamedBy({.groups = {"g"}}));
}

TEST(RegisterTest, AnEndIsFinalAndTheNewestHomesCount) {
  const Register known = Merged(With("g", Key(1, 1), On("a", Fate::kDeleted, 1)),
                                With("g", Key(1, 1), On("b", Fate::kLiving, 2)));
  EXPECT_EQ(known.InstancesOf("g").at(Key(1, 1)), On("b", Fate::kDeleted, 2));
  EXPECT_FALSE(known.Expects("g"));
  EXPECT_TRUE(With("g", Key(1, 1), On("a", Fate::kReplaced)).Expects("g"));
}

TEST(RegisterTest, TheEndOfOneInstallationsGroupIsNotThatOfAnother) {
  const Register test = With("g", Key(1, 1), On("a", Fate::kDeleted));
  const Register production = With("g", Key(1, 2), On("a"));
  EXPECT_FALSE(test.IsOfSameFleet(production));
  EXPECT_TRUE(test.HasEnded("g", Key(1, 0)));
  const Register both = Merged(test, production);
  EXPECT_TRUE(both.HasEnded("g", Key(1, 1)));
  EXPECT_FALSE(both.HasEnded("g", Key(1, 2)));
  EXPECT_FALSE(both.HasEnded("g", Key(1, 0)));
  EXPECT_FALSE(With("g", Key(1, 0), On("a")).IsOfSameFleet(With("g", Key(1, 0), On("a"))));
}

TEST(RegisterTest, ASenderIsBelievedOnlyAsFarAsItsCertificateGoes) {
  Register theirs =
      Merged(With("shard-1", Key(1, 1), On("a")), With("meta", Key(2, 2), On("a", Fate::kDeleted)));
  theirs.RetireUser("shop");
  const Register ours = With("meta", Key(2, 2), On("a"));
  EXPECT_EQ(Believed(theirs, {.groups = {"shard-*"}}, ours), With("shard-1", Key(1, 1), On("a")));
  EXPECT_EQ(Believed(theirs, {.groups = {"shard-*", "meta"}}, ours), theirs);
}

TEST(RegisterTest, RefusesNamesThatCouldLeaveAFolder) {
  EXPECT_FALSE(Register::Parse(Encode(With("../x", Key(1, 1), On("a")))));
}

TEST(GossipTest, BusyRoundsGetRarerAsTheRegisterGrowsButNeverRarerThanQuietOnes) {
  EXPECT_EQ(Gossip::BusyPauseFor(0), std::chrono::seconds{1});
  EXPECT_EQ(Gossip::BusyPauseFor(400), 2 * Gossip::BusyPauseFor(200));
  EXPECT_EQ(Gossip::BusyPauseFor(30'000), std::chrono::seconds{5});
}

TEST(EpochTest, N1_FoundersDifferByEpochAndBackupAndTellTheirEpoch) {
  EXPECT_EQ(FounderIdIn({}, "g", "a"), FounderIdOf("g", "a"));
  EXPECT_EQ(EpochOf({FounderIdOf("g", "a")}), 0U);
  const std::vector ids{FounderIdIn({kEpochMax}, "g", "a"), FounderIdIn({7}, "g", "a"),
                        FounderIdIn({7, 1}, "g", "a"), FounderIdIn({7, 2}, "g", "a"),
                        FounderIdIn({7, 2}, "g", "b")};
  EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), ids.size());
  EXPECT_EQ(EpochOf({ids[0]}), kEpochMax);
  EXPECT_EQ(EpochOf({ids[2]}), 7U);
  EXPECT_FALSE(IsRestored({ids[0]}));
  EXPECT_TRUE(IsRestored({ids[2]}));
  EXPECT_LT(FirstOfEpoch(kEpochMax), std::uint64_t{1} << 53);
}

TEST(HostClaimsTest, ACommandThatWasOvertakenGivesNoOrderAndCannotRenew) {
  HostClaims claims;
  const Instant start{std::chrono::hours{1}};
  ASSERT_TRUE(claims.Take(start, ConnectionId{1}, {.token = 1}).ok());
  EXPECT_FALSE(claims.Take(start + kClaimTime / 2, ConnectionId{2}, {.token = 2}).ok());
  EXPECT_TRUE(claims.CheckHeldBy(1).ok());
  ASSERT_TRUE(claims.Take(start + kClaimTime, ConnectionId{2}, {.token = 2}).ok());
  claims.OnGone(ConnectionId{2});
  EXPECT_FALSE(
      claims.Take(start + kClaimTime, ConnectionId{1}, {.token = 1, .is_renewal = true}).ok());
  EXPECT_FALSE(claims.CheckHeldBy(1).ok());
  EXPECT_TRUE(claims.Take(start + kClaimTime, ConnectionId{3}, {.token = 3}).ok());
}

}  // namespace
}  // namespace paxos::service::detail::register_test
