// How `lockd join` and `lockd doctor` reach a running cluster. They take endpoints and credentials
// as lockctl does, from options or else from its variables.
#pragma once

#include <optional>
#include <string>

#include "lockservice/client/members_io.h"
#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/lockd.h"

namespace lockservice {

// None if `path` is empty.
paxos::Result<std::optional<ClusterFile>> ReadClusterFileIfNamed(const std::string& path);

// Without --endpoints, the founders in `file` are asked, and without that those in LOCK_ENDPOINTS.
// The call has no endpoints if nothing names any. `tls_otherwise`: the folder to use if neither the
// flags nor LOCK_TLS name one.
paxos::Result<MembersCall> CallOf(const ContactFlags& flags, const std::optional<ClusterFile>& file,
                                  const std::string& tls_otherwise = "");

inline bool IsFromLeader(const paxos::MembersStatus& members) {
  return members.leader == members.node;
}

// Waits for a leader's listing for the call's patience. Then it is that of another server.
paxos::Result<MembersResult> AskPreferablyLeader(const MembersCall& call);

}  // namespace lockservice
