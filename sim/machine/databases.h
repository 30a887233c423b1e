// The databases of a machine on disk, one for each node: their faults, and their judge.
//
// A database is a real one, in a folder that outlives the node's processes. A crash destroys the
// machine, which loses its open transaction. In most seeds with crashes, Apply, Answer, Commit,
// Load and SwitchTo fail now and then, before or after their effect. And a process may find an
// old copy of its database, or none, as long as its log, its snapshot or a peer can make up for
// that.
//
// K1  A database comes back as of its last commit, and holds the same state at a command as that of
//     every other node, and as a machine that ran through. The log is cut only behind a commit.
// K2  It never commits or switches beyond what its log durably has as chosen.
// K3  Nothing is applied, committed or answered after it has failed.
// K4  One that can check itself gets a flipped bit now and then. It gives no other state, and comes
//     back whole or empty.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/machine/folders.h"
#include "sim/machine/judge.h"
#include "sim/world/cluster.h"

namespace paxos::sim::detail {

class Databases final : public Observer {
 public:
  // `plain` must outlive it.
  Databases(const Swarm& swarm, MachineJudge& plain, bool compares_states);

  void Attach(Cluster& cluster) { cluster_ = &cluster; }
  // Sets when checkpoints are due.
  void Tune(ReplicaOptions& options) const;
  // The machine for a process of `node` that starts. `make` gives machines that are not opened.
  std::unique_ptr<ServiceMachine> Start(NodeId node, const MakeMachine& make);
  void Calm() { has_faults_ = false; }
  // Empty, or which node owes a checkpoint.
  [[nodiscard]] std::string WhyNotSettled() const;

  void OnNaming(NodeId node, const SnapshotNaming& naming) override;
  void OnRestored(NodeId node, const SnapshotInfo& snapshot) override;
  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  class Machine;

  // What a database durably holds.
  struct Committed {
    std::string note{};
    Slot slot{};
    CommandIndex index{};
  };
  struct OfNode {
    Committed committed{};
    std::optional<Committed> copy{};  // that is in a folder of its own
    CommandIndex applied{};
    Machine* machine = nullptr;  // while a process runs
    bool has_started = false;    // that process has replayed its log
  };

  [[nodiscard]] bool CanGoOnFrom(NodeId node, const Committed& old) const;
  void MayPutBack(NodeId node);
  void MayDamage(NodeId node, const MakeMachine& make);
  void OnCommitted(NodeId node, std::string note, DiskState& database);
  void CompareState(NodeId node, CommandIndex index, DiskState& database, Mistake mistake);
  [[nodiscard]] bool Strikes(NodeId node, std::uint64_t one_in);
  void CheckLogReaches(NodeId node, Slot slot) const;

  MachineJudge& plain_;
  const bool compares_states_;
  Random random_;
  const std::uint64_t checkpoint_commands_;
  const std::uint64_t checkpoint_bytes_;
  bool has_faults_;
  Cluster* cluster_ = nullptr;
  Folders folders_;
  std::map<NodeId, OfNode> nodes_;
  std::map<CommandIndex, std::uint64_t> states_;  // their hashes
};

}  // namespace paxos::sim::detail
