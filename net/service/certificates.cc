#include "net/service/certificates.h"

#include <filesystem>
#include <utility>

#include "net/service/parts/names.h"
#include "net/service/parts/setup.h"
#include "net/tls/authority.h"
#include "net/tls/x509.h"
#include "storage/files/file_system.h"

namespace paxos::service {
namespace {

constexpr std::chrono::days kAuthorityLife{20 * 365};

// Only the owner can read the files.
Status WriteAll(const std::string& folder,
                std::initializer_list<std::pair<const char*, std::string>> files) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return storage::SystemFailure("mkdir", folder, error.value());
  for (const auto& [name, text] : files)
    if (Status written = ReplaceFile(folder, name, text); !written.ok()) return written;
  return Status::Ok();
}

// The key is written first, so a certificate without one was not left by an interruption.
Result<net::CertificateAndKey> AuthorityIn(const std::string& folder) {
  const Result<std::string> certificate = storage::ReadFile(folder + "/ca.crt");
  if (certificate) {
    const Result<std::string> key = storage::ReadFile(folder + "/ca.key");
    if (!key) return key.error().Annotate(folder + " is not the folder of the authority");
    return net::CertificateAndKey{*certificate, *key};
  }
  if (certificate.error().code() != ErrorCode::kNotFound) return certificate.error();
  auto made = net::MakeAuthority({.end = kAuthorityLife});
  if (!made) return made;
  const Status written = WriteAll(folder, {{"ca.key", made->key}, {"ca.crt", made->certificate}});
  if (!written.ok()) return written;
  return made;
}

// Whom the certificate in `folder` names, also if it has expired.
std::optional<net::Certified> CertifiedIn(const std::string& folder) {
  const Result<std::string> text = storage::ReadFile(folder + "/tls.crt");
  if (!text) return std::nullopt;
  const Result<net::Certificates> certificates = net::ParseCertificates(*text);
  return certificates ? net::CertifiedBy(*certificates->front()) : std::nullopt;
}

net::Certified WhomItNames(const CertificateRequest& request) {
  const ClusterId cluster = ClusterIdOf(request.cluster);
  if (request.holder == Holder::kUser) return {.cluster = cluster, .user = request.name};
  NodeId node = FounderIdOf(request.cluster, request.name);
  if (request.holder == Holder::kJoiner) {
    node = CertifiedIn(request.folder).value_or(net::Certified{}).node;
    if (node == NodeId{}) node = DrawNodeId();
  }
  return {cluster, net::Certified::Role::kServer, node};
}

}  // namespace

Status IssueCertificate(const CertificateRequest& request) {
  const bool lacks_name = request.name.empty() && request.holder != Holder::kJoiner;
  if (request.authority.empty() || request.cluster.empty() || request.folder.empty() || lacks_name)
    return {ErrorCode::kInvalidArgument, "a certificate needs authority, cluster, name and folder"};
  const net::Certified who = WhomItNames(request);
  if (const auto there = CertifiedIn(request.folder); there && there != who) {
    return {ErrorCode::kConflict, request.folder + " has the certificate of " + ShortText(*there) +
                                      ": give each server and user a folder of its own"};
  }
  const Result<std::string> trusted = storage::ReadFile(request.folder + "/ca.crt");
  const Result<std::string> ours = storage::ReadFile(request.authority + "/ca.crt");
  if (trusted && (!ours || *trusted != *ours)) {
    return {ErrorCode::kConflict, request.folder + " was made by another authority than " +
                                      request.authority + ": check that path"};
  }
  const auto authority = AuthorityIn(request.authority);
  if (!authority) return authority.error();
  const auto issued = net::IssueCertificate(*authority, {.who = who});
  if (!issued) return issued.error();
  return WriteAll(request.folder, {{"ca.crt", authority->certificate},
                                   {"tls.key", issued->key},
                                   {"tls.crt", issued->certificate}});
}

}  // namespace paxos::service
