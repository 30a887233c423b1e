// Finds out whether two versions of a machine can share a cluster (tag UPGRADE), before any node
// applies a command. For as long as the log allows the former version, it must reply and answer as
// the new one does, and each must go on alike from the other's snapshot.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/judges/global_log.h"
#include "sim/machine/folders.h"
#include "sim/machine/machine_in_sessions.h"
#include "sim/machine/words.h"
#include "sim/world/observer.h"

namespace paxos::sim::detail {

class VersionTrial final : public Observer {
 public:
  // `test`, whose machines are ready for use, must outlive it.
  VersionTrial(const MachineTest<>& test, const SessionTableOptions& sessions, std::uint64_t seed);

  // `log` must outlive it.
  void Begin(const GlobalLog& log);
  void OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override;

 private:
  struct Copy {
    std::string_view name{};
    std::unique_ptr<MachineInSessions> machine{};  // null: there is none now
  };

  void Take(const ApplyContext& context, std::string_view command);
  [[nodiscard]] bool AllowsFormer(const Levels& levels) const;
  void ExchangeSnapshots(const Levels& levels);
  void Restore(Copy& copy, const MakeMachine& make, const Copy& from) const;
  [[noreturn]] void Fail(const Copy& copy, const std::string& does,
                         const std::string& newer_does) const;

  const MachineTest<>& test_;
  const SessionTableOptions sessions_;
  const MachineWords words_;
  Random random_;
  const GlobalLog* log_ = nullptr;
  Copy newer_{"the new version"};
  Copy former_{"the former version"};
  Copy upgraded_{"an upgraded copy"};
  Copy gone_back_{"a copy that went back"};
  CommandIndex taken_{};
  CommandIndex next_exchange_{1};
};

}  // namespace paxos::sim::detail
