#include "net/tls/tls.h"

#include <gtest/gtest.h>

#include <thread>

#include "tests/net/tls/says.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::tls_files_test {
namespace {

using std::chrono::days;
using std::chrono::hours;

constexpr ErrorCode kInvalid = ErrorCode::kInvalidArgument;

Status LoadError(const std::string& directory) {
  const auto tls = Tls::Load(directory);
  return tls.has_value() ? Status::Ok() : tls.error();
}

TEST(CertifiedTest, HasTheUrisThatTheManualShows) {
  EXPECT_EQ(UriOf(CertifiedNode(2)), "quorate://cluster/77/server/2");
  EXPECT_EQ(ParseCertifiedUri("quorate://cluster/77/server/2"), CertifiedNode(2));
  EXPECT_EQ(ParseCertifiedUri("quorate://cluster/77/user/a@b.c"), CertifiedUser("a@b.c"));
}

TEST(CertifiedTest, OtherUrisNameNobody) {
  for (const std::string rest :
       {"", "0/server/2", "77/server/0", "77/server/2/", "77/server/-2", "77/user/",
        "77/user/a/server/2", "77/user/..", "77/admin/2", "99999999999999999999/server/2"}) {
    EXPECT_EQ(ParseCertifiedUri("quorate://cluster/" + rest), std::nullopt) << rest;
  }
  EXPECT_EQ(ParseCertifiedUri(UriOf(CertifiedUser({"a\0b", 3}))), std::nullopt);
}

TEST(AuthorityTest, NamesHostsAndAddresses) {
  const Secrets secrets;
  const auto issued = IssueCertificate(
      secrets.authority, {.who = CertifiedNode(1), .hosts = {"0::1", "db.example", "10.0.0.1"}});
  EXPECT_EQ(HostsInCertificate(issued->certificate),
            (std::vector<std::string>{"db.example", "::1", "10.0.0.1"}));
}

TEST(AuthorityTest, RefusesANameThatWouldAddAnother) {
  const Secrets secrets;
  const std::string name = "a,URI:" + UriOf(CertifiedNode(2));
  EXPECT_FALSE(IssueCertificate(secrets.authority, {.who = CertifiedNode(1), .hosts = {name}}));
  EXPECT_FALSE(IssueCertificate(secrets.authority, {.who = CertifiedUser(name)}));
}

TEST(TlsFilesTest, SayWhomTheyNameAndHowLongTheyLast) {
  Secrets secrets;
  const auto tls = Secrets::Load(secrets.Write(secrets.Issue(CertifiedNode(2), {.end = days{3}})));
  EXPECT_EQ(tls->identity(), CertifiedNode(2));
  EXPECT_LE(tls->TimeUntilExpiry(), days{3});
  EXPECT_GT(tls->TimeUntilExpiry(), days{3} - hours{1});
}

TEST(TlsFilesTest, LastNoLongerThanTheirAuthority) {
  Secrets secrets;
  const auto own = secrets.Issue(CertifiedNode(2), {.end = days{9000}});
  EXPECT_LE(Secrets::Load(secrets.Write(own))->TimeUntilExpiry(), CertificateLife{}.end);
}

TEST(TlsFilesTest, AClientNeedsOnlyTheAuthority) {
  Secrets secrets;
  EXPECT_EQ(secrets.ForNobody()->identity(), std::nullopt);
}

TEST(TlsFilesTest, AMissingFileIsNamed) {
  Secrets secrets;
  const std::string directory = secrets.Write({secrets.Issue(CertifiedNode(1)).certificate, ""});
  EXPECT_TRUE(StatusSays(LoadError(directory), ErrorCode::kIo, "tls.key: No such file"));
  EXPECT_TRUE(StatusSays(LoadError(directory + "/x"), ErrorCode::kIo, "x/ca.crt: No such file"));
}

TEST(TlsFilesTest, ASetThatCannotWorkIsRefusedWithItsReason) {
  Secrets secrets;
  const Certified who = CertifiedNode(1);
  const auto [certificate, key] = secrets.Issue(who);
  const std::vector<std::pair<CertificateAndKey, std::string>> sets = {
      {{certificate, secrets.Issue(who).key}, "tls.key is not the key of"},
      {{certificate.substr(0, 300), key}, "tls.crt is cut short"},
      {{certificate, key.substr(0, 100)}, "tls.key holds no whole key"},
      {{key, certificate}, "tls.crt holds no certificate"},
      {{std::string(2 << 20, 'x'), key}, "tls.crt is over 1 MiB"},
      {secrets.Issue(who, {.end = hours{-1}}), "tls.crt has expired"},
      {secrets.Issue(who, {.begin = hours{1}}), "tls.crt is not valid yet"},
      {Secrets().Issue(who), "tls.crt is not signed by an authority in"},
      {secrets.authority, "tls.crt names nobody"}};
  for (const auto& [own, words] : sets)
    EXPECT_TRUE(StatusSays(LoadError(secrets.Write(own)), kInvalid, words)) << words;
}

TEST(TlsFilesTest, AHalfWrittenSetLeavesTheOldOneInUseUntilItIsWhole) {
  Secrets secrets;
  const std::string directory = secrets.Write(secrets.Issue(CertifiedNode(1), {.end = days{1}}));
  const auto tls = Secrets::Load(directory);
  const CertificateAndKey next = secrets.Issue(CertifiedNode(1), {.end = days{9}});
  EXPECT_FALSE(tls->HaveFilesChanged());

  Secrets::Put(directory + "/tls.crt", next.certificate);
  EXPECT_TRUE(tls->HaveFilesChanged());
  EXPECT_TRUE(StatusSays(tls->Reload(), kInvalid, "is not the key of"));
  EXPECT_FALSE(tls->HaveFilesChanged());
  EXPECT_LE(tls->TimeUntilExpiry(), days{1});

  Secrets::Put(directory + "/tls.key", next.key);
  EXPECT_TRUE(tls->HaveFilesChanged());
  EXPECT_EQ(tls->Reload(), Status::Ok());
  EXPECT_GT(tls->TimeUntilExpiry(), days{8});
}

TEST(TlsFilesTest, ASetThatComesEarlyCountsAsChangedOnceItIsValid) {
  Secrets secrets;
  const std::string directory = secrets.Write(secrets.Issue(CertifiedNode(1), {.end = days{1}}));
  const auto tls = Secrets::Load(directory);
  const auto put = [&](const CertificateLife& life) {
    const CertificateAndKey next = secrets.Issue(CertifiedNode(1), life);
    Secrets::Put(directory + "/tls.crt", next.certificate);
    Secrets::Put(directory + "/tls.key", next.key);
    return tls->Reload();
  };
  EXPECT_FALSE(put({.end = hours{-1}}).ok());
  EXPECT_FALSE(IsNotValidYet(TlsFiles::In(directory)));
  EXPECT_TRUE(StatusSays(put({.begin = hours{1}}), kInvalid, "is not valid yet, but from"));
  EXPECT_TRUE(IsNotValidYet(TlsFiles::In(directory)));
  EXPECT_FALSE(tls->HaveFilesChanged());

  const bool is_early = !put({.begin = std::chrono::seconds{2}, .end = days{9}}).ok();
  for (int look = 0; is_early && !tls->HaveFilesChanged(); ++look) {
    ASSERT_LT(look, 1000);
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
  EXPECT_EQ(tls->Reload(), Status::Ok());
  EXPECT_FALSE(tls->HaveFilesChanged());
  EXPECT_GT(tls->TimeUntilExpiry(), days{8});
}

TEST(TlsFilesTest, AServerDoesNotBecomeAnotherByAReload) {
  Secrets secrets;
  const std::string directory = secrets.Write(secrets.Issue(CertifiedNode(1)));
  const auto tls = Secrets::Load(directory);
  const CertificateAndKey other = secrets.Issue(CertifiedNode(2));
  Secrets::Put(directory + "/tls.crt", other.certificate);
  Secrets::Put(directory + "/tls.key", other.key);
  EXPECT_TRUE(StatusSays(tls->Reload(), kInvalid, "is not that of node 1 of cluster 77"));
  EXPECT_EQ(tls->identity(), CertifiedNode(1));
}

}  // namespace
}  // namespace paxos::net::tls_files_test
