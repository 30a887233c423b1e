// Gathers what the verdict on a data directory goes by, for Examine and for other tools.
#pragma once

#include <string>

#include "paxos/status/health.h"
#include "storage/storage_options.h"

namespace paxos::service::detail {

// What the small files say, and whether a start with `options` would find room. The log is not
// read, so a server may be running.
paxos::detail::DirectoryFacts ReadDirectoryFacts(const std::string& directory,
                                                 const storage::StorageOptions& options);

}  // namespace paxos::service::detail
