#include "paxos/replica/leadership.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "paxos/catch_up/window_bounds.h"

namespace paxos::detail {
namespace {

constexpr int kBeatsOfFarness = 4;

}  // namespace

void Leadership::Beat(const ReplicaView& view, Outbox& outbox,
                      std::map<NodeId, PersistSeq> gossip) {
  heartbeats.OnSent(view.now, SendHeartbeat(view, outbox, std::move(gossip)), view.prefix());
}

// A heartbeat is three things: a sign of life, a round that acks confirm for reads (R1), and, when
// it is a timed one, the gossip of what disks hold (N1). Rounds for reads in between carry none:
// they can be thousands a second, and it has not changed much.
std::uint64_t Leadership::SendHeartbeat(const ReplicaView& view, Outbox& outbox,
                                        std::map<NodeId, PersistSeq> gossip) {
  const std::uint64_t round = reads.BeginRound();
  outbox.SendToAll(view.everyone(), Heartbeat{view.proposer.leading()->ballot, round, view.prefix(),
                                              std::move(gossip)});
  return round;
}

void Leadership::OnAck(const ReplicaView& view, Outbox& outbox, NodeId from,
                       const HeartbeatAck& message) {
  const std::optional<Slot> then = heartbeats.PrefixAt(message.round);
  const bool can_vote = message.chosen_prefix != Slot{} || then == Slot{};
  const bool is_held_up = message.chosen_prefix == kPrefixOfHeldUp && then > kPrefixOfHeldUp;
  const bool keeps_up =
      then && can_vote && !is_held_up && message.chosen_prefix + view.options.alpha >= *then;
  followers.OnAck(view.now, from, message.chosen_prefix, keeps_up);
  followers.OnPings(from, view.election.pings());
  if (then && message.chosen_prefix < *then) heartbeats.EndRest(view.now);
  if (can_vote || view.configurations().newest().IsReadReplica(from))  // [M2]
    overworked.erase(from);
  else if (then && from != view.self() && view.level() >= kMembersLevel)
    overworked.insert(from);
  // During a rest, a round for reads may have left long after the heartbeat that it counts as.
  if (view.election.pings().empty() || heartbeats.IsTimed(message.round)) {
    const Duration interval = view.options.heartbeat_interval;
    if (!then || view.now - heartbeats.WhenSent(message.round) > interval)
      far[from] = view.now;
    else if (far.contains(from) && view.now - far.at(from) > kBeatsOfFarness * interval)
      far.erase(from);
    if (from != view.self() && !far.contains(from))
      last_prompt_beat = std::max(last_prompt_beat, heartbeats.WhenSent(message.round));
  }
  reads.OnAck(from, message.round);
  reads.AnswerConfirmed(view, outbox);
}

bool Leadership::MayRest(const ReplicaView& view) {
  const PingedLinks& pings = view.election.pings();
  if (pings.empty() || view.options.read_lease > Duration{}) return false;
  for (const NodeId node : view.everyone().voters())
    if (node != view.self() && view.upgrade.ToldBy(node) && !pings.IsOnTrunk(node)) return false;
  const Configuration& members = view.configurations().newest();
  if (members.FindAny(MemberRole::kLearner) != nullptr ||
      members.FindAny(MemberRole::kLeaving) != nullptr)
    return false;
  return view.voters().HasQuorum(
      [&](NodeId node) { return node == view.self() || pings.IsHeard(node); });
}

void Leadership::OnPings(const ReplicaView& view, NodeId peer) {
  followers.OnPings(peer, view.election.pings());
  if (!MayRest(view)) heartbeats.EndRest(view.now);
}

// Votes also wait for disks, and heartbeats do not. If only the votes are late, the links have no
// queue, and a smaller window would just get less done with each slow sync.
void Leadership::OnChosen(const ReplicaView& view, Slot slot) {
  const WindowBounds bounds = BoundsOfAccepts(view.options);
  const auto& window = view.proposer.leading()->window;
  const InFlight& flight = window.at(slot);
  const Duration time = view.now - flight.sent;
  // Accepts that leave together may be answered together, so the first is no measure of the link.
  const auto next = window.find(slot.next());
  const bool left_alone = next == window.end() || next->second.sent > flight.sent;
  if (left_alone && flight.bytes_ahead <= bounds.bytes_min())
    accept_window.OnRoundTrip(bounds, time);
  const std::uint64_t bytes = flight.bytes_ahead + EncodedSizeBound(*flight.entry);
  if (!accept_window.IsLate(bounds, time) || !HasNearQuorum(view))
    accept_window.OnAnswer(bounds, view.now, bytes, time);
  else if (last_prompt_beat > flight.sent && view.now >= full_until)
    accept_window.OnDeliveredInTime(bounds, bytes);
  // A near quorum needs no probe, which would only make its disks wait.
  const bool has_lasted = accept_window.wants_probe() || view.now < full_until;
  if (has_lasted && accept_window.has_queue() && !HasNearQuorum(view))
    full_until = view.now + std::max(4 * time, view.options.backlog_wait_max);
}

WindowLimit Leadership::LimitOfAccepts(const ReplicaView& view) const {
  const WindowBounds bounds = BoundsOfAccepts(view.options);
  const bool probes = accept_window.wants_probe() && view.now < full_until;
  return {.bytes = probes ? 1 : accept_window.bytes(bounds), .usual_bytes = bounds.usual_bytes};
}

bool Leadership::HasNearQuorum(const ReplicaView& view) const {
  return view.voters().HasQuorum([&](NodeId node) {
    return node == view.self() || (!far.contains(node) && followers.IsReady(view.now, node));
  });
}

std::optional<QueueRoom> Leadership::RoomInQueue(const ReplicaView& view) const {
  const bool is_full = accept_window.has_queue() && !HasNearQuorum(view);
  if (!is_full && view.now >= full_until) return std::nullopt;
  const WindowBounds bounds = BoundsOfAccepts(view.options);
  const std::uint64_t window = accept_window.bytes(bounds);
  const Duration wait = view.options.backlog_wait_max / 2;
  return QueueRoom{.small_bytes_max = view.options.batch_bytes_max / 256,
                   .for_large = std::max(window, accept_window.DeliveredIn(bounds, wait))};
}

// Followers vote faster than they apply. Without this, a quick leader would leave all its possible
// successors with minutes of work.
bool Leadership::PushesBack(const ReplicaView& view, Urgency urgency) const {
  if (urgency != Urgency::kUser) return view.machine.IsFull(view.options);
  if (view.machine.Lags(view.options, view.now)) return true;
  if (overworked.empty()) return false;
  return !view.voters().HasQuorum([&](NodeId node) {
    if (node == view.self() || followers.IsReady(view.now, node)) return true;
    const std::optional<MemberHealth> health = followers.HealthOf(view.now, node);
    return health && health->chosen == kPrefixOfHeldUp &&
           health->silent_for <= view.options.election_timeout_max;
  });
}

}  // namespace paxos::detail
