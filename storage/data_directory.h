// A node's data directory:
//
//   DIR/            0700, locked while in use
//     identity      whose disk this is; written last, so it also says that the rest is complete
//     members       which founders and alpha it is for, in words (adoption.h)
//     anchor        how far the log had come a second ago
//     snapshots/    states that stand for the beginning of the log (snapshots/snapshot_store.h)
//     condemned     only if the node's state was found to be wrong (verdict.h)
//     doubt         while the node recovers from a bad last record, or a gap in its journal [N2]
//     running       empty; after a stop, it says that the stop was not clean
//     differs       empty; a majority had another state in a comparison [C4]
//     forked        the members that had another log, if the owner notes them [C3]
//     witnessed     what was seen of the disks of other nodes, if the owner notes it (witness.h)
//     db/           LevelDB: CURRENT, MANIFEST-*, *.log, *.ldb, LOCK, and LOG for people
//
// Only InitDirectory makes one. A start never does: a node with an empty log in place of a lost one
// has forgotten its promises (N1).
#pragma once

#include <memory>
#include <string>

#include "paxos/types.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"
#include "storage/identity.h"
#include "storage/leveldb_storage.h"
#include "storage/post.h"
#include "storage/storage_options.h"

namespace paxos::storage {

// Makes `directory` (its parent must exist) the disk of `identity`, with an empty log, for the
// members and alpha of `genesis` alone. A directory that is there must be empty; a "lost+found"
// does not count, so a file system's root will do. kConflict: it is not empty. kInvalidArgument:
// the identity makes no sense, or the members do not list it. kNotPermitted. kIo.
// After a failure or a crash, the same call can be repeated (making.h).
Status InitDirectory(const std::string& directory, const Identity& identity, const Genesis& genesis,
                     GroupId group, FileSystem& files = FileSystem::Posix());
// The same for a node that joins a running cluster (ReplicaOptions::has_joined). `genesis` is that
// of the cluster. kInvalidArgument: it lists the node, which needs a new id.
Status InitJoinerDirectory(const std::string& directory, const Identity& identity,
                           const Genesis& genesis, GroupId group,
                           FileSystem& files = FileSystem::Posix());
// The same without members: the disk takes those that its first node is started with.
Status InitDirectory(const std::string& directory, const Identity& identity, GroupId group,
                     FileSystem& files = FileSystem::Posix());

// Opens it and checks all of it. Errors, with a message that names the directory:
//   kNotFound     no such directory, or an empty one: it was never initialised
//   kForeign      the disk of another node or cluster, or of another format version, or for other
//                 founders or another alpha than `genesis`
//   kInvalidArgument  `genesis` makes no sense, or does not list `node`, whose disk is no joiner's
//   kDamaged      something is missing or wrong, or the log ends before what the anchor remembers
//   kConflict     a host's journal has the end of its log
//   kUnavailable  in use by another process
//   kNotPermitted another user's, or a file in it is
//   kIo           the system refused, or too little space is free
// `files` must outlive the storage; `post` as Post says.
Result<std::unique_ptr<LevelDbStorage>> OpenStorage(const std::string& directory, ClusterId cluster,
                                                    NodeId node, const Genesis& genesis,
                                                    GroupId group, const StorageOptions& options,
                                                    Post post,
                                                    FileSystem& files = FileSystem::Posix(),
                                                    const detail::HostParts& host = {});
// The same without members: they are compared when a Node is started on the storage.
Result<std::unique_ptr<LevelDbStorage>> OpenStorage(const std::string& directory, ClusterId cluster,
                                                    NodeId node, GroupId group,
                                                    const StorageOptions& options, Post post,
                                                    FileSystem& files = FileSystem::Posix(),
                                                    const detail::HostParts& host = {});

// Who owns the directory, without opening it.
Result<Identity> ReadIdentity(const std::string& directory);

}  // namespace paxos::storage
