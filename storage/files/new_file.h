// Writes a file that must not exist yet: durably, and whole or not at all. So no half-written file
// stands in the way of the next attempt. A crash may leave a draft, PATH.part-NUMBER.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace paxos::storage::detail {

// `write` gets the path of an empty file with this mode, and syncs it. kConflict: `path` exists.
Status MakeNewFile(const std::string& path, mode_t mode,
                   const std::function<Status(const std::string& draft)>& write);
// MakeNewFile for a few bytes.
Status WriteNewFile(const std::string& path, mode_t mode, std::string_view bytes);

}  // namespace paxos::storage::detail
