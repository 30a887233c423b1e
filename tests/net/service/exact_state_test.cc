// F1, C4: what real servers do with a state that cannot be saved or compared, and with a backup
// that cannot be loaded.
#include "paxos/typed/machine.h"
#include "quorate/admin.h"
#include "quorate/typed.h"
#include "storage/sqlite_state.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::exact_state_test {

enum class Id : std::uint64_t {};

struct Part {
  Id id{};
  void serialize(auto& archive, unsigned /*version*/) { archive& id; }
};

// With the id 1, its pointer points into the state itself.
struct Aliasing {
  using Call = Id;
  using Question = int;
  void Apply(Id id) {
    part.id = id;
    alias = id == Id{1} ? std::shared_ptr<Part>(&part, [](Part* /*part*/) {}) : nullptr;
  }
  [[nodiscard]] Id Answer(int /*question*/) const { return part.id; }
  void serialize(auto& archive, unsigned /*version*/) { archive& part& alias; }
  Part part;
  std::shared_ptr<Part> alias;
};

struct Hashed {
  using Call = int;
  void Apply(int number) { numbers.insert(number); }
  void serialize(auto& archive, unsigned /*version*/) { archive& numbers; }
  std::unordered_set<int> numbers;
};

struct Notes : storage::SqliteState {
  Notes() : SqliteState("CREATE TABLE notes(body)") {}
  using Call = std::string;
  bool Apply(const std::string& body) { return Run("INSERT INTO notes VALUES (?)", body); }
};

class ExactStateTest : public ServiceCluster, public testing::WithParamInterface<bool> {
 protected:
  ExactStateTest() { options_.forks_for_snapshots = GetParam(); }

  template <class Logic>
  TypedClient<Logic> Founded() {
    EXPECT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
    return Started<Logic>();
  }
  template <class Logic>
  TypedClient<Logic> Started() {
    services_.clear();
    services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Typed<Logic>>());
    AwaitMembersLevel();
    return TypedClient<Logic>(*services_['a']);
  }
  ClientOptions Admin() { return {.servers = ClientAddress('a'), .timeout = kPatience, .log = {}}; }
  ServerVerdict Verdict() { return services_['a']->status().verdict; }

  const std::string backup_ = folder_ / "backup";
};

TEST_P(ExactStateTest, F1_AStateThatCouldNotComeBackKeepsItsLogAndTheVerdictTells) {
  ASSERT_TRUE(Founded<Aliasing>().Call(Id{1}).get());
  ClientOptions impatient = Admin();
  impatient.timeout = milliseconds{200};  // it asks again for so long
  EXPECT_TRUE(Eventually([&] {
    return Says(MessageOf(Backup(impatient, backup_)), "Part points into another object");
  }));
  EXPECT_TRUE(Says(Verdict().reason, "cannot save its state, so its log is not cut"));
  EXPECT_TRUE(Verdict().is_ready);
  EXPECT_EQ(*Started<Aliasing>().Ask(0).get(), Id{1});
}

TEST_P(ExactStateTest, F1_AWideEnumOutlastsASnapshot) {
  ASSERT_TRUE(Founded<Aliasing>().Call(Id{5'000'000'000}).get());
  ASSERT_EQ(MessageOf(Backup(Admin(), backup_)), "no error");
  EXPECT_EQ(*Started<Aliasing>().Ask(0).get(), Id{5'000'000'000});
  EXPECT_TRUE(lines_.Await("went on with the snapshot"));
}

TEST_P(ExactStateTest, C4_AnUnorderedContainerIsNotComparedAndThatIsNoTrouble) {
  ASSERT_TRUE(Founded<Hashed>().Call(1).get());
  const Result<StateComparison> compared = Verify(Admin());
  ASSERT_TRUE(Says(MessageOf(compared), "std::unordered_set<int"));
  EXPECT_EQ(compared.error().reason(), ErrorReason::kNotComparable);
  EXPECT_EQ(Verdict().reason, "");
  EXPECT_EQ(MessageOf(Backup(Admin(), backup_)), "no error");
}

TEST_P(ExactStateTest, TheCheckOfABackupLoadsItIntoAMachineInMemory) {
  ASSERT_TRUE(Founded<Hashed>().Call(1).get());
  const std::string tag = Backup(Admin(), backup_)->tag;
  EXPECT_EQ(CheckBackup(backup_, std::make_unique<Typed<Hashed>>())->tag, tag);
  EXPECT_TRUE(Says(MessageOf(CheckBackup(backup_, std::make_unique<Typed<Notes>>())),
                   "the state machine cannot read"));
  EXPECT_TRUE(Says(MessageOf(CheckBackup(backup_, nullptr)), "null"));
}

TEST_P(ExactStateTest, TheCheckOfABackupLoadsItIntoADatabase) {
  ASSERT_TRUE(Founded<Notes>().Call("one").get());
  ASSERT_TRUE(Backup(Admin(), backup_));
  EXPECT_EQ(MessageOf(CheckBackup(backup_, std::make_unique<Typed<Notes>>())), "no error");
  EXPECT_FALSE(CheckBackup(backup_, std::make_unique<Typed<Hashed>>()));
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutAFork, ExactStateTest, testing::Bool());

TEST(TuningTest, SettingOneFieldKeepsTheDefaultsOfTheOthers) {
  const ServiceOptions usual;
  const ServiceOptions tuned{.tuning = {.replica = {.alpha = usual.tuning.replica.alpha}}};
  EXPECT_TRUE(tuned.tuning.replica == usual.tuning.replica);
  EXPECT_EQ(tuned.tuning.age_check_interval, usual.tuning.age_check_interval);
  EXPECT_EQ(tuned.tuning.replica.commands_per_reply_check, 64U);
}

}  // namespace paxos::service::exact_state_test
