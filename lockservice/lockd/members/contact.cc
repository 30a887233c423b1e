#include "lockservice/lockd/members/contact.h"

#include <chrono>
#include <cstdlib>
#include <utility>

#include "lockservice/arguments.h"
#include "lockservice/lockd/directory/advice.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

std::string GivenOrVariable(const std::string& given, const char* variable) {
  const char* const value = std::getenv(variable);
  return given.empty() && value != nullptr ? value : given;
}

paxos::Result<ClientIdentity> CredentialsOf(const ContactFlags& flags,
                                            const std::string& tls_otherwise) {
  IdentityFiles files{.tls_directory = GivenOrVariable(flags.tls_directory, "LOCK_TLS"),
                      .token_file = GivenOrVariable(flags.token_file, "LOCK_AUTH_FILE")};
  if (files.tls_directory.empty()) files.tls_directory = tls_otherwise;
  paxos::Result<ClientIdentity> identity = ReadIdentity(files);
  if (!identity.has_value()) return Status(ErrorCode::kInvalidArgument, identity.error().message());
  if (files.token_file.empty()) identity->token = GivenOrVariable("", "LOCK_AUTH");
  if (identity->token.size() <= kTokenBytesMax) return identity;
  return Status(ErrorCode::kInvalidArgument, "LOCK_AUTH: it is too long for a token");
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
  const std::string text = flags.endpoints.empty() && file
                               ? EndpointsOf(file->nodes, paxos::NodeId{})
                               : GivenOrVariable(flags.endpoints, "LOCK_ENDPOINTS");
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
  if (listing.has_value() || !listing.error().message().starts_with(kNoLeaderAnswers))
    return listing;
  return AskMembers(call);
}

}  // namespace lockservice
