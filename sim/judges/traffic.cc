#include "sim/judges/traffic.h"

#include <utility>

#include "paxos/catch_up/fetcher.h"
#include "paxos/check.h"

namespace paxos::sim {
namespace {

// Of what is said again: roles that come and go within one turn begin their waits anew.
constexpr std::uint64_t kSlack = 2;

}  // namespace

Traffic::Traffic(std::size_t nodes, const ReplicaOptions& options, const NodeViews& views)
    : nodes_(nodes), options_(options), views_(views), processes_(nodes) {
  for (Process& each : processes_) each.talks.resize(nodes);
}

Traffic::Talk& Traffic::TalkOf(NodeId node, NodeId peer) {
  return processes_[node.value() - 1].talks[peer.value() - 1];
}

// What an earlier life was asked is lost.
void Traffic::OnStart(NodeId node, const DiskImage& /*image*/) {
  Process& process = processes_[node.value() - 1];
  process = Process{std::vector<Talk>(nodes_)};
}

void Traffic::OnConnected(NodeId node, NodeId peer) { ++TalkOf(node, peer).connections; }

void Traffic::OnLead(NodeId node, const Ballot& ballot) {
  processes_[node.value() - 1].led_in = ballot;
  processes_[node.value() - 1].fetches = Pace{};
  processes_[node.value() - 1].led_since = views_.told_before(node).local;
}

void Traffic::OnArrive(const Envelope& envelope) {
  if (envelope.from == envelope.to || !IsMember(envelope.from)) return;
  auto& asked = TalkOf(envelope.to, envelope.from).asked;
  if (std::holds_alternative<PreVote>(envelope.message)) ++asked[kPreVote];
  if (std::holds_alternative<Prepare>(envelope.message)) ++asked[kPrepare];
  if (std::holds_alternative<Accept>(envelope.message)) ++asked[kAccept];
  if (std::holds_alternative<Heartbeat>(envelope.message)) ++asked[kHeartbeat];
  if (std::holds_alternative<FetchChosen>(envelope.message)) ++asked[kFetch];
  if (std::holds_alternative<AskReadIndex>(envelope.message)) ++asked[kRead];
  if (std::holds_alternative<FetchSnapshot>(envelope.message)) ++asked[kPull];
  const auto* range = std::get_if<ChosenRange>(&envelope.message);
  if (range != nullptr && range->entries.empty())
    processes_[envelope.to.value() - 1].refusers.insert(envelope.from);
}

void Traffic::OnSend(const Envelope& envelope) {
  std::visit([&](const auto& message) { Say(envelope, message); }, envelope.message);
}

// ---- answers --------------------------------------------------------------------------------

void Traffic::Answer(const Envelope& envelope, Question question) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  PAXOS_CHECK("INV-23", ++talk.answered[question] <= talk.asked[question], envelope,
              talk.asked[question]);
}

// It does not say which of them it answers.
void Traffic::Say(const Envelope& envelope, const Preempted& /*preempted*/) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  std::uint64_t left = 0;
  for (const Question each : {kPrepare, kAccept, kHeartbeat})
    left += talk.asked[each] - talk.answered[each];
  PAXOS_CHECK("INV-23", ++talk.refused <= left, envelope, left);
}

// To whoever asked for slots, or for another snapshot.
void Traffic::Say(const Envelope& envelope, const SnapshotOffer& /*offer*/) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  const std::uint64_t asked = talk.asked[kFetch] + talk.asked[kPull];
  const std::uint64_t answered = talk.answered[kFetch] + talk.answered[kPull];
  PAXOS_CHECK("INV-23", ++talk.offered + answered <= asked, envelope, asked);
}

void Traffic::Say(const Envelope& envelope, const SnapshotPart& part) {
  Answer(envelope, kPull);
  PAXOS_CHECK("INV-23", part.bytes.size() <= options_.snapshot_part_bytes, envelope.from,
              part.bytes.size());
}

void Traffic::Say(const Envelope& envelope, const Promise& promise) {
  Answer(envelope, kPrepare);
  const std::size_t slots_max = std::size_t{2} * options_.alpha;
  PAXOS_CHECK("INV-23", promise.accepted.size() <= slots_max, envelope.from, promise);
}

void Traffic::Say(const Envelope& envelope, const ChosenRange& range) {
  Answer(envelope, kFetch);
  std::size_t bytes = 0;
  for (const ChosenEntry& each : range.entries) bytes += EncodedSizeBound(*each.entry);
  PAXOS_CHECK("INV-23", bytes <= options_.fetch_bytes_max || range.entries.size() == 1,
              envelope.from, bytes, range);
}

// ---- questions ------------------------------------------------------------------------------

bool Traffic::MaySay(NodeId sender, std::uint64_t connections, Duration wait, Pace& pace) const {
  if (pace.said++ == 0) {
    pace.since = views_.told_before(sender).local;
    pace.connections = connections;
    return true;
  }
  const auto waits = static_cast<std::uint64_t>((views_.clock(sender) - pace.since) / wait);
  return pace.said <= 1 + kSlack + waits + (connections - pace.connections);
}

// A configuration is as large as its members make it.
bool Traffic::IsOneBatch(const SharedEntry& entry) const {
  if (ConfigurationOf(*entry)) return true;
  return entry->commands.size() <= options_.batch_commands_max &&
         EncodedSizeBound(*entry) <= options_.batch_bytes_max;
}

// [M1] A ballot asks again for each configuration, and while it leads once per wait. These wait
// for the disk, and so may leave when the node no longer leads.
void Traffic::Say(const Envelope& envelope, const Prepare& prepare) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  if (prepare.ballot > talk.prepared) {
    talk.prepared = prepare.ballot;
    talk.prepared_again = 0;
    return;
  }
  const Replica* replica = views_.replica(envelope.from);
  const std::uint64_t version = replica != nullptr ? replica->configurations().newest().version : 0;
  PAXOS_CHECK("INV-23", prepare.ballot == talk.prepared && version > 0, envelope, talk.prepared);
  const Process& process = processes_[envelope.from.value() - 1];
  const Duration led = process.led_in == prepare.ballot
                           ? views_.clock(envelope.from) - process.led_since
                           : Duration{};
  const auto waits = static_cast<std::uint64_t>(led / options_.retransmit_interval);
  PAXOS_CHECK("INV-23", ++talk.prepared_again <= version + waits, envelope, version, waits);
}

Traffic::Talk& Traffic::TalkIn(const Ballot& ballot, const Envelope& envelope) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  if (talk.ballot == ballot) return talk;
  talk.ballot = ballot;
  talk.round = 0;
  talk.beats = talk.take_overs = Pace{};
  talk.accepts.clear();
  return talk;
}

void Traffic::Say(const Envelope& envelope, const Accept& accept) {
  Talk& talk = TalkIn(accept.ballot, envelope);
  talk.accepts.erase(talk.accepts.begin(), talk.accepts.upper_bound(accept.chosen_prefix));
  Pace& pace = talk.accepts[accept.slot];
  PAXOS_CHECK("INV-23", pace.said > 0 || IsOneBatch(accept.entry), envelope.from, accept);
  const bool may_say = MaySay(envelope.from, talk.connections, options_.retransmit_interval, pace);
  PAXOS_CHECK("INV-23", may_say, envelope, pace.said);
}

void Traffic::Say(const Envelope& envelope, const Heartbeat& heartbeat) {
  Talk& talk = TalkIn(heartbeat.ballot, envelope);
  PAXOS_CHECK("INV-23", heartbeat.round > talk.round, envelope, talk.round);
  talk.round = heartbeat.round;
  PAXOS_CHECK("INV-23", heartbeat.durable.size() <= nodes_, envelope);
  const bool is_timed = !heartbeat.durable.empty();  // whoever leads has heard a quorum's promises
  if (!is_timed) return;
  const bool may_say = MaySay(envelope.from, 0, options_.heartbeat_interval, talk.beats);
  PAXOS_CHECK("INV-23", may_say, envelope, talk.beats.said);
}

// With each heartbeat, and at the beginning of a handover, which a new connection allows again.
void Traffic::Say(const Envelope& envelope, const TakeOver& take_over) {
  Talk& talk = TalkIn(take_over.ballot, envelope);
  const bool may_say =
      MaySay(envelope.from, talk.connections, options_.heartbeat_interval / 2, talk.take_overs);
  PAXOS_CHECK("INV-23", may_say, envelope, talk.take_overs.said);
}

void Traffic::Say(const Envelope& envelope, const ReadLeaseEnd& end) {
  const Ballot before = std::exchange(TalkOf(envelope.from, envelope.to).lease_ended, end.ballot);
  PAXOS_CHECK("INV-23", end.ballot > before, envelope, before);
}

void Traffic::Say(const Envelope& envelope, const MemberList& /*list*/) {
  Talk& talk = TalkOf(envelope.from, envelope.to);
  PAXOS_CHECK("INV-23", ++talk.member_lists <= talk.connections, envelope, talk.connections);
}

void Traffic::Say(const Envelope& envelope, const FetchSnapshot& fetch) {
  Process& process = processes_[envelope.from.value() - 1];
  if (std::exchange(process.pulled, fetch.snapshot) != fetch.snapshot) process.pulls.clear();
  Pace& pace = process.pulls[fetch.offset];
  const bool may_say = MaySay(envelope.from, 0, options_.retransmit_interval, pace);
  PAXOS_CHECK("INV-23", may_say, envelope, pace.said);
}

void Traffic::Say(const Envelope& envelope, const FetchChosen& fetch) {
  Process& process = processes_[envelope.from.value() - 1];
  const Replica* replica = views_.replica(envelope.from);
  if (replica != nullptr && fetch.first > replica->learner().reached().next()) {
    std::map<Slot, Pace>& ahead = process.fetches_ahead;
    ahead.erase(ahead.begin(), ahead.upper_bound(replica->learner().reached()));
    // A node begins anew at its first missing slot, and each such request is judged below.
    Pace& pace = ahead[fetch.first];
    const bool may_say =
        MaySay(envelope.from, process.first_fetches, options_.retransmit_interval, pace);
    PAXOS_CHECK("INV-23", may_say, envelope, pace.said);
    return;
  }
  ++process.first_fetches;
  PAXOS_CHECK("INV-23", fetch.first >= process.fetched, envelope, process.fetched);
  if (std::exchange(process.fetched, fetch.first) != fetch.first) process.fetches = Pace{};
  // A node in doubt asks for whatever may exist, and all peers may refuse. When it hears that these
  // slots do exist, it may ask each peer once more.
  const bool has_end = fetch.last < paxos::detail::kBeyondAnyLog;
  if (has_end && std::exchange(process.named_from, fetch.first) != fetch.first)
    process.fetches = Pace{};
  if (process.fetches.said == 0) process.refusers.clear();
  const bool may_say =
      MaySay(envelope.from, process.refusers.size(), options_.retransmit_interval, process.fetches);
  PAXOS_CHECK("INV-23", may_say, envelope, process.fetches.said);
}

}  // namespace paxos::sim
