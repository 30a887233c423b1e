// The file `condemned` of a data directory: its node has found out that its state is wrong, though
// no file is damaged. It holds the reason as text. The node must not start again.
#pragma once

#include <string>

#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage {

Status WriteVerdict(FileSystem& files, const std::string& directory, const Status& why);

// kDamaged, with the reason, if there is such a file.
Status CheckVerdict(const std::string& directory);

}  // namespace paxos::storage
