#include "sim/clients/workload_with_clients.h"

namespace paxos::sim {

Duration CommandTime(const Swarm& swarm) {
  const LinkOptions& link = swarm.network.link;
  const DiskOptions& disk = swarm.disk;
  return 2 * (link.latency_min + 2 * link.latency_mean) + disk.sync_min + 2 * disk.sync_mean +
         disk.report_max + 3 * swarm.turn_max;
}

void WorkloadWithClients::AddClient(Cluster& cluster, ClientHost& client) {
  of_clients_ = &cluster;
  clients_.push_back(&client);
  cluster.queue().At(Time{}, [&client] { client.Start(); });
}

std::string WorkloadWithClients::WhoOwesAnswers() const {
  for (std::uint64_t node = 1; node <= of_clients_->size(); ++node) {
    const Program* program = of_clients_->host(NodeId{node}).program();
    if (program != nullptr && program->owed() > 0)
      return "node " + std::to_string(node) + " owes " + std::to_string(program->owed()) +
             " answers";
  }
  return "";
}

ClientHost& WorkloadWithClients::PickClient(std::uint64_t choice) const {
  return *clients_[Mix(choice, 1) % clients_.size()];
}

void WorkloadWithClients::CutFor(ClientId client, NodeId node, Duration lasts) {
  of_clients_->sockets().Cut(client, node);
  of_clients_->queue().After(lasts,
                             [this, client, node] { of_clients_->sockets().Mend(client, node); });
}

void WorkloadWithClients::CutFromAllFor(ClientId client, Duration lasts) {
  for (std::uint64_t i = 1; i <= of_clients_->size(); ++i) CutFor(client, NodeId{i}, lasts);
}

void WorkloadWithClients::OnClientClock(std::uint64_t choice, const ClockChange& change,
                                        Duration lasts) {
  ClientHost& client = PickClient(choice);
  client.ChangeClock(change);
  // A virtual machine that is paused stands still together with its clock.
  const bool is_paused = change.rate == Clock::kFrozen && Mix(choice, 2) % 2 == 0;
  if (is_paused) client.Pause();
  of_clients_->queue().After(lasts, [&client, is_paused] {
    client.CorrectClock();
    if (is_paused) client.Resume();
  });
}

void WorkloadWithClients::OnClientSteered(std::uint64_t choice, Clock::PartsPerMillion rate,
                                          Duration lasts) {
  ClientHost& client = PickClient(choice);
  client.SteerClock(rate);
  of_clients_->queue().After(lasts, [&client] { client.SteerClock(0); });
}

void WorkloadWithClients::OnClientFault(std::uint64_t choice, Duration lasts) {
  enum class Kind : std::uint8_t {
    kDie,
    kDieForGood,
    kPause,
    kSuspend,
    kReset,
    kCutOne,
    kCutAll,
    kStall
  };
  ClientHost& client = PickClient(choice);
  const ClientId id = client.id();
  const std::vector<NodeId> nodes = of_clients_->Present();
  switch (static_cast<Kind>(Mix(choice, 2) % 8)) {
    case Kind::kDieForGood:
      // Not the last ones: somebody has to do something.
      if (Mix(choice, 3) % 4 == 0 && id.value() > 2) return client.Die();
      [[fallthrough]];
    case Kind::kDie:
      client.Die();
      return of_clients_->queue().After(lasts, [&client] { client.Start(); });
    case Kind::kSuspend:
      CutFromAllFor(id, lasts);
      client.Suspend();
      return of_clients_->queue().After(
          lasts,
          [&client, error = DrawResumeError({{}, {}, choice, lasts})] { client.WakeUp(error); });
    case Kind::kPause:
      client.Pause();
      return of_clients_->queue().After(lasts, [&client] { client.Resume(); });
    case Kind::kReset:
      return of_clients_->sockets().Reset(id);
    case Kind::kCutOne:
      return CutFor(id, nodes[Mix(choice, 4) % nodes.size()], lasts);
    case Kind::kCutAll:
      return CutFromAllFor(id, lasts);
    case Kind::kStall:
      // Long enough for it to ask elsewhere meanwhile.
      return of_clients_->sockets().Stall(id, AnswerTimeout() + lasts);
  }
}

// From one node (often the leader), from all, or each client from all but one.
void WorkloadWithClients::OnClientsCut(std::uint64_t choice, Duration lasts) {
  enum class Shape : std::uint8_t { kFromOne, kFromAll, kFromAllButOne };
  const auto shape = static_cast<Shape>(Mix(choice, 1) % 3);
  const Host* leader = of_clients_->Leader();
  const bool is_leader = leader != nullptr && Mix(choice, 2) % 2 == 0;
  const std::vector<NodeId> nodes = of_clients_->Present();
  const NodeId one = is_leader ? leader->id() : nodes[Mix(choice, 3) % nodes.size()];
  for (const ClientHost* each : clients_) {
    const ClientId client = each->id();
    const NodeId reached = nodes[Mix(choice, 3 + client.value()) % nodes.size()];
    for (std::uint64_t i = 1; i <= of_clients_->size(); ++i) {
      const NodeId node{i};
      const bool is_cut = shape == Shape::kFromAll || (shape == Shape::kFromOne && node == one) ||
                          (shape == Shape::kFromAllButOne && node != reached);
      if (is_cut) CutFor(client, node, lasts);
    }
  }
}

}  // namespace paxos::sim
