// The register at work: lost groups, twins, backups, restores, deletions and retirements.
#include <fstream>
#include <future>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "service/common/names.h"
#include "service/common/protocol.h"
#include "service/fleet/backup_list.h"
#include "service/fleet/claims.h"
#include "storage/files/file_system.h"
#include "storage/seal.h"
#include "test_paths.h"
#include "tests/net/service/fleet.h"
#include "tests/net/service/notebooks.h"

namespace paxos::service::restore_test {
namespace {

namespace fs = std::filesystem;
using Names = AdminClient::Names;

class RestoreTest : public FleetTest {
 protected:
  ~RestoreTest() override { hosts_.clear(); }

  std::string Backups() const { return folder_ / "backups"; }
  std::string DataOf(char host) const { return folder_ / (std::string("host-") + host); }
  void BackUp() { ASSERT_EQ(Admin()->BackUp(Backups()).status, Status::Ok()); }
  detail::FleetSurvey SurveyInFull() {
    const auto is_any = [](const Survey& /*survey*/) { return Status::Ok(); };
    return *(*detail::Surveyor::Make(OptionsOfAdmin()))->TakeUntil(is_any);
  }
  // `part` of each one's directory is lost.
  void Lose(const std::string& hosts, const std::string& part = "") {
    for (const char host : hosts) StopHost(host);
    for (const char host : hosts) fs::remove_all(DataOf(host) + part);
    for (const char host : hosts) HostOf(host);
  }
  std::unique_ptr<AdminClient> AdminAt(const std::string& hosts, Duration patience = kPatience) {
    return *AdminClient::Make({.servers = AddressesOf(hosts),
                               .tls = Certify("", Holder::kUser, kAdminUser),
                               .timeout = patience,
                               .log = lines_.log()});
  }
  std::string AddressesOf(const std::string& hosts) const {
    std::string servers;
    for (const char host : hosts) servers += "," + ClientAddress(host);
    return servers.substr(1);
  }
  std::string CountAt(const std::string& hosts, const std::string& group) {
    ClientOptions options = ClientFor(group);
    options.servers = AddressesOf(hosts);
    const Result<std::string> sum = (*Client::Make(options))->Call("add").get();
    return sum ? *sum : sum.error().message();
  }
  std::string MismatchOf(const std::string& group) {
    const Survey survey = *Admin()->TakeSurvey();
    return survey.mismatches.contains(group) ? ShortText(survey.mismatches.at(group).kind) : "none";
  }
  SessionAnswer AnswerAt(char host, const std::string& group, const SessionRequestBody& body) {
    struct Events final : net::detail::ServerConnectionEvents {
      Status OnConnected(net::Connection& /*connection*/, const net::Hello& /*theirs*/) override {
        return Status::Ok();
      }
      Status OnFrame(const Frame& frame) override {
        const auto response = paxos::detail::DecodeWithReasons<SessionResponse>(frame.payload);
        if (response && response->id == RequestId{1}) answer = response->answer;
        return Status::Ok();
      }
      void OnNotConnected(const Status& /*why*/) override {}
      void OnClosed(const Status& /*why*/) override {}
      std::optional<SessionAnswer> answer;
    } events;
    net::Runtime runtime;
    net::detail::ServerConnection connection(runtime, events);
    connection.Open(ClientAddress(host),
                    {GreetingOf({.role = net::Role::kClient, .cluster = ClusterIdOf(group)})});
    runtime.RunUntil([&] { return connection.is_connected(); }, kPatience);
    connection.Send(FrameType::kClientRequest, detail::kReasonsGroup,
                    SessionRequest{RequestId{1}, body});
    runtime.RunUntil([&] { return events.answer.has_value(); }, kPatience);
    return events.answer.value_or(Refused{"no answer"});
  }
  // The backup has a count of 0. Only a is left of the group, and has counted to 1.
  void LeaveNewerReplica() {
    Create({"one"}, "abc");
    BackUp();
    CountAndLoseMajority("one");
  }
  void CountAndLoseMajority(const std::string& group) {
    Count(group);
    ASSERT_TRUE(Eventually([&] {
      const auto applied = [&](char host) {
        return HostOf(host).ServiceOf(group)->status().applied_index;
      };
      return applied('a') >= std::max(applied('b'), applied('c'));
    }));
    Lose("bc", "/groups/" + group);
    ASSERT_TRUE(Becomes('a', group, ServerState::kWaiting));
  }
  // What a restore has done once it has ended the old instance.
  void EndAsReplaced(const std::string& group) {
    const detail::FleetSurvey survey = SurveyInFull();
    detail::Register news;
    for (auto [key, record] : survey.known.InstancesOf(group)) {
      record.fate = detail::Fate::kReplaced;
      news.Note(group, key, record);
    }
    for (const char host : {'a', 'b', 'c'})
      ASSERT_TRUE(detail::HostLink(ClientAddress(host), nullptr, kPatience).Exchange(news, {}));
    ASSERT_TRUE(Eventually([&] { return HostOf('a').verdicts().empty(); }));
  }
  void UseTls() { has_tls_ = has_host_certificates_ = true; }
};

TEST_F(RestoreTest, ALostGroupIsShownIsNotMadeAnewAndComesBackAlone) {
  Create({"one", "two"}, "abc");
  EXPECT_EQ(Count("one") + Count("two"), "11");
  BackUp();
  EXPECT_EQ(Count("two"), "2");
  Lose("abc", "/groups/one");
  EXPECT_EQ(MismatchOf("one"), "lost");
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"one"})), "one is lost: it was on a, b, c"));
  EXPECT_EQ(Init('a', "one", "abc").code(), ErrorCode::kConflict);
  EXPECT_EQ(Admin()->BackUp(folder_ / "elsewhere").status.code(), ErrorCode::kDamaged);
  EXPECT_TRUE(IsRefusedWith("one", "no such group"));

  EXPECT_EQ(*Admin()->Restore({Backups()}), Names{"one"});
  EXPECT_EQ(*Admin()->Restore({Backups()}), Names{});
  EXPECT_EQ(*Admin()->Restore({Backups(), {"one"}}), Names{});
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups(), {"two"}})), "two is not lost"));
  EXPECT_EQ(Count("one") + Count("two"), "23");
  EXPECT_EQ(MismatchOf("one"), "none");
}

TEST_F(RestoreTest, ARunningClientGoesOnWithANewSessionAndFencesRise) {
  const auto fence = std::make_shared<std::atomic<std::uint64_t>>();
  host_options_.options_of = [fence](const std::string& /*group*/) {
    return ServiceOptions{.on_lead = [fence](std::optional<std::uint64_t> given) {
      if (given) *fence = *given;
    }};
  };
  UseTls();
  Create({"one"}, "abc");
  const auto client = *Client::Make(ClientFor("one"));
  EXPECT_EQ(*client->Call("add").get(), "1");
  BackUp();
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t before = *fence;
    Lose("abc");
    // Without a register, only the clock or the operator knows of the last restore.
    const std::uint64_t epoch = round == 0 ? 0 : before / 1'000'000 + 1;
    ASSERT_EQ(MessageOf(Admin()->Restore({.path = Backups(), .epoch = epoch})), "no error");
    Result<std::string> sum = client->Call("add").get();
    if (!sum) sum = client->Call("add").get();  // the first may still name the old session
    EXPECT_EQ(sum.value_or(MessageOf(sum)), "2");
    EXPECT_GT(*fence, before);
  }
  ASSERT_EQ(*Admin()->Delete({"one"}), Names{"one"});
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({.path = Backups(), .groups = {"one"}, .epoch = 5})),
                   "needs a higher one"));
}

TEST_F(RestoreTest, ASilentHostMustBeNamedAndIsSetAsideWhenItComesBack) {
  Create({"one"}, "ab");
  EXPECT_EQ(Count("one"), "1");
  BackUp();
  for (const char host : {'a', 'b'}) StopHost(host);
  for (const char host : {'c', 'd'}) HostOf(host);
  EXPECT_TRUE(IsRefusedFor("--gone a,b", [&](auto& admin) { return admin.Restore({Backups()}); }));
  EXPECT_FALSE(Has("host-c/register"));
  ASSERT_EQ(MessageOf(Admin()->Restore({.path = Backups(), .gone = {"a", "b"}})), "no error");
  EXPECT_EQ(CountAt("cd", "one"), "2");
  for (const char host : {'a', 'b'}) HostOf(host);
  EXPECT_TRUE(
      Eventually([&] { return Has("host-a/removed/one/1") && Has("host-b/removed/one/1"); }));
  EXPECT_EQ(CountAt("abcd", "one"), "3");
}

TEST_F(RestoreTest, ARestoreThatWasInterruptedKeepsItsFounders) {
  Create({"one"}, "ab");
  EXPECT_EQ(Count("one"), "1");
  BackUp();
  Lose("ab");
  const std::string file = Backups() + "/one.backup";
  const std::string tag = CheckBackup(file)->tag;
  const detail::Origin origin{7, std::stoul(tag.substr(tag.rfind('-') + 1))};
  const detail::FoundInstance found{1, {Server('a'), Server('b')}, origin};
  EXPECT_TRUE(Says(MessageOf(Tell('a', {"one", found})), "repeat this one"));
  ASSERT_TRUE(Tell('a', {.body = detail::ClaimHost{1}}));
  ASSERT_TRUE(Tell('a', {"one", detail::SendBackup{1, 0, *storage::ReadFile(file), true}}));
  ASSERT_TRUE(Tell('a', {"one", found}));
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"one"}, {.replicas = 2})), "was interrupted"));
  fs::resize_file(Backups() + "/groups.list", std::uintmax_t{1} << 40);
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups()})), "larger than any list"));
  ASSERT_TRUE(fs::remove(Backups() + "/groups.list"));
  EXPECT_EQ(Admin()->Restore({Backups()}).value_or(Names{}), Names{"one"});
  EXPECT_EQ(Admin()->TakeSurvey()->groups.at("one").instance.epoch, 7U);
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(RestoreTest, ACommandPlansOnlyFromASurveyAfterItsClaims) {
  HostOf('a');
  const auto surveyor =
      *detail::Surveyor::Make({.servers = ClientAddress('a'), .timeout = kPatience});
  detail::Claims claims(*surveyor, detail::Claims::Purpose::kDraining);
  EXPECT_TRUE(claims.SurveyUntil([](const Survey& /*any*/) { return Status::Ok(); })
                  ->hosts.at(0)
                  .is_draining);
}

// As a client of release 0.4 would, which sends no ties.
TEST_F(RestoreTest, X1_ASessionOfTheBackupCannotBeUsed) {
  const auto sessions = std::make_shared<std::atomic<std::uint64_t>>();
  struct Watched final : Tally {
    CallOutcome Apply(const CallContext& context, std::string_view call) override {
      *last = context.session.value();
      return Tally::Apply(context, call);
    }
    std::shared_ptr<std::atomic<std::uint64_t>> last;
  };
  host_options_.make_machine = [sessions](const std::string& /*group*/) {
    auto machine = std::make_unique<Watched>();
    machine->last = sessions;
    return machine;
  };
  Create({"one"}, "a");
  const auto client = *Client::Make(ClientFor("one"));
  EXPECT_EQ(*client->Call("add").get(), "1");
  const SessionId old{sessions->load()};
  BackUp();
  Lose("a");
  ASSERT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  EXPECT_EQ(std::get<CommandResult>(AnswerAt('a', "one", KeepAlive{old})).result,
            SessionResult(SessionError::kExpired));
}

TEST_F(RestoreTest, ACopyLeavesTheFleetOfItsBackupAlone) {
  Create({"one"}, "ab");
  EXPECT_EQ(Count("one"), "1");
  BackUp();
  for (const char host : {'c', 'd'}) HostOf(host);
  EXPECT_TRUE(
      Says(MessageOf(AdminAt("cd")->Restore({.path = Backups(), .gone = {"a", "b"}})), "--copy"));
  ASSERT_EQ(MessageOf(AdminAt("cd")->Restore({.path = Backups(), .is_copy = true})), "no error");
  EXPECT_EQ(CountAt("cd", "one"), "2");
  EXPECT_EQ(CountAt("ab", "one"), "2");
  EXPECT_EQ(MismatchOf("one"), "twins");
  EXPECT_TRUE(Says(MessageOf(Admin()->Delete({"one"})), "--instance"));
  // A command that sees both does not make them one fleet.
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"two"})), "is the name of 2 groups"));
  EXPECT_EQ(MessageOf(Admin()->Drain("d", {"c"})).find("no error"), std::string::npos);
  EXPECT_TRUE(AdminAt("ab")->TakeSurvey()->mismatches.empty());
  const std::string copy = ShortText(AdminAt("cd")->TakeSurvey()->groups.at("one").instance);
  EXPECT_EQ(*Admin()->Delete({"one"}, copy), Names{"one"});
  EXPECT_EQ(*Admin()->Delete({"one"}, copy), Names{});
  EXPECT_EQ(CountAt("abcd", "one"), "3");
}

class TwoFleetsTest : public RestoreTest {
 protected:
  void SetUp() override {
    for (const char host : {'a', 'b', 'c', 'd'}) HostOf(host);
    ASSERT_EQ(MessageOf(AdminAt("ab")->Create({"one"}, {.replicas = 2})), "no error");
    ASSERT_EQ(MessageOf(AdminAt("c")->Create({"two"}, {.replicas = 1})), "no error");
  }
  std::size_t NamesKnownAt(char host) {
    return detail::HostLink(ClientAddress(host), nullptr, kPatience)
        .Exchange({}, {.wants_register = true})
        ->groups()
        .size();
  }
};

TEST_F(TwoFleetsTest, NoCommandMergesThemByTheWay) {
  BackUp();
  const auto admin = Admin();
  for (const std::string& said :
       {MessageOf(admin->Create({"three"})), MessageOf(admin->Create({"two"})),
        MessageOf(admin->Restore({})), MessageOf(admin->Delete({"two"})),
        MessageOf(admin->Abandon("three")), MessageOf(admin->Move({"one", "", "d"})),
        MessageOf(admin->Drain("b")), MessageOf(admin->Balance()), MessageOf(admin->Repair("a")),
        MessageOf(admin->RetireHost("d"))})
    EXPECT_TRUE(Says(said, "belong to 2 fleets"));
  EXPECT_EQ(NamesKnownAt('a'), 1U);
  EXPECT_EQ(NamesKnownAt('c'), 1U);
  EXPECT_EQ(NamesKnownAt('d'), 0U);
}

TEST_F(TwoFleetsTest, TheyAreMergedOnRequest) {
  ASSERT_EQ(MessageOf(Admin()->MergeFleets()), "no error");
  EXPECT_EQ(NamesKnownAt('a'), 2U);
  EXPECT_EQ(MessageOf(Admin()->Move({"two", "", "a"})), "no error");
}

TEST_F(TwoFleetsTest, AMergeRetiresNoHostThatIsInUse) {
  ASSERT_TRUE(AdminAt("c")->RetireHost("b", AdminClient::IfUnknown::kRetire));
  EXPECT_TRUE(Says(MessageOf(Admin()->MergeFleets()), "has retired the name of host b"));
}

TEST_F(TwoFleetsTest, AnInterruptedFirstCreateCanBeRunAgain) {
  EXPECT_EQ(MessageOf(Admin()->Create({"one", "two"})), "no error");
  EXPECT_TRUE(Admin()->TakeSurvey()->one_fleet.ok());
}

TEST_F(TwoFleetsTest, OnlyItsOwnFleetHearsThatATwinIsDeleted) {
  ASSERT_EQ(MessageOf(AdminAt("c")->Create({"one"}, {.replicas = 1})), "no error");
  EXPECT_TRUE(Says(MessageOf(Admin()->MergeFleets()), "twins"));
  const std::string twin = ShortText(AdminAt("c")->TakeSurvey()->groups.at("one").instance);
  EXPECT_EQ(*Admin()->Delete({"one"}, twin), Names{"one"});
  EXPECT_EQ(SurveyInFull().fleets.size(), 2U);
  EXPECT_EQ(CountAt("ab", "one"), "1");
}

TEST_F(TwoFleetsTest, AHostOfTheOtherAtAMembersAddressIsLeftOut) {
  StopHost('b');
  HostOptions options = host_options_;
  options.directory = DataOf('z');
  options.self = "z" + Server('b').substr(1);
  options.log = lines_.log();
  hosts_['b'] = *Host::Open(options);
  ASSERT_EQ(MessageOf(AdminAt("bc")->Move({"two", "", "z"})), "no error");
  const Survey survey = *AdminAt("a")->TakeSurvey();
  EXPECT_TRUE(survey.one_fleet.ok() && !survey.groups.contains("two"));
  EXPECT_TRUE(Says(survey.FindHost("b")->trouble.message(), "z of another fleet"));
}

TEST_F(RestoreTest, AReplicaThatIsNewerThanTheBackupIsTaken) {
  UseTls();
  LeaveNewerReplica();
  EXPECT_EQ(Admin()->Restore({Backups()}).value_or(Names{}), Names{"one"}) << lines_.text();
  EXPECT_TRUE(Says(lines_.text(), "one is restored from the replica on host a"));
  EXPECT_EQ(Count("one"), "2");
  EXPECT_TRUE(fs::is_empty(DataOf('a') + "/incoming"));
  EXPECT_EQ(Admin()->Restore({Backups(), {"one"}}).value_or(Names{"failed"}), Names{});
  for (const char* count : {"4", "6"}) {  // the backup is of an ever earlier instance
    CountAndLoseMajority("one");
    EXPECT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
    EXPECT_EQ(Count("one"), count);
  }
}

TEST_F(RestoreTest, AnAbandonedGroupComesBackFromItsReplica) {
  LeaveNewerReplica();
  ASSERT_TRUE(Eventually([&] {
    return Admin(milliseconds{300})->Abandon("one", AdminClient::Loss::kMajority).has_value();
  }));
  EXPECT_EQ(*Admin()->Restore({}), Names{});
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(RestoreTest, ABackupThatIsNewerThanTheReplicaIsTaken) {
  Create({"one"}, "abc");
  StopHost('a');
  EXPECT_EQ(CountAt("bc", "one"), "1");
  BackUp();
  Lose("bc");
  HostOf('a');
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  EXPECT_TRUE(Says(lines_.text(), "the replica on host a is passed over"));
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(RestoreTest, AGroupWithoutABackupComesBackFromItsReplica) {
  Create({"one"}, "abc");
  BackUp();
  Create({"two"}, "abc");
  CountAndLoseMajority("two");
  EXPECT_EQ(Admin()->Restore({Backups()}).value_or(Names{}), Names{"two"});
  CountAndLoseMajority("two");
  EXPECT_EQ(Admin()->Restore({}).value_or(Names{}), Names{"two"});
  EXPECT_EQ(Count("two") + MembersOf("two"), "3abc");
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups(), {"tow"}})), "tow has no backup"));
}

TEST_F(RestoreTest, AStateOfSeveralPartsIsHandedOver) {
  host_options_.make_machine = [](const std::string& /*group*/) { return MakeNotebook("disk"); };
  Create({"one"}, "abc");
  const auto client = *Client::Make(ClientFor("one"));
  const std::string letters = "ABCDEFGHIJKL";
  for (const char letter : letters) ASSERT_TRUE(client->Call(std::string(100'000, letter)).get());
  CountAndLoseMajority("one");
  EXPECT_EQ(MessageOf(Admin()->Restore({})), "no error");
  EXPECT_EQ(*(*Client::Make(ClientFor("one")))->Ask("").get(), letters + "a");
}

TEST_F(RestoreTest, ANamedFileWinsOverANewerReplica) {
  LeaveNewerReplica();
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups() + "/one.backup"})), "no error");
  EXPECT_TRUE(Says(lines_.text(), "the replica on host a may have later calls"));
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, ADifferingReplicaIsNeverTakenAndIsGivenUpOnlyOnRequest) {
  LeaveNewerReplica();
  std::ofstream(DataOf('a') + "/groups/one/differs") << "";
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups()})), "its state has differed"));
  EXPECT_FALSE(Has("host-a/removed"));
  EXPECT_TRUE(Eventually([&] { return HostOf('a').ServiceOf("one") != nullptr; }));
  EXPECT_EQ(MessageOf(Admin()->Restore({.path = Backups(), .accepts_loss = true})), "no error");
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, AReplicaThatCannotBeReadIsGivenUpOnlyOnRequest) {
  LeaveNewerReplica();
  StopHost('a');
  for (const char* part : {"db", "snapshots", "service"})
    fs::remove_all(DataOf('a') + "/groups/one/" + part);
  ASSERT_TRUE(Becomes('a', "one", ServerState::kFailed));
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups()})), "host a may have had later calls"));
  EXPECT_EQ(MessageOf(Admin()->Restore({.path = Backups(), .accepts_loss = true})), "no error");
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, ADeletedGroupsReplicaIsNeverTaken) {
  LeaveNewerReplica();
  ASSERT_EQ(*Admin()->Delete({"one"}), Names{"one"});
  EXPECT_EQ(*Admin()->Restore({}), Names{});
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups(), {"one"}})), "no error");
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, ABackupOfAnotherGroupOfThatNameIsRefusedBesideAReplica) {
  Create({"one"}, "abc");
  BackUp();
  fs::remove(Backups() + "/groups.list");
  Lose("abc");
  Create({"one"}, "abc");
  CountAndLoseMajority("one");
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({.path = Backups(), .accepts_loss = true})),
                   "are of different clusters"));
  EXPECT_FALSE(Has("host-a/removed"));
}

TEST_F(RestoreTest, AnInterruptedRestoreFindsTheReplicaThatItHasSetAside) {
  LeaveNewerReplica();
  EndAsReplaced("one");
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  EXPECT_EQ(Count("one"), "2");
}

TEST_F(RestoreTest, AnInterruptedFoundingWithAReplicasStateKeepsThatState) {
  LeaveNewerReplica();
  EndAsReplaced("one");
  const std::string file = folder_ / "salvaged";
  const auto saved = Salvage({.directory = DataOf('a') + "/removed/one/1"}, file,
                             [] { return std::make_unique<Tally>(); });
  const std::string& tag = saved->backup.tag;
  const detail::Origin origin{7, std::stoul(tag.substr(tag.rfind('-') + 1))};
  for (const char host : {'b', 'c'}) {
    ASSERT_TRUE(Tell(host, {.body = detail::ClaimHost{1}}));
    ASSERT_TRUE(Tell(host, {"one", detail::SendBackup{1, 0, *storage::ReadFile(file), true}}));
    ASSERT_TRUE(Tell(
        host, {"one", detail::FoundInstance{1, {Server('a'), Server('b'), Server('c')}, origin}}));
  }
  EXPECT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  EXPECT_EQ(Count("one") + MembersOf("one"), "2abc");
}

TEST_F(RestoreTest, AHostStopsNoReplicaThatServesInOrderToSalvageIt) {
  Create({"one"}, "a");
  const detail::SalvageReplica order{1, Admin()->TakeSurvey()->groups.at("one").instance};
  EXPECT_TRUE(Says(MessageOf(Tell('a', {"one", order})), "repeat this one"));
  ASSERT_TRUE(Tell('a', {.body = detail::ClaimHost{1}}));
  EXPECT_TRUE(Says(MessageOf(Tell('a', {"one", order})), "still serves"));
}

TEST_F(RestoreTest, AMinorityIsSetAsideAndAMajorityIsNeverReplaced) {
  const Restoration wish{.path = Backups(), .accepts_loss = true};
  Create({"one"}, "abc");
  BackUp();
  for (const char host : {'b', 'c'}) StopHost(host);
  factory_throws_ = true;
  for (const char host : {'b', 'c'}) ASSERT_TRUE(Becomes(host, "one", ServerState::kFailed));
  EXPECT_TRUE(IsRefusedFor("most of its directories",
                           [&](auto& admin) { return admin.Restore({Backups()}); }));
  Lose("bc");
  ASSERT_TRUE(Becomes('a', "one", ServerState::kWaiting));
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore(wish)), "out of tallies"));
  EXPECT_FALSE(Has("host-a/removed"));
  factory_throws_ = false;
  EXPECT_EQ(MessageOf(Admin()->Restore(wish)), "no error");
  EXPECT_TRUE(Has("host-a/removed/one/1/identity"));
  EXPECT_TRUE(fs::is_empty(DataOf('a') + "/incoming"));
  EXPECT_EQ(MembersOf("one"), "abc");
}

TEST_F(RestoreTest, ABackupOfAnotherInstanceIsNeverReplaced) {
  Create({"one"}, "a");
  EXPECT_EQ(Count("one"), "1");
  BackUp();
  const std::string file = Backups() + "/one.backup";
  const std::string tag = CheckBackup(file)->tag;
  Lose("a");
  Create({"one"}, "a");
  EXPECT_TRUE(Says(Admin()->BackUp(Backups()).status.message(), "is of another group"));
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({Backups()})), "made in its place"));
  fs::remove(Backups() + "/groups.list");  // as release 0.5 has left it
  EXPECT_TRUE(Says(Admin()->BackUp(Backups()).status.message(), "has more commands"));
  EXPECT_EQ(CheckBackup(file)->tag, tag);

  ASSERT_EQ(*Admin()->Delete({"one"}), Names{"one"});
  EXPECT_EQ(*Admin()->Restore({Backups()}), Names{});
  ASSERT_EQ(MessageOf(Admin()->Restore({.path = Backups(), .groups = {"one"}, .replicas = 1})),
            "no error");
  EXPECT_EQ(Count("one"), "2");
  BackUp();
  EXPECT_EQ(CheckBackup(file + tag)->tag, tag);
  EXPECT_NE(CheckBackup(file)->tag, tag);
  EXPECT_EQ(Count("one"), "3");
  BackUp();
  EXPECT_EQ(storage::ListDirectory(Backups())->size(), 3U);
}

TEST_F(RestoreTest, AGroupThatServesOnHostsThatAreNotListedIsNotReplaced) {
  Create({"one"}, "abc");
  BackUp();
  StopHost('a');
  factory_throws_ = true;
  ASSERT_TRUE(Becomes('a', "one", ServerState::kFailed));
  EXPECT_EQ(AdminAt("a")->Restore({.path = Backups(), .replicas = 1}).value_or(Names{"failed"}),
            Names{});
  EXPECT_EQ(CountAt("bc", "one"), "1");
}

TEST_F(RestoreTest, ACreateThatIsGivenOnlyOtherHostsMakesNoTwin) {
  HostOf('b');
  Create({"one"}, "a");
  EXPECT_TRUE(Says(MessageOf(AdminAt("b")->Create({"one"}, {.replicas = 1})), "one exists on a"));
}

TEST_F(RestoreTest, OneFileIsTheBackupOfTheLastGroupThatWasSavedIntoIt) {
  Create({"one", "two"}, "a");
  EXPECT_EQ(Count("one"), "1");
  const std::string file = folder_ / "saved";
  const std::string tag = Admin()->BackUp(file, "one").files.at("one").info.tag;
  EXPECT_EQ(Admin()->BackUp(file, "two").status, Status::Ok());
  EXPECT_TRUE(fs::exists(file + tag));
  Lose("a");
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({file, {"one"}})), "is a backup of two"));
  EXPECT_TRUE(Says(MessageOf(Admin()->Restore({file})), "one is lost"));
  EXPECT_EQ(Count("two"), "1");
}

TEST_F(RestoreTest, ADirectoryThatAStartHasFinishedCanBeDeleted) {
  ASSERT_EQ(
      Service::Init({.directory = DataOf('a') + "/groups/one/making"}, {"one", "a", {Server('a')}}),
      Status::Ok());
  ASSERT_TRUE(Becomes('a', "one", ServerState::kServing));
  EXPECT_EQ(Admin()->Delete({"one"}).value_or(Names{}), Names{"one"});
  EXPECT_TRUE(Has("host-a/removed/one/1"));
}

TEST_F(RestoreTest, ADamagedFileHoldsUpNoOtherGroup) {
  Create({"one", "two"}, "a");
  BackUp();
  Lose("a");
  fs::resize_file(Backups() + "/one.backup", 10);
  EXPECT_EQ(Admin()->Restore({Backups()}).error().code(), ErrorCode::kDamaged);
  EXPECT_EQ(Count("two"), "1");
  EXPECT_EQ(MismatchOf("one"), "lost");
}

TEST_F(RestoreTest, ADeletedGroupEndsOnAHostThatWasDownAndItsNameIsFree) {
  Create({"one"}, "abc");
  EXPECT_EQ(Count("one"), "1");
  StopHost('c');
  EXPECT_EQ(Admin()->Delete({"two"}).error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(*Admin()->Delete({"one"}), Names{"one"});
  EXPECT_EQ(*Admin()->Delete({"one"}), Names{});
  HostOf('c');
  EXPECT_TRUE(Eventually([&] { return Has("host-c/removed/one/1"); }));
  EXPECT_EQ(*Admin()->Erase("a"), Names{"one"});
  EXPECT_EQ(MessageOf(Admin()->Create({"one"})), "no error");
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, AGroupThatItsProgramsHaveDeletedIsNotLost) {
  host_options_.make_machine = nullptr;
  FoundGroup("one", "ab");
  for (const std::string host : {"a", "b"})
    ASSERT_TRUE(Eventually([&] { return Has("host-" + host + "/register"); }));
  groups_.clear();
  for (const char host : {'a', 'b'}) ASSERT_EQ(HostOf(host).Delete("one"), Status::Ok());
  EXPECT_EQ(MismatchOf("one"), "none");
}

TEST_F(RestoreTest, ATaggedGroupKeepsItsPlainNameFromBeingCreated) {
  Create({"one"}, "a");
  BackUp();
  const std::string file = Backups() + "/one.backup";
  const std::string tagged = "one" + CheckBackup(file)->tag;
  ASSERT_EQ(Restore({.directory = DataOf('b') + "/groups/" + tagged}, {tagged, "b", {Server('b')}},
                    file, std::make_unique<Tally>()),
            Status::Ok());
  ASSERT_TRUE(Becomes('b', tagged, ServerState::kServing));
  EXPECT_TRUE(Says(MessageOf(AdminAt("b")->Create({"one"}, {.replicas = 1})), "was restored as"));
  ASSERT_EQ(MessageOf(Admin()->MergeFleets()), "no error");
  EXPECT_EQ(*Admin()->Create({"one"}, {.replicas = 1}), Names{});
  EXPECT_TRUE(Admin()->TakeSurvey()->mismatches.empty());
}

TEST_F(RestoreTest, ACreateThatOneHostRefusesLeavesNothing) {
  for (const char host : {'a', 'b'}) HostOf(host);
  host_options_.groups_max = 1;
  const auto sound = std::exchange(host_options_.make_machine,
                                   [](const std::string& /*group*/) { return nullptr; });
  HostOf('c');
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"one", "two"})), "has room for 1 more"));
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"one"})), "no state machine"));
  EXPECT_TRUE(Admin()->TakeSurvey()->groups.empty());
  EXPECT_EQ(MessageOf(Admin()->Create({"one"}, {{"a", "b"}, 2})), "no error");
}

TEST_F(RestoreTest, TwoDrainsMoveNothingOntoEachOther) {
  Create({"g0", "g1", "g2", "g3"}, "ab");
  for (const char host : {'c', 'd'}) HostOf(host);
  detail::HostLink other(ClientAddress('b'), nullptr, kPatience);
  const auto claim = [&] { return other.Ask({.body = detail::ClaimHost{1, true}}).has_value(); };
  ASSERT_TRUE(claim());
  EXPECT_TRUE(
      Says(MessageOf(Tell('b', {"g9", detail::JoinReplica{ClientAddress('a')}})), "being drained"));
  auto of_b = std::async(std::launch::async, [admin = Admin()] { return admin->Drain("b"); });
  EXPECT_EQ(MessageOf(Admin()->Drain("a")), "no error");
  EXPECT_EQ(MessageOf(of_b.get()), "no error");
  for (const char host : {'a', 'b'}) EXPECT_TRUE(HostOf(host).verdicts().empty());
  EXPECT_EQ(*Admin()->Balance(), AdminClient::Moves{});
}

TEST_F(RestoreTest, AllHostsMoveWithRepairAlone) {
  Create({"one"}, "ab");
  EXPECT_EQ(Count("one"), "1");
  const auto start_elsewhere = [&] {
    hosts_.clear();
    for (const auto& [name, place] : {std::pair('a', 'c'), std::pair('b', 'd')}) {
      HostOptions moved = host_options_;
      moved.directory = DataOf(name);
      moved.self = name + Server(place).substr(1);
      moved.log = lines_.log();
      hosts_[place] = *Host::Open(moved);
    }
  };
  start_elsewhere();
  for (const char* host : {"a", "b"}) ASSERT_EQ(MessageOf(Admin()->Repair(host)), "no error");
  EXPECT_EQ(*Admin()->Repair("a"), AdminClient::Moves{});
  start_elsewhere();
  EXPECT_EQ(CountAt("cd", "one"), "2");
}

TEST_F(RestoreTest, CommandsWorkWhileAProgramPassesAddressesThatAreOutOfDate) {
  host_options_.options_of = [this](const std::string& /*group*/) {
    return ServiceOptions{.moved = {Server('a'), "b" + Server('d').substr(1)}};
  };
  Create({"one"}, "abc");
  for (const char host : {'a', 'b', 'c'}) StopHost(host);
  for (const char host : {'a', 'b', 'c'}) HostOf(host);
  Lose("c");
  for (const char* host : {"b", "c"}) EXPECT_EQ(MessageOf(Admin()->Repair(host)), "no error");
  StopHost('a');
  EXPECT_EQ(CountAt("bc", "one"), "1");
}

TEST_F(RestoreTest, ARepairAlsoCorrectsAReplicaThatStartsAfterItHasBegun) {
  const auto misled = [this](const std::string& /*group*/) {
    return ServiceOptions{.moved = {Server('a'), "b" + Server('d').substr(1)}};
  };
  host_options_.options_of = misled;
  Create({"one"}, "ab");
  for (const char host : {'a', 'b'}) StopHost(host);
  ASSERT_TRUE(Eventually([&] { return HostOf('b').verdicts().contains("one"); }));
  ASSERT_TRUE(Eventually([&] { return HostOf('b').metrics().contains("quorate_voters"); }));
  host_options_.options_of = [this, misled](const std::string& group) {
    EXPECT_TRUE(lines_.Await("to look for its members at their hosts' new addresses"));
    return misled(group);
  };
  HostOf('a');
  EXPECT_EQ(MessageOf(Admin()->Repair("b")), "no error");
  EXPECT_EQ(CountAt("ab", "one"), "1");
}

TEST_F(RestoreTest, ARetiredUserIsShutOutAlsoByAHostThatWasDown) {
  UseTls();
  Create({"one"}, "abc");
  ClientOptions shop = ClientFor("one", milliseconds{300});
  shop.tls = Certify("", Holder::kUser, "shop");
  const auto connected = *Client::Make(shop);
  ASSERT_TRUE(Eventually([&] { return connected->Ask("sum").get().has_value(); }));
  StopHost('c');
  const auto narrow = *AdminClient::Make(
      {.servers = ClientAddress('a'), .tls = CertifyFor({"x*"}, Holder::kUser, kAdminUser)});
  EXPECT_EQ(narrow->RetireUser("shop").error().code(), ErrorCode::kNotPermitted);
  EXPECT_EQ(Admin()->RetireUser(kAdminUser).error().code(), ErrorCode::kConflict);
  EXPECT_TRUE(Says(MessageOf(Admin()->RetireUser("shop")), "tell that host when it is back"));
  EXPECT_FALSE(connected->Ask("sum").get());
  HostOf('c');
  shop.servers = ClientAddress('c');
  EXPECT_TRUE(Eventually([&] {
    return bool(Says(MessageOf((*Client::Make(shop))->Ask("sum").get()), "is retired"));
  }));
  EXPECT_EQ(Count("one"), "1");
}

TEST_F(RestoreTest, ANameThatNoHostHasSeenIsRetiredOnlyOnRequest) {
  UseTls();
  Create({"one"}, "a");
  ClientOptions shop = ClientFor("one");
  shop.tls = Certify("", Holder::kUser, "shop");
  ASSERT_TRUE((*Client::Make(shop))->Ask("sum").get());
  EXPECT_TRUE(Says(MessageOf(Admin()->RetireUser("shpo")), "no host has seen a user shpo"));
  EXPECT_TRUE(Says(MessageOf(Admin()->RetireHost("shop")), "no host has seen a host shop"));
  EXPECT_EQ(SurveyInFull().known.OnlyRetired(), detail::Register{});
  EXPECT_EQ(MessageOf(Admin()->RetireUser("shop")), "no error");
  EXPECT_EQ(MessageOf(Admin()->RetireUser("idle", AdminClient::IfUnknown::kRetire)), "no error");
  EXPECT_EQ(MessageOf(Admin()->RetireUser("idle")), "no error");
}

TEST_F(RestoreTest, ARetiredHostJoinsNothingEvenAfterARestore) {
  UseTls();
  Create({"one"}, "ab");
  HostOf('c');
  EXPECT_TRUE(Says(MessageOf(Admin()->RetireHost("b")), "drain it first"));
  ASSERT_EQ(MessageOf(Admin()->Drain("b")), "no error");
  ASSERT_EQ(MessageOf(Admin()->RetireHost("b")), "no error");
  EXPECT_TRUE(Says(MessageOf(Admin()->Move({"one", "", "b"})), "is retired"));
  EXPECT_EQ(Admin()->Erase("b").value_or(Names{}), Names{"one"});
  ASSERT_EQ(MessageOf(Admin()->RetireUser("shop", AdminClient::IfUnknown::kRetire)), "no error");
  BackUp();
  Lose("ac");
  ASSERT_EQ(MessageOf(Admin()->Restore({Backups()})), "no error");
  ClientOptions stolen = ClientFor("one", milliseconds{300});
  for (const std::string& folder : {OptionsOf('b').tls, Certify("", Holder::kUser, "shop")}) {
    stolen.tls = folder;
    EXPECT_TRUE(Eventually([&] {
      return bool(Says(MessageOf((*Client::Make(stolen))->Ask("sum").get()), "is retired"));
    }));
  }
}

TEST_F(RestoreTest, AReplicaThatMovesKeepsItsPriority) {
  Create({"one"}, "ab");
  HostOf('c');
  const auto client = *Client::Make(ClientFor("one"));
  const auto member = [&client](const std::string& name) {
    const MembersStatus all = *client->AskForMembers().get();
    for (const MemberStatus& each : all.members) {
      if (each.member.name == name) return each.member;
    }
    return MemberInfo{};
  };
  ASSERT_TRUE(client->ChangeMembers(UpdateMember{.node = member("b").node, .priority = 7}).get());
  ASSERT_EQ(MessageOf(Admin()->Move({"one", "b", "c"})), "no error");
  EXPECT_EQ(member("c").priority, 7U);
}

TEST_F(RestoreTest, AHostTakesNoRegisterFromAHostOfAnotherFleet) {
  Create({"one"}, "a");
  detail::Register foreign;
  detail::InstanceKey key = Admin()->TakeSurvey()->groups.at("one").instance;
  key.id = key.id.next();
  foreign.Note("one", key, {detail::Fate::kDeleted});
  const auto told = detail::HostLink(ClientAddress('a'), nullptr, kPatience)
                        .Exchange(foreign, {.is_from_host = true});
  EXPECT_EQ(told.error().code(), ErrorCode::kForeign);
  EXPECT_EQ(SurveyInFull().known.InstancesOf("one").size(), 1U);
}

TEST_F(RestoreTest, ADamagedRegisterIsKeptAndFilledAgain) {
  Create({"one"}, "a");
  StopHost('a');
  std::ofstream(DataOf('a') + "/register") << "damaged";
  HostOf('a');
  EXPECT_TRUE(Has("host-a/register.damaged"));
  EXPECT_TRUE(Eventually([&] { return Has("host-a/register"); }));
}

TEST_F(RestoreTest, TenThousandNamesFitAndAFullRegisterRefusesNewOnes) {
  Create({"one"}, "a");
  const auto fill = [&](int from, int to) {
    detail::Register many;
    detail::InstanceRecord record{detail::Fate::kDeleted};
    for (const std::string host : {"store-1", "store-2", "store-3"})
      record.homes[host] = {host +
                            ".store.production.svc.cluster.invalid"};  // no port, so nobody dials
    for (int i = from; i < to; ++i)
      many.Note("shard-" + std::to_string(i), {0, GenesisDigest{~0ULL}, InstanceId{~0ULL}}, record);
    return detail::HostLink(ClientAddress('a'), nullptr, kPatience).Exchange(many, {});
  };
  ASSERT_EQ(MessageOf(fill(0, 10'000)), "no error");
  StopHost('a');
  HostOf('a');
  EXPECT_EQ(SurveyInFull().known.groups().size(), 10'001U);
  EXPECT_EQ(MessageOf(Admin()->Create({"two"}, {.replicas = 1})), "no error");
  ASSERT_EQ(MessageOf(fill(10'000, 18'000)), "no error");
  EXPECT_TRUE(Says(MessageOf(Admin()->Create({"three"}, {.replicas = 1})), "register is full"));
  EXPECT_TRUE(Says(MessageOf(fill(18'000, 26'000)), "larger than 4 MiB"));
}

// shard-0 was restored once, shard-1 is deleted, and the user `old` and the host z are retired.
TEST_F(RestoreTest, TheFixturesOfTheRegisterAndTheListOpen) {
  const std::string fixtures = QUORATE_SOURCE_DIR "/tests/storage/released/fleet";
  const detail::BackupList list = *detail::ReadBackupList({fixtures, true});
  const auto known =
      storage::Unseal<detail::Register>("register", *storage::ReadFile(fixtures + "/register"));
  EXPECT_EQ(*known, list.known);
  EXPECT_EQ(known->InstancesOf("shard-0").size(), 2U);
  EXPECT_TRUE(known->InstancesOf("shard-0").at(list.groups.at("shard-0")).IsAlive());
  EXPECT_GT(list.groups.at("shard-0").epoch, 0U);
  EXPECT_FALSE(known->Expects("shard-1"));
  EXPECT_TRUE(known->retired_users().contains("old") && known->retired_hosts().contains("z"));
}

}  // namespace
}  // namespace paxos::service::restore_test
