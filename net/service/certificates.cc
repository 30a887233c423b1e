#include "net/service/certificates.h"

#include "net/service/admin/authority_folder.h"
#include "net/service/names.h"
#include "storage/files/file_system.h"

namespace paxos::service {
namespace {

// Only the owner can read the files.
constexpr detail::FolderModes kIssuedModes{.folder = 0777, .file = 0600};

net::Certified WhomItNames(const CertificateRequest& request) {
  const ClusterId cluster = ClusterIdOf(request.cluster);
  if (request.holder == Holder::kUser) return {.cluster = cluster, .user = request.name};
  NodeId node = FounderIdOf(request.cluster, request.name);
  if (request.holder == Holder::kJoiner) {
    node = detail::CertifiedIn(request.folder).value_or(net::Certified{}).node;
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
  if (const auto there = detail::CertifiedIn(request.folder); there && there != who) {
    return {ErrorCode::kConflict, request.folder + " has the certificate of " + ShortText(*there) +
                                      ": give each server and user a folder of its own"};
  }
  const detail::AuthorityFolder authority(request.authority, kIssuedModes);
  const Result<std::string> trusted = storage::ReadFile(request.folder + "/ca.crt");
  const Result<std::string> ours = authority.ReadCertificate();
  if (trusted && (!ours || *trusted != *ours)) {
    return {ErrorCode::kConflict, request.folder + " was made by another authority than " +
                                      request.authority + ": check that path"};
  }
  if (Status made = authority.Exists() ? Status::Ok() : authority.Make(); !made.ok()) return made;
  return authority.Issue(request.folder, {.who = who});
}

}  // namespace paxos::service
