// Making and removing a folder, in steps that can be repeated after a crash.
#pragma once

#include <string>

#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage::detail {

// Makes the folder if it is missing, durably and for its owner alone. Its parent must exist.
Status ProvideFolder(const std::string& path, FileSystem& files = FileSystem::Posix());

// Sets mode 0700. A folder of another user, such as a volume, stays as it is, if that user has
// opened it to a group and not to everybody.
Status CloseToOthers(const std::string& path);

// Removes the folder, if there is one, with all that it holds. It follows no link and syncs
// nothing.
Status RemoveFolder(const std::string& path);
// Removes all that is in it. Ok if it is not there.
Status EmptyFolder(const std::string& path);

}  // namespace paxos::storage::detail
