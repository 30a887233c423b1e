// Copies the state of a running cluster into a file, from whichever server gives it (backup.h).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "net/runtime.h"
#include "paxos/result.h"
#include "paxos/snapshot.h"

namespace lockservice {

// Asks one endpoint after the other, for `patience` each to answer anything, and all of them again
// for as long if none can give it. `progress` hears of each part. The file is new, whole and
// durable, or there is none. Errors say what each server answered.
paxos::Result<paxos::SnapshotInfo> DownloadState(
    const std::vector<std::string>& endpoints, const std::string& path, paxos::Duration patience,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress);

}  // namespace lockservice
