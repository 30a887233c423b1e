#include "sim/judges/bounds.h"

#include <utility>

#include "paxos/check.h"
#include "paxos/election/pings.h"
#include "sim/judges/census.h"
#include "sim/judges/violation.h"

namespace paxos::sim {
namespace {

// A census takes about as long as a turn: one in so many.
constexpr std::uint64_t kTurnsPerCensus = 64;

// Duties have no bound in the queue (Urgency), but their proposers keep few in flight.
constexpr std::uint64_t kDutiesMax = 32;

// A disk that is behind gets no votes, but the ballots of campaigns, which somebody may force.
constexpr std::uint64_t kCampaignsMax = 256;

// Of a lagging node: those under way, and a repeated one.
constexpr std::uint64_t kRequestsMax = 33;

// A leader remembers the beats of two election time-outs, the last one before included.
std::uint64_t BeatsMax(const ReplicaOptions& options) {
  return 3 +
         static_cast<std::uint64_t>(2 * options.election_timeout_max / options.heartbeat_interval);
}

// What comes in one turn is looked at before any of it is counted: two windows of votes, a range of
// what is chosen, forced campaigns. Records take some bytes besides their entries.
std::uint64_t BytesPerTurn(const ReplicaOptions& options) {
  constexpr std::uint64_t kBesides = 64;
  const std::uint64_t votes = 4 * options.alpha * (options.batch_bytes_max + kBesides);
  return votes + 4 * options.fetch_bytes_max + kBesides * kCampaignsMax;
}

}  // namespace

// What acceptors, promises and rests of a deposed leader hold stands within two windows of a prefix
// [P3]. The bytes are those of the option, and what one input adds when it is all but reached.
Bounds::Bounds(std::size_t nodes, const ReplicaOptions& options) : options_(options) {
  const std::uint64_t alpha = options.alpha;
  const std::uint64_t batch = options.batch_bytes_max;
  limits_ = {
      {"accepted", 2 * alpha},
      {"recovered", nodes * 2 * alpha},
      {"window", alpha},
      {"above", 2 * alpha},
      {"orphans", 2 * alpha},
      {"queue", options.pending_commands_max + kDutiesMax},
      {"queue_bytes", options.pending_bytes_max + kDutiesMax * batch},
      {"count", options.reads_max},
      {"remote_reads", options.reads_max},
      {"indexed_reads", options.reads_max},
      {"tail_bytes", options.tail_bytes_max + batch},
      {"early_bytes", 4 * options.window_bytes_max + batch},
      {"under_way", kRequestsMax},
      {"held_parts", kRequestsMax},
      {"unfinished", options.disk_batches_max + kCampaignsMax},
      {"unfinished_bytes", options.disk_bytes_max + BytesPerTurn(options)},
      {"heard_durable", nodes},
      {"known_chosen", nodes},
      {"acked", nodes},
      {"acks", nodes},
      {"beats", BeatsMax(options)},
  };
}

// A leader that rests counts an ack for as long as a crowded trunk may delay it.
void Bounds::AllowRests(Duration rest_max) {
  const Duration longer = rest_max * (paxos::detail::kCrowdedGraceMax / paxos::detail::kRestMax);
  limits_.at("beats") += 1 + static_cast<std::uint64_t>(longer / options_.heartbeat_interval);
}

void Bounds::OnTurnEnd(NodeId id, const Node& node) {
  if (const Leading* leading = node.replica().proposer().leading()) CheckWindow(id, *leading);
  CheckLog(id, node.replica());
  if (++turns_ % kTurnsPerCensus != 0) return;
  const Census census = Census::Of(node);
  for (const auto& [name, number] : census.counts()) {
    const auto limit = limits_.find(name);
    if (limit == limits_.end()) continue;
    PAXOS_CHECK("INV-23", number <= limit->second, id, Verbatim{name}, number, limit->second);
  }
}

// A leader takes no command beyond the log's limit and its reserve. The slack is for what entries
// add to the commands that it has taken, and for no-ops and changes.
void Bounds::CheckLog(NodeId id, const Replica& replica) {
  const Leading* leading = replica.proposer().leading();
  if (leading == nullptr || leading->window.empty()) return;
  const auto& [slot, newest] = *leading->window.rbegin();
  const std::pair proposed{leading->ballot, slot};
  if (newest.callers.empty() || std::exchange(checked_, proposed) == proposed) return;
  const std::uint64_t bytes_max = options_.log_bytes_max + options_.log_bytes_max / 16;
  const std::uint64_t bytes = replica.learner().log_bytes();
  PAXOS_CHECK("INV-23", bytes <= bytes_max + bytes_max / 4, id, bytes, bytes_max);
}

// What was recovered goes out whatever it weighs; an entry that no caller waits for weighs nothing.
void Bounds::CheckWindow(NodeId id, const Leading& leading) const {
  const bool is_recovering =
      !leading.window.empty() && leading.window.begin()->first <= leading.last_recovered;
  const std::size_t bytes_max = options_.window_bytes_max + EncodedSizeBound(Entry{});
  if (is_recovering || leading.window_bytes <= bytes_max) return;
  std::size_t bytes = 0;
  for (const auto& [slot, flight] : leading.window)
    if (!flight.callers.empty()) bytes += EncodedSizeBound(*flight.entry);
  PAXOS_CHECK("INV-23", bytes <= bytes_max, id, bytes, bytes_max);
}

}  // namespace paxos::sim
