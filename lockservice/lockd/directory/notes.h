// The files that lockd keeps in a data directory, beside those of storage/data_directory.h:
//
//   joined.json   of a server that joined: what it goes by (cluster_file/join_file.h)
//   moved         where it listens, once the log has changed its addresses
//   removed       the cluster has removed it. It may have heard so from a peer, and not in its log
//   serial        a number that tells this disk from another one of the same node (serial.h)
//   witnessed     what was seen of the disks of the other servers (storage/witness.h)
//   joining/      `lockd join` is making a new disk (members/join_directory.h)
//   before-ID/    what the directory held before node ID joined
#pragma once

#include <string>

#include "lockservice/cluster_file/cluster_file.h"
#include "quorate/result.h"

namespace lockservice {

inline std::string JoinedPath(const std::string& directory) { return directory + "/joined.json"; }
inline std::string JoiningPath(const std::string& directory) { return directory + "/joining"; }
inline std::string PendingPath(const std::string& directory) {
  return JoinedPath(JoiningPath(directory));
}

// Whether an entry of a data directory belongs to the disk of a node.
bool IsPartOfDisk(const std::string& name);
// Whether it is one that may stand there without a disk.
bool IsBesideDisk(const std::string& name);

// Durably, and whole or not at all.
paxos::Status WriteNote(const std::string& path, const std::string& text);

paxos::Status NoteRemoved(const std::string& directory);
bool IsNotedAsRemoved(const std::string& directory);

paxos::Status NoteAddresses(const std::string& directory, const ClusterNode& self);
// `self` with the addresses that were noted, if any were.
ClusterNode WithNotedAddresses(const std::string& directory, ClusterNode self);

}  // namespace lockservice
