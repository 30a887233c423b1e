// Answers whoever makes a backup (backup.h): asks the node to save its state, and reads it out part
// by part.
#pragma once

#include <utility>
#include <vector>

#include "lockservice/backup.h"
#include "paxos/session/server.h"

namespace lockservice {

class Backups {
 public:
  using Answers = std::vector<std::pair<paxos::ConnectionId, BackupPart>>;

  // `calls` must outlive it.
  explicit Backups(paxos::SessionServer& calls) : calls_(calls) {}

  void OnRequest(paxos::Instant now, paxos::ConnectionId from, const BackupRequest& request);
  void OnDisconnect(paxos::ConnectionId connection);

  // At the end of a turn: what there is to say.
  Answers TakeAnswers(paxos::Instant now);

 private:
  // Wants a state that includes this command.
  struct Waiting {
    paxos::ConnectionId from{};
    paxos::CommandIndex index{};
    paxos::Instant since{};
  };

  void Await(paxos::ConnectionId from);
  void Offer(paxos::ConnectionId to, const paxos::SnapshotInfo& snapshot);
  [[nodiscard]] paxos::SnapshotInfo AsStored(const paxos::SnapshotInfo& offered) const;
  void Refuse(paxos::ConnectionId to, std::string why);

  paxos::SessionServer& calls_;
  paxos::Instant now_{};
  std::vector<Waiting> waiting_;
  std::vector<paxos::SnapshotInfo> offered_;  // the last few, as they are stored
  Answers answers_;
};

}  // namespace lockservice
