// How a client gets the whole state of a service, for a backup. It has frames of its own on the
// clients' port, since it has nothing to do with sessions:
//
//   client                               server (any, leading or not)
//     | BackupRequest{}              ->    reads [R1], saves its state, or waits until that is done
//     | <- BackupPart{snapshot, 0, ""}     which includes all that was acknowledged before
//     | BackupRequest{snapshot, 0}   ->
//     | <- BackupPart{snapshot, 0, ...}    and so on, from where the last part ended
//
// A backup says nothing of the members, since a restored cluster has its own. Its SnapshotInfo has
// kSnapshotLevel, so that older programs can read it [U1]. From kTermsLevel on it has
// kInstanceLevel, and says which instance it is of [N3].
//
// A server that knows no backups closes the connection.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "paxos/core/snapshot.h"
#include "paxos/session/comparison_requests.h"
#include "paxos/session/server.h"

namespace paxos::detail {

struct BackupRequest {
  static constexpr const char* kName = "BackupRequest";
  SnapshotInfo snapshot{};  // mark 0: whichever is new enough
  std::uint64_t offset = 0;
  friend bool operator==(const BackupRequest&, const BackupRequest&) = default;
};

struct BackupPart {
  static constexpr const char* kName = "BackupPart";
  SnapshotInfo snapshot{};
  std::uint64_t offset = 0;
  std::string bytes{};
  // Why there is nothing, for people; then the rest is empty.
  std::string refusal{};
  friend bool operator==(const BackupPart&, const BackupPart&) = default;
};

PAXOS_SERIALIZE(BackupRequest, snapshot, offset);
PAXOS_SERIALIZE(BackupPart, snapshot, offset, bytes, refusal);

// The server's side: asks the node to save its state, and reads it out part by part.
class Backups {
 public:
  using Answers = std::vector<std::pair<ConnectionId, BackupPart>>;

  // `calls` must outlive it.
  explicit Backups(SessionServer& calls) : calls_(calls) {}

  void OnRequest(Instant now, ConnectionId from, const BackupRequest& request);
  void OnDisconnect(ConnectionId connection);

  // [C4] Comparisons share these frames, and are answered at once.
  BackupPart Answer(const ComparisonRequest& request);
  // Equal states of this machine may have different snapshots.
  void RefuseComparisons() { compares_ = false; }

  // At the end of a turn: what there is to say.
  Answers TakeAnswers(Instant now);

 private:
  // Wants a state that includes this command.
  struct Waiting {
    ConnectionId from{};
    CommandIndex index{};
    Instant since{};
  };

  void Await(ConnectionId from);
  void Offer(ConnectionId to, const SnapshotInfo& snapshot);
  [[nodiscard]] SnapshotInfo AsStored(const SnapshotInfo& offered) const;
  void Refuse(ConnectionId to, std::string why);

  SessionServer& calls_;
  Instant now_{};
  std::vector<Waiting> waiting_;
  std::vector<SnapshotInfo> offered_;  // the last few, as they are stored
  Answers answers_;
  bool compares_ = true;
};

}  // namespace paxos::detail
