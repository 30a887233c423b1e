#include "quorate/admin.h"
#include "service/group/admission.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::supervisor_test {
namespace {

using enum ServerState;

class SupervisorTest : public FleetTest {
 protected:
  // As a crash leaves it before the group has heard of the joiner.
  void MakeJoinersDirectory(char host, const std::string& replaces) {
    const std::string directory = HostOf(host).DirectoryOf("one");
    StopHost(host);
    ASSERT_EQ(MessageOf(PrepareToJoin(detail::LaunchOptions({.directory = directory}),
                                      {Server(host), ClientAddress('a'), replaces, "one"})),
              "no error");
  }
};

TEST_F(SupervisorTest, StartsWhatItIsGivenAndWhatItHas) {
  ASSERT_EQ(Init('a', "one", "a"), Status::Ok());
  EXPECT_EQ(*HostOf('a').ServiceOf("one")->Call("add", kPatience).get(), "1");
  EXPECT_EQ(Init('a', "one", "a").reason(), ErrorReason::kExists);
  StopHost('a');
  EXPECT_TRUE(Says(StartGroup('a', "one").message(), "starts its groups itself"));
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(SupervisorTest, RestartsAFailedGroupOnceTheProgramHasLetGoOfIt) {
  other_ = [has_thrown = std::make_shared<std::atomic<bool>>()](std::string_view /*call*/) {
    if (!has_thrown->exchange(true)) throw std::runtime_error("once");
    return "well";
  };
  Create({"one", "two"}, "a");
  EXPECT_EQ(Count("one"), "1");
  std::shared_ptr<Service> held = HostOf('a').ServiceOf("one");
  EXPECT_FALSE(held->Call("fail").get());
  EXPECT_TRUE(lines_.Await("the program still holds"));
  EXPECT_EQ(HostOf('a').verdicts().at("one").state, kFailed);
  EXPECT_EQ(Count("two"), "1");
  held.reset();
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(SupervisorTest, AServiceMayOutliveItsHost) {
  Create({"one"}, "a");
  const std::shared_ptr<Service> held = HostOf('a').ServiceOf("one");
  StopHost('a');
  EXPECT_EQ(held->Wait(), Status::Ok());
}

TEST_F(SupervisorTest, ShowsAGroupThatCannotStartUntilItCan) {
  Create({"one"}, "a");
  StopHost('a');
  factory_throws_ = true;
  ASSERT_TRUE(Becomes('a', "one", kFailed));
  EXPECT_TRUE(Says(HostOf('a').metrics(), R"(quorate_verdict{group="one",state="failed"} 1)"));
  EXPECT_TRUE(
      Says(Admin()->TakeSurvey()->hosts.at(0).replicas.at(0).verdict.reason, "out of tallies"));
  EXPECT_TRUE(lines_.Await("is tried again in 2 s"));
  factory_throws_ = false;
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(SupervisorTest, MakesNoDirectoryForAGroupThatCannotRun) {
  host_options_.groups_max = 1;
  EXPECT_TRUE(Says(Init('a', "unknown", "a").message(), "no state machine"));
  Create({"one"}, "a");
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"two"}, {.replicas = 1})), "groups_max"));
  EXPECT_EQ(HostOf('a').ListGroups()->size(), 1U);
  EXPECT_EQ(HostOf('a').verdicts().size(), 1U);
}

TEST_F(SupervisorTest, N1_CompletesAJoinAndSetsTheReplacedServerAside) {
  host_options_.has_journal = true;
  Create({"one"}, "ab");
  EXPECT_EQ(Count("one"), "1");
  MakeJoinersDirectory('c', "b");
  HostOf('c');
  ASSERT_TRUE(lines_.Await("is set aside"));
  EXPECT_EQ(MembersOf("one"), "ac");
  StopHost('b');
  EXPECT_TRUE(Says(Init('b', "one", "ab").message(), "forgotten its votes"));
  EXPECT_TRUE(HostOf('b').verdicts().empty());
  EXPECT_EQ(MessageOf(Examine({.directory = folder_ / "host-b/removed/one/1"},
                              std::make_unique<Tally>())),
            "no error");
  EXPECT_EQ(Admin()->TakeSurvey()->FindHost("b")->set_aside, AdminClient::Names{"one"});
}

TEST_F(SupervisorTest, SetsAJoinerAsideWhosePlaceIsTaken) {
  Create({"one"}, "ab");
  MakeJoinersDirectory('c', "b");
  HostOf('d');
  ASSERT_EQ(MessageOf(Admin()->Move({"one", "b", "d"})), "no error");
  HostOf('c');
  EXPECT_TRUE(Eventually([&] { return Has("host-c/removed/one/1"); }));
  EXPECT_EQ(MembersOf("one"), "ad");
}

TEST_F(SupervisorTest, FinishesADirectoryThatIsNearlyMadeAndLetsADraftBeMadeAgain) {
  const std::string groups = folder_ / "host-a/groups/";
  ASSERT_EQ(Service::Init({.directory = groups + "one/making"}, {"one", "a", {Server('a')}}),
            Status::Ok());
  std::filesystem::create_directories(groups + "two/making.new");
  Create({"two"}, "a");
  EXPECT_EQ(Count("one") + Count("two"), "11");
}

TEST_F(SupervisorTest, DeletesOnlyAGroupThatWasStopped) {
  Create({"one"}, "a");
  EXPECT_EQ(HostOf('a').Delete("one").code(), ErrorCode::kConflict);
  HostOf('a').ServiceOf("one")->Stop();
  EXPECT_TRUE(Eventually([&] { return HostOf('a').Delete("one").ok(); }));
  EXPECT_TRUE(HostOf('a').verdicts().empty());
}

TEST_F(SupervisorTest, SetsNoServingReplicaAsideAndErasesNone) {
  Create({"one"}, "a");
  const NodeId node = HostOf('a').ServiceOf("one")->status().node;
  EXPECT_TRUE(Says(MessageOf(Tell('a', {"one", detail::SetReplicaAside{node}})), "still serves"));
  EXPECT_TRUE(Tell('a', {"one", detail::SetReplicaAside{NodeId{7}}}));
  EXPECT_TRUE(Tell('a', {"one", detail::EraseSetAside{}}));
  EXPECT_FALSE(Tell('a', {"../groups", detail::EraseSetAside{}}));
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(SupervisorTest, ObeysOnlyAnAdministratorOfTheGroup) {
  has_tls_ = has_host_certificates_ = true;
  Create({"one"}, "a");
  const detail::HostRequest found{"two", detail::FoundInstance{.servers = {Server('a')}}};
  const std::string narrow = CertifyFor({"x*"}, Holder::kUser, kAdminUser);
  for (const std::string& tls : {CertifyFor({"*"}, Holder::kUser, "ann"),
                                 CertifyFor({"*"}, Holder::kHost, "b"), narrow, std::string()}) {
    for (const detail::HostRequest& request : {found,
                                               {"one"},
                                               {"one", detail::EraseSetAside{}},
                                               {"one", detail::SetReplicaAside{}},
                                               {"two", detail::JoinReplica{}}})
      EXPECT_EQ(Tell('a', request, tls).error().code(), ErrorCode::kNotPermitted) << tls;
  }
  const HostInfo seen = *Tell('a', {}, narrow);
  EXPECT_TRUE(seen.replicas.empty());
  EXPECT_EQ(seen.hidden, 1U);
  EXPECT_FALSE(Has("host-a/groups/two"));
}

TEST_F(SupervisorTest, StartsAGroupThatWasRestoredIntoItsDirectory) {
  has_tls_ = has_host_certificates_ = true;
  Create({"one"}, "a");
  EXPECT_EQ(Count("one"), "1");
  const std::string name = "one" + Backup(ClientFor("one"), folder_ / "saved")->tag;
  ASSERT_EQ(Restore({.directory = HostOf('a').DirectoryOf(name)}, {name, "a", {Server('a')}},
                    folder_ / "saved", std::make_unique<Tally>()),
            Status::Ok());
  StopHost('a');
  HostOf('a');
  EXPECT_EQ(Count(name), "2");
}

TEST_F(SupervisorTest, ALateOrderDoesNotTakeAMemberThatHasRecovered) {
  ASSERT_EQ(Init('a', "one", "ab"), Status::Ok());
  const NodeId node = HostOf('a').ServiceOf("one")->status().node;
  EXPECT_TRUE(
      Says(MessageOf(Tell('a', {"one", detail::SetReplicaAside{node, true}})), "has recovered"));
}

TEST_F(SupervisorTest, N1_DoesNotRestartASecondDiskOfAFounder) {
  Create({"one"}, "abc");
  StopHost('c');
  std::filesystem::remove_all(folder_ / "host-c");
  ASSERT_EQ(Init('c', "one", "abc"), Status::Ok());
  EXPECT_TRUE(Eventually(
      [&] { return bool(Says(HostOf('c').verdicts()["one"].next_step, "restart the host")); }));
  EXPECT_EQ(MessageOf(Admin()->Repair("c")), "no error");
  EXPECT_FALSE(Says(lines_.text(), "is tried again"));
}

TEST_F(SupervisorTest, RefusesAFactoryThatWouldWaitForItself) {
  host_options_.make_machine = [this](const std::string& group) {
    EXPECT_EQ(HostOf('a').Delete(group).code(), ErrorCode::kInvalidArgument);
    return std::make_unique<Tally>();
  };
  EXPECT_EQ(Init('a', "one", "a"), Status::Ok());
}

}  // namespace
}  // namespace paxos::service::supervisor_test
