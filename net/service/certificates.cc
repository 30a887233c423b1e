#include "net/service/certificates.h"

#include <filesystem>

#include "net/tls/context.h"
#include "service/common/names.h"
#include "service/files/authority_folder.h"
#include "storage/files/file_system.h"

namespace paxos::service {
namespace {

// Only the owner can read the files.
constexpr detail::FolderModes kIssuedModes{.folder = 0777, .file = 0600};
// Well below what a handshake may have.
constexpr std::size_t kUriBytesMax = 8192;

net::Certified WhomItNames(const CertificateRequest& request) {
  if (request.holder == Holder::kHost)
    return {.role = net::Certified::Role::kServer, .host = request.name, .groups = request.groups};
  if (!request.groups.empty()) return {.user = request.name, .groups = request.groups};
  const ClusterId cluster = ClusterIdOf(request.cluster);
  if (request.holder == Holder::kUser) return {.cluster = cluster, .user = request.name};
  NodeId node = FounderIdOf(request.cluster, request.name);
  if (request.holder == Holder::kJoiner) {
    node = detail::CertifiedIn(request.folder).value_or(net::Certified{}).node;
    if (node == NodeId{}) node = DrawNodeId();
  }
  return {cluster, net::Certified::Role::kServer, node};
}

Status CheckRequest(const CertificateRequest& request) {
  const bool lacks_name = request.name.empty() && request.holder != Holder::kJoiner;
  const bool is_for_groups = !request.groups.empty() || request.holder == Holder::kHost;
  if (request.authority.empty() || request.folder.empty() || lacks_name ||
      (request.cluster.empty() && !is_for_groups))
    return {ErrorCode::kInvalidArgument,
            "a certificate needs authority, cluster, name and folder. One for many groups has "
            "groups in place of cluster"};
  if (!is_for_groups) return Status::Ok();
  if (request.groups.empty())
    return {ErrorCode::kInvalidArgument,
            "a host's certificate needs groups, such as {\"shard-*\"}"};
  std::error_code is_missing;
  if (request.folder == request.authority ||
      std::filesystem::equivalent(request.folder, request.authority, is_missing))
    return {ErrorCode::kInvalidArgument,
            "the authority's folder has its key: give the holder another"};
  if (!request.cluster.empty() ||
      (request.holder != Holder::kHost && request.holder != Holder::kUser))
    return {ErrorCode::kInvalidArgument,
            "a certificate for many groups is for a host or a user, and has groups in place of "
            "cluster"};
  const net::Certified who = WhomItNames(request);
  if (UriOf(who).size() > kUriBytesMax)
    return {ErrorCode::kInvalidArgument,
            "the groups take more than 8 KiB: use patterns such as shard-*"};
  if (net::ParseCertifiedUri(UriOf(who)) == who) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "no certificate can name " + ShortText(who) +
              ": a name has up to 64 letters, digits and . _ - @, and a group has letters, digits "
              "and . _ - + and may end in *"};
}

bool IsSameHolder(net::Certified there, const net::Certified& who) {
  there.groups = who.groups;
  return there == who;
}

// So a server that joins later lets no retired user in again. A name in its own file stays.
Status ApplyRetiredUsers(const CertificateRequest& request, const net::Certified& who) {
  const std::string listed = request.authority + "/" + net::kRetiredUsersFile;
  Result<std::set<std::string>> names = net::ReadRetiredUsers(listed);
  if (!names) return names.error();
  if (names->contains(who.user))
    return {ErrorCode::kConflict, listed + " lists user " + who.user + ": choose another name"};
  if (names->empty() || who.role != net::Certified::Role::kServer) return Status::Ok();
  const std::string path = request.folder + "/" + net::kRetiredUsersFile;
  Result<std::set<std::string>> own = net::ReadRetiredUsers(path);
  if (!own) return own.error();
  names->merge(*own);
  std::string text;
  for (const std::string& name : *names) text += name + "\n";
  return detail::PutFile(path, text, kIssuedModes);
}

}  // namespace

Status IssueCertificate(const CertificateRequest& request) {
  if (Status checked = CheckRequest(request); !checked.ok()) return checked;
  const net::Certified who = WhomItNames(request);
  const auto there = detail::CertifiedIn(request.folder);
  if (there && !IsSameHolder(*there, who)) {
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
  if (Status applied = ApplyRetiredUsers(request, who); !applied.ok()) return applied;
  if (who.host.empty()) return authority.Issue(request.folder, {.who = who});
  const bool is_renewal = there || (trusted && detail::IsThere(request.folder + "/tls.key"));
  const std::string record = request.authority + "/issued-hosts/" + who.host;
  if (!is_renewal && detail::IsThere(record)) {
    return {
        ErrorCode::kConflict,
        "host " + who.host +
            " has a certificate already, which could speak for a new host of that name. Renew it "
            "in its folder, or choose another name. If nobody has its key any more, delete " +
            record};
  }
  const Status issued = authority.Issue(request.folder, {.who = who});
  return issued.ok() ? detail::PutFile(record, UriOf(who) + "\n", kIssuedModes) : issued;
}

}  // namespace paxos::service
