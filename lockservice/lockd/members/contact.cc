#include "lockservice/lockd/members/contact.h"

#include <chrono>
#include <utility>

#include "lockservice/access/environment.h"
#include "lockservice/arguments.h"
#include "lockservice/lockd/directory/advice.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

paxos::Result<ClientIdentity> CredentialsOf(const ContactFlags& flags,
                                            const std::string& tls_otherwise) {
  IdentityFiles files =
      detail::WithVariables({.tls_directory = flags.tls_directory, .token_file = flags.token_file});
  if (files.tls_directory.empty()) files.tls_directory = tls_otherwise;
  paxos::Result<ClientIdentity> identity = detail::ReadIdentityOrVariable(files);
  if (!identity.has_value()) return Status(ErrorCode::kInvalidArgument, identity.error().message());
  return identity;
}

}  // namespace

paxos::Result<std::optional<ClusterFile>> ReadClusterFileIfNamed(const std::string& path) {
  if (path.empty()) return std::optional<ClusterFile>();
  paxos::Result<ClusterFile> file = ReadClusterFile(path);
  if (!file.has_value()) return file.error();
  return std::optional(*std::move(file));
}

paxos::Result<MembersCall> CallOf(const ContactFlags& flags, const std::optional<ClusterFile>& file,
                                  const std::string& tls_otherwise) {
  MembersCall call{.patience = std::chrono::milliseconds{flags.patience_ms}};
  std::string text = flags.endpoints;
  if (text.empty())
    text = file ? EndpointsOf(file->nodes, paxos::NodeId{}) : detail::Variable("LOCK_ENDPOINTS");
  if (text.empty()) return call;
  auto endpoints = ParseEndpoints(text);
  if (!endpoints.has_value()) return endpoints.error().Annotate("endpoints");
  call.endpoints = *std::move(endpoints);
  paxos::Result<ClientIdentity> identity = CredentialsOf(flags, tls_otherwise);
  if (!identity.has_value()) return identity.error();
  call.identity = *std::move(identity);
  if (file) call.identity.cluster = file->cluster;
  return call;
}

paxos::Result<MembersResult> AskPreferablyLeader(const MembersCall& call) {
  paxos::Result<MembersResult> listing = AskLeaderForMembers(call);
  if (listing.has_value() || listing.error().reason() != paxos::ErrorReason::kNoLeader)
    return listing;
  return AskMembers(call);
}

}  // namespace lockservice
