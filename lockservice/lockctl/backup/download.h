// Copies the state of a running cluster into a file, from whichever server gives it (backup.h).
#pragma once

#include <functional>
#include <string>

#include "lockservice/lockctl/lockctl.h"
#include "net/runtime.h"
#include "paxos/result.h"
#include "paxos/snapshot.h"

namespace lockservice {

// Asks one endpoint after the other, for the patience each to answer anything, and if none
// gives it, all members of the cluster again and again for as long. `progress` hears of each part.
// The file is new, whole and durable, or there is none. Errors say what each server answered.
// kNotPermitted: none gave it, and one has refused.
paxos::Result<paxos::SnapshotInfo> DownloadState(
    const Settings& settings, const std::string& path,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress);

}  // namespace lockservice
