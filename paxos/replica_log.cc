// How the log grows: phase 2, and learning what is chosen, from a leader's marks or from others
// that know it (A2, C1, C2).
#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/replica.h"

namespace paxos {
namespace {

// For a peer that is so far behind that it drops Accepts [P3]. If a distant one got only the slots
// that it asks for, it would be as far behind again by the time that they arrive.
std::vector<Message> AllUpToTheNextAccept(Slot first, const Learner& learner,
                                          const Leading& leading) {
  ChosenRange range{learner.Tail(first, learner.prefix())};
  const bool is_whole = range.entries.back().slot == learner.prefix();
  std::vector<Message> messages;
  messages.emplace_back(std::move(range));
  if (!is_whole) return messages;
  for (const auto& [slot, flight] : leading.window)
    messages.emplace_back(Accept{leading.ballot, slot, learner.prefix(), flight.entry});
  return messages;
}

}  // namespace

// ---- phase 2 --------------------------------------------------------------------------------

// The others may be a quorum without this disk: what they choose meanwhile must not pile up here.
void Replica::On(NodeId from, const Accept& message) {
  TakePostponedMark();
  if (is_removed_ || own_disk_.IsFarBehind() || IgnoresBallot(message.ballot)) return;
  if (!upgrade_.Understands(*message.entry)) return;
  Acceptor::Answer answer = acceptor_.OnAccept(message, learner_.prefix());
  if (std::holds_alternative<Accepted>(answer.reply)) upgrade_.Note(*message.entry);
  const bool is_refused = acceptor_.HasPromisedAbove(message.ballot);
  if (message.slot <= learner_.prefix()) PersistMark();
  Answer(from, std::move(answer));
  if (is_refused) return;
  YieldTo(message.ballot);
  OnLeaderHeard(from);
  if (!IsLongToApply(message.chosen_prefix))
    return OnMark(message.ballot, message.chosen_prefix, from);
  postponed_mark_.emplace(message.ballot, message.chosen_prefix);
}

// A vote repeated while the disk stands still would only wait behind the first one, and the next
// behind it; the leader asks again.
void Replica::Answer(NodeId to, Acceptor::Answer answer) {
  const bool is_repeated_in_vain = !answer.record && own_disk_.IsStuck(now_);
  if (answer.record) Persist(std::move(*answer.record));
  if (auto* promise = std::get_if<Promise>(&answer.reply)) SendDurably(to, std::move(*promise));
  if (auto* accepted = std::get_if<Accepted>(&answer.reply); accepted && !is_repeated_in_vain)
    SendDurably(to, *accepted);
  if (auto* preempted = std::get_if<Preempted>(&answer.reply)) Send(to, *preempted);
}

// On a slow link, acks of heartbeats wait behind the Accepts: whoever votes follows as well.
void Replica::On(NodeId from, const Accepted& message) {
  if (proposer_.Misses(from, message)) election_.OnAck(now_, from);
  const Membership& voters = configurations().VotersOf(message.slot);  // [M1]
  if (const auto chosen = proposer_.OnAccepted(voters, from, message))
    Learn(chosen->slot, chosen->entry);
}

void Replica::On(NodeId /*from*/, const Preempted& message) {
  highest_seen_ = std::max(highest_seen_, message.promised);
  const bool is_mine = proposer_.ballot() == message.ballot;
  if (is_mine && message.promised > message.ballot) StepDown();
}

void Replica::YieldTo(const Ballot& ballot) {
  highest_seen_ = std::max(highest_seen_, ballot);
  const std::optional<Ballot> own = proposer_.ballot();
  const bool is_deposed = own && *own < ballot;
  if (is_deposed) StepDown();
}

// This node leads or prepares a higher ballot, or led this one itself and no longer does. Its own
// acceptor may not have heard of that yet; following the old leader's marks meanwhile would move
// the prefix under the new one's feet [C1].
bool Replica::IgnoresBallot(const Ballot& ballot) const {
  const Leading* leading = proposer_.leading();
  if (ballot.node == options_.self) return leading == nullptr || leading->ballot != ballot;
  return proposer_.ballot() > ballot;  // none is below all
}

void Replica::SendAccepts() {
  for (Proposer::Sending& sending : proposer_.TakeSendings()) {
    const Ballot ballot = proposer_.leading()->ballot;
    upgrade_.Note(*sending.entry);
    const Accept accept{ballot, sending.slot, learner_.prefix(), std::move(sending.entry)};
    if (sending.to == NodeId{})
      SendToAll(everyone(), accept);
    else
      Send(sending.to, accept);
  }
}

// [U1] In a slot of its own, since a state machine is not given it.
void Replica::RaiseIfUnderstoodBy(const Membership& nodes) {
  const Leading* leading = proposer_.leading();
  if (leading == nullptr) return;
  const Ballot ballot = leading->ballot;
  const auto to = upgrade_.Next(nodes, learner_.position().levels, ballot);
  if (to && proposer_.ProposeAlone(now_, learner_.prefix(), RaiseCommand(*to)))
    upgrade_.OnRaised(*to, ballot);
}

// ---- learning -------------------------------------------------------------------------------

// [C1] A mark speaks of the leader's own ballot: only what was accepted in that ballot is known to
// be what was chosen. The rest is fetched.
void Replica::OnMark(const Ballot& ballot, Slot mark, NodeId leader) {
  while (learner_.prefix() < mark && !is_removed_) {
    const AcceptedEntry* accepted = acceptor_.Find(learner_.prefix().next());
    if (accepted == nullptr || accepted->ballot != ballot) break;
    Learn(accepted->slot, SharedEntry(accepted->entry));
  }
  if (learner_.prefix() < mark) catch_up_.Want(mark, leader);
}

bool Replica::IsLongToApply(Slot mark) const {
  if (options_.vote_first_commands_min == 0 || mark <= learner_.prefix()) return false;
  const AcceptedEntry* next = acceptor_.Find(learner_.prefix().next());
  return next != nullptr && next->entry->commands.size() >= options_.vote_first_commands_min;
}

bool Replica::IsPostponedMarkDue() const {
  return postponed_mark_ && output_.persist.empty() && own_disk_.unfinished_batches() == 0;
}

// [C1] It counts as a heartbeat that arrives now would, so not if a higher ballot came in between.
void Replica::TakePostponedMark() {
  if (!postponed_mark_) return;
  const auto [ballot, mark] = *std::exchange(postponed_mark_, std::nullopt);
  if (IgnoresBallot(ballot) || acceptor_.HasPromisedAbove(ballot)) return;
  OnMark(ballot, mark, ballot.node);
}

void Replica::Learn(Slot slot, const SharedEntry& entry) {
  upgrade_.Note(*entry);
  const std::uint64_t version = configurations().newest().version;
  for (const ChosenEntry& grown : learner_.OnChosen(slot, entry)) {
    const AcceptedEntry* accepted = acceptor_.Find(grown.slot);
    const bool is_stored = accepted != nullptr && accepted->entry == grown.entry;
    if (!is_stored) Persist(LearnedRecord{grown.slot, grown.entry});
  }
  acceptor_.DropChosen(learner_.prefix());
  proposer_.StartClock(now_, learner_.prefix(), learner_.position().log_time);
  std::vector<SlotCallers> finished = proposer_.Finish(learner_.prefix());
  auto callers = finished.begin();
  for (Delivery& delivery : learner_.TakeDeliveries()) {
    if (callers != finished.end() && callers->slot == delivery.slot)
      Settle(delivery, (callers++)->callers);
    SettleOrphans(delivery);
    compaction_.OnDelivered(delivery.slot, EncodedSizeBound(*delivery.entry));
    output_.apply.push_back(std::move(delivery));
  }
  if (change_ && change_->slot && *change_->slot <= learner_.prefix()) change_.reset();
  if (configurations().newest().version != version) OnMembersChanged();
  SettleFollowerReads();
  AnswerReads();
}

// Who has callers is not void (V1): a recovered entry has none, and an orphan was looked at. For a
// leader's own entry to be void, one of a higher ballot had to be chosen below it; then a quorum
// has promised that ballot, and the own entry is not chosen.
void Replica::Settle(const Delivery& delivery, const std::vector<ProposalId>& callers) {
  const bool is_in_force = delivery.standing == EntryStanding::kInForce;
  PAXOS_CHECK("V1", callers.empty() || is_in_force, delivery.slot, delivery.entry);
  std::uint64_t nth = 0;
  for (const ProposalId id : callers)
    output_.done.push_back(ProposalChosen{id, delivery.slot, delivery.first_index + nth++});
}

// A deposed leader's entry was chosen after all if the slot holds the one of its ballot (P2: there
// is only one) and it is in force.
void Replica::SettleOrphans(const Delivery& delivery) {
  const auto orphans = orphans_.Take(delivery.slot);
  if (!orphans) return;
  const bool is_same = delivery.entry->first_ballot == orphans->ballot;
  if (is_same && delivery.standing == EntryStanding::kInForce)
    return Settle(delivery, orphans->callers);
  for (const ProposalId id : orphans->callers) output_.done.push_back(Superseded{id});
}

void Replica::On(NodeId from, const FetchChosen& message) {
  if (message.first > learner_.prefix()) return;
  const Leading* leading = proposer_.leading();
  const bool drops_accepts = leading != nullptr && learner_.HasInTail(message.first) &&
                             leading->next_slot - message.first > std::uint64_t{2} * options_.alpha;
  if (drops_accepts && learner_.position().levels.core >= kMembersLevel) {
    for (Message& part : AllUpToTheNextAccept(message.first, learner_, *leading))
      Send(from, std::move(part));
    return;
  }
  const Slot last = std::min(message.last, learner_.prefix());
  if (learner_.HasInTail(message.first))
    return Send(from, ChosenRange{learner_.Tail(message.first, last)});
  if (message.first <= compaction_.forgotten()) return OfferSnapshot(from);  // [F1]
  PersistMark();  // the disk tells nothing above its mark; an idle cluster has no batch to bring it
  output_.serve.push_back(ServeChosen{from, message.first, last});
  compaction_.OnFetched(now_);
}

void Replica::On(NodeId /*from*/, const ChosenRange& message) {
  const Slot before = learner_.prefix();
  for (const ChosenEntry& chosen : message.entries) {
    if (chosen.slot != learner_.prefix().next()) continue;
    if (!upgrade_.Understands(*chosen.entry)) break;
    if (IsLeading()) StepDown();  // [C1] another ballot chose above where this one began
    Learn(chosen.slot, chosen.entry);
  }
  if (learner_.prefix() == before) return;
  if (proposer_.preparing() != nullptr) election_.Rearm(now_);
  LeadIfReady();
}

void Replica::FetchIfBehind() {
  if (is_removed_) return;
  if (pull_.IsActive()) {
    PullSnapshot();
    const bool looks_elsewhere = pull_.IsStalled() || proposer_.preparing() != nullptr;
    if (!looks_elsewhere || catch_up_.at() == pull_.at()) return;
  }
  if (!catch_up_.IsBehind(learner_.prefix()) || catch_up_.at() == options_.self) return;
  if (own_disk_.IsFarBehind()) return;
  const auto fetch = catch_up_.NextFetch(now_, learner_.prefix(), options_.retransmit_interval);
  if (fetch) Send(WhomToFetchFrom(), *fetch);
}

// The own place in the list stands for the source, of which the log may not know yet.
NodeId Replica::WhomToFetchFrom() const {
  std::vector<NodeId> nodes = everyone().voters();
  if (!everyone().Lists(options_.self)) nodes.push_back(options_.self);
  return catch_up_.Whom(nodes, options_.self);
}

}  // namespace paxos
