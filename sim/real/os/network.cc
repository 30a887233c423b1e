#include "sim/real/os/network.h"

#include <algorithm>

#include "sim/real/os/kernel.h"
#include "sim/real/os/socket.h"
#include "sim/world/chance.h"

namespace paxos::sim::os {

Link& Network::LinkOf(const Machine& from, const Machine& to) {
  return links_[{from.address, to.address}];
}

Machine* Network::OwnerOf(std::uint32_t address) const {
  const auto found = owners_.find(address);
  return found == owners_.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<Socket>> Network::ConnectionsOf(const Machine& machine) const {
  std::vector<std::shared_ptr<Socket>> found;
  for (const auto& [number, socket] : sockets_)
    if (socket->Touches(machine)) found.push_back(socket);
  return found;
}

void Network::PowerOff(const Machine& machine) {
  for (const std::shared_ptr<Socket>& socket : ConnectionsOf(machine))
    if (&socket->machine() == &machine) socket->Vanish();
}

void Network::Add(std::uint64_t number, const std::shared_ptr<Socket>& socket) {
  sockets_[number] = socket;
  if (on_connection) on_connection(socket);
}

bool Network::SetListener(const Machine& machine, std::uint16_t port, Socket* socket) {
  const Endpoint place{machine.address, port};
  return socket != nullptr ? listeners_.emplace(place, socket).second : listeners_.erase(place) > 0;
}

// Packets without bytes do not queue, since they would hardly add to a real queue.
Time Network::Send(const Machine& from, Packet packet) {
  Scheduler& scheduler = kernel().scheduler;
  Machine* const to = OwnerOf(IsLoopback(packet.to.address) ? from.address : packet.to.address);
  if (to == nullptr) return scheduler.now();
  Link& link = LinkOf(from, *to);
  const Duration delay =
      link.extra_delay + DurationBetween(random_, options_.delay, 2 * options_.delay);
  Time arrival = scheduler.now() + delay;
  if (link.cuts > 0 || !from.is_on) return arrival;
  if (!packet.bytes.empty() || packet.is_last || packet.kind == Packet::Kind::kReset) {
    link.bytes += packet.bytes.size();
    link.busy_until = std::max(link.busy_until, scheduler.now());
    if (link.bytes_per_second > 0)
      link.busy_until += Duration{packet.bytes.size() * 1'000'000'000 / link.bytes_per_second};
    arrival = link.last_arrival =
        std::max(link.busy_until + delay, link.last_arrival + Duration{1});
  }
  kernel().trace.Add(scheduler.now(), packet.socket, packet.bytes);
  scheduler.At(arrival, [this, to, sent = std::move(packet)] { Deliver(*to, sent); });
  return arrival;
}

void Network::Deliver(const Machine& to, const Packet& packet) {
  if (!to.is_on) return;
  const auto known = sockets_.find(packet.socket);
  if (known != sockets_.end() && &known->second->machine() == &to)
    return std::shared_ptr(known->second)->OnPacket(packet);
  if (packet.kind == Packet::Kind::kReset) return;
  const auto listener = listeners_.find({to.address, packet.to.port});
  if (packet.kind == Packet::Kind::kSyn && known == sockets_.end() &&
      listener != listeners_.end() && listener->second->ListensAt(packet.to.address))
    return listener->second->OnDial(packet);
  Send(to, {Packet::Kind::kReset, packet.to, packet.from, packet.socket ^ 1});
}

}  // namespace paxos::sim::os
