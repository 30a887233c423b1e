#pragma once

#include <map>
#include <string>
#include <vector>

#include "paxos/core/snapshot.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace rig {

// What one replica's disk holds of the log, and the state that stands for what was cut off.
struct ReplicaLog {
  std::string name{};
  std::vector<paxos::SharedEntry> chosen{};              // behind `forgotten`
  std::map<paxos::Slot, paxos::SharedEntry> accepted{};  // above them
  paxos::Slot forgotten{};                               // slots up to here were cut off
  paxos::SnapshotInfo snapshot{};                        // its mark is 0 if there is none
  std::string state{};                                   // of the snapshot
  paxos::NodeId node{};

  [[nodiscard]] paxos::Slot prefix() const {
    return paxos::Slot(forgotten.value() + chosen.size());
  }
  // The entry of a slot, chosen or accepted; null if the disk has none any more, or not yet.
  [[nodiscard]] const paxos::SharedEntry* Find(paxos::Slot slot) const;
};

// Opens a node's data directory, which no process may be using, as lockd would.
paxos::Result<ReplicaLog> ReadReplica(const std::string& directory);

}  // namespace rig
