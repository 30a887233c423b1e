#include "sim/locks/doors/wires.h"

#include <utility>

#include "sim/clients/workload_with_clients.h"

namespace paxos::sim {

void DoorWires::Attach(Cluster& cluster) {
  cluster_ = &cluster;
  cluster.AddObserver(*this);
}

void DoorWires::OnLead(NodeId /*node*/, const Ballot& /*ballot*/) {
  const Time until = cluster_->now() + 2 * cluster_->swarm().replica.heartbeat_interval;
  if (!std::exchange(slows_next_leader_, false) || until >= Time{cluster_->swarm().noise}) return;
  for (const NodeId node : cluster_->Present()) cluster_->host(node).disk().StallUntil(until);
}

bool DoorWires::FollowsLeader(NodeId node) const {
  const Host* leader = cluster_->Leader();
  const Program* program = cluster_->host(node).program();
  return leader != nullptr && program != nullptr &&
         program->node().status().leader == leader->id() &&
         cluster_->host(node).Hears(leader->id());
}

Duration DoorWires::DrawTimeToBeat(Random& random, Duration beat) const {
  const Duration lag = DurationBetween(random, {}, CommandTime(cluster_->swarm()));
  return beat - (cluster_->now() - Time{}) % beat + (random.Chance(1, 4) ? lag : lag / 8);
}

DoorWires::Call* DoorWires::Find(SocketId socket) {
  const auto found = calls_.find(socket);
  return found == calls_.end() ? nullptr : &found->second;
}

SocketId DoorWires::Dial(NodeId from, NodeId to, OnNews on_news) {
  const SocketId socket = cluster_->sockets().Connect(AsClient(from), to, *this);
  links_[socket] = {from, std::move(on_news)};
  return socket;
}

void DoorWires::HangUp(SocketId socket) {
  links_.at(socket).on_news = nullptr;
  cluster_->sockets().Close(socket);
}

void DoorWires::OnBatch(SocketId socket, std::string_view batch) {
  cluster_->host(links_.at(socket).from).InOneTurn([&] { ClientSockets::OnBatch(socket, batch); });
}

void DoorWires::Tell(SocketId socket, std::optional<std::string> bytes, bool is_up) {
  const Link& link = links_.at(socket);
  if (!link.on_news) return;
  cluster_->host(link.from).Do(
      [&link, bytes = std::move(bytes), is_up](Program& /*program*/, Instant /*now*/) {
        if (const OnNews on_news = link.on_news) on_news(bytes, is_up);
      });
}

}  // namespace paxos::sim
