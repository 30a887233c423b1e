#include "net/tls/certified.h"
#include "quorate/admin.h"
#include "quorate/host.h"
#include "service/files/setup.h"
#include "storage/files/replace_file.h"
#include "storage/seal.h"
#include "tests/net/service/hosts.h"

namespace paxos::service {
namespace {

class HostCertificateTest : public HostTest {
 protected:
  HostCertificateTest() { has_tls_ = has_host_certificates_ = true; }

  ClientOptions As(Holder holder, const std::string& name) {
    return {.servers = ClientAddress('a'),
            .tls = CertifyFor({"one"}, holder, name),
            .cluster = "one",
            .timeout = kPatience};
  }
};

TEST(CertifiedForGroupsTest, APatternIsANameOrABeginning) {
  const auto who = net::ParseCertifiedUri("quorate://groups/shard-*;meta/user/billing").value();
  for (const char* group : {"shard-", "shard-12", "meta"})
    EXPECT_TRUE(net::detail::NamesGroup(who, group)) << group;
  for (const char* group : {"shard", "old-shard-1", "meta2", "met", ""})
    EXPECT_FALSE(net::detail::NamesGroup(who, group)) << group;
  for (const std::string rest :
       {"/host/a", "a;/host/a", "a*b/host/a", "a,b/host/a", "a/host/", "a/server/1", "a"})
    EXPECT_FALSE(net::ParseCertifiedUri("quorate://groups/" + rest)) << rest;
}

TEST_F(HostCertificateTest, TheNameOfAHostIsGivenOutOnce) {
  CertificateRequest request{folder_ / "authority", "",   Holder::kHost, "a",
                             folder_ / "first",     {"*"}};
  EXPECT_EQ(IssueCertificate(request), Status::Ok());
  EXPECT_EQ(IssueCertificate(request), Status::Ok());
  request.folder = folder_ / "second";
  EXPECT_TRUE(Says(IssueCertificate(request).message(), "choose another name"));
  request.groups = {"a;b"};
  EXPECT_EQ(IssueCertificate(request).code(), ErrorCode::kInvalidArgument);
  request.groups = {};
  EXPECT_EQ(IssueCertificate(request).code(), ErrorCode::kInvalidArgument);
}

TEST_F(HostCertificateTest, ADamagedCertificateIsNamedAndCanBeIssuedAgain) {
  std::filesystem::resize_file(CertifyFor({"*"}, Holder::kHost, "a") + "/tls.crt", 100);
  has_host_certificates_ = false;
  EXPECT_TRUE(Says(HostOf('a').Init("one", {Server('a')}).message(), "no readable certificate"));
  EXPECT_TRUE(lines_.Await("tls.crt is cut short"));
  StopHost('a');
  has_host_certificates_ = true;
  EXPECT_EQ(Init('a', "one", "a"), Status::Ok());
}

TEST_F(HostCertificateTest, AHostRefusesTheFolderOfAnother) {
  const auto host = Host::Open({.directory = folder_ / "data",
                                .self = Server('a'),
                                .tls = CertifyFor({"*"}, Holder::kHost, "b")});
  EXPECT_TRUE(Says(MessageOf(host), "give each host its own folder"));
}

TEST_F(HostCertificateTest, AGroupRefusesAUserWhoseCertificateDoesNotNameIt) {
  FoundGroup("one", "a");
  const auto groups = *GroupsClient::Make({.servers = ClientAddress('a'),
                                           .tls = CertifyFor({"one"}, Holder::kUser, "u"),
                                           .timeout = kPatience});
  Client& one = **groups->Of("one");
  CertifyFor({"two"}, Holder::kUser, "u");  // after the client's own check
  EXPECT_TRUE(
      Says(MessageOf(one.Ask("sum").get()), "only clients that show one of its certificates"));
  EXPECT_EQ(groups->Of("three").error().code(), ErrorCode::kNotPermitted);
}

TEST_F(HostCertificateTest, ARenewalForMoreGroupsNeedsNoRestart) {
  FoundGroup("one", "a");
  FoundGroup("two", "a");
  const auto groups = *GroupsClient::Make({.servers = ClientAddress('a'),
                                           .tls = CertifyFor({"one"}, Holder::kUser, "u"),
                                           .timeout = kPatience});
  EXPECT_EQ(*(*groups->Of("one"))->Call("add").get(), "1");
  CertifyFor({"one", "two"}, Holder::kUser, "u");
  EXPECT_EQ((*groups->Of("two"))->Call("add").get().value_or(""), "1");
}

TEST_F(HostCertificateTest, AHostIsRenewedForMoreGroupsWhileItRuns) {
  FoundGroup("one", "ab");
  const auto renew = [&](const std::vector<std::string>& groups) {
    for (const std::string name : {"a", "b"}) CertifyFor(groups, Holder::kHost, name);
  };
  renew({"one", "two"});
  for (const char name : {'a', 'b'}) {
    int tries = 0;
    ASSERT_TRUE(Eventually([&] {
      return Init(name, std::to_string(++tries), "ab").code() == ErrorCode::kNotPermitted;
    }));
  }
  EXPECT_TRUE(lines_.Await("the new certificate lacks *"));
  FoundGroup("two", "ab");
  EXPECT_EQ(Init('a', "three", "ab").code(), ErrorCode::kNotPermitted);
  renew({"one", "t*"});
  for (const char name : {'a', 'b'})
    ASSERT_TRUE(Eventually([&] { return Init(name, "three", "ab").ok(); }));
  for (const char name : {'a', 'b'}) ASSERT_EQ(StartGroup(name, "three"), Status::Ok());
  EXPECT_EQ(Add('a', "three"), "1");
}

TEST_F(HostCertificateTest, ATrunkOpensNoChannelOnceItsAuthorityIsDropped) {
  FoundGroup("one", "a");
  FoundGroup("two", "a");
  const auto groups = *GroupsClient::Make(
      {.servers = ClientAddress('a'), .tls = ClientFor("").tls, .timeout = kPatience});
  EXPECT_TRUE((*groups->Of("one"))->Ask("sum").get());
  ASSERT_EQ(IssueCertificate({folder_ / "next", "", Holder::kHost, "a", folder_ / "new", {"*"}}),
            Status::Ok());
  std::filesystem::copy(
      folder_ / "new", OptionsOf('a').tls,
      std::filesystem::copy_options::overwrite_existing | std::filesystem::copy_options::recursive);
  ASSERT_TRUE(lines_.Await("reloaded the certificates"));
  Client& two = **groups->Of("two");
  EXPECT_TRUE(Eventually(
      [&] { return bool(Says(MessageOf(two.Ask("sum", milliseconds{100}).get()), "authority")); }));
}

TEST_F(HostCertificateTest, OnlyListedHostsAndTheAdministratorAdminister) {
  FoundGroup("one", "a");
  for (const ClientOptions& other : {As(Holder::kHost, "d"), As(Holder::kUser, "a2")}) {
    const auto client = *Client::Make(other);
    EXPECT_TRUE(client->Call("add").get());
    EXPECT_TRUE(Says(MessageOf(client->Remove("a").get()), "takes the certificate"));
    EXPECT_TRUE(Says(MessageOf(client->ChangeMembers(AddMember{{NodeId{7}, "x"}}).get()),
                     "takes the certificate"));
    EXPECT_EQ(Backup(other, folder_ / "backup").error().code(), ErrorCode::kNotPermitted);
  }
  EXPECT_TRUE(Backup(As(Holder::kUser, kAdminUser), folder_ / "backup"));
  EXPECT_TRUE(Verify(As(Holder::kHost, "a")));
}

TEST_F(HostCertificateTest, AHostCannotRunTheMemberOfAnother) {
  ASSERT_EQ(Init('a', "one", "ab"), Status::Ok());
  std::filesystem::rename(HostOf('a').DirectoryOf("one"), HostOf('d').DirectoryOf("one"));
  EXPECT_TRUE(Says(StartGroup('d', "one").message(), "cannot speak for the member a"));
}

TEST_F(HostCertificateTest, PeersRefuseAHostThatSpeaksForTheMemberOfAnother) {
  FoundGroup("one", "ab");
  const std::string directory = HostOf('b').DirectoryOf("one");
  StopHost('b');
  service::Setup setup = *ReadSetup(directory);
  setup.self.name = "d";
  std::string sealed;
  storage::SealTo("service", setup, &sealed);
  ASSERT_EQ(storage::ReplaceFile(directory + "/service", sealed), Status::Ok());
  std::filesystem::rename(directory, HostOf('d').DirectoryOf("one"));
  ASSERT_EQ(StartGroup('d', "one"), Status::Ok());
  EXPECT_TRUE(lines_.Await("the certificate of host d came with the hello of the member b"));
}

TEST_F(HostCertificateTest, AGroupMovesToHostCertificatesOneHostAtATime) {
  has_host_certificates_ = false;
  FoundGroup("one", "ab");  // each call needs both
  has_host_certificates_ = true;
  int sum = 0;
  for (const auto& [name, keeps_its_own] : {std::pair{'a', false}, {'b', true}, {'b', false}}) {
    StopHost(name);
    if (!keeps_its_own) std::filesystem::remove_all(OptionsOf(name).tls + "/one");
    ASSERT_EQ(StartGroup(name, "one"), Status::Ok());
    for (const char caller : {'a', 'b'}) EXPECT_EQ(Add(caller, "one"), std::to_string(++sum));
  }
}

}  // namespace
}  // namespace paxos::service
