// INV-9 for any workload, with messages that say what to do.
//
// If the workload can make a state machine (Workload::audited), each command of G goes through a
// trial (trial.h) before any node applies it, and nodes must reply what the trial did. Otherwise
// nodes are compared with each other only, and Restore runs only where faults lead to it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/audit/trial.h"
#include "sim/judges/global_log.h"
#include "sim/program.h"
#include "sim/world/observer.h"

namespace paxos::sim {

class MachineAudit final : public Observer {
 public:
  // `log` must outlive it.
  MachineAudit(const Workload& workload, const GlobalLog& log, std::uint64_t seed);

  // G may have grown.
  void CatchUp();
  // Runs a new machine over all of G. It differs if the machine reads a clock that has moved since.
  void Conclude() const;

  // ---- Observer
  void OnStart(NodeId node, const DiskImage& /*image*/) override { restored_.erase(node); }
  void OnRestored(NodeId node, const SnapshotInfo& snapshot) override;
  void OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                       const std::string& state) override;
  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;

 private:
  [[nodiscard]] ApplyContext ContextOf(CommandIndex index) const;
  [[nodiscard]] std::optional<Flaw> Try(MachineTrial& trial, CommandIndex index) const;
  [[nodiscard]] bool ShowsAgain(const Flaw& flaw, CommandIndex index) const;
  [[nodiscard]] std::string CommandLine(CommandIndex index) const;
  [[nodiscard]] std::string RepliesLine(std::string_view who, const Applied& applied) const;

  const AuditedMachine machine_;
  const Restores restores_;
  const bool is_on_disk_;
  const GlobalLog& log_;
  const std::uint64_t seed_;
  std::optional<MachineTrial> trial_;
  std::vector<Applied> replies_;             // the trial's or the first node's; index 1 first
  std::vector<std::string> questions_;       // that the trial asks after each command
  std::map<NodeId, CommandIndex> restored_;  // in this life of the process
  CommandIndex tried_snapshot_{};
};

}  // namespace paxos::sim
