// What `lockd join` decides before it changes anything: who the new member is, and whether what the
// directory holds may make way for it.
#pragma once

#include <string>

#include "lockservice/cluster_file/join_file.h"
#include "lockservice/lockd/directory/examine.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/protocol.h"

namespace lockservice {

// Whether `file` is what these flags have made before.
bool IsMadeBy(const JoinFlags& flags, const JoinFile& file);

// Its id is that of the certificate in --tls, or else `begun`, or else new. `begun`: the id of an
// attempt that did not finish, or 0.
paxos::Result<JoinFile> PlanNewMember(const JoinFlags& flags, const MembersResult& cluster,
                                      paxos::NodeId begun);

// Ok if the directory holds no disk, or one that the cluster cannot use any more.
paxos::Status CheckMayMakeWay(const JoinFlags& flags, const Examination& found,
                              const MembersResult& cluster, const JoinFile& joiner);

// Whether `joiner` would take the peer address of a member that the leader shows as running.
bool WouldOust(const JoinFile& joiner, const paxos::MembersStatus& members);

// [N1] A node becomes a voter by catching up. So if a voter's disk has an empty log, the node has
// voted with another disk, or with a later state of this one.
bool HasEmptyJoinedLog(const Examination& found);
bool IsSecondDisk(const Examination& found, const paxos::MembersStatus& members);

// What would keep the server from starting, found before the cluster is changed.
paxos::Status CheckCouldServe(const ServeFlags& flags, const JoinFile& joiner);

// The lockctl command that adds it.
std::string AddCommand(const JoinFile& joiner);

// False for a learner and a read replica.
bool MayHaveVoted(const paxos::MemberInfo& member);

}  // namespace lockservice
