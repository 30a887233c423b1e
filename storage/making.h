// How a data directory is made, so that the same call can be repeated after a crash at any point.
// All happens inside the directory, which may be a mount point:
//
//   1. The disk is made in making.new/. A repeat empties that folder, and begins again. A
//      directory that was not there appears with this folder in it.
//   2. The folder is renamed to making/. A repeat goes on from here.
//   3. Its entries move up, and last of all `identity`, without which no node starts.
//
// [N1] Nothing outside making.new/ is ever removed or replaced, so no repeat can erase a vote.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "paxos/core/genesis.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"
#include "storage/identity.h"

namespace paxos::storage::detail {

struct DiskToMake {
  Identity identity{};
  std::optional<Genesis> genesis{};  // none: not known yet. It does not list a node that joins
  GroupId group{};
  // Adds the owner's files to `draft`, a data directory with an empty log, and closes them again.
  std::function<Status(const std::string& draft)> fill{};
  // Runs when all but the identity is in place. After a crash it may run again.
  std::function<void()> before_last_step{};
};

// The errors are those of InitDirectory.
Status MakeDataDirectory(const std::string& directory, DiskToMake disk,
                         FileSystem& files = FileSystem::Posix());

inline std::string MakingPath(const std::string& directory) { return directory + "/making"; }
// MakeDataDirectory has begun and not ended.
bool IsHalfMade(const std::string& directory);
// It has also passed step 2, so it can only be finished for the same node.
bool IsNearlyMade(const std::string& directory);

// Step 3, durably. It leaves the folder `from` empty. kConflict: something is in the way.
Status MoveDiskUp(const std::string& from, const std::string& directory, FileSystem& files,
                  const std::function<void()>& before_last_step = {});

}  // namespace paxos::storage::detail
