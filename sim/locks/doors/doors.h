// The doors in a run of the lock service: their clients, their judge, and what each server runs.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "sim/locks/doors/client.h"
#include "sim/locks/doors/program.h"

namespace paxos::sim {

class DoorWorld {
 public:
  // A gateway closes its sessions after 20 idle seconds at most, and those of a dead one end
  // sooner.
  static constexpr Duration kSettleTime = seconds{45};

  // Its clients get the ids behind `last_client`. All must outlive it.
  DoorWorld(Cluster& cluster, LockJudge& judge, Duration clock_slack, ClientId last_client);

  std::unique_ptr<Program> Start(const Seams& seams, lockservice::ServerOptions server,
                                 lockservice::ClientOptions client);
  void OnHeal();
  [[nodiscard]] std::string WhyNotSettled() const;

  [[nodiscard]] std::deque<DoorClient>& clients() { return clients_; }
  [[nodiscard]] std::uint64_t requests() const;
  [[nodiscard]] std::uint64_t beliefs() const { return judge_.beliefs(); }

 private:
  LockJudge& locks_;
  DoorWires wires_;
  DoorJudge judge_;
  DoorClientOptions options_;
  std::deque<DoorClient> clients_;
};

}  // namespace paxos::sim
