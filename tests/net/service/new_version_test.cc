// A new version of a program never changes what clients were told: U2, U3 and C5 on real servers.
#include <atomic>
#include <fstream>

#include "quorate/admin.h"
#include "quorate/typed.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::new_version_test {

struct Deposit {
  int amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
struct Withdraw : Deposit {};
struct Bonus : Deposit {};  // without a kLevel
struct Clock {
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Reset : Clock {
  static constexpr std::uint32_t kLevel = 2;
};

// Only the reply to a Deposit shows the fee.
template <int kFee, class Calls = std::variant<Deposit, Withdraw, Clock>, std::uint32_t kOwn = 1>
struct Account {
  static constexpr std::uint32_t kLevel = kOwn;
  using Call = Calls;
  using Question = int;
  int Apply(const Deposit& call) { return balance += call.amount - kFee; }
  void Apply(const Withdraw& call) { balance -= call.amount + kFee; }
  void Apply(const Bonus& call) { balance += call.amount; }
  void Apply(const Reset& /*call*/) { balance = 0; }
  std::optional<TimeOfDay> Apply(const Clock& /*call*/, Context& context) {
    context.Emit("tick", std::string(1000, 'x'));
    return context.time_of_day;
  }
  template <std::same_as<Reset> Call>
  void Apply(const Call& call, Context& /*context*/) {
    Apply(call);
  }
  [[nodiscard]] int Answer(int /*question*/) const { return balance; }
  void serialize(auto& archive, unsigned /*version*/) { archive& balance; }
  int balance = 0;
};
using First = Account<1>;
using Dearer = Account<5>;
using Sorted = Account<1, std::variant<Withdraw, Deposit, Clock>>;
using WithBonus = Account<1, std::variant<Deposit, Withdraw, Clock, Bonus>>;
using WithReset = Account<1, std::variant<Deposit, Withdraw, Clock, Reset>, 2>;

class NewVersionTest : public ServiceCluster {
 protected:
  void TearDown() override { EXPECT_FALSE(HasFailure()) << lines_.text(); }

  template <class Logic>
  Status Restart(const std::string& names) {
    for (const char name : names) {
      if (services_.contains(name)) services_[name]->Stop();
    }
    for (const char name : names) services_.erase(name);
    for (const char name : names) {
      auto started = Service::Start(OptionsOf(name), std::make_unique<Typed<Logic>>());
      if (!started) return started.error();
      services_[name] = *std::move(started);
    }
    return Status::Ok();
  }
  // Ends with a balance of 90, and with a as the leader.
  template <class Logic = First>
  void FoundAndDeposit(const std::string& names) {
    for (const char name : names)
      ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    ASSERT_EQ(Restart<Logic>(names), Status::Ok());
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(At<Logic>('a').Call(Deposit{10}).get());
    ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  }
  template <class Logic = First>
  TypedClient<Logic> At(char name) {
    return TypedClient<Logic>(*services_.at(name));
  }
  int Balance(char name) { return At(name).Ask(0).get().value_or(-1); }
  bool AwaitState(char name, ServerState state) {
    return Eventually([&] { return services_.at(name)->status().verdict.state == state; });
  }
  bool AwaitLevel(std::uint32_t level) {
    return Eventually([&] { return services_.at('a')->status().machine_level == level; });
  }
  std::unique_ptr<AdminClient> Admin(char name = 'a') {
    return *AdminClient::Make(
        {.servers = ClientAddress(name), .timeout = kPatience, .log = lines_.log()});
  }
  void AcceptChanges(char name) { std::ofstream(OptionsOf(name).directory + "/replay").close(); }
};

TEST_F(NewVersionTest, U2_ACleanStopLeavesNothingToReplay) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("abc"), Status::Ok());
  EXPECT_EQ(Balance('b'), 90);
  EXPECT_EQ(At('a').Call(Deposit{10}).get().value_or(-1), 95);
  EXPECT_TRUE(Verify({.servers = ClientAddress('a'), .timeout = kPatience})->AreAllSame());
}

TEST_F(NewVersionTest, U2_AServerThatJoinsAfterAnUpgradeReplaysNoEarlierCall) {
  FoundAndDeposit("a");
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                  std::make_unique<Typed<Dearer>>());
  EXPECT_EQ(Balance('b'), 90);
}

TEST_F(NewVersionTest, U2_FollowersThatStopFirstUnderLoadKeepEveryAcknowledgedCall) {
  options_.call_timeout = std::chrono::seconds{2};
  FoundAndDeposit("abc");
  std::atomic<int> told = 0;
  std::thread load([&, account = At('a')] {
    while (const Result<int> balance = account.Call(Deposit{10}).get()) told = *balance;
  });
  EXPECT_TRUE(Eventually([&] { return told > 200; }));
  for (const char name : {'b', 'c'}) services_[name]->Stop();
  load.join();
  options_.call_timeout = kPatience;
  ASSERT_EQ(Restart<Dearer>("abc"), Status::Ok());
  for (const char name : {'a', 'b', 'c'})  // one more call may have been under way
    EXPECT_TRUE(Balance(name) == told || Balance(name) == told + 5) << name << " " << told;
}

TEST_F(NewVersionTest, C5_AChangedServerThatIsHandedTheLeadGivesWayToTheFormerLeader) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("b"), Status::Ok());
  ASSERT_TRUE(AwaitState('b', ServerState::kServing));
  ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  ASSERT_EQ(At('a').Call(Deposit{10}).get().value_or(-1), 99);
  static_cast<void>(services_['a']->HandOver("b").get());  // it may be known to differ already
  ASSERT_TRUE(AwaitState('b', ServerState::kDiffering));
  EXPECT_EQ(Balance('c'), 99);
}

TEST_F(NewVersionTest, U2_AReplayWithOtherRepliesIsRefusedUntilAnOperatorAcceptsIt) {
  options_.tuning.stop_time_max = {};
  FoundAndDeposit("a");
  const Status refused = Restart<Dearer>("a");
  EXPECT_EQ(refused.code(), ErrorCode::kForeign);
  EXPECT_TRUE(Says(refused.message(), "/replay"));
  ASSERT_EQ(Restart<First>("a"), Status::Ok());
  EXPECT_EQ(Balance('a'), 90);
  AcceptChanges('a');
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  EXPECT_EQ(Balance('a'), 50);
  EXPECT_EQ(Restart<First>("a").code(), ErrorCode::kForeign);
}

struct Echo : Tally {
  explicit Echo(std::string first)
      : Tally([first](std::string_view call) {
          return call == "first" ? first : std::string(call);
        }) {}
};

TEST_F(NewVersionTest, U2_AChangedReplyIsFoundAlsoBeforeThousandsOfEqualOnes) {
  options_.tuning.stop_time_max = {};
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Echo>("yes"));
  ASSERT_TRUE(services_['a']->Call("first").get());
  std::vector<Future<std::string>> calls;
  calls.reserve(2000);
  for (int i = 0; i < 2000; ++i) calls.push_back(services_['a']->Call("later"));
  for (const auto& call : calls) ASSERT_TRUE(call.get());
  services_.clear();
  const auto again = Service::Start(OptionsOf('a'), std::make_unique<Echo>("no"));
  EXPECT_TRUE(Says(again ? (*again)->Wait().message() : MessageOf(again), "another reply"));
}

TEST_F(NewVersionTest, U2_TheSnapshotOfAStopCutsNoLogSoAllOfItCanBeReplayed) {
  options_.tuning.replica.covered_log_bytes = 0;
  FoundAndDeposit("a");
  services_.clear();
  AcceptChanges('a');
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  EXPECT_EQ(Balance('a'), 50);
}

TEST_F(NewVersionTest, U3_AReorderedVariantNeitherStartsNorJoins) {
  FoundAndDeposit("a");
  const auto joined = Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                    std::make_unique<Typed<Sorted>>());
  EXPECT_TRUE(Says(MessageOf(joined), "Deposit"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "b"));
  EXPECT_EQ(Restart<Sorted>("a").code(), ErrorCode::kForeign);  // by the snapshot
  AcceptChanges('a');
  EXPECT_EQ(Restart<Sorted>("a").code(), ErrorCode::kForeign);  // by the log
}

TEST_F(NewVersionTest, U3_ANewKindOfCallIsRefusedUntilAllMembersHaveIt) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<WithBonus>("ab"), Status::Ok());
  ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  const auto early = At<WithBonus>('a').Call(Bonus{{50}}).get();
  ASSERT_FALSE(early);
  EXPECT_FALSE(early.error().MayHaveTakenEffect());
  ASSERT_EQ(Restart<WithBonus>("c"), Status::Ok());
  ASSERT_TRUE(Eventually([&] { return At<WithBonus>('a').Call(Bonus{{50}}).get().has_value(); }));
  EXPECT_EQ(Balance('c'), 140);
}

TEST_F(NewVersionTest, U3_ANewClusterTakesItsFirstCallAtItsLevelAndWithTheTimeOfDay) {
  for (const char name : {'a', 'b', 'c'})
    ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, "abc")), Status::Ok());
  const auto before = std::chrono::system_clock::now();
  ASSERT_EQ(Restart<WithReset>("abc"), Status::Ok());
  const auto time = At<WithReset>('b').Call(Clock{});
  EXPECT_EQ(MessageOf(At<WithReset>('a').Call(Reset{}).get()), "no error");
  EXPECT_GT(time.get().value_or(std::nullopt), before - std::chrono::hours{1});
}

TEST_F(NewVersionTest, U3_WhileTheLevelIsHeldTheFormerVersionCanComeBack) {
  FoundAndDeposit("abc");
  ASSERT_EQ(MessageOf(Admin()->HoldLevel()), "no error");
  ASSERT_EQ(Restart<WithReset>("abc"), Status::Ok());
  // The comparison is the last step of an upgrade.
  ASSERT_TRUE(Eventually([&] { return services_['a']->status().comparison.AreAllSame(); }));
  EXPECT_FALSE(At<WithReset>('a').Call(Reset{}).get());
  EXPECT_TRUE(lines_.Await("machine level 1 is held, and this program supports 2"));
  EXPECT_TRUE(Says(services_['a']->metrics(), "quorate_level_held 1"));
  ASSERT_EQ(Restart<First>("abc"), Status::Ok());
  EXPECT_EQ(Balance('a'), 90);
  ASSERT_EQ(Restart<WithReset>("abc"), Status::Ok());
  ASSERT_EQ(MessageOf(Admin()->ReleaseLevel()), "no error");
  ASSERT_TRUE(AwaitLevel(2));
  EXPECT_TRUE(At<WithReset>('a').Call(Reset{}).get());
}

TEST_F(NewVersionTest, U3_OptionsOfSessionsTakeEffectOnceAllServersHaveThem) {
  FoundAndDeposit("abc");
  options_.tuning.sessions.event_bytes_max = 2000;
  ASSERT_EQ(Restart<First>("c"), Status::Ok());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(At('c').Call(Clock{}).get());
  EXPECT_TRUE(lines_.Await("tuning.sessions take effect once all servers have them"));
  EXPECT_TRUE(Verify({.servers = ClientAddress('a'), .timeout = kPatience})->AreAllSame());
  ASSERT_EQ(Restart<First>("ab"), Status::Ok());
  EXPECT_TRUE(lines_.Await("tuning.sessions are in force"));
}

TEST_F(NewVersionTest, C5_TwoChangedFollowersGiveWayAndOneCommandBringsThemBack) {
  FoundAndDeposit("abc");
  for (const char* name : {"b", "c"}) {
    ASSERT_EQ(Restart<Dearer>(name), Status::Ok());
    ASSERT_TRUE(AwaitState(*name, ServerState::kServing));
  }
  ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  ASSERT_EQ(At('a').Call(Deposit{10}).get().value_or(-1), 99);
  ASSERT_TRUE(AwaitState('b', ServerState::kDiffering) && AwaitState('c', ServerState::kDiffering));
  EXPECT_EQ(Balance('b'), 99);  // from a

  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  EXPECT_EQ(Balance('c'), 99);
  ASSERT_EQ(MessageOf(Admin()->Keep("", "a")), "no error");
  ASSERT_TRUE(AwaitState('b', ServerState::kServing) && AwaitState('c', ServerState::kServing));
  services_.erase('a');
  EXPECT_EQ(Balance('b'), 99);
}

TEST_F(NewVersionTest, C5_WithoutALeaderAMarkedStateCanBeKeptAndAMemberThatWasDownFollows) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("b"), Status::Ok());
  ASSERT_TRUE(AwaitState('b', ServerState::kServing));
  ASSERT_EQ(Restart<Account<7>>("c"), Status::Ok());
  ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  ASSERT_TRUE(At('a').Call(Deposit{10}).get());
  ASSERT_TRUE(AwaitState('b', ServerState::kDiffering) && AwaitState('c', ServerState::kDiffering));
  options_.call_timeout = std::chrono::seconds{1};  // their own sessions cannot be closed
  services_.erase('a');
  ASSERT_EQ(Restart<Dearer>("bc"), Status::Ok());
  EXPECT_FALSE(At('b').Ask(0).get());
  ASSERT_EQ(MessageOf(Admin('b')->Keep("", "b")), "no error");

  options_.call_timeout = kPatience;
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  ASSERT_TRUE(Eventually([&] { return services_['a']->HandOver("a").get().has_value(); }));
  EXPECT_EQ(Balance('a'), 95);
}

TEST_F(NewVersionTest, C4_ADifferenceBehindEmptyRepliesIsFoundOnceAllAreUpgraded) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("c"), Status::Ok());
  ASSERT_TRUE(At('c').Call(Withdraw{{10}}).get());
  ASSERT_TRUE(Eventually([&] {
    return services_['b']->status().applied_index >= services_['a']->status().applied_index;
  }));
  ASSERT_EQ(Restart<Dearer>("ab"), Status::Ok());
  EXPECT_TRUE(AwaitState('c', ServerState::kDiffering));
  EXPECT_EQ(Balance('c'), 79);
}

}  // namespace paxos::service::new_version_test
