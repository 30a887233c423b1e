#include "quorate/host.h"

#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>

#include "net/service/certificates.h"
#include "quorate/admin.h"
#include "service/common/names.h"
#include "service/host/budgets.h"
#include "tests/net/service/hosts.h"

namespace paxos::service::host_test {
namespace {

long Threads() { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); }

// It restores a peer's snapshot on a background thread.
struct ThrowsAtRestore final : Tally {
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    return std::make_unique<ThrowsAtRestore>();
  }
  Status Restore(std::string_view /*snapshot*/) override { throw std::runtime_error("oops"); }
};

class HostWireTest : public HostTest, public testing::WithParamInterface<std::pair<bool, bool>> {
 protected:
  HostWireTest() {
    has_tls_ = GetParam().first;
    host_options_.has_journal = GetParam().second;
    has_host_certificates_ = has_tls_ && host_options_.has_journal;
  }
};
INSTANTIATE_TEST_SUITE_P(TlsAndJournal, HostWireTest,
                         testing::Values(std::pair(false, false), std::pair(true, false),
                                         std::pair(false, true), std::pair(true, true)));

TEST_P(HostWireTest, GroupsShareThePortsAndNothingElse) {
  FoundGroup("one", "abc");
  FoundGroup("two", "ab");
  EXPECT_EQ(Add('c', "one"), "1");
  EXPECT_EQ(Add('b', "one"), "2");
  EXPECT_EQ(Add('b', "two"), "1");
  EXPECT_EQ(*(*Client::Make(ClientFor("one")))->Ask("sum").get(), "2");
  EXPECT_EQ(*(*Client::Make(ClientFor("two")))->Ask("sum").get(), "1");
}

TEST_P(HostWireTest, AClientIsToldThatItsGroupIsNotThere) {
  FoundGroup("one", "a");
  EXPECT_TRUE(IsRefusedWith("other", "runs no such group"));
}

TEST_P(HostWireTest, X1_AReplicaMovesToAFourthHostUnderLoad) {
  FoundGroup("one", "abc");
  FoundGroup("two", "abc");
  auto moved = std::async(std::launch::async, [&, &one = At('a', "one"), &old = At('c', "one")] {
    int sum = 0;
    while (old.status().role != NodeRole::kFailed)
      EXPECT_EQ(*one.Call("add").get(), std::to_string(++sum));
    return sum;
  });
  const Status joined = Join('d', "one", "c");
  if (!joined.ok()) At('c', "one").Stop();
  ASSERT_EQ(joined, Status::Ok());
  EXPECT_EQ(At('c', "one").Wait().code(), ErrorCode::kNotFound);
  const int sum = moved.get();
  groups_.erase({'b', "one"});
  EXPECT_EQ(Add('d', "one"), std::to_string(sum + 1));
  EXPECT_EQ(Add('c', "two"), "1");
}

TEST_P(HostWireTest, AGroupIsVerifiedBackedUpAndRestored) {
  FoundGroup("one", "a");
  EXPECT_EQ(Add('a', "one"), "1");
  EXPECT_EQ(MessageOf(Verify(ClientFor("one"))), "no error");
  const auto backup = Backup(ClientFor("one"), folder_ / "backup");
  ASSERT_EQ(MessageOf(backup), "no error");
  const std::string group = "one" + backup->tag;
  ServiceOptions into = options_;
  into.directory = HostOf('a').DirectoryOf(group);
  into.tls = Certify(group, Holder::kFounder, "a");
  ASSERT_EQ(
      Restore(into, {group, "a", {Server('a')}}, folder_ / "backup", std::make_unique<Tally>()),
      Status::Ok());
  ASSERT_EQ(StartGroup('a', group), Status::Ok());
  EXPECT_EQ(Add('a', group), "2");
}

TEST_P(HostWireTest, AGroupThatHasNotStartedIsNotForeignToItsPeers) {
  FoundGroup("one", "ab");
  FoundGroup("two", "b");
  groups_.erase({'b', "one"});
  EXPECT_TRUE(lines_.Await("runs no such group"));
  ASSERT_EQ(StartGroup('b', "one"), Status::Ok());
  EXPECT_EQ(Add('a', "one"), "1");
  EXPECT_FALSE(Says(lines_.text(), "foreign"));
}

TEST_F(HostTest, TheCertificateOfOneGroupOpensNoOther) {
  has_tls_ = true;
  FoundGroup("one", "a");
  FoundGroup("two", "a");
  ClientOptions options = ClientFor("one");
  options.cluster = "two";
  EXPECT_TRUE(
      Says(MessageOf((*Client::Make(options))->Ask("sum").get()), "one of its certificates"));
}

TEST_F(HostTest, AClientMustNameItsGroup) {
  FoundGroup("one", "a");
  EXPECT_TRUE(IsRefusedWith("", "ClientOptions::cluster"));
}

TEST_F(HostTest, MoreGroupsTakeNoMoreThreads) {
  FoundGroup("first", "a");
  const long before = Threads();
  for (int i = 0; i < 8; ++i) {
    FoundGroup(std::to_string(i), "a");
    EXPECT_EQ(Add('a', std::to_string(i)), "1");
  }
  EXPECT_TRUE(Eventually([&] { return Threads() <= before + 1; }))
      << "LevelDB starts one when it first needs it";
}

// On a busy test machine, a slice or a callback may seem slow, and go to a pool for a while.
TEST_F(HostTest, GroupsSpreadEvenlyOverTheReactorsAndHaveTheirClientsThere) {
  const auto reactor_or_none = [] {
    std::string name;
    std::ifstream("/proc/thread-self/comm") >> name;
    return name == "q-reactor" ? std::to_string(::gettid()) : "";
  };
  other_ = [=](std::string_view /*call*/) { return reactor_or_none(); };
  host_options_.reactors = 4;
  std::map<std::string, int> groups_of_reactor;
  for (int i = 0; i < 12; ++i) {
    FoundGroup(std::to_string(i), "a");
    std::pair<std::string, std::string> threads;
    ASSERT_TRUE(Eventually([&] {
      const auto told = std::make_shared<std::promise<decltype(threads)>>();
      At('a', std::to_string(i)).Call("where", [=](const Result<std::string>& of_machine) {
        told->set_value({of_machine.value_or(""), reactor_or_none()});
      });
      threads = told->get_future().get();
      return !threads.first.empty() && !threads.second.empty();
    }));
    EXPECT_EQ(threads.first, threads.second);
    ++groups_of_reactor[threads.first];
  }
  EXPECT_EQ(groups_of_reactor.size(), 4U);
  for (const auto& [reactor, groups] : groups_of_reactor) EXPECT_EQ(groups, 3);
}

TEST_F(HostTest, AMachineThatHangsHoldsUpNoOtherGroup) {
  std::promise<void> release;
  other_ = [gate = release.get_future().share()](std::string_view) { return gate.wait(), "done"; };
  host_options_.loop_threads = host_options_.reactors = 1;
  FoundGroup("slow", "a");
  FoundGroup("quick", "a");
  const Future<std::string> held = At('a', "slow").Call("wait");
  EXPECT_TRUE(lines_.Await("slow: the state machine's Apply has been running"));
  EXPECT_EQ(Add('a', "quick"), "1");
  At('a', "slow").Stop();
  EXPECT_EQ(Add('a', "quick"), "2");
  release.set_value();
  EXPECT_EQ(At('a', "slow").Wait(), Status::Ok());
}

TEST_F(HostTest, MoreSlowMachinesThanThreadsHoldUpNoQuickGroup) {
  std::promise<void> release;
  other_ = [gate = release.get_future().share()](std::string_view) { return gate.wait(), "done"; };
  host_options_.machine_threads = host_options_.reactors = 1;
  for (const char* group : {"quick", "1", "2", "3", "4"}) FoundGroup(group, "a");
  const long threads = Threads();
  for (const std::string group : {"1", "2", "3", "4"}) {
    At('a', group).Ask("wait", [](const auto& /*answer*/) {});
    EXPECT_TRUE(lines_.Await(group + ": the state machine's Answer has been running"));
  }
  EXPECT_EQ(Add('a', "quick"), "1");
  release.set_value();
  EXPECT_TRUE(Eventually([&] { return Threads() <= threads; }));
}

TEST_F(HostTest, MoreHungCallbacksThanThreadsHoldUpNoQuickGroup) {
  host_options_.loop_threads = host_options_.reactors = 1;
  for (const char* group : {"quick", "1", "2", "3", "4"}) FoundGroup(group, "a");
  const long threads = Threads();
  std::promise<void> release;
  const std::shared_future<void> gate = release.get_future().share();
  std::atomic<int> hung = 0;
  for (const char* group : {"1", "2", "3", "4"}) {
    At('a', group).Call("add", [&hung, gate](const Result<std::string>& /*reply*/) {
      ++hung;
      gate.wait();
    });
  }
  EXPECT_TRUE(Eventually([&] { return hung == 4; }));
  EXPECT_EQ(Add('a', "quick"), "1");
  release.set_value();
  EXPECT_TRUE(Eventually([&] { return Threads() <= threads; }));
}

TEST_F(HostTest, ACallbackThatHangsHoldsUpNoOtherGroup) {
  host_options_.reactors = 1;
  FoundGroup("slow", "a");
  FoundGroup("quick", "a");
  std::promise<void> release;
  std::atomic<bool> hangs = false;
  At('a', "slow").Call("add", [&, gate = release.get_future().share()](const Result<std::string>&) {
    At('a', "quick").Call("add", [&hangs](const Result<std::string>&) { hangs = true; });
    gate.wait();
  });
  EXPECT_TRUE(Eventually([&] { return hangs.load(); }));
  EXPECT_EQ(*(*Client::Make(ClientFor("quick")))->Call("add").get(), "2");
  release.set_value();
}

TEST_F(HostTest, ALogThatHangsAtARefusedTrunkHoldsUpNoGroup) {
  std::promise<void> release;
  const auto hangs = std::make_shared<std::atomic<bool>>(false);
  host_log_ = [hangs, gate = release.get_future().share()](Severity, const std::string& line) {
    if (line.starts_with("refused a trunk") && !hangs->exchange(true)) gate.wait();
  };
  has_tls_ = has_host_certificates_ = true;
  host_options_.reactors = 1;
  FoundGroup("one", "a");
  const auto lost = *GroupsClient::Make({.servers = ParseServer(Server('a'))->peer_address,
                                         .tls = CertifyFor({"*"}, Holder::kUser, "ann")});
  (*lost->Of("one"))->Ask("sum", [](const auto& /*answer*/) {});
  EXPECT_TRUE(Eventually([&] { return hangs->load(); }));
  EXPECT_EQ(Add('a', "one"), "1");
  release.set_value();
}

TEST_F(HostTest, AGroupFailsAloneAndIsNamedInLogAndMetrics) {
  other_ = [](std::string_view) -> std::string { throw std::runtime_error("oops"); };
  FoundGroup("bad", "a");
  FoundGroup("good", "a");
  EXPECT_FALSE(At('a', "bad").Call("throw").get());
  EXPECT_TRUE(Says(At('a', "bad").Wait().message(), "oops"));
  EXPECT_EQ(Add('a', "good"), "1");
  EXPECT_TRUE(lines_.Await("bad: the service ends"));
  EXPECT_TRUE(Eventually([&] {
    return bool(Says(HostOf('a').metrics(),
                     "# TYPE quorate_ready gauge\nquorate_ready{group=\"bad\"} 0\n"
                     "quorate_ready{group=\"good\"} 1\n#"));
  }));
  EXPECT_EQ(HostOf('a').verdicts().at("bad").state, ServerState::kFailed);
  EXPECT_TRUE(Says(HostOf('a').verdicts().at("bad").reason, "oops"));
  EXPECT_TRUE(Eventually([&] { return HostOf('a').verdicts().at("good").is_ready; }));
  EXPECT_TRUE(
      Says(HostOf('a').metrics(), "quorate_sync_seconds_bucket{group=\"good\",le=\"+Inf\"} "));
}

TEST_F(HostTest, AGroupFailsAloneIfItThrowsInTheBackground) {
  options_.tuning.replica.snapshot_log_bytes = 1024;
  options_.tuning.replica.covered_log_bytes = options_.tuning.replica.tail_bytes_max = 100;
  FoundGroup("bad", "a");
  FoundGroup("good", "b");
  const auto is_log_truncated = [&] {
    Add('a', "bad");
    const NodeStatus status = At('a', "bad").status();
    return status.log_bytes < 8 * status.chosen.value();  // each entry counts more than that
  };
  ASSERT_TRUE(Eventually(is_log_truncated));
  const auto bad = HostOf('b').Join("bad", {.servers = ClientAddress('a')},
                                    std::make_unique<ThrowsAtRestore>(), options_);
  EXPECT_TRUE(lines_.Await("bad: the service ends"));
  EXPECT_TRUE(Says(lines_.text(), "oops"));
  EXPECT_EQ(Add('b', "good"), "1");
}

TEST_F(HostTest, AGroupThatThrowsInItsReplayIsAnErrorOfStart) {
  struct ThrowsEarly final : Tally {
    void BeforeCommand(const ApplyContext& /*context*/) override {
      throw std::runtime_error("oops");
    }
  };
  options_.tuning.stop_time_max = {};
  FoundGroup("bad", "a");
  for (const char* sum : {"1", "2", "3"}) EXPECT_EQ(Add('a', "bad"), sum);
  groups_.clear();
  EXPECT_TRUE(
      Says(MessageOf(HostOf('a').Start("bad", std::make_unique<ThrowsEarly>(), options_)), "oops"));
  ASSERT_EQ(StartGroup('a', "bad"), Status::Ok());
  EXPECT_EQ(Add('a', "bad"), "4");
}

TEST_F(HostTest, AHostThatComesBackGetsItsShareOfLeaders) {
  for (const char* group : {"1", "2", "3", "4", "5", "6"}) FoundGroup(group, "abc");
  hosts_.erase('c');
  std::erase_if(groups_, [](const auto& each) { return each.first.first == 'c'; });
  EXPECT_TRUE(Eventually([&] { return LedBy('a') + LedBy('b') == 6; }));
  const auto names = HostOf('c').ListGroups();
  for (const std::string& group : *names) ASSERT_EQ(StartGroup('c', group), Status::Ok());
  EXPECT_TRUE(Eventually([&] { return LedBy('a') == 2 && LedBy('b') == 2 && LedBy('c') == 2; }));
}

TEST_F(HostTest, N1_ADeletedGroupComesBackOnlyByJoin) {
  FoundGroup("one", "abc");
  EXPECT_EQ(Add('c', "one"), "1");
  EXPECT_EQ(HostOf('c').Delete("one").code(), ErrorCode::kConflict);
  groups_.erase({'c', "one"});
  EXPECT_EQ(HostOf('c').Delete("one"), Status::Ok());
  hosts_.erase('c');
  EXPECT_TRUE(HostOf('c').ListGroups()->empty());
  EXPECT_TRUE(Says(Init('c', "one", "abc").message(), "forgotten its votes"));
  EXPECT_EQ(StartGroup('c', "one").code(), ErrorCode::kNotFound);
  ASSERT_EQ(Join('c', "one", "c"), Status::Ok());
  EXPECT_EQ(Add('c', "one"), "2");
  groups_.erase({'c', "one"});
  EXPECT_EQ(HostOf('c').Delete("one"), Status::Ok());
}

// This pins the layout of a host's directory.
TEST_F(HostTest, OpensTheDirectoryOfALoneServiceAndFinishesADeletion) {
  Found("ab");
  EXPECT_EQ(*services_['a']->Call("add").get(), "1");
  services_.erase('a');
  std::filesystem::create_directories(folder_ / "host-a/groups");
  std::filesystem::create_directories(folder_ / "host-a/deleted/old/db");
  std::filesystem::rename(OptionsOf('a').directory, folder_ / "host-a/groups/misnamed");
  EXPECT_EQ(StartGroup('a', "misnamed").code(), ErrorCode::kForeign);
  std::filesystem::rename(folder_ / "host-a/groups/misnamed", folder_ / "host-a/groups/tally");
  ASSERT_EQ(StartGroup('a', "tally"), Status::Ok());
  EXPECT_EQ(Add('a', "tally"), "2");
  EXPECT_TRUE(std::filesystem::is_empty(folder_ / "host-a/deleted/old"));
  EXPECT_EQ(Init('a', "old", "a").code(), ErrorCode::kConflict);
}

TEST_F(HostTest, WarnsOfAGroupThatIsKnownAtOtherAddressesAndDeletesNothingBehindALink) {
  Found("b");
  services_.clear();
  const std::string elsewhere = OptionsOf('b').directory;
  std::filesystem::create_directory_symlink(elsewhere, HostOf('a').DirectoryOf("tally"));
  std::filesystem::create_directory_symlink(elsewhere, folder_ / "host-a/deleted/old");
  EXPECT_TRUE(Says(HostOf('a').Delete("tally").message(), "symbolic link"));
  hosts_.clear();
  ASSERT_EQ(StartGroup('a', "tally"), Status::Ok());
  EXPECT_TRUE(lines_.Await("and not at its host"));
}

TEST_F(HostTest, M2_AGroupHasAReadReplicaOnAnotherHost) {
  FoundGroup("one", "a");
  const auto replica =
      HostOf('b').Join("one", {.servers = ClientAddress('a'), .is_read_replica = true},
                       std::make_unique<Tally>(), options_);
  ASSERT_EQ(MessageOf(replica), "no error");
  EXPECT_EQ(*(*replica)->Call("add").get(), "1");
  EXPECT_EQ(*(*replica)->Ask("sum").get(), "1");
  hosts_.erase('b');
  EXPECT_EQ(Add('a', "one"), "2");
}

TEST_F(HostTest, RefusesGroupsBeyondItsLimits) {
  host_options_.groups_max = 1;
  FoundGroup("one", "a");
  ASSERT_EQ(Init('a', "two", "a"), Status::Ok());
  EXPECT_TRUE(Says(StartGroup('a', "two").message(), "group two: the host has its 1 groups"));
  groups_.clear();
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit low{256, limit.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_TRUE(Says(StartGroup('a', "two").message(), "the process may have 256"));
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(StartGroup('a', "two"), Status::Ok());
}

TEST_F(HostTest, OnlyTheGroupsThatRunTakeRoom) {
  host_options_.groups_max = 2;
  FoundGroup("one", "a");
  for (const std::string group : {"two", "three", "four"})
    ASSERT_EQ(Init('a', group, "a"), Status::Ok());
  ASSERT_EQ(StartGroup('a', "two"), Status::Ok());
  EXPECT_EQ(StartGroup('a', "three").code(), ErrorCode::kOverloaded);
  groups_.erase({'a', "two"});
  ASSERT_EQ(HostOf('a').Delete("two"), Status::Ok());
  EXPECT_EQ(StartGroup('a', "three"), Status::Ok());
  EXPECT_EQ(StartGroup('a', "four").code(), ErrorCode::kOverloaded);
}

TEST_F(HostTest, RefusesClientsBeyondItsLimitUntilOneLeaves) {
  host_options_.clients_max = 6;
  FoundGroup("one", "a");
  FoundGroup("two", "a");
  std::vector<std::unique_ptr<Client>> clients;
  while (clients.size() < 6)
    ASSERT_TRUE(clients.emplace_back(*Client::Make(ClientFor("one")))->Ask("sum").get());
  EXPECT_TRUE(IsRefusedWith("one", "takes no more"));
  EXPECT_TRUE((*Client::Make(ClientFor("two")))->Ask("sum").get()) << "each group has a reserve";
  clients.pop_back();
  EXPECT_TRUE((*Client::Make(ClientFor("one")))->Ask("sum").get());
}

TEST_F(HostTest, SaysWhatIsWrongWithARequest) {
  FoundGroup("one", "a");
  for (const char* name : {"", "..", "../one", "a b"})
    EXPECT_EQ(HostOf('a').Delete(name).code(), ErrorCode::kInvalidArgument) << name;
  EXPECT_EQ(HostOf('a').Delete("none").code(), ErrorCode::kNotFound);
  EXPECT_EQ(StartGroup('a', "one").code(), ErrorCode::kConflict);
  EXPECT_TRUE(
      Says(HostOf('a').Init("two", {"a" + Server('b').substr(1)}).message(), "this host is"));
  EXPECT_TRUE(Says(HostOf('a').Init("two", {Server('a')}, {.directory = "x"}).message(), "leave"));
  options_.forks_for_snapshots = true;
  EXPECT_TRUE(Says(StartGroup('a', "two").message(), "pause and copy all groups"));
  EXPECT_TRUE(Says(MessageOf(Open('a')), "in use"));
  host_options_.disk_threads = 0;
  EXPECT_TRUE(Says(MessageOf(Open('b')), "threads"));
}

TEST_F(HostTest, DoesNotWaitInAStateMachine) {
  other_ = [&host = HostOf('a')](std::string_view) { return host.Delete("two").message(); };
  FoundGroup("one", "a");
  EXPECT_TRUE(Says(*At('a', "one").Ask("delete").get(), "in a state machine"));
}

TEST_F(HostTest, AServiceMayOutliveItsHost) {
  FoundGroup("one", "a");
  HostOf('a').Stop();
  EXPECT_TRUE(Says(StartGroup('a', "two").message(), "the host was stopped"));
  hosts_.clear();
  EXPECT_EQ(At('a', "one").Wait(), Status::Ok());
  EXPECT_EQ(At('a', "one").Call("add").get().error().code(), ErrorCode::kUnavailable);
}

TEST(HostBudgetsTest, SharesAndChecksOfAgeGoByTheNumberOfGroups) {
  using std::chrono::seconds;
  const auto fitted = [](const HostOptions& host, std::size_t groups, ServiceOptions options = {}) {
    detail::FitToBudgets(host, groups, options);
    return std::pair(options.storage.write_buffer_bytes >> 10, options.tuning.age_check_interval);
  };
  using Fitted = std::pair<std::size_t, std::optional<Duration>>;
  EXPECT_EQ(fitted({}, 0), Fitted(2048, seconds{1}));
  EXPECT_EQ(fitted({}, 128), Fitted(2048, seconds{1}));
  EXPECT_EQ(fitted({}, 1000), Fitted(256, seconds{8}));
  EXPECT_EQ(fitted({.groups_max = 512}, 3), Fitted(512, seconds{1}));
  EXPECT_EQ(fitted({}, 1000, {.tuning = {.age_check_interval = seconds{2}}}),
            Fitted(256, seconds{2}));
}

TEST_F(HostTest, TheDefaultsServeACrowdWhoseStatusesFollowTheirGroups) {
  host_options_ = {.clients_max = 64, .free_bytes_min = 0, .reactors = 1};
  for (int i = 0; i < 130; ++i) {
    ASSERT_EQ(Init('a', std::to_string(i), "a"), Status::Ok());
    ASSERT_EQ(StartGroup('a', std::to_string(i)), Status::Ok());
  }
  ASSERT_TRUE(Eventually([&] { return LedBy('a') == 130; }));
  EXPECT_TRUE(std::filesystem::exists(HostOf('a').DirectoryOf("0") + "/../../groups.journal"));
  EXPECT_EQ(Add('a', "129"), "1");
  const Slot applied = At('a', "129").AskForStatus().get()->applied;
  EXPECT_TRUE(Eventually([&] { return At('a', "129").status().applied >= applied; }));
}

TEST_F(HostTest, AGroupKeepsOnlyItsShareOfTheLogs) {
  host_options_.logs_bytes = host_options_.groups_max << 20;
  other_ = [](std::string_view) { return "done"; };
  FoundGroup("one", "a");
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(At('a', "one").Call(std::string(100'000, 'x')).get());
  EXPECT_TRUE(
      Eventually([&] { return At('a', "one").AskForStatus().get()->log_bytes < 2'500'000; }));
}

}  // namespace
}  // namespace paxos::service::host_test
