// What the examples wrote when their formats were new, and in each release from 0.3 on.
#include "examples/jobs/jobs.h"
#include "examples/store/store.h"
#include "quorate/admin.h"
#include "quorate/client.h"
#include "quorate/host.h"
#include "quorate/typed.h"
#include "service/tools/state_facts.h"
#include "test_paths.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::service_fixtures_test {

class ServiceFixturesTest : public ServiceCluster {
 protected:
  static std::string Fixture(const std::string& name) {
    return QUORATE_SOURCE_DIR "/tests/storage/released/" + name;
  }
  ServiceOptions CopyOf(const std::string& name) {
    namespace fs = std::filesystem;
    ServiceOptions options = OptionsOf('a');
    options.peer_listen = ClientAddress('a');
    options.client_listen = ClientAddress('b');
    fs::copy(Fixture(name), options.directory, fs::copy_options::recursive);
    for (const auto& file : fs::recursive_directory_iterator(folder_ / ""))
      fs::permissions(file, fs::perms::owner_all);
    return options;
  }
  template <class Logic>
  TypedClient<Logic> Started(const ServiceOptions& options) {
    services_.erase('a');
    services_['a'] = *Service::Start(options, std::make_unique<Typed<Logic>>());
    return TypedClient<Logic>(*services_['a']);
  }
  template <class Logic>
  TypedClient<Logic> Restored(const std::string& name) {
    Founding founding = FoundingOf('a', "a");
    founding.cluster += CheckBackup(Fixture(name))->tag;
    EXPECT_EQ(Restore(OptionsOf('a'), founding, Fixture(name), std::make_unique<Typed<Logic>>()),
              Status::Ok());
    return Started<Logic>(OptionsOf('a'));
  }
};

TEST_F(ServiceFixturesTest, TheBackupOfATypedMachineOpens) {
  EXPECT_EQ(*Restored<::Store>("typed.backup").Ask("colour").get(), "red");
}

// Its cluster was restored from typed.backup, and has then got "round".
TEST_F(ServiceFixturesTest, ASalvagedFileKnowsTheAncestorOfItsDirectory) {
  const detail::StateCandidate file = detail::ReadBackupCandidate(Fixture("salvaged/store.backup"));
  ASSERT_TRUE(file.facts.ancestor) << file.trouble.message();
  EXPECT_EQ(file.facts.ancestor, detail::ReadAncestor(Fixture("salvaged")));
  EXPECT_EQ(file.facts.ancestor->backup,
            detail::ReadBackupCandidate(Fixture("typed.backup")).facts.checksum);
  EXPECT_EQ(*Restored<::Store>("salvaged/store.backup").Ask("shape").get(), "round");
}

TEST_F(ServiceFixturesTest, TheBackupOfAMachineOnSqliteOpens) {
  const TypedClient<::Jobs> jobs = Restored<::Jobs>("jobs.backup");
  EXPECT_EQ(jobs.Call(::Take{"mail", std::chrono::hours{1}}).get()->body, "one");
  EXPECT_EQ(*jobs.Call(::Put{"mail", "three"}).get(), 3);
}

// Two jobs are in its checkpoint, and a third is only in its log.
TEST_F(ServiceFixturesTest, TheDirectoryOfAMachineOnSqliteOpens) {
  EXPECT_EQ(Started<::Jobs>(CopyOf("jobs")).Ask("mail").get()->ready, 3);
  EXPECT_TRUE(lines_.Await("went on with the checkpoint"));
}

// It is at level 2. Two jobs are in the database's file, and a third is only in its log.
TEST_F(ServiceFixturesTest, ADatabaseWithChecksumsOpensAsItIsAndRepeatsItsHistory) {
  const ServiceOptions options = CopyOf("checked-jobs");
  EXPECT_TRUE(Examine(options, std::make_unique<Typed<::Jobs>>())->warnings.empty());
  EXPECT_EQ(Started<::Jobs>(options).Ask("mail").get()->ready, 3);
  EXPECT_FALSE(Says(lines_.text(), "state-1.db"));
}

// The snapshot of a comparison has "red", and the log after it "round".
TEST_F(ServiceFixturesTest, ADirectoryOfFormat5Opens) {
  const TypedClient<::Store> store = Started<::Store>(CopyOf("format5"));
  EXPECT_TRUE(lines_.Await("went on with the snapshot"));
  EXPECT_EQ(*store.Ask("colour").get(), "red");
  EXPECT_EQ(*store.Ask("shape").get(), "round");
}

TEST_F(ServiceFixturesTest, ADirectoryOfFormat6Opens) {
  const TypedClient<::Store> store = Started<::Store>(CopyOf("format6"));
  EXPECT_EQ(*store.Ask("colour").get() + " " + *store.Ask("shape").get(), "red round");
}

TEST_F(ServiceFixturesTest, ADirectoryOfFormat7OpensWithItsTerms) {
  const TypedClient<::Store> store = Started<::Store>(CopyOf("format7"));
  EXPECT_EQ(*store.Ask("colour").get() + " " + *store.Ask("shape").get(), "red round");
  EXPECT_TRUE(Eventually([&] { return services_['a']->status().is_level_held; }));
}

// The typed machine of tests/embed/upgraded.cc.
struct Ids {
  enum class Id : std::uint64_t {};
  using Call = Id;
  using Question = int;
  void Apply(Id id) { ids.insert(id); }
  [[nodiscard]] std::vector<Id> Answer(int /*question*/) const { return {ids.begin(), ids.end()}; }
  void serialize(auto& archive, unsigned /*version*/) { archive& ids; }
  std::multiset<Id> ids;
};

// The snapshot has 7 and 5,000,000,000, and the log after it 8.
TEST_F(ServiceFixturesTest, ADirectoryOfCoreLevel9OpensWithItsWideEnum) {
  EXPECT_EQ(*Started<Ids>(CopyOf("level9")).Ask(0).get(),
            (std::vector{Ids::Id{7}, Ids::Id{8}, Ids::Id{5'000'000'000}}));
  EXPECT_TRUE(lines_.Await("went on with the snapshot"));
}

TEST_F(ServiceFixturesTest, SoDoesItsBackup) {
  EXPECT_EQ(*Restored<Ids>("level9.backup").Ask(0).get(),
            (std::vector{Ids::Id{7}, Ids::Id{5'000'000'000}}));
}

class ReleaseTest : public ServiceFixturesTest, public testing::WithParamInterface<std::string> {
 protected:
  using Texts = std::vector<std::string>;

  static Texts ValuesOf(const TypedClient<::Store>& store) {
    return {*store.Ask("colour").get(), *store.Ask("shape").get(), *store.Ask("size").get()};
  }
  static Texts TakeAll(const TypedClient<::Jobs>& jobs) {
    Texts taken;
    for (const std::string queue : {"mail", "print"}) {
      while (jobs.Ask(queue).get()->ready > 0) {
        const ::Job job = *jobs.Call(::Take{queue, std::chrono::hours{1}}).get();
        taken.push_back(queue + " " + std::to_string(job.id) + " " + job.body);
      }
    }
    return taken;
  }
};

// The snapshot has "red" and "round". The log swaps the colour, puts a size, and refuses a swap.
TEST_P(ReleaseTest, ItsTypedMachineOpensWholeAndGoesOn) {
  const ServiceOptions options = CopyOf(GetParam() + "/store");
  const TypedClient<::Store> store = Started<::Store>(options);
  EXPECT_TRUE(lines_.Await("went on with the snapshot"));
  EXPECT_EQ(ValuesOf(store), (Texts{"green", "round", "large"}));
  EXPECT_TRUE(*store.Call(::Write{"colour", "blue", "green"}).get());
  EXPECT_EQ(ValuesOf(Started<::Store>(options)), (Texts{"blue", "round", "large"}));
}

TEST_P(ReleaseTest, TheBackupOfItsTypedMachineOpensWhole) {
  EXPECT_EQ(ValuesOf(Restored<::Store>(GetParam() + "/store.backup")), (Texts{"red", "round", ""}));
}

// Two jobs are in the checkpoint, and two only in the log.
TEST_P(ReleaseTest, ItsMachineOnSqliteOpensWholeAndGoesOn) {
  const ServiceOptions options = CopyOf(GetParam() + "/jobs");
  const TypedClient<::Jobs> jobs = Started<::Jobs>(options);
  EXPECT_TRUE(lines_.Await("went on with the checkpoint"));
  EXPECT_EQ(TakeAll(jobs), (Texts{"mail 1 one", "mail 2 two", "mail 3 three", "print 4 four"}));
  EXPECT_EQ(*jobs.Call(::Put{"mail", "five"}).get(), 5);
  EXPECT_EQ(TakeAll(Started<::Jobs>(options)), Texts{"mail 5 five"});
}

TEST_P(ReleaseTest, ItsMachineOnSqliteHasItsEvents) {
  Subscription changes(Started<::Jobs>(CopyOf(GetParam() + "/jobs")).client(), "", {});
  for (std::int64_t id = 1; id <= 4; ++id) {
    const auto change = *DecodeValue<::Change>(changes.Next(kPatience).get()->data);
    EXPECT_EQ(change.id, id);
    EXPECT_EQ(change.what, "put");
  }
}

TEST_P(ReleaseTest, TheBackupOfItsMachineOnSqliteOpensWhole) {
  EXPECT_EQ(TakeAll(Restored<::Jobs>(GetParam() + "/jobs.backup")),
            (Texts{"mail 1 one", "mail 2 two"}));
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleaseTest, testing::Values("0.3", "0.4", "0.5", "0.6"));

// The machine of the example shards.
struct Counters {
  using Call = std::string;
  using Question = std::string;
  long Apply(const std::string& key) { return ++values[key]; }
  long Answer(const std::string& key) const { return values.contains(key) ? values.at(key) : 0; }
  std::map<std::string, long> values;
  void serialize(auto& archive, unsigned /*version*/) { archive& values; }
};

using HostOfReleaseTest = ReleaseTest;

// In shard-0 x is 3, and in shard-1 y is 5. The host has deleted shard-2.
TEST_P(HostOfReleaseTest, ItsDirectoryOpensWholeAndGoesOn) {
  const HostOptions options{.directory = CopyOf(GetParam() + "/host").directory,
                            .self = Server('a'),
                            .log = lines_.log(),
                            .free_bytes_min = 0};
  ASSERT_TRUE(std::filesystem::remove(options.directory + "/deleted/shard-2/.gitkeep"));
  for (long starts = 1; starts <= 2; ++starts) {
    const auto host = *Host::Open(options);
    EXPECT_EQ(*host->ListGroups(), (std::vector<std::string>{"shard-0", "shard-1"}));
    EXPECT_TRUE(Says(host->Init("shard-2", {Server('a')}, options_).message(), "deleted"));
    const auto first = *host->Start("shard-0", std::make_unique<Typed<Counters>>(), options_);
    const auto second = *host->Start("shard-1", std::make_unique<Typed<Counters>>(), options_);
    EXPECT_EQ(*TypedClient<Counters>(*first).Call("x").get(), 3 + starts);
    EXPECT_EQ(*TypedClient<Counters>(*second).Call("y").get(), 5 + starts);
    EXPECT_EQ(*TypedClient<Counters>(*second).Ask("x").get(), 0);
  }
}

INSTANTIATE_TEST_SUITE_P(Releases, HostOfReleaseTest, testing::Values("0.4", "0.5", "0.6"));

// The same counters, of a host that was killed. All calls are in its journal.
TEST_F(ServiceFixturesTest, TheJournalOfAHostIsReplayed) {
  const auto host = *Host::Open({.directory = CopyOf("journal").directory,
                                 .self = Server('a'),
                                 .log = lines_.log(),
                                 .free_bytes_min = 0});
  const auto first = *host->Start("shard-0", std::make_unique<Typed<Counters>>(), options_);
  const auto second = *host->Start("shard-1", std::make_unique<Typed<Counters>>(), options_);
  EXPECT_EQ(*TypedClient<Counters>(*first).Call("x").get(), 4);
  EXPECT_EQ(*TypedClient<Counters>(*second).Call("y").get(), 6);
}

}  // namespace paxos::service::service_fixtures_test
