#include "sim/locks/doors/doors.h"

#include <utility>
#include <vector>

namespace paxos::sim {

// Some runs have next to no load: then a renewal can be all that a new leader sees of a lease.
DoorWorld::DoorWorld(Cluster& cluster, LockJudge& judge, Duration clock_slack, ClientId last_client)
    : judge_(cluster, judge, clock_slack) {
  wires_.Attach(cluster);
  judge.AddSpectator(judge_);
  Random random = cluster.chance().Of(Subject::kWorkload, 30);
  const std::uint64_t clients = random.Chance(1, 5) ? random.Between(1, 2) : random.Between(3, 14);
  options_.names = random.Between(1, 3 * clients / 2);
  options_.think_mean =
      LogUniform(random, milliseconds{30}, milliseconds{120}) * static_cast<int>(clients);
  options_.blindness = static_cast<Blindness>(random.Below(3));
  options_.deletes_by_name = random.Chance(1, 3);
  options_.names_nodes_as_curator = random.Chance(1, 2);
  options_.races = cluster.chance().Of(Subject::kWorkload, 38).Chance(1, 4);
  if (options_.races) options_.names = 1 + options_.names / 4;
  if (cluster.swarm().classes.Has(FaultClass::kTinyKnobs))
    limits_ = {.bytes_max = LogUniform(random, 2048, 8192),
               .waits_per_lane_max = 1,
               .tasks_per_turn_max = 1};
  std::vector<Dialect> dialects = AllDialects();
  // Some mistakes need two clients of the same door.
  if (random.Chance(1, 2)) dialects = {Dialect(dialects[random.Below(dialects.size())])};
  for (std::uint64_t i = 1; i <= clients; ++i)
    clients_.emplace_back(wires_, judge_, last_client + i, dialects[random.Below(dialects.size())],
                          options_);
  const std::uint64_t sessions = random.Chance(1, 2) ? random.Between(1, 6) : 0;
  for (std::uint64_t i = 1; i <= sessions; ++i)
    zookeeper_clients_.emplace_back(wires_, judge_, last_client + clients + i, options_);
  ClientId id = last_client + clients + sessions;
  for (std::size_t kind = 0; kind < kProbeKinds.size(); ++kind) {
    if (clients < 3 || random.Chance(1, 2)) continue;
    for (std::uint64_t i = 0; i < kProbeKinds.at(kind).clients; ++i)
      probes_.emplace(kind, kProbeKinds.at(kind).make({wires_, judge_, options_, ++id}));
  }
  for (const auto& [kind, probe] : probes_) judge.AddSpectator(*probe);
}

std::vector<ClientHost*> DoorWorld::clients() {
  std::vector<ClientHost*> all;
  all.reserve(clients_.size() + zookeeper_clients_.size() + probes_.size());
  for (ClientHost& client : clients_) all.push_back(&client);
  for (ClientHost& client : zookeeper_clients_) all.push_back(&client);
  for (const auto& [kind, probe] : probes_) all.push_back(probe.get());
  return all;
}

// Like lockd, a gateway begins with the founders, or with whom its server was told to join.
std::unique_ptr<Program> DoorWorld::Start(const Seams& seams, lockservice::ServerOptions server,
                                          lockservice::ClientOptions client) {
  if (!seams.options.known_members.empty()) client.endpoints.clear();
  for (const MemberInfo& member : seams.options.known_members)
    client.endpoints.push_back(member.client_address);
  return std::make_unique<DoorProgram>(
      seams,
      DoorProgram::Options{std::move(server), std::move(client), limits_,
                           options_.blindness == Blindness::kOwn},
      wires_, judge_);
}

void DoorWorld::OnHeal() {
  for (ClientHost* client : clients()) client->Calm();
  for (DoorClient& client : clients_) client.WindDown();
  for (ZooKeeperClient& client : zookeeper_clients_) client.WindDown();
  for (const auto& [kind, probe] : probes_) probe->WindDown();
}

// [U1] Without the class `floor`, the doors stay shut if a member has died before its upgrade. With
// it, the world checks that the log reaches the floor.
std::string DoorWorld::WhyNotSettled() const {
  if (wires_.cluster().invariants().log().levels().machine < lockservice::kLockTableFloor)
    return "";
  for (const DoorClient& client : clients_)
    if (!client.IsDone()) return "client " + ShortText(client.id()) + " gets no lock at its door";
  for (const ZooKeeperClient& client : zookeeper_clients_)
    if (!client.IsDone()) return "ZooKeeper's client " + ShortText(client.id()) + " gets no lock";
  for (const auto& [kind, probe] : probes_)
    if (!probe->IsDone()) return std::string("a client is owed ") + kProbeKinds.at(kind).text;
  return "";
}

std::uint64_t DoorWorld::requests() const {
  std::uint64_t requests = 0;
  for (const DoorClient& client : clients_) requests += client.requests();
  for (const ZooKeeperClient& client : zookeeper_clients_) requests += client.requests();
  return requests;
}

std::vector<std::uint64_t> DoorWorld::judged() const {
  std::vector<std::uint64_t> counts(kProbeKinds.size());
  for (const auto& [kind, probe] : probes_) counts[kind] += probe->judged();
  return counts;
}

}  // namespace paxos::sim
