// A ServiceMachine as a workload: servers on every node, clients with clocks of their own, and the
// judge. machine.h makes a program of it; this header is for those who want it beside other
// workloads, or in a unit test.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "paxos/session/server.h"
#include "sim/clients/workload_with_clients.h"
#include "sim/machine/client.h"
#include "sim/machine/databases.h"
#include "sim/machine/upgrader.h"
#include "sim/machine/version_trial.h"
#include "sim/tools/workloads.h"

namespace paxos::sim {

class MachineWorkload final : public WorkloadWithClients {
 public:
  // `test` needs `make` and `draw_call`.
  MachineWorkload(MachineTest<> test, const Swarm& swarm);

  std::unique_ptr<Program> Start(const Seams& seams) override;
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  [[nodiscard]] bool ChangesMembers() const override { return true; }
  [[nodiscard]] std::uint32_t MachineLevel() const override { return test_.level; }
  [[nodiscard]] bool TakesHigherLevel() const override { return false; }
  [[nodiscard]] bool IsOnDisk() const override { return databases_.has_value(); }
  [[nodiscard]] bool BearsSlices() const override { return true; }
  // Two versions need not save one state alike.
  [[nodiscard]] bool HasEqualSnapshots() const override {
    return test_.compares_snapshots && !HasTwoVersions();
  }
  [[nodiscard]] bool HasTwoVersions() const override { return test_.former.make != nullptr; }
  [[nodiscard]] std::optional<std::uint32_t> FormerLevelOn(NodeId node) const override;
  [[nodiscard]] std::size_t SlotBytesMin() const override;
  [[nodiscard]] AuditedMachine audited() const override;
  void Begin(Cluster& cluster) override;
  void OnEnd(NodeId node, const Status& why) override;
  void OnHeal() override;
  [[nodiscard]] Duration SettleTime() const override;
  [[nodiscard]] std::string WhyNotSettled() const override;
  // A further run, which follows if this one has settled.
  void ConcludeWith(std::function<void()> run) { sequel_ = std::move(run); }
  void Conclude() override {
    if (sequel_) sequel_();
  }

  [[nodiscard]] std::vector<std::uint64_t> figures() const override;
  [[nodiscard]] MarkSet marks() const override;
  void OnHistory(CallHistory& history) override { judge_.WriteInto(history); }
  void OnPicture(Picture& picture) override { drawing_.DrawInto(picture); }

 private:
  [[nodiscard]] Duration AnswerTimeout() const override { return load_.client.answer_timeout; }

  MachineTest<> test_;
  MachineTest<> unopened_;  // for the nodes, whose databases have folders of their own
  std::size_t client_count_;
  MachineLoad load_;
  SessionServerOptions server_;
  MachineJudge judge_;
  std::optional<detail::Databases> databases_;
  std::optional<detail::VersionTrial> trial_;
  std::optional<detail::Upgrader> upgrader_;
  MachineDrawing drawing_;
  std::deque<MachineClient> clients_;
  const Cluster* cluster_ = nullptr;
  bool is_slow_;
  std::function<void()> sequel_;
};

// For tools/command_line.h and tools/run.h. WithoutClass gives such a test.
WorkloadKind MachineKind(const MachineTest<>& test);

}  // namespace paxos::sim
