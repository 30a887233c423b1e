// A server's directory, and its peers, meet another program.
#include <fstream>

#include "paxos/typed/machine.h"
#include "quorate/admin.h"
#include "quorate/typed.h"
#include "service/files/history.h"
#include "storage/sqlite_state.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::service_upgrade_test {

struct Before {
  int amount = 1;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
// One more field, and no BOOST_CLASS_VERSION.
struct After {
  int amount = 1, owner = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount& owner; }
};
template <class Add, int kAddedToReplies = 0>
struct Sum {
  using Call = Add;
  using Question = int;
  int Apply(const Add& add) { return (sum += add.amount) + kAddedToReplies; }
  [[nodiscard]] int Answer(int /*question*/) const { return sum; }
  void serialize(auto& archive, unsigned /*version*/) { archive& sum; }
  int sum = 0;
};

// Its calls and questions are statements.
template <std::uint32_t kProgram>
struct Files : storage::SqliteState {
  static constexpr std::uint32_t kLevel = kProgram;
  using Call = std::string;
  using Question = std::string;
  explicit Files(const std::string& name = "'new'")
      : SqliteState("CREATE TABLE files(name DEFAULT " + name + ")") {}
  bool Apply(const std::string& sql) { return Run(sql); }
  [[nodiscard]] std::string Answer(const std::string& sql) const {
    return SelectOne<std::string>(sql).value_or("none");
  }
  void OnNewLevel(std::uint32_t level) override {
    Run(level == 2 ? "ALTER TABLE files ADD COLUMN owner DEFAULT 'ann'"
                   : "CREATE UNIQUE INDEX names ON files(name)");
  }
};

// As in a log without terms, or as a ServiceMachine: only the history tells what was applied.
template <class Logic>
struct WithoutShapes final : ServiceMachine {
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    return typed.Apply(context, call);
  }
  [[nodiscard]] std::string Answer(std::string_view asked) const override {
    return typed.Answer(asked);
  }
  [[nodiscard]] std::string Snapshot() const override { return typed.Snapshot(); }
  Status Restore(std::string_view snapshot) override { return typed.Restore(snapshot); }
  [[nodiscard]] bool MeansUnreadable(std::string_view reply) const override {
    return typed.MeansUnreadable(reply);
  }
  [[nodiscard]] std::optional<bool> CanRead(std::uint32_t level,
                                            std::string_view call) const override {
    return typed.CanRead(level, call);
  }
  Typed<Logic> typed;
};

template <class Logic>
std::unique_ptr<ServiceMachine> MachineOf() {
  using Machine =
      std::conditional_t<std::is_base_of_v<DiskState, Logic>, Typed<Logic>, WithoutShapes<Logic>>;
  return std::make_unique<Machine>();
}

class ServiceUpgradeTest : public ServiceCluster {
 protected:
  // A stop saves nothing, so each start has calls to replay, as after a crash.
  ServiceUpgradeTest() { options_.tuning.stop_time_max = {}; }

  void Init(const std::string& names) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
  }
  template <class Logic>
  TypedClient<Logic> Started(char name = 'a') {
    services_.erase(name);
    services_[name] = *Service::Start(OptionsOf(name), MachineOf<Logic>());
    return TypedClient<Logic>(*services_[name]);
  }
  template <class Logic>
  Result<DirectoryInfo> Examined() {
    services_.erase('a');
    return Examine(OptionsOf('a'), MachineOf<Logic>());
  }
  void AddThreeAfterNonsense() {
    Init("a");
    const auto sum = Started<Sum<Before>>();
    ASSERT_TRUE(sum.client().Call("nonsense").get());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(sum.Call(Before{}).get());
    services_.clear();
  }
  static auto WithAnotherSchema() {
    return std::make_unique<Typed<Files<1>>>(std::in_place, "'open'");
  }
};

TEST_F(ServiceUpgradeTest, U2_AProgramThatCannotReadAppliedCallsDoesNotServeAndTheFormerStillDoes) {
  AddThreeAfterNonsense();
  const auto refused = Service::Start(OptionsOf('a'), MachineOf<Sum<After>>());
  ASSERT_TRUE(Says(MessageOf(refused), "BOOST_CLASS_VERSION"));
  EXPECT_EQ(refused.error().code(), ErrorCode::kForeign);
  EXPECT_EQ(MessageOf(Examined<Sum<After>>()), MessageOf(refused));
  EXPECT_TRUE(Examined<Sum<Before>>()->warnings.empty());
  EXPECT_EQ(*Started<Sum<Before>>().Ask(0).get(), 3);
}

TEST_F(ServiceUpgradeTest, U2_ItIsRefusedThoughASnapshotCoversTheCalls) {
  AddThreeAfterNonsense();
  Started<Sum<Before>>();
  ASSERT_TRUE(Backup({.servers = ClientAddress('a')}, folder_ / "backup"));
  EXPECT_TRUE(Says(MessageOf(Examined<Sum<After>>()), "BOOST_CLASS_VERSION"));
  EXPECT_FALSE(Service::Start(OptionsOf('a'), MachineOf<Sum<After>>()));
  std::filesystem::remove(folder_ / "a/history");
  EXPECT_EQ(*Started<Sum<After>>().Ask(0).get(), 3);  // so nothing was replayed
}

TEST_F(ServiceUpgradeTest, U2_AnIdleServerWritesItsHistoryAgainInCaseItWasDamaged) {
  AddThreeAfterNonsense();
  const std::string file = folder_ / "a/history";
  const auto lose_file_and_idle_for = [&](Duration time) {
    detail::History history(folder_ / "a", LogToStderr);  // its destructor waits for the write
    std::filesystem::rename(file, file + ".away");
    history.SaveIfDue(Instant{} + time);
  };
  lose_file_and_idle_for(std::chrono::minutes{1});
  EXPECT_FALSE(std::filesystem::exists(file));
  std::filesystem::rename(file + ".away", file);
  lose_file_and_idle_for(std::chrono::minutes{10});
  EXPECT_TRUE(std::filesystem::exists(file));
}

TEST_F(ServiceUpgradeTest, U2_AJoinerStopsAtACallThatAMemberHasApplied) {
  AddThreeAfterNonsense();
  Started<Sum<Before>>();
  const Joining joining{Server('b'), ClientAddress('a')};
  {
    const auto joined = Service::Join(OptionsOf('b'), joining, MachineOf<Sum<After>>());
    EXPECT_TRUE(
        Says(joined ? (*joined)->Wait().message() : MessageOf(joined), "BOOST_CLASS_VERSION"));
  }
  EXPECT_TRUE(Service::Join(OptionsOf('b'), joining, MachineOf<Sum<Before>>()));
}

TEST_F(ServiceUpgradeTest, U2_AMemberStillKnowsItsCallsAfterASnapshotHasSkippedLaterOnes) {
  AddThreeAfterNonsense();
  const std::string history = folder_ / "a/history";
  std::filesystem::copy(history, folder_ / "lagging");
  ASSERT_TRUE(Started<Sum<Before>>().Call(Before{}).get());
  ASSERT_TRUE(Backup({.servers = ClientAddress('a')}, folder_ / "backup"));
  services_.clear();
  std::filesystem::rename(folder_ / "lagging", history);  // as after a crash
  ASSERT_TRUE(Started<Sum<Before>>().Call(Before{}).get());
  services_.clear();

  detail::History kept(folder_ / "a", lines_.log());
  ASSERT_EQ(kept.outline().gaps.size(), 1U);
  const auto [first, last] = kept.outline().gaps.front();
  Typed<Sum<After>> machine;
  const auto may_skip = [&](CommandIndex index) {
    return kept.OnCall(machine, {.index = index}, "", machine.Apply({}, "")).ok();
  };
  EXPECT_FALSE(may_skip(first.prev()));
  EXPECT_TRUE(may_skip(first) && may_skip(last));
  EXPECT_FALSE(may_skip(kept.outline().last));
}

// A joiner that knows the calls 1 to 9, but for a gap at 3. Its first program is a wrong one.
class HistoryGapTest : public ServiceUpgradeTest {
 protected:
  HistoryGapTest() {
    const CommandIndex gap{3};
    const detail::Outline outline{.last = CommandIndex{9}, .gaps = {{gap, gap}}};
    EXPECT_EQ(detail::History::Inherit(folder_ / "", outline), Status::Ok());
    RestartWith<After>();
  }
  template <class Add>
  void RestartWith() {
    if (history_) history_->Save();
    machine_ = std::make_unique<Typed<Sum<Add>>>();
    history_ = std::make_unique<detail::History>(folder_ / "", lines_.log());
    EXPECT_EQ(history_->CheckMachine(*machine_), Status::Ok());
  }
  std::string Apply(std::uint64_t index,
                    const std::string& call = EncodeCall<Sum<Before>>(Before{})) {
    const CallContext context{.index = CommandIndex{index}};
    history_->OnCommand(context.index);
    return history_->OnCall(*machine_, context, call, machine_->Apply(context, call)).message();
  }

  std::unique_ptr<ServiceMachine> machine_;
  std::unique_ptr<detail::History> history_;
};

TEST_F(HistoryGapTest, U2_TheRightProgramDoesNotGoOnAfterACallThatAWrongOneHasPassedOver) {
  EXPECT_EQ(Apply(3), "");
  EXPECT_TRUE(Says(Apply(5), "Earlier calls were passed over"));
  RestartWith<Before>();
  EXPECT_TRUE(Says(Apply(5), "replace this server"));
}

TEST_F(HistoryGapTest, U2_TheRightProgramGoesOnIfItAppliesThatCallAgain) {
  EXPECT_EQ(Apply(3), "");
  RestartWith<Before>();
  EXPECT_EQ(Apply(3), "");
  RestartWith<Before>();
  EXPECT_EQ(Apply(5), "");
}

TEST_F(HistoryGapTest, U3_ACallThatTheShapesHaveKeptOutIsNotMissedLater) {
  history_->OnShapes("agreed");
  EXPECT_EQ(Apply(3), "");
  RestartWith<Before>();
  EXPECT_EQ(Apply(5), "");
}

TEST_F(HistoryGapTest, U2_NonsenseInAGapStopsNoProgram) {
  EXPECT_EQ(Apply(3, "nonsense"), "");
  RestartWith<Before>();
  EXPECT_EQ(Apply(5), "");
}

TEST_F(ServiceUpgradeTest, U2_AStateThatWasSavedWithoutACallIsRefusedBeforeAnyFurtherCall) {
  AddThreeAfterNonsense();
  const CommandIndex last{1000};
  const detail::Outline one_gap{.last = last, .gaps = {{CommandIndex{1}, last}}};
  ASSERT_EQ(detail::History::Inherit(folder_ / "a", one_gap), Status::Ok());
  Started<Sum<After>>();
  ASSERT_TRUE(Backup({.servers = ClientAddress('a')}, folder_ / "backup"));
  EXPECT_TRUE(Says(MessageOf(Examined<Sum<Before>>()), "replace this server"));
  const auto refused = Service::Start(OptionsOf('a'), MachineOf<Sum<Before>>());
  EXPECT_TRUE(Says(MessageOf(refused), "replace this server"));
}

TEST_F(ServiceUpgradeTest, U2_AnUnreadableCallIsReportedAsItComes) {
  AddThreeAfterNonsense();
  EXPECT_TRUE(lines_.Await("cannot read 1 of the calls"));
}

TEST_F(ServiceUpgradeTest, U2_WithoutAHistoryUnreadableCallsAreReported) {
  AddThreeAfterNonsense();
  std::filesystem::remove(folder_ / "a/history");
  EXPECT_TRUE(Says(Describe(*Examined<Sum<After>>()), "cannot read 4 of the calls"));
  Started<Sum<After>>();
  EXPECT_TRUE(lines_.Await("cannot read 4 of the calls"));
  std::ofstream(folder_ / "a/replay").close();
  EXPECT_EQ(*Started<Sum<Before>>().Ask(0).get(), 3);
}

TEST_F(ServiceUpgradeTest, K3_AWrongQuestionGetsAnErrorAndChangesNothing) {
  Init("a");
  const auto files = Started<Files<1>>();
  EXPECT_TRUE(*files.Call("INSERT INTO files VALUES (1)").get());
  EXPECT_TRUE(Says(MessageOf(files.Ask("SELECT owner FROM files").get()), "no such column: owner"));
  EXPECT_TRUE(Says(MessageOf(files.Ask("DELETE FROM files RETURNING 1").get()), "may only read"));
  EXPECT_EQ(*files.Ask("SELECT count(*) FROM files").get(), "1");
}

TEST_F(ServiceUpgradeTest, AnIdleClusterMigratesOnceAndExamineTriesTheNextMigration) {
  Init("a");
  EXPECT_TRUE(*Started<Files<1>>().Call("INSERT INTO files VALUES (1), (1)").get());
  EXPECT_EQ(Examined<Files<1>>()->tried_level, 0U);
  EXPECT_TRUE(Says(Describe(*Examined<Files<2>>()), "the migration to machine level 2 works"));
  for (int start = 0; start < 2; ++start) {
    const auto files = Started<Files<2>>();
    while (files.Ask("SELECT owner FROM files").get().value_or("") != "ann")
      ASSERT_EQ(services_['a']->status().failure, "");
  }
  EXPECT_TRUE(Says(MessageOf(Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                           std::make_unique<Typed<Files<1>>>())),
                   "too old to join"));
  EXPECT_TRUE(Says(MessageOf(Examined<Files<3>>()), "UNIQUE constraint failed"));
}

TEST_F(ServiceUpgradeTest, AnotherSchemaIsRefusedAtAJoinAndWithoutTheDatabase) {
  Init("a");
  EXPECT_TRUE(*Started<Files<1>>().Call("INSERT INTO files DEFAULT VALUES").get());
  EXPECT_TRUE(Says(MessageOf(Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                           WithAnotherSchema())),
                   "another schema"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "b"));
  services_.clear();
  std::filesystem::remove_all(folder_ / "a/machine");
  EXPECT_TRUE(
      Says(MessageOf(Service::Start(OptionsOf('a'), WithAnotherSchema())), "another schema"));
}

TEST_F(ServiceUpgradeTest, FoundersWithDifferentSchemasDoNotBegin) {
  Init("ab");
  Started<Files<1>>();
  services_['b'] = *Service::Start(OptionsOf('b'), WithAnotherSchema());
  while (!Says(services_['a']->status().health.no_progress, "another schema"))
    ASSERT_FALSE(ClientOf('a')->AskForStatus().get()->leader);
}

}  // namespace paxos::service::service_upgrade_test
