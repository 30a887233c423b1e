// Writes a small file durably, and whole or not at all.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "paxos/result.h"

namespace paxos::storage {

// After a failure or a crash, a draft may be left under `path` + ".new".
Status ReplaceFile(const std::string& path, std::string_view bytes);
// The same with these permissions, which the file has before it has any bytes.
Status ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode);

}  // namespace paxos::storage
