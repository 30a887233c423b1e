// The table of permissions of a lone Service and of hosts: each kind of request, with each kind of
// certificate. All call from loopback.
#include <fstream>

#include "net/peers/dial.h"
#include "net/runtime.h"
#include "service/common/names.h"
#include "service/common/protocol.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::permissions_test {
namespace {

// A refusal that comes from TLS shows only when the client gives up.
constexpr milliseconds kBrief{100};

struct Row {
  const char* request;
  bool is_for_administrators;
  std::function<Status(const ClientOptions&)> make;
};

template <class T>
Status StatusOf(const Result<T>& result) {
  return result ? Status::Ok() : result.error();
}

enum class Rights : std::uint8_t { kNone, kUser, kAdministrator };

class PermissionsTest : public FleetTest {
 protected:
  // `refusal`: words of each error of a caller without rights. So a slow server is no refusal.
  void ExpectRights(const std::string& tls, Rights rights, const std::string& refusal = "") {
    for (const Row& row : Rows()) {
      SCOPED_TRACE(std::string(row.request) + " with " + tls);
      ClientOptions options{.servers = ClientAddress('a'), .tls = tls, .cluster = cluster_};
      if (rights == Rights::kAdministrator ||
          (rights == Rights::kUser && !row.is_for_administrators)) {
        options.timeout = kPatience;
        EXPECT_EQ(row.make(options), Status::Ok());
        continue;
      }
      options.timeout = kBrief;
      const std::string words = rights == Rights::kUser ? "takes the certificate" : refusal;
      Status said;
      const auto has_ended = [&] {
        said = row.make(options);
        return said.ok() || Says(said.message(), words);
      };
      EXPECT_TRUE(Eventually(has_ended) && !said.ok()) << said.ToString();
    }
  }

  // Why a's port for servers refuses whoever shows that certificate, and says that it is a server.
  std::string RefusalAtPeerPort(const std::string& tls) {
    struct Events final : net::DialEvents {
      void OnConnected(std::unique_ptr<net::Connection> /*connection*/,
                       const net::Hello& /*theirs*/) override {
        said = "connected";
      }
      void OnDialFailed(net::DialFailure /*how*/, const Status& why) override {
        said = why.message();
      }
      std::string said;
    } events;
    const ClusterId cluster = ClusterIdOf(cluster_);
    const net::Hello hello{.role = net::Role::kPeer, .cluster = cluster, .node = NodeId{99}};
    net::Runtime runtime;
    const net::Dial dial(
        runtime, *net::ParseAddress(ParseServer(Server('a'))->peer_address),
        {.tls = tls.empty() ? nullptr : (*net::Tls::Load(tls))->ForGroup(cluster_, cluster)},
        {[hello] { return hello; }, [](const net::Hello& /*theirs*/) { return Status::Ok(); }},
        events);
    runtime.RunUntil([&events] { return !events.said.empty(); }, kPatience);
    return events.said;
  }

  // A folder that trusts the authority, and has no certificate.
  std::string Nameless() {
    const std::string folder = folder_ / "nameless";
    std::filesystem::create_directory(folder);
    std::filesystem::copy(OptionsOf('a').tls + "/ca.crt", folder);
    return folder;
  }

  void ExpectNothingOfStrangers(const std::string& user) {
    const std::string nameless = Nameless();
    ExpectRights("", Rights::kNone, "TLS");
    ExpectRights(nameless, Rights::kNone, "certificate");
    EXPECT_TRUE(Says(RefusalAtPeerPort(""), "TLS"));
    EXPECT_TRUE(Says(RefusalAtPeerPort(nameless), "certificate"));
    EXPECT_TRUE(Says(RefusalAtPeerPort(user), "user shop"));
  }

  std::string cluster_ = "tally";

 private:
  std::vector<Row> Rows() {
    const auto by_client = [](const auto& request) {
      return [request](const ClientOptions& options) {
        const auto client = Client::Make(options);
        return client ? StatusOf(request(**client).get()) : client.error();
      };
    };
    return {
        {"call", false, by_client([](Client& client) { return client.Call("add"); })},
        {"question", false, by_client([](Client& client) { return client.Ask("sum"); })},
        {"local read", false, by_client([](Client& client) { return client.AskLocal("sum"); })},
        {"events", false, by_client([](Client& client) { return client.AskForEventPosition(); })},
        {"status", false, by_client([](Client& client) { return client.AskForStatus(); })},
        {"handover", true, by_client([](Client& client) { return client.HandOver("a"); })},
        {"backup", true,
         [this](const ClientOptions& options) {
           return StatusOf(Backup(options, folder_ / "backup"));
         }},
        {"verify", true, [](const ClientOptions& options) { return StatusOf(Verify(options)); }}};
  }
};

// The port for servers answers a removed server, but only to tell it so [N1].
TEST_F(PermissionsTest, OfALoneService) {
  has_tls_ = true;
  const auto issue = [this](Holder holder, const std::string& name) {
    std::string tls = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({folder_ / "ca", cluster_, holder, name, tls}), Status::Ok());
    return tls;
  };
  for (const char* name : {"a", "b", "c"}) issue(Holder::kFounder, name);
  Found("abc");
  AwaitMembersLevel();
  issue(Holder::kJoiner, "d");
  services_['d'] = *Service::Join(OptionsOf('d'), {Server('d'), ClientAddress('a'), "b"},
                                  std::make_unique<Tally>());
  for (const char* name : {"c", "d"}) ASSERT_TRUE(services_.at('a')->Remove(name).get());
  ASSERT_TRUE(services_.at('a')->Call("add").get());

  const std::string user = issue(Holder::kUser, "shop");
  ExpectNothingOfStrangers(user);
  ExpectRights(user, Rights::kUser);
  ExpectRights(issue(Holder::kUser, kAdminUser), Rights::kAdministrator);
  ExpectRights(OptionsOf('a').tls, Rights::kAdministrator);
  for (const char replaced_or_removed : {'b', 'c', 'd'})
    ExpectRights(OptionsOf(replaced_or_removed).tls, Rights::kNone, "has removed");
}

TEST_F(PermissionsTest, OfAUserWhomALoneServiceHasRetired) {
  has_tls_ = true;
  const auto issue = [this](Holder holder, const std::string& name) {
    return IssueCertificate({folder_ / "ca", cluster_, holder, name, folder_ / (name + "-tls")});
  };
  ASSERT_EQ(issue(Holder::kFounder, "a"), Status::Ok());
  for (const char* name : {"shop", "web", kAdminUser})
    ASSERT_EQ(issue(Holder::kUser, name), Status::Ok());
  Found("a");
  const std::string user = folder_ / "shop-tls";
  const auto connected = ClientOf('a', user);
  ASSERT_TRUE(connected->Call("add").get());
  const auto admin = *AdminClient::Make({ClientAddress('a'), folder_ / "admin-tls"});
  EXPECT_TRUE(Says(MessageOf(admin->RetireUser("shop")), "retired-users"));

  std::ofstream(folder_ / "ca/retired-users") << "\xEF\xBB\xBFold  # left, in May\r\nshop\r\n";
  std::filesystem::copy(folder_ / "ca/retired-users", OptionsOf('a').tls);
  EXPECT_TRUE(Eventually(
      [&] { return bool(Says(MessageOf(connected->Ask("sum", kBrief).get()), "is retired")); }));
  ExpectRights(user, Rights::kNone, "is retired");
  ExpectRights(folder_ / "web-tls", Rights::kUser);
  EXPECT_EQ(issue(Holder::kUser, "shop").code(), ErrorCode::kConflict);
  ASSERT_EQ(issue(Holder::kJoiner, "b"), Status::Ok());
  EXPECT_TRUE(Has("b-tls/retired-users"));

  std::ofstream(OptionsOf('a').tls + "/retired-users", std::ios::app) << "web, app\n";
  EXPECT_TRUE(lines_.Await("must have only the names of users"));
  ExpectRights(user, Rights::kNone, "is retired");
}

TEST_F(PermissionsTest, OfHosts) {
  has_tls_ = has_host_certificates_ = true;
  cluster_ = "one";
  Create({"one"}, "abc");
  HostOf('d');
  ASSERT_EQ(MessageOf(Admin()->Move({"one", "b", "d"})), "no error");
  for (const char* name : {"c", "d"})
    ASSERT_EQ(MessageOf(Admin()->Remove("one", name)), "no error");

  const std::string user = Certify("", Holder::kUser, "shop");
  ExpectNothingOfStrangers(user);
  ExpectRights(user, Rights::kUser);
  ExpectRights(Certify("", Holder::kUser, kAdminUser), Rights::kAdministrator);
  ExpectRights(OptionsOf('a').tls, Rights::kAdministrator);
  // Their certificates still name the group, as do those of hosts that have never had it.
  for (const char replaced_or_removed : {'b', 'c'})
    ExpectRights(OptionsOf(replaced_or_removed).tls, Rights::kUser);

  ASSERT_EQ(MessageOf(Admin()->RetireHost("b")), "no error");
  ASSERT_EQ(MessageOf(Admin()->RetireUser("shop")), "no error");
  for (const std::string& retired : {OptionsOf('b').tls, user}) {
    ExpectRights(retired, Rights::kNone, "is retired");
    EXPECT_TRUE(Says(RefusalAtPeerPort(retired), "is retired"));
    EXPECT_TRUE(Says(MessageOf(Tell('a', {}, retired)), "is retired"));
  }
}

}  // namespace
}  // namespace paxos::service::permissions_test
