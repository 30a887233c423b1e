// A new version of a program never changes what clients were told: U2, U3 and C5 on real servers.
#include <algorithm>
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

std::atomic<int> withdrawals = 0;  // by all servers

// Only the reply to a Deposit shows the fee.
template <int kFee, class Calls = std::variant<Deposit, Withdraw, Clock>, std::uint32_t kOwn = 1>
struct Account {
  static constexpr std::uint32_t kLevel = kOwn;
  using Call = Calls;
  using Question = int;
  int Apply(const Deposit& call) { return balance += call.amount - kFee; }
  void Apply(const Withdraw& call) {
    balance -= call.amount + kFee;
    ++withdrawals;
  }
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
  NewVersionTest() { options_.tuning.stop_time_max = kPatience; }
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
  // So that a busy machine moves no lead, and ends no founding early.
  void SlowElectionsDown() {
    options_.tuning.replica.election_timeout_min = std::chrono::seconds{2};
    options_.tuning.replica.election_timeout_max = std::chrono::seconds{3};
  }
  bool AwaitLeader(char name) {
    return Eventually(
        [&] { return services_.at(name)->HandOver(std::string(1, name)).get().has_value(); });
  }
  // Until each running server has applied all calls that were answered. Service::status may be old.
  bool AwaitAllHaveApplied() {
    const auto applied_by = [this](char name) {
      const Result<NodeStatus> status = ClientOf(name)->AskForStatus().get();
      EXPECT_EQ(MessageOf(status), "no error");
      return status ? status->applied_index : CommandIndex{};
    };
    CommandIndex last{};
    for (const auto& each : services_) last = std::max(last, applied_by(each.first));
    return std::ranges::all_of(services_, [&](const auto& each) {
      return Eventually([&] { return applied_by(each.first) >= last; });
    });
  }
  // Afterwards, no running server lacks a slot that the snapshot of an earlier stop covers. So none
  // of them is given that snapshot in place of its own state.
  bool PassEarlierStops(char caller) {
    return At(caller).Call(Clock{}).get().has_value() && AwaitAllHaveApplied();
  }
  // Ends with a balance of 90 on each server, and with a as the leader.
  template <class Logic = First>
  void FoundAndDeposit(const std::string& names) {
    for (const char name : names)
      ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    ASSERT_EQ(Restart<Logic>(names), Status::Ok());
    ASSERT_TRUE(Eventually([&] {  // a founding does not wait long for a late member
      const auto members = services_['a']->AskForMembers().get();
      return members && members->levels.core >= kTermsLevel;
    }));
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(At<Logic>('a').Call(Deposit{10}).get());
    ASSERT_TRUE(AwaitLeader('a'));
    ASSERT_TRUE(AwaitAllHaveApplied());
  }
  template <class Logic = First>
  TypedClient<Logic> At(char name) {
    return TypedClient<Logic>(*services_.at(name));
  }
  int Balance(char name) { return At(name).Ask(0).get().value_or(-1); }
  bool AwaitState(char name, ServerState state) {
    return Eventually([&] { return services_.at(name)->status().verdict.state == state; });
  }
  // A server that missed the call would get a peer's snapshot after that peer's restart.
  void WithdrawOnAllThree() {
    withdrawals = 0;
    ASSERT_TRUE(At('c').Call(Withdraw{{10}}).get());
    ASSERT_TRUE(Eventually([] { return withdrawals == 3; }));
  }
  // A server that has just started may not be connected to the leader yet, or may be busy with
  // another snapshot.
  bool AwaitEqualStates() {
    Result<StateComparison> seen = StateComparison{};
    Eventually([&] {
      seen = Verify({.servers = ClientAddress('a'), .timeout = kPatience});
      return !seen || seen->AreAllSame() || !seen->Complaint().empty();
    });
    return seen && seen->AreAllSame();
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
  EXPECT_TRUE(AwaitEqualStates());
}

TEST_F(NewVersionTest, U2_AServerThatJoinsAfterAnUpgradeReplaysNoEarlierCall) {
  FoundAndDeposit("a");
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                  std::make_unique<Typed<Dearer>>());
  EXPECT_EQ(Balance('b'), 90);
}

TEST_F(NewVersionTest, U2_FollowersThatStopFirstUnderLoadKeepEveryAcknowledgedCall) {
  FoundAndDeposit("abc");
  std::atomic<int> told = 0;
  std::atomic<bool> have_followers_ended = false;
  std::thread load([&, account = At('a')] {
    for (;;) {
      const auto call = account.Call(Deposit{10});
      while (!call.wait_for(milliseconds{5}))
        if (have_followers_ended) return;
      const Result<int> balance = call.get();
      if (!balance) return;
      told = *balance;
    }
  });
  EXPECT_TRUE(Eventually([&] { return told > 200; }));
  for (const char name : {'b', 'c'}) services_[name]->Stop();
  for (const char name : {'b', 'c'}) EXPECT_EQ(services_[name]->Wait(), Status::Ok());
  have_followers_ended = true;
  load.join();
  ASSERT_EQ(Restart<Dearer>("abc"), Status::Ok());
  for (const char name : {'a', 'b', 'c'}) {
    const int more = Balance(name) - told;  // either version may have applied an unanswered call
    EXPECT_TRUE(more == 0 || more == 5 || more == 9) << name << " " << told << " " << more;
  }
}

TEST_F(NewVersionTest, C5_AChangedServerThatIsHandedTheLeadGivesWayToTheFormerLeader) {
  SlowElectionsDown();
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("b"), Status::Ok());
  ASSERT_TRUE(AwaitState('b', ServerState::kServing));
  ASSERT_TRUE(AwaitLeader('a'));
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

TEST_F(NewVersionTest, U3_TheRefusalOfACallThatWasAppliedNamesItsType) {
  FoundAndDeposit("a");
  using Misreading = Account<1, std::variant<Clock, Withdraw, Deposit>>;
  EXPECT_TRUE(Says(Restart<Misreading>("a").message(),
                   "position 1 in the variant, where this program has Clock"));
}

TEST_F(NewVersionTest, U3_ANewKindOfCallIsRefusedUntilAllMembersHaveIt) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<WithBonus>("ab"), Status::Ok());
  ASSERT_TRUE(AwaitLeader('a'));
  const auto early = At<WithBonus>('a').Call(Bonus{{50}}).get();
  ASSERT_FALSE(early);
  EXPECT_FALSE(early.error().MayHaveTakenEffect());
  ASSERT_EQ(Restart<WithBonus>("c"), Status::Ok());
  ASSERT_TRUE(Eventually([&] { return At<WithBonus>('a').Call(Bonus{{50}}).get().has_value(); }));
  EXPECT_EQ(Balance('c'), 140);
}

TEST_F(NewVersionTest, U3_ANewClusterTakesItsFirstCallAtItsLevelAndWithTheTimeOfDay) {
  SlowElectionsDown();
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
  EXPECT_TRUE(
      Eventually([&] { return bool(Says(services_['a']->metrics(), "quorate_level_held 1")); }));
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
  EXPECT_TRUE(AwaitEqualStates());
  ASSERT_EQ(Restart<First>("ab"), Status::Ok());
  EXPECT_TRUE(lines_.Await("tuning.sessions are in force"));
}

TEST_F(NewVersionTest, C5_TwoChangedFollowersGiveWayAndOneCommandBringsThemBack) {
  SlowElectionsDown();
  FoundAndDeposit("abc");
  for (const char* name : {"b", "c"}) {
    ASSERT_EQ(Restart<Dearer>(name), Status::Ok());
    ASSERT_TRUE(AwaitState(*name, ServerState::kServing));
  }
  ASSERT_TRUE(AwaitLeader('a'));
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
  SlowElectionsDown();
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("b"), Status::Ok());
  ASSERT_TRUE(AwaitState('b', ServerState::kServing));
  ASSERT_EQ(Restart<Account<7>>("c"), Status::Ok());
  ASSERT_TRUE(AwaitLeader('a'));
  ASSERT_TRUE(At('a').Call(Deposit{10}).get());
  ASSERT_TRUE(AwaitState('b', ServerState::kDiffering) && AwaitState('c', ServerState::kDiffering));
  options_.call_timeout = std::chrono::seconds{1};  // their own sessions cannot be closed
  services_.erase('a');
  ASSERT_EQ(Restart<Dearer>("bc"), Status::Ok());
  EXPECT_FALSE(At('b').Ask(0).get());
  ASSERT_EQ(MessageOf(Admin('b')->Keep("", "b")), "no error");

  options_.call_timeout = kPatience;
  ASSERT_EQ(Restart<Dearer>("a"), Status::Ok());
  ASSERT_TRUE(AwaitLeader('a'));
  EXPECT_EQ(Balance('a'), 95);
}

TEST_F(NewVersionTest, C4_ADifferenceBehindEmptyRepliesIsFoundOnceAllAreUpgraded) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("c"), Status::Ok());
  WithdrawOnAllThree();
  for (const char name : {'a', 'b'}) {
    services_.erase(name);
    ASSERT_TRUE(PassEarlierStops('c'));
    ASSERT_EQ(Restart<Dearer>(std::string(1, name)), Status::Ok());
  }
  EXPECT_TRUE(AwaitState('c', ServerState::kDiffering));
  EXPECT_EQ(Balance('c'), 79);
}

TEST_F(NewVersionTest, C4_TheComparisonIsRepeatedIfTheLastServerHasJustLoadedASnapshot) {
  FoundAndDeposit("abc");
  ASSERT_EQ(Restart<Dearer>("c"), Status::Ok());
  WithdrawOnAllThree();
  services_.erase('b');
  // Only a follower stops, since its leader has all the slots that its snapshot covers.
  for (const char follower : {'a', 'c'}) {
    const char leader = follower == 'a' ? 'c' : 'a';
    ASSERT_TRUE(AwaitLeader(leader) && PassEarlierStops(leader));
    ASSERT_EQ(Restart<Dearer>(std::string(1, follower)), Status::Ok());
  }
  ASSERT_TRUE(PassEarlierStops('a'));
  ASSERT_EQ(Restart<Dearer>("b"), Status::Ok());
  EXPECT_TRUE(Eventually([&] {  // b may have the state of either
    return services_['a']->status().verdict.state == ServerState::kDiffering ||
           services_['c']->status().verdict.state == ServerState::kDiffering;
  }));
}

}  // namespace paxos::service::new_version_test
