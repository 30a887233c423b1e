// A workload whose clients run on machines of their own (client_host.h). It carries out all faults
// of clients on them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/clients/client_host.h"
#include "sim/program.h"

namespace paxos::sim {

// About what a command takes without faults: to the leader, to a quorum's disks and back.
Duration CommandTime(const Swarm& swarm);

class WorkloadWithClients : public Workload {
 public:
  void OnClientFault(std::uint64_t choice, Duration lasts) final;
  void OnClientsCut(std::uint64_t choice, Duration lasts) final;
  void OnClientClock(std::uint64_t choice, const ClockChange& change, Duration lasts) final;
  void OnClientSteered(std::uint64_t choice, Clock::PartsPerMillion rate, Duration lasts) final;

 protected:
  // In Begin, at least once. The client starts at time 0, and must live as long as the workload.
  // The first two never die for good.
  void AddClient(Cluster& cluster, ClientHost& client);
  // For WhyNotSettled. Empty, or a node that still has pending requests.
  [[nodiscard]] std::string WhoOwesAnswers() const;

 private:
  // After so long without an answer, a client asks elsewhere.
  [[nodiscard]] virtual Duration AnswerTimeout() const = 0;

  [[nodiscard]] ClientHost& PickClient(std::uint64_t choice) const;
  void CutFor(ClientId client, NodeId node, Duration lasts);
  void CutFromAllFor(ClientId client, Duration lasts);

  Cluster* of_clients_ = nullptr;
  std::vector<ClientHost*> clients_;
};

}  // namespace paxos::sim
