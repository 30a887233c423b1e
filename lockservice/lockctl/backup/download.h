// Copies the state of a running cluster into a file, from whichever server gives it (backup.h).
#pragma once

#include <functional>
#include <string>

#include "lockservice/lockctl/lockctl.h"
#include "net/runtime.h"
#include "paxos/core/snapshot.h"
#include "quorate/result.h"
#include "service/tools/download.h"

namespace lockservice {

// The servers and the credentials of `settings`, which must outlive it. `progress` may be null.
paxos::service::detail::BackupSource SourceOf(
    const Settings& settings,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress);

// Asks one endpoint after the other, for the patience each to answer anything, and if none
// gives it, all members of the cluster again and again for as long. `progress` hears of each part.
// The file is new, whole and durable, or there is none. Errors say what each server answered.
// kNotPermitted: none gave it, and one has refused.
paxos::Result<paxos::SnapshotInfo> DownloadState(
    const Settings& settings, const std::string& path,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress);

// The same bytes, as they come, into an open file that need not be able to seek. `name` is for
// errors. Once a server has begun, no other is asked, and a failure leaves a backup that is cut
// off.
paxos::Result<paxos::SnapshotInfo> StreamState(
    const Settings& settings, int fd, const std::string& name,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress);

}  // namespace lockservice
