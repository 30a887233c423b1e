// What the two examples wrote when their formats were new.
#include "net/service/admin.h"
#include "net/service/examples/jobs/jobs.h"
#include "net/service/examples/store/store.h"
#include "net/service/typed_client.h"
#include "test_paths.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::service_fixtures_test {

class ServiceFixturesTest : public ServiceCluster {
 protected:
  static std::string Fixture(const std::string& name) {
    return QUORATE_SOURCE_DIR "/tests/storage/released/" + name;
  }
  template <class Logic>
  TypedClient<Logic> Started(const ServiceOptions& options) {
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

TEST_F(ServiceFixturesTest, TheBackupOfAMachineOnSqliteOpens) {
  const TypedClient<::Jobs> jobs = Restored<::Jobs>("jobs.backup");
  EXPECT_EQ(jobs.Call(::Take{"mail", std::chrono::hours{1}}).get()->body, "one");
  EXPECT_EQ(*jobs.Call(::Put{"mail", "three"}).get(), 3);
}

// Two jobs are in its checkpoint, and a third is only in its log.
TEST_F(ServiceFixturesTest, TheDirectoryOfAMachineOnSqliteOpens) {
  namespace fs = std::filesystem;
  ServiceOptions options = OptionsOf('a');
  options.peer_listen = ClientAddress('a');
  options.client_listen = ClientAddress('b');
  fs::copy(Fixture("jobs"), options.directory, fs::copy_options::recursive);
  for (const auto& file : fs::recursive_directory_iterator(folder_ / ""))
    fs::permissions(file, fs::perms::owner_all);
  EXPECT_EQ(Started<::Jobs>(options).Ask("mail").get()->ready, 3);
  EXPECT_TRUE(lines_.Await("went on with the checkpoint"));
}

}  // namespace paxos::service::service_fixtures_test
