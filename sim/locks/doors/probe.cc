#include "sim/locks/doors/probe.h"

#include <utility>

#include "paxos/check.h"

namespace paxos::sim {

DoorProbe::DoorProbe(const Setting& setting, DoorPort port, std::size_t connections)
    : ClientHost(setting.wires.cluster(), setting.id),
      setting_(setting),
      port_(port),
      connections_(connections) {}

void DoorProbe::OnStart(std::uint64_t seed) {
  random_ = Random(seed);
  Turn([this](Instant /*now*/) { Think(); });
}

void DoorProbe::Think() { ThinkFor(Exponential(random_.Next(), milliseconds{250})); }

void DoorProbe::ThinkUntilNextRace() {
  ThinkFor(setting_.wires.DrawTimeToBeat(random_, milliseconds{700}));
}

bool DoorProbe::HasFloor() const {
  return cluster().invariants().log().levels().machine >= lockservice::kLockTableFloor;
}

std::string DoorProbe::NewName(const std::string& prefix) {
  return prefix + "-" + ShortText(id()) + "-" + std::to_string(++names_);
}

// [INV-22] In the end it stays until it has been told everything, or the run does not settle.
void DoorProbe::OnTime(Instant now) {
  if (now < next_wakeup()) return;
  wakeup_ = kNever;
  if (links_.empty()) return Connect(now);
  CheckPromptness();
  if (!is_winding_down_) return now < leaves_ ? Act() : Leave();
  if (!OwedSince() || !setting_.wires.FollowsLeader(server_)) return Leave();
  leaves_ = now + milliseconds{200};
}

void DoorProbe::Connect(Instant now) {
  if (is_winding_down_) return;
  server_ = PickServer();
  dialed_ = cluster().now();
  leaves_ = now + LogUniform(random_, milliseconds{300}, seconds{15});
  while (links_.size() < connections_) {
    links_.push_back({++last_link_});
    Dial({.link = last_link_, .endpoint = EndpointOf(server_)});
  }
}

// Half of the time it is the running server that lags most.
NodeId DoorProbe::PickServer() {
  const std::vector<NodeId> nodes = cluster().Present();
  if (random_.Chance(1, 2)) return nodes[random_.Below(nodes.size())];
  return std::ranges::min(nodes, {}, [this](NodeId node) {
    const Host& host = cluster().host(node);
    return std::pair(!host.IsUp(), host.disk().image().chosen_prefix());
  });
}

void DoorProbe::OnLinkUp(Instant /*now*/, LinkId link) {
  std::ranges::find(links_, link, &Link::id)->socket = line()->socket;
  setting_.wires.OnDialed(line()->socket, port_);
  if (std::ranges::all_of(links_, [](const Link& each) { return each.socket.has_value(); })) Act();
}

void DoorProbe::Send(std::string bytes, std::size_t connection) {
  asked_ = judge().locks().acknowledged();
  cluster().sockets().SendToServer(*links_.at(connection).socket, std::move(bytes));
}

const DoorWires::Call& DoorProbe::WireOf(std::size_t connection) const {
  return *setting_.wires.Find(*links_.at(connection).socket);
}

void DoorProbe::OnMessage(const Line& from, const std::string& bytes) {
  Turn([&](Instant /*now*/) {
    CheckPromptness();
    const std::size_t connection = from.link.value() - links_.front().id.value();
    std::string unread = links_.at(connection).unread + bytes;
    for (std::size_t taken = 1; taken > 0 && !unread.empty(); unread.erase(0, taken)) {
      taken = Hear(unread, connection);
      if (links_.empty()) return;
    }
    links_.at(connection).unread = std::move(unread);
  });
}

void DoorProbe::CheckPromptness() const {
  const std::optional<Time> since = IsCalm() ? OwedSince() : std::nullopt;
  if (!since) return;
  const Duration late = cluster().now() - std::max(*since, dialed_);
  PAXOS_CHECK("INV-33", late <= judge().prompt(), id(), late);
}

void DoorProbe::Leave() {
  for (const Link& link : std::exchange(links_, {})) HangUp(link.id);
  leaves_ = kNever;
  OnLeft();
  Think();
}

}  // namespace paxos::sim
