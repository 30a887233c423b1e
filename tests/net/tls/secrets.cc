#include "tests/net/tls/secrets.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace paxos::net {

Certified CertifiedNode(std::uint64_t node, ClusterId cluster) {
  return {.cluster = cluster, .role = Certified::Role::kServer, .node = NodeId(node)};
}

Certified CertifiedUser(const std::string& user) {
  return {.cluster = kCertifiedCluster, .role = Certified::Role::kClient, .user = user};
}

Secrets::Secrets() : authority(*MakeAuthority({})), root_(testing::TempDir() + "secrets-XXXXXX") {
  EXPECT_NE(::mkdtemp(root_.data()), nullptr);
}

Secrets::~Secrets() { std::filesystem::remove_all(root_); }

CertificateAndKey Secrets::Issue(const Certified& who, const CertificateLife& life) const {
  return *IssueCertificate(authority, {.who = who, .hosts = {"127.0.0.1"}, .life = life});
}

std::string Secrets::Write(const CertificateAndKey& own) {
  std::string directory = root_ + "/" + std::to_string(++directories_);
  std::filesystem::create_directory(directory);
  Put(directory + "/ca.crt", authority.certificate);
  if (!own.certificate.empty()) Put(directory + "/tls.crt", own.certificate);
  if (!own.key.empty()) Put(directory + "/tls.key", own.key);
  return directory;
}

std::shared_ptr<Tls> Secrets::Load(const std::string& directory) {
  const Result<std::shared_ptr<Tls>> tls = Tls::Load(directory);
  EXPECT_TRUE(tls.has_value()) << tls.error().ToString();
  return *tls;
}

void Secrets::Put(const std::string& path, const std::string& text) {
  std::ofstream(path + ".new") << text;
  std::filesystem::rename(path + ".new", path);
}

}  // namespace paxos::net
