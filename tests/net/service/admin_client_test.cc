#include <malloc.h>

#include <fstream>

#include "quorate/admin.h"
#include "service/common/names.h"
#include "service/host/host_link.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::admin_client_test {
namespace {

using Moves = AdminClient::Moves;

class AdminClientTest : public FleetTest {
 protected:
  void Damage(char host, const std::string& file) {
    const std::string directory = HostOf(host).DirectoryOf("one");
    StopHost(host);
    std::ofstream(directory + "/" + file) << "damaged";
    ASSERT_TRUE(Becomes(host, "one", ServerState::kFailed));
  }
  void LoseDisk(char host) {
    StopHost(host);
    std::filesystem::remove_all(folder_ / (std::string("host-") + host));
    HostOf(host);
  }
};

// A name whose directory has gone is in the same state. Each would keep more than 1,000 bytes.
TEST_F(AdminClientTest, AHostKeepsNothingForANameWithoutADirectory) {
  constexpr std::size_t kNames = 2000;
  const auto in_use = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  HostOf('a');
  detail::HostLink link(ClientAddress('a'), nullptr, kPatience);
  ASSERT_TRUE(link.Ask({"first", detail::EraseSetAside{}}));
  const std::size_t before = in_use();
  for (std::size_t i = 0; i < kNames; ++i)
    ASSERT_TRUE(link.Ask({std::to_string(i), detail::EraseSetAside{}}));
  EXPECT_TRUE(Eventually([&] { return in_use() < before + 200 * kNames; }));
}

TEST_F(AdminClientTest, EndsAnInterruptedFoundingWithItsFirstFounders) {
  ASSERT_EQ(Init('a', "one", "ad"), Status::Ok());
  HostOf('d');
  Create({"one"}, "bc");
  EXPECT_EQ(MembersOf("one"), "ad");
}

TEST_F(AdminClientTest, N1_AHostWithoutItsDiskIsRepairedAndNeverFoundsAgain) {
  Create({"one"}, "abc");
  EXPECT_EQ(Count("one"), "1");
  LoseDisk('c');
  EXPECT_TRUE(Admin()->Create({"one"})->empty());
  EXPECT_FALSE(Has("host-c/groups/one"));
  EXPECT_EQ(*Admin()->Repair("c"), (Moves{{"one", "c", "c"}}));
  EXPECT_EQ(*Admin()->Repair("c"), Moves{});
  StopHost('b');
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(AdminClientTest, RepairsADamagedReplicaOnlyWhileTheOthersAreAMajority) {
  Create({"one"}, "abc");
  Damage('c', "service");
  StopHost('b');
  EXPECT_TRUE(IsRefusedFor("no majority", [](auto& admin) { return admin.Repair("c"); }));
  EXPECT_FALSE(Has("host-c/removed"));
  HostOf('b');
  EXPECT_EQ(MessageOf(Admin()->Repair("c")), "no error");
  EXPECT_TRUE(Has("host-c/removed/one/1/identity"));
  EXPECT_EQ(MembersOf("one"), "abc");
}

TEST_F(AdminClientTest, M1_MovesAReplicaThereAndBackAndEachCallCanBeRepeated) {
  Create({"one"}, "a");
  EXPECT_EQ(Count("one"), "1");
  HostOf('b');
  for (const ReplicaMove& move : Moves{{"one", "a", "b"}, {"one", "b", "a"}, {"one", "", "b"}})
    for (int i = 0; i < 2; ++i) ASSERT_EQ(MessageOf(Admin()->Move(move)), "no error");
  EXPECT_EQ(MembersOf("one"), "ab");
  EXPECT_EQ(*Admin()->Erase("a"), AdminClient::Names{"one"});
  EXPECT_FALSE(Has("host-a/removed/one"));
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(AdminClientTest, RefusesWhatWouldShrinkAGroupAndNamesThatItDoesNotKnow) {
  Create({"one"}, "abc");
  const auto admin = Admin();
  EXPECT_TRUE(Says(MessageOf(admin->Drain("c")), "no host is left"));
  EXPECT_TRUE(Says(MessageOf(admin->Move({"one", "c", "b"})), "member already"));
  EXPECT_EQ(admin->Drain("cc").error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(admin->Move({"two", "c", "b"}).error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(admin->HandOver("one", "z").error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(MembersOf("one"), "abc");
}

TEST_F(AdminClientTest, KeepsTheDataAndTheNameOfAGroupThatIsOutOfReach) {
  Create({"one"}, "a");
  HostOf('b');
  ASSERT_EQ(MessageOf(Admin()->Drain("a")), "no error");
  StopHost('b');
  HostOf('c');
  EXPECT_TRUE(Says(MessageOf(Admin()->Erase("a")), "its data is kept"));
  EXPECT_TRUE(Has("host-a/removed/one/1"));
  EXPECT_TRUE(
      Says(MessageOf(Admin()->Create({"one"}, {{"c"}, 1})), "one may be lost: it was on b"));
}

TEST_F(AdminClientTest, DrainsAHostThatHasComeBackAndFindsNoneOfItsPeers) {
  Create({"one"}, "abc");
  StopHost('c');
  HostOf('d');
  ASSERT_EQ(MessageOf(Admin()->Drain("c", {"d"})), "no error");
  for (const char* member : {"a", "b"})
    ASSERT_EQ(MessageOf(Admin()->Remove("one", member)), "no error");
  ASSERT_TRUE(Becomes('c', "one", ServerState::kWaiting));
  EXPECT_EQ(MessageOf(Admin()->Drain("c")), "no error");
  EXPECT_TRUE(Has("host-c/removed/one/1"));
}

TEST_F(AdminClientTest, DrainingADeadJoinerFreesItsGroup) {
  Create({"one"}, "a");
  MemberInfo dead = *ParseServer(Server('d'));
  dead.node = NodeId{7};
  HostOf('a').ServiceOf("one")->ChangeMembers(AddMember{dead}, [](const auto& /*refused*/) {});
  ASSERT_TRUE(Eventually([&] { return Admin()->TakeSurvey()->FindHost("d") != nullptr; }));
  EXPECT_EQ(MessageOf(Admin()->Drain("d")), "no error");
  EXPECT_EQ(MembersOf("one"), "a");
}

TEST_F(AdminClientTest, M2_AReadReplicaStaysOne) {
  Create({"one"}, "a");
  HostOf('b');
  HostOf('c');
  ASSERT_EQ(MessageOf(Admin()->Move({.group = "one", .to = "b", .adds_read_replica = true})),
            "no error");
  EXPECT_TRUE(Says(MessageOf(Admin()->Move({"one", "", "b"})), "another role"));
  ASSERT_TRUE(Becomes('b', "one", ServerState::kServing));
  EXPECT_EQ(MessageOf(Admin()->Drain("b")), "no error");
  EXPECT_EQ(MembersOf("one"), "ac?");
  LoseDisk('c');
  EXPECT_EQ(MessageOf(Admin()->Repair("c")), "no error");
  EXPECT_EQ(MembersOf("one"), "ac?");
}

// The order is the first step of a repair that changes anything.
TEST_F(AdminClientTest, M2_AHostFinishesTheRepairOfItsReadReplicaWithoutTheCommand) {
  Create({"one"}, "a");
  HostOf('b');
  ASSERT_TRUE(Admin()->Move({.group = "one", .to = "b", .adds_read_replica = true}));
  LoseDisk('b');
  ASSERT_EQ(MessageOf(Tell('b', {"one", detail::JoinReplica{ClientAddress('a'), "", true}})),
            "no error");
  StopHost('b');
  ASSERT_TRUE(Becomes('b', "one", ServerState::kServing)) << lines_.text();
  EXPECT_EQ(MessageOf(Admin()->Repair("b")), "no error");
  EXPECT_EQ(MembersOf("one"), "ab?");
}

TEST_F(AdminClientTest, M2_ARepairThatFailsKeepsTheReadReplicaForTheNextRun) {
  Create({"one"}, "a");
  HostOf('b');
  ASSERT_TRUE(Admin()->Move({.group = "one", .to = "b", .adds_read_replica = true}));
  LoseDisk('b');
  factory_throws_ = true;
  EXPECT_TRUE(Says(MessageOf(Admin()->Repair("b")), "out of tallies"));
  factory_throws_ = false;
  EXPECT_EQ(*Admin()->Repair("b"), (Moves{{"one", "b", "b"}}));
  EXPECT_EQ(MembersOf("one"), "ab?");
}

TEST_F(AdminClientTest, ListsAllGroupsOfAHostWithoutAFactory) {
  host_options_.make_machine = nullptr;
  for (std::size_t i = 0; i < 3 * detail::kReplicasPerPage; ++i)
    std::filesystem::create_directories(folder_ / ("host-a/groups/g" + std::to_string(i)));
  EXPECT_FALSE(StartGroup('a', "g0").ok());
  const Survey survey = *Admin()->TakeSurvey();
  EXPECT_EQ(survey.groups.size(), 3 * detail::kReplicasPerPage);
  EXPECT_EQ(survey.hosts.at(0).ReplicaOf("g0")->verdict.state, ServerState::kFailed);
  EXPECT_TRUE(HostOf('a').verdicts().empty());
  EXPECT_TRUE(Says(MessageOf(Tell('a', {"g0", detail::SetReplicaAside{}})), "no factory"));
}

TEST_F(AdminClientTest, FindsALoneMemberOfAGroup) {
  Create({"one"}, "a");
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a'), "", "one"},
                                  std::make_unique<Tally>());
  const auto admin = *AdminClient::Make({ClientAddress('a') + "," + ClientAddress('b')});
  ASSERT_TRUE(Eventually([&] { return admin->TakeSurvey()->groups.at("one").ready_voters == 2; }));
  EXPECT_EQ(admin->TakeSurvey()->groups.size(), 1U);
}

// Host c comes back at the addresses of d.
TEST_F(AdminClientTest, AHostAtOtherAddressesGetsNoLeadUntilItIsRepaired) {
  Create({"one"}, "abc");
  StopHost('c');
  HostOptions moved = host_options_;
  moved.directory = folder_ / "host-c";
  moved.self = "c" + Server('d').substr(1);
  moved.log = lines_.log();
  hosts_['d'] = *Host::Open(moved);
  EXPECT_TRUE(Eventually(
      [&] { return bool(Says(HostOf('d').verdicts()["one"].reason, "clients look for")); }));
  EXPECT_TRUE(Says(MessageOf(Admin()->HandOver("one", "c")), "as its clients see it"));
  EXPECT_EQ(Count("one"), "1");
  EXPECT_EQ(MessageOf(Admin()->Repair("c")), "no error");
  EXPECT_FALSE(Has("host-c/removed"));
  EXPECT_TRUE(Eventually([&] { return Admin()->HandOver("one", "c").has_value(); }));
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(AdminClientTest, ALeaderThatClientsDoNotReachPassesTheLeadOnDespiteItsPriority) {
  host_options_.spreads_leaders = false;
  Create({"one"}, "ab");
  ASSERT_TRUE(Eventually([&] { return Admin()->HandOver("one", "b").has_value(); }));
  const auto leader = HostOf('b').ServiceOf("one");
  leader->ChangeMembers(
      UpdateMember{
          .node = leader->status().node, .client_address = ClientAddress('d'), .priority = 5},
      [](const auto& /*outcome*/) {});
  EXPECT_TRUE(
      Eventually([&] { return HostOf('a').ServiceOf("one")->status().role == NodeRole::kLeader; }));
  EXPECT_EQ(Count("one"), "1");
}

// The host would else hand over the first group by name.
TEST_F(AdminClientTest, TheSpreadingMovesOtherLeadersThanTheChosenOne) {
  host_options_.options_of = [](const std::string& /*group*/) {
    ServiceOptions steady;
    steady.tuning.replica.election_timeout_min = std::chrono::seconds{2};
    steady.tuning.replica.election_timeout_max = std::chrono::seconds{3};
    return steady;
  };
  Create({"one", "two"}, "ab");
  const auto leaders = [&] {
    const Survey survey = *Admin()->TakeSurvey();
    return survey.groups.at("one").leader + survey.groups.at("two").leader;
  };
  std::string before;
  ASSERT_TRUE(Eventually([&] { return (before = leaders()) == "ab" || before == "ba"; }));
  ASSERT_TRUE(Eventually([&] { return Admin()->HandOver("one", {before[1]}).has_value(); }));
  EXPECT_TRUE(Eventually([&] { return leaders() == std::string{before[1], before[0]}; }));
}

TEST_F(AdminClientTest, AbandonsOnlyAGroupThatHasNeverServed) {
  Create({"one"}, "ab");
  for (const char host : {'a', 'b'}) ASSERT_EQ(Init(host, "two", "abc"), Status::Ok());
  EXPECT_TRUE(Says(MessageOf(Admin()->Abandon("one")), "may have served"));
  EXPECT_TRUE(Eventually([&] { return Admin()->Abandon("two").has_value(); }));
  EXPECT_EQ(Admin()->TakeSurvey()->groups.size(), 1U);
  EXPECT_EQ(MessageOf(Admin()->Erase("a", {"two"})), "no error");
  EXPECT_FALSE(Has("host-a/removed/two"));
}

TEST_F(AdminClientTest, AbandonsALostGroupOnlyOnceItHasNoMajority) {
  constexpr auto kLost = AdminClient::Loss::kMajority;
  Create({"one"}, "ab");
  EXPECT_TRUE(Says(MessageOf(Admin()->Abandon("one", kLost)), "has a majority"));
  StopHost('b');
  EXPECT_TRUE(
      Eventually([&] { return Admin(milliseconds{300})->Abandon("one", kLost).has_value(); }));
  EXPECT_TRUE(Has("host-a/removed/one/1"));
}

TEST_F(AdminClientTest, ARepairLeavesTheDirectoryAloneIfTheProgramIsAtFault) {
  Create({"one"}, "abc");
  StopHost('c');
  factory_throws_ = true;
  ASSERT_TRUE(Becomes('c', "one", ServerState::kFailed));
  EXPECT_TRUE(Says(MessageOf(Admin()->Repair("c")), "out of tallies"));
  EXPECT_FALSE(Has("host-c/removed"));
}

TEST_F(AdminClientTest, ErasesNothingOfAGroupWhoseMinorityAnswers) {
  Create({"one"}, "abc");
  ASSERT_TRUE(Eventually([&] { return Admin()->Remove("one", "c").has_value(); }));
  ASSERT_TRUE(lines_.Await("is set aside"));
  StopHost('b');
  EXPECT_TRUE(IsRefusedFor("its data is kept", [](auto& admin) { return admin.Erase("c"); }));
}

TEST_F(AdminClientTest, C4_ADifferingVoterIsNotStoppedWhileTheMajorityNeedsIt) {
  for (const char host : {'a', 'b', 'd'}) HostOf(host);
  const auto sound = std::exchange(host_options_.make_machine, [](const std::string& /*group*/) {
    auto wrong = std::make_unique<Tally>();
    wrong->sum = 7;
    return wrong;
  });
  Create({"one"}, "abcd");
  ASSERT_TRUE(Eventually([&] {
    return Verify(ClientFor("one")) &&
           HostOf('c').verdicts()["one"].state == ServerState::kDiffering;
  }));
  StopHost('b');
  EXPECT_TRUE(
      IsRefusedFor("would lose its majority", [](auto& admin) { return admin.Repair("c"); }));
  EXPECT_FALSE(Has("host-c/removed"));
  host_options_.make_machine = sound;
  HostOf('b');
  EXPECT_EQ(MessageOf(Admin()->Repair("c")), "no error");
}

TEST_F(AdminClientTest, AHostTakesNoOrderThatIsMeantForAnotherAtItsAddress) {
  Create({"one"}, "ab");
  HostOf('c');
  const MemberInfo meant = Tell('b', {})->self;
  const detail::JoinReplica order{ClientAddress('a'), "b"};
  EXPECT_TRUE(
      Says(MessageOf(
               detail::HostLink(ClientAddress('c'), nullptr, kPatience, meant).Ask({"one", order})),
           "another host, c, is at"));
  EXPECT_TRUE(HostOf('c').verdicts().empty());
}

}  // namespace
}  // namespace paxos::service::admin_client_test
