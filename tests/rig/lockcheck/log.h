// The replicated log against what clients were told: replays the log through the shipped state
// machines, but by its own reading of the log's rules (V1, T1, U1, M1, X1).
//
// Servers cut their logs. Then the replay begins with the oldest snapshot that a server has, and
// must come to the state of each later one. Of answers from before, only that they are not lost can
// be said, and only while the session lives.
//
// Members come and go. The disk of one that was removed must agree with the others as far as it
// goes, and need not have what came later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/lock_table.h"
#include "paxos/session/table.h"
#include "tests/rig/lock_history.h"
#include "tests/rig/lockcheck/beliefs.h"
#include "tests/rig/lockcheck/replica.h"

namespace rig {

// What became of a call, by the log.
struct Outcome {
  std::string request{};
  std::string reply{};        // empty: none yet
  paxos::Slot executed_at{};  // 0: never
  paxos::Slot answered_at{};  // the slot whose command made the reply final
};

class LogReplay {
 public:
  LogReplay();
  // Goes on from a snapshot, before the first Apply. kDamaged: its state cannot be read.
  paxos::Status BeginWith(const ReplicaLog& replica);
  // Slots in order, from the one behind the snapshot, or from 1.
  void Apply(paxos::Slot slot, const paxos::Entry& entry);
  // The state behind the last slot against that of a replica's snapshot, which is of the same slot.
  void Compare(const ReplicaLog& replica);

  [[nodiscard]] const Outcome* Find(paxos::SessionId session, std::uint64_t seq) const;
  // What the snapshot at the beginning knows of a call.
  enum class Before : std::uint8_t { kUnseen, kSeen, kSessionEnded };
  [[nodiscard]] Before FindBefore(paxos::SessionId session, std::uint64_t seq) const;
  // Whether the log leaves it a voter. Until the first change, every node is taken for one.
  [[nodiscard]] bool Votes(paxos::NodeId node) const {
    return !members_ || members_->IsVoter(node);
  }
  [[nodiscard]] std::uint64_t members_version() const { return members_ ? members_->version : 0; }
  [[nodiscard]] std::uint64_t commands() const { return index_.value(); }
  [[nodiscard]] const Violations& violations() const { return violations_; }

 private:
  using CallKey = std::pair<paxos::SessionId, std::uint64_t>;

  void Apply(paxos::Slot slot, const paxos::Command& command);
  void OnReply(paxos::Slot slot, const CallKey& key, const std::string& reply);

  // As they were at the beginning, and as they are.
  lockservice::LockTable locks_before_;
  paxos::SessionTable sessions_before_;
  paxos::CommandIndex index_before_{};
  lockservice::LockTable locks_;
  paxos::SessionTable sessions_;
  paxos::Ballot last_first_ballot_{};
  paxos::LogTime log_time_{};
  paxos::Levels levels_{};
  std::optional<paxos::Configuration> members_;  // the newest; none: the genesis
  paxos::CommandIndex index_{};
  std::map<CallKey, Outcome> outcomes_;
  Violations violations_;
};

// One value per slot: what replicas have of a chosen slot is the same everywhere.
Violations CheckAgreement(const std::vector<ReplicaLog>& replicas);

// Replays all that the replicas have between them, from the oldest snapshot behind which they lack
// no slot.
paxos::Status Replay(const std::vector<ReplicaLog>& replicas, LogReplay& replay);

// Each answer is what the log says, and every voter's disk has the command that it answers and
// the one that answered it. `untold`: so many answers are of sessions that ended before the replay
// begins.
Violations CheckAnswers(const std::vector<Answer>& answers, const LogReplay& replay,
                        const std::vector<ReplicaLog>& replicas, std::size_t* untold);

const ReplicaLog& Longest(const std::vector<ReplicaLog>& replicas);

}  // namespace rig
