// How a client gets the whole state of the service, for a backup. It has frames of its own on the
// clients' port, since it has nothing to do with sessions:
//
//   client                               server (any, leading or not)
//     | BackupRequest{}              ->    reads [R1], saves its state, or waits until that is done
//     | <- BackupPart{snapshot, 0, ""}     which includes all that was acknowledged before
//     | BackupRequest{snapshot, 0}   ->
//     | <- BackupPart{snapshot, 0, ...}    and so on, from where the last part ended
//
// A backup says nothing of the members: its SnapshotInfo has at most kSnapshotLevel, whatever the
// level of the log. A restored cluster has members of its own, and older programs can read it [U1].
//
// A server of a release before snapshots closes the connection.
#pragma once

#include <cstdint>
#include <string>

#include "paxos/snapshots/snapshot.h"

namespace lockservice {

struct BackupRequest {
  static constexpr const char* kName = "BackupRequest";
  paxos::SnapshotInfo snapshot{};  // mark 0: whichever is new enough
  std::uint64_t offset = 0;
  friend bool operator==(const BackupRequest&, const BackupRequest&) = default;
};

struct BackupPart {
  static constexpr const char* kName = "BackupPart";
  paxos::SnapshotInfo snapshot{};
  std::uint64_t offset = 0;
  std::string bytes{};
  // Why there is nothing, for people; then the rest is empty.
  std::string refusal{};
  friend bool operator==(const BackupPart&, const BackupPart&) = default;
};

template <class Archive>
void serialize(Archive& ar, BackupRequest& r, unsigned /*version*/) {
  ar& paxos::Named("snapshot", r.snapshot) & paxos::Named("offset", r.offset);
}
template <class Archive>
void serialize(Archive& ar, BackupPart& p, unsigned /*version*/) {
  ar& paxos::Named("snapshot", p.snapshot) & paxos::Named("offset", p.offset) &
      paxos::Named("bytes", p.bytes) & paxos::Named("refusal", p.refusal);
}

}  // namespace lockservice
