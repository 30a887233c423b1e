#include "service/files/authority_folder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "net/service/certificates.h"
#include "storage/files/file_system.h"
#include "tests/storage/temp_directory.h"

namespace paxos::service::authority_folder_test {
namespace {

constexpr detail::FolderModes kModes{.folder = 0700, .file = 0644};

class AuthorityFolderTest : public ::testing::Test {
 protected:
  Status IssueToAnn() {
    return IssueCertificate({ours.path(), "tally", Holder::kUser, "ann", ann});
  }
  static unsigned ModeOf(const std::string& path) {
    return static_cast<unsigned>(std::filesystem::status(path).permissions());
  }

  storage::TempDirectory folder;
  const detail::AuthorityFolder ours{folder / "ca", kModes};
  const std::string ann = folder / "users/ann";
};

TEST_F(AuthorityFolderTest, OnlyTheOwnerReadsWhatIssueCertificateWrites) {
  ASSERT_EQ(IssueToAnn(), Status::Ok());
  for (const char* file : {"/ca.crt", "/tls.crt", "/tls.key"}) EXPECT_EQ(ModeOf(ann + file), 0600U);
  EXPECT_EQ(ModeOf(ours.path() + "/ca.key"), 0600U);
}

TEST_F(AuthorityFolderTest, AKeyStaysSecretThoughOthersCouldReadAnOldDraft) {
  ASSERT_EQ(ours.Make(), Status::Ok());
  ASSERT_EQ(detail::PutFile(ann + "/tls.key.new", "half", kModes), Status::Ok());
  ASSERT_EQ(ours.Issue(ann, {.who = {.cluster = ClusterId{7}, .user = "ann"}}), Status::Ok());
  EXPECT_EQ(ModeOf(ann + "/tls.key"), 0600U);
  EXPECT_EQ(ModeOf(ann + "/tls.crt"), 0644U);
  EXPECT_EQ(ModeOf(ann), 0700U);
}

TEST_F(AuthorityFolderTest, IssueCertificateSaysThatTheAuthorityHasExpired) {
  const auto old =
      *net::MakeAuthority({.begin = std::chrono::days{-2}, .end = std::chrono::days{-1}});
  ASSERT_EQ(detail::PutFile(ours.path() + "/ca.crt", old.certificate, kModes), Status::Ok());
  ASSERT_EQ(detail::PutFile(ours.path() + "/ca.key", old.key, kModes), Status::Ok());
  EXPECT_NE(IssueToAnn().message().find("expired"), std::string::npos);
}

TEST_F(AuthorityFolderTest, KnowsAForeignCertificateThoughDamageFollowsIt) {
  const detail::AuthorityFolder other(folder / "other", kModes);
  ASSERT_EQ(other.Make(), Status::Ok());
  EXPECT_FALSE(other.IsForeign(ann));
  ASSERT_EQ(IssueToAnn(), Status::Ok());
  const std::string pem = *storage::ReadFile(ann + "/tls.crt");
  ASSERT_EQ(detail::PutFile(ann + "/tls.crt", pem + pem.substr(0, 99), kModes), Status::Ok());
  EXPECT_TRUE(other.IsForeign(ann));
  EXPECT_FALSE(ours.IsForeign(ann));
}

}  // namespace
}  // namespace paxos::service::authority_folder_test
