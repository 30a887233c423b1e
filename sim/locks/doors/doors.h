// The doors in a run of the lock service: their clients, their judge, and what each server runs.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/locks/doors/client.h"
#include "sim/locks/doors/probe.h"
#include "sim/locks/doors/program.h"
#include "sim/locks/doors/zookeeper_client.h"

namespace paxos::sim {

class DoorWorld {
 public:
  // The longest lease has 67 seconds. A gateway closes its sessions after 20 idle seconds at most.
  static constexpr Duration kSettleTime = seconds{100};

  // Its clients get the ids behind `last_client`. All must outlive it.
  DoorWorld(Cluster& cluster, LockJudge& judge, Duration clock_slack, ClientId last_client);

  std::unique_ptr<Program> Start(const Seams& seams, lockservice::ServerOptions server,
                                 lockservice::ClientOptions client);
  void OnHeal();
  [[nodiscard]] std::string WhyNotSettled() const;

  [[nodiscard]] std::vector<ClientHost*> clients();
  [[nodiscard]] std::uint64_t requests() const;
  [[nodiscard]] std::uint64_t beliefs() const { return judge_.beliefs(); }
  // What the probes have judged, in the order of kProbeKinds.
  [[nodiscard]] std::vector<std::uint64_t> judged() const;
  [[nodiscard]] MarkSet& batch_marks() { return wires_.batch_marks(); }

 private:
  DoorWires wires_;
  DoorJudge judge_;
  DoorClientOptions options_;
  lockservice::doors::GatewayLimits limits_;
  std::deque<DoorClient> clients_;
  std::deque<ZooKeeperClient> zookeeper_clients_;
  std::multimap<std::size_t, std::unique_ptr<DoorProbe>> probes_;  // by their place in kProbeKinds
};

}  // namespace paxos::sim
