// Which of the disks of a node is this one [N1]? A second `lockd init` makes a directory with the
// same identity as the first. So each directory also has a random serial number, in its file
// `serial`. Peers remember the number (storage/witness.h).
//
// No peer can tell a founder's second disk from its first if the cluster has one server, or if the
// peers have never heard of the first. So the disk that was made for a founder is also noted
// outside the directory, beside the cluster file, in CLUSTER_FILE.disk-NODE_ID:
//
//   2718281828 /var/lib/lockd
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "lockservice/lockd/new_disk.h"
#include "lockservice/lockd/run_plan.h"
#include "quorate/result.h"

namespace lockservice {

// Draws one if the directory has none. 0 if the file is damaged or cannot be written: then the
// peers go only by how much the disk holds.
std::uint32_t ProvideSerial(const std::string& directory);

// Before `init` and `restore`. kConflict: a disk was made for the node already.
paxos::Status CheckIsFirstDisk(const std::string& cluster_file, const NewDisk& disk,
                               const std::string& directory);
// Makes the directory with what `fill` adds (storage/making.h), and notes it before a server can
// start on it. The cluster file may be in a read-only place, so a missing note is only a warning.
paxos::Status MakeNotedDisk(
    const std::string& cluster_file, const NewDisk& disk, const std::string& directory,
    const std::function<paxos::Status(const std::string& draft)>& fill = {});

// At a start. kConflict: the disk has never run, and another one is noted. Otherwise the note names
// this disk from here on, if it can be written. If there is none, a warning says how to make it.
paxos::Status ClaimDiskNote(const std::string& cluster_file, const RunPlan& plan,
                            std::uint32_t serial);

}  // namespace lockservice
