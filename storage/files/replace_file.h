// Writes a small file durably, and whole or not at all.
#pragma once

#include <string>
#include <string_view>

#include "paxos/result.h"

namespace paxos::storage {

// After a failure or a crash, a draft may be left under `path` + ".new".
Status ReplaceFile(const std::string& path, std::string_view bytes);

}  // namespace paxos::storage
