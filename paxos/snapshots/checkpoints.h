// The part of a replica that says when a machine on disk (paxos/disk_state.h) commits.
//
// [K2] The database is never ahead of the log. So the commit index goes to the log's disk first,
// and the checkpoint waits for that batch in the backlog (apply/backlog.h).
#pragma once

#include <cstdint>

#include "paxos/core/outbox.h"
#include "paxos/options.h"
#include "paxos/output.h"

namespace paxos::detail {

class Checkpoints {
 public:
  explicit Checkpoints(const ReplicaOptions& options);

  // The machine gets this entry, also in a replay.
  void OnDelivered(const Entry& entry);
  void MakeDue() { commands_ = commands_max_; }
  // The machine has applied commands since its last commit.
  [[nodiscard]] bool HasNews() const { return commands_ > 0; }
  [[nodiscard]] bool IsDue() const { return commands_ >= commands_max_ || bytes_ >= bytes_max_; }

  // The machine commits after `at`, the slot that was delivered last. Once in an output.
  void Begin(Outbox& outbox, const SnapshotInfo& at);

  friend bool operator==(const Checkpoints&, const Checkpoints&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Checkpoints& c, unsigned /*version*/) {
    ar& Named("commands", c.commands_) & Named("bytes", c.bytes_);
  }

 private:
  std::uint64_t commands_max_;
  std::uint64_t bytes_max_;
  std::uint64_t commands_ = 0;  // since the last checkpoint
  std::uint64_t bytes_ = 0;
};

}  // namespace paxos::detail
