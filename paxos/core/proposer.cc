#include "paxos/core/proposer.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/time.h"

namespace paxos {
namespace {

const std::size_t kEmptyEntryBytes = EncodedSizeBound(Entry{});

}  // namespace

Proposer::Proposer(const ReplicaOptions& options, const DurableState& durable)
    : self_(options.self),
      alpha_(options.alpha),
      batch_bytes_max_(options.batch_bytes_max),
      batch_commands_max_(options.batch_commands_max),
      window_bytes_max_(options.window_bytes_max),
      pending_bytes_max_(options.pending_bytes_max),
      pending_commands_max_(options.pending_commands_max),
      retransmit_first_(options.retransmit_interval),
      retransmit_last_(2 * options.election_timeout_max),
      ballot_used_(durable.ballot_used),
      gathering_(options) {}

std::optional<Ballot> Proposer::ballot() const {
  if (const Preparing* p = preparing()) return p->ballot;
  if (const Leading* l = leading()) return l->ballot;
  return std::nullopt;
}

Ballot Proposer::NextBallot(const Ballot& highest_seen) const {
  const std::uint64_t round = std::max(highest_seen.round, ballot_used_.round);
  return Ballot{round + 1, self_};
}

BallotUsedRecord Proposer::StartCampaign(const Ballot& highest_seen) {
  PAXOS_CHECK("P0", IsIdle(), ballot_used_);
  ballot_used_ = NextBallot(highest_seen);
  role_ = Preparing{.ballot = ballot_used_};
  return BallotUsedRecord{ballot_used_};
}

void Proposer::OnPromise(const Membership& members, NodeId from, const Promise& promise) {
  auto* preparing = std::get_if<Preparing>(&role_);
  if (preparing == nullptr || promise.ballot != preparing->ballot) return;
  if (!preparing->promises.Add(members, from)) return;
  preparing->known_chosen[from] = KnownChosen{promise.chosen_prefix, promise.forgotten};
  for (const AcceptedEntry& reported : promise.accepted) {
    AcceptedEntry& best = preparing->recovered[reported.slot];
    if (reported.ballot > best.ballot) best = reported;  // [P1] the highest ballot for that slot
  }
}

bool Proposer::HasPromiseQuorum(const Membership& members) const {
  const Preparing* p = preparing();
  return p != nullptr && p->promises.IsQuorum(members);
}

Slot Proposer::PrefixToLearn() const {
  Slot highest{};
  for (const auto& [node, known] : std::get<Preparing>(role_).known_chosen)
    highest = std::max(highest, known.prefix);
  return highest;
}

std::optional<NodeId> Proposer::WhoKnowsBeyond(Slot prefix) const {
  for (const auto& [node, known] : std::get<Preparing>(role_).known_chosen)
    if (known.prefix > prefix && known.forgotten <= prefix) return node;
  return std::nullopt;
}

NodeId Proposer::WhoKnowsMost() const {
  const auto& known = std::get<Preparing>(role_).known_chosen;
  const auto most = std::max_element(known.begin(), known.end(), [](const auto& a, const auto& b) {
    return a.second.prefix < b.second.prefix;
  });
  return most == known.end() ? NodeId{} : most->first;
}

// Fills the slots that phase 1 found something at or below: with the entry found, or with a no-op
// where a quorum showed none [P1]. A no-op's ballot voids the leftovers behind it [V1], and its
// stamp does not move time.
void Proposer::Lead(const Membership& members, Slot prefix, LogTime log_time) {
  PAXOS_CHECK("P1", HasPromiseQuorum(members) && prefix >= PrefixToLearn(), prefix);
  Preparing past = std::get<Preparing>(std::move(role_));
  past.recovered.erase(past.recovered.begin(), past.recovered.upper_bound(prefix));
  Leading lead{.ballot = past.ballot, .first_slot = prefix.next(), .next_slot = prefix.next()};
  lead.last_recovered = past.recovered.empty() ? prefix : past.recovered.rbegin()->first;
  lead.log_time_then = log_time;
  lead.window_bytes_limit = window_bytes_max_;
  lead.batch_bytes_limit = batch_bytes_max_;
  const SharedEntry no_op(Entry{lead.ballot, log_time, {}});
  for (Slot slot = lead.first_slot; slot <= lead.last_recovered; ++slot) {
    const auto found = past.recovered.find(slot);
    lead.recovered.emplace(slot, found == past.recovered.end() ? no_op : found->second.entry);
  }
  role_ = std::move(lead);
}

// [T1] Not at Lead: an entry recovered then may turn out void, because a node that this quorum did
// not show has one of a ballot in between, and a stamp that counts from it would make time leap.
// Nor before an own entry is chosen: an older ballot could still be counting the same real time.
// Once one is, everything below it is settled, and what comes later in an older ballot is void
// [V1].
void Proposer::StartClock(Instant now, Slot prefix, LogTime log_time) {
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr || lead->since || prefix <= lead->last_recovered) return;
  lead->log_time_then = log_time;
  lead->since = now;
}

std::optional<Refusal> Proposer::Propose(ProposalId id, Command command, Urgency urgency) {
  const std::size_t bytes = EncodedSizeBound(command);
  if (kEmptyEntryBytes + bytes > batch_bytes_max_) return Refusal::kTooLarge;
  const bool is_full =
      queue_bytes_ + bytes > pending_bytes_max_ || queue_.size() >= pending_commands_max_;
  if (is_full && urgency != Urgency::kDuty) return Refusal::kOverloaded;
  queue_bytes_ += bytes;
  queue_.push_back(Queued{id, std::move(command), urgency == Urgency::kUser});
  return std::nullopt;
}

bool Proposer::HasRoom(const Leading& leading, Slot prefix) const {
  return leading.next_slot - prefix <= alpha_ && IsPreparedFor(leading.next_slot);  // [M1]
}

void Proposer::OpenSlots(Instant now, Slot prefix) {
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr) return;
  while (!lead->recovered.empty() && HasRoom(*lead, prefix)) {
    auto oldest = lead->recovered.extract(lead->recovered.begin());
    Open(now, std::move(oldest.mapped()), {});
  }
  while (lead->recovered.empty() && !queue_.empty() && HasRoom(*lead, prefix)) {
    if (!DoesNextBatchFit(*lead)) return;
    if (NextBatchBytes() < lead->batch_bytes_limit && gathering_.Waits(now, queue_.size())) return;
    OpenNextBatch(now);
  }
}

bool Proposer::DoesNextBatchFit(const Leading& leading) const {
  return leading.window.empty() ||
         leading.window_bytes + NextBatchBytes() <= leading.window_bytes_limit;
}

std::size_t Proposer::NextSlotBytes(Slot prefix) const {
  const Leading& lead = std::get<Leading>(role_);
  if (!HasRoom(lead, prefix)) return 0;
  if (!lead.recovered.empty()) return EncodedSizeBound(*lead.recovered.begin()->second);
  return !queue_.empty() && DoesNextBatchFit(lead) ? NextBatchBytes() : 0;
}

void Proposer::LimitWindow(const detail::WindowLimit& limit) {
  Leading& lead = std::get<Leading>(role_);
  lead.window_bytes_limit = limit.bytes;
  lead.batch_bytes_limit = limit.bytes < limit.usual_bytes
                               ? std::min(batch_bytes_max_, limit.bytes / 3)
                               : batch_bytes_max_;
}

std::vector<ProposalId> Proposer::Shed(const std::optional<detail::QueueRoom>& room) {
  std::vector<ProposalId> shed;
  const std::size_t in_flight = bytes_held() - queue_bytes_;
  queue_bytes_ = 0;
  for (Queued& each : std::exchange(queue_, {})) {
    if (each.is_users && (!room || in_flight + queue_bytes_ > room->For(each.command.size()))) {
      shed.push_back(each.id);
      continue;
    }
    queue_bytes_ += EncodedSizeBound(each.command);
    queue_.push_back(std::move(each));
  }
  return shed;
}

void Proposer::BeginIfIdle(Instant now, Slot prefix) {
  const Leading* lead = leading();
  if (lead == nullptr || !lead->recovered.empty() || !queue_.empty()) return;
  const bool has_begun = lead->next_slot > lead->last_recovered.next();
  if (has_begun || !HasRoom(*lead, prefix)) return;
  Open(now, SharedEntry(Entry{lead->ballot, StampAt(now), {}}), {});
}

bool Proposer::ProposeAlone(Instant now, Slot prefix, Command command) {
  const Leading* lead = leading();
  if (lead == nullptr || !lead->recovered.empty() || !HasRoom(*lead, prefix)) return false;
  Entry entry{lead->ballot, StampAt(now), {std::move(command)}};
  const bool fits = lead->window_bytes + EncodedSizeBound(entry) <= window_bytes_max_;
  if (!fits && !lead->window.empty()) return false;
  Open(now, SharedEntry(std::move(entry)), {});
  return true;
}

void Proposer::FillUpTo(Instant now, Slot prefix, Slot end) {
  const Leading* lead = leading();
  if (lead == nullptr || !lead->recovered.empty() || !queue_.empty()) return;
  while (lead->next_slot < end && HasRoom(*lead, prefix))
    Open(now, SharedEntry(Entry{lead->ballot, StampAt(now), {}}), {});
}

// The first command gets its slot, however narrow the link is.
std::size_t Proposer::NextBatchBytes() const {
  return std::max(std::min(kEmptyEntryBytes + queue_bytes_, leading()->batch_bytes_limit),
                  kEmptyEntryBytes + EncodedSizeBound(queue_.front().command));
}

void Proposer::OpenNextBatch(Instant now) {
  const Leading& lead = std::get<Leading>(role_);
  Entry entry{lead.ballot, StampAt(now), {}};
  std::vector<ProposalId> callers;
  const std::size_t count_max = std::min(queue_.size(), batch_commands_max_);
  entry.commands.reserve(std::min(count_max, batch_bytes_max_ / (queue_bytes_ / queue_.size())));
  callers.reserve(entry.commands.capacity());
  const std::size_t bytes_max = NextBatchBytes();
  std::size_t bytes = kEmptyEntryBytes;
  while (!queue_.empty() && callers.size() < batch_commands_max_) {
    const std::size_t more = EncodedSizeBound(queue_.front().command);
    if (bytes + more > bytes_max) break;
    bytes += more;
    queue_bytes_ -= more;
    callers.push_back(queue_.front().id);
    entry.commands.push_back(std::move(queue_.front().command));
    queue_.pop_front();
  }
  gathering_.OnSlot(callers.size());
  Open(now, SharedEntry(std::move(entry)), std::move(callers));
}

void Proposer::Open(Instant now, SharedEntry entry, std::vector<ProposalId> callers) {
  Leading& lead = std::get<Leading>(role_);
  const Slot slot = lead.next_slot;
  sendings_.push_back(Sending{NodeId{}, slot, entry});
  const std::size_t ahead = lead.window_bytes;
  lead.window_bytes += EncodedSizeBound(*entry);
  InFlight flight{std::move(entry), {}, now, std::move(callers), ahead};
  const bool is_new = lead.window.emplace(slot, std::move(flight)).second;
  PAXOS_CHECK("P2", is_new, slot, lead.ballot);
  ++lead.next_slot;
}

std::optional<ChosenEntry> Proposer::OnAccepted(const Membership& members, NodeId from,
                                                const Accepted& accepted) {
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr || accepted.ballot != lead->ballot) return std::nullopt;
  const auto found = lead->window.find(accepted.slot);
  if (found == lead->window.end()) return std::nullopt;
  InFlight& flight = found->second;
  const bool was_chosen = flight.votes.IsQuorum(members);
  flight.votes.Add(members, from);
  if (was_chosen || !flight.votes.IsQuorum(members)) return std::nullopt;
  return ChosenEntry{accepted.slot, flight.entry};
}

bool Proposer::Misses(NodeId from, const Accepted& accepted) const {
  const Leading* lead = leading();
  if (lead == nullptr || accepted.ballot != lead->ballot) return false;
  const auto found = lead->window.find(accepted.slot);
  return found != lead->window.end() && !found->second.votes.Has(from);
}

std::vector<SlotCallers> Proposer::Finish(Slot prefix) {
  std::vector<SlotCallers> finished;
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr) return finished;
  auto& window = lead->window;
  for (auto it = window.begin(); it != window.end() && it->first <= prefix; it = window.erase(it)) {
    lead->window_bytes -= EncodedSizeBound(*it->second.entry);
    finished.push_back(SlotCallers{it->first, std::move(it->second.callers)});
  }
  return finished;
}

// An Accept may have left in the same turn as the heartbeat, and after it.
bool Proposer::OnLinkDrained(const Configurations& configurations, Instant now,
                             const detail::DrainedLink& link) {
  bool is_awaited = false;
  for (auto& [slot, flight] : std::get<Leading>(role_).window) {
    if (flight.sent >= link.heartbeat_sent) break;
    const Membership& members = configurations.VotersOf(slot);
    if (!members.Lists(link.voter) || flight.votes.Has(link.voter)) continue;
    if (flight.votes.IsQuorum(members)) continue;
    is_awaited = true;
    auto& vote = flight.missing.emplace(link.voter, detail::MissingVote{flight.sent}).first->second;
    const Duration wait = slot <= link.reach ? retransmit_first_ : retransmit_last_;
    if (vote.sent < link.heartbeat_sent) vote.due = std::min(vote.due, now + wait);
  }
  return is_awaited;
}

void Proposer::RepeatDueAccepts(const Configurations& configurations, Instant now) {
  for (auto& [slot, flight] : std::get<Leading>(role_).window) {
    if (flight.votes.IsQuorum(configurations.VotersOf(slot))) continue;
    for (auto& [voter, vote] : flight.missing) {
      if (now < vote.due || flight.votes.Has(voter)) continue;
      vote = {.sent = now};
      sendings_.push_back(Sending{voter, slot, flight.entry});
    }
  }
}

void Proposer::SendAgainTo(const Configurations& configurations, NodeId voter) {
  auto* lead = std::get_if<Leading>(&role_);
  if (lead == nullptr || voter == self_) return;
  for (auto& [slot, flight] : lead->window) {
    flight.missing.erase(voter);
    const Membership& members = configurations.VotersOf(slot);
    if (!members.Lists(voter)) continue;
    const bool is_done = flight.votes.IsQuorum(members) || flight.votes.Has(voter);
    if (!is_done) sendings_.push_back(Sending{voter, slot, flight.entry});
  }
}

Proposer::Remains Proposer::StepDown() {
  Remains remains;
  if (auto* lead = std::get_if<Leading>(&role_)) {
    remains.ballot = lead->ballot;
    for (auto& [slot, flight] : lead->window)
      remains.proposed.push_back(SlotCallers{slot, std::move(flight.callers)});
  }
  for (const Queued& queued : queue_) remains.queued.push_back(queued.id);
  queue_.clear();
  queue_bytes_ = 0;
  gathering_.OnSlot(0);
  sendings_.clear();
  role_ = Idle{};
  return remains;
}

std::vector<Proposer::Sending> Proposer::TakeSendings() { return std::exchange(sendings_, {}); }

LogTime Proposer::StampAt(Instant now) const {
  const Leading& lead = std::get<Leading>(role_);
  if (!lead.since) return lead.log_time_then;
  const Duration elapsed = now - *lead.since;
  PAXOS_CHECK("T1", elapsed >= Duration{}, lead.ballot, elapsed);
  return lead.log_time_then + elapsed;
}

std::size_t Proposer::bytes_held() const {
  const Leading* lead = leading();
  return queue_bytes_ + (lead == nullptr ? 0 : lead->window_bytes);
}

// Phase 1 for the voters of a configuration that was chosen after a ballot began (M1).
//
// A ballot may propose in a slot only with promises from a quorum of those who vote on that slot.
// Without this: alpha is 2, and slot 11 changes {a, b, c} to {a, b, d}. Leader a writes X to slot
// 13 with d, and is cut off. b wins the next ballot with c and recovers 11 and 12. With d alone it
// would then choose something else in 13, or answer a read without X.

std::vector<NodeId> Proposer::AskForPromises(const Configurations& configurations, Instant now) {
  if (const Preparing* campaign = preparing()) {
    std::vector<NodeId> missing = configurations.everyone().voters();
    std::erase_if(missing, [&](NodeId node) {
      const bool votes =
          configurations.voters().Lists(node) || configurations.newest_voters().Lists(node);
      return !votes || campaign->promises.Has(node);
    });
    return missing;
  }
  std::optional<Unprepared>& unprepared = std::get<Leading>(role_).unprepared;
  if (!unprepared) unprepared = Unprepared{.from = configurations.newest().from};
  unprepared->asked = now;
  ++unprepared->tries;
  std::vector<NodeId> missing = configurations.newest_voters().voters();
  std::erase_if(missing, [&](NodeId voter) { return unprepared->promises.Has(voter); });
  return missing;
}

bool Proposer::IsPromiseOverdue(Instant now) const {
  const Leading* lead = leading();
  if (lead == nullptr || !lead->unprepared) return false;
  return now - lead->unprepared->asked >= BackOff(retransmit_first_, lead->unprepared->tries);
}

bool Proposer::OnLatePromise(const Configurations& configurations, Slot prefix, NodeId from,
                             const Promise& promise) {
  Leading& lead = std::get<Leading>(role_);
  const Membership& voters = configurations.newest_voters();
  if (!lead.unprepared || promise.ballot != lead.ballot || !voters.Lists(from)) return true;
  const bool has_accepted_there =
      !promise.accepted.empty() && promise.accepted.back().slot >= lead.unprepared->from;
  if (has_accepted_there || promise.chosen_prefix > prefix) return false;  // [P1] [P3]
  lead.unprepared->promises.Add(voters, from);
  if (lead.unprepared->promises.IsQuorum(voters)) lead.unprepared.reset();
  return true;
}

bool Proposer::IsPreparedFor(Slot slot) const {
  const Leading* lead = leading();
  return lead != nullptr && (!lead->unprepared || slot < lead->unprepared->from);
}

}  // namespace paxos
