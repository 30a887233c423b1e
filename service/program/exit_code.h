// How our programs end: sysexits(3), so that scripts and cron can tell what to do.
#pragma once

#include "quorate/result.h"

namespace paxos::cli {

enum class ExitCode : int {
  kOk = 0,
  kConflict = 1,      // someone else holds the lock; a token is not the newest; what is to be made
                      // is there already; another process runs as this node
  kUsage = 64,        // the command line
  kDamaged = 65,      // data that breaks its format or checksum; the node must be replaced (N1)
  kNoInput = 66,      // no such directory or file
  kRemoved = 68,      // the cluster has removed this server: do not start it again
  kUnreachable = 69,  // no server answers
  kBug = 70,          // a broken invariant
  kSystem = 71,       // the system refused: a port is taken
  kDisk = 74,         // the disk failed, or whatever else standard output is
  kTryLater = 75,     // the lock was lost; nobody leads; or something is busy for now
  kForeign = 76,      // of another cluster, node or format version
  // A file or directory that this user may not use; not a failed disk.
  kNotPermitted = 77,
  kConfig = 78,  // the configuration makes no sense
};

// For an error of the kind that its code says, wherever it came up.
ExitCode ExitCodeOf(const Status& status);

}  // namespace paxos::cli
