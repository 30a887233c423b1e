#include "paxos/replica/replica.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/check.h"
#include "paxos/core/first_index.h"
#include "paxos/members/read_replicas.h"
#include "paxos/status/health.h"

namespace paxos {
namespace {

template <class... Handlers>
struct MessageHandlers : Handlers... {
  using Handlers::operator()...;
};
template <class... Handlers>
MessageHandlers(Handlers...) -> MessageHandlers<Handlers...>;

// [N3] The entry with which a leader gives the log its id, unless one is on its way. It follows the
// raise, since only a plain raise tells earlier releases that they must not read on [U1].
std::optional<Command> DueInstanceEntry(const detail::ReplicaView& view) {
  const LogPosition& position = view.learner.position();
  if (position.instance.HasId() || view.level() < kInstanceLevel) return std::nullopt;
  const Leading& leading = *view.proposer.leading();
  for (const auto& [slot, flight] : leading.window)
    if (detail::InstanceOf(*flight.entry)) return std::nullopt;
  return detail::RaiseWithInstance(position.levels,
                                   detail::DrawInstance(view.options, leading.next_slot));
}

}  // namespace

Replica::Replica(const ReplicaOptions& options, const DurableState& durable, Instant now)
    : options_(options),
      acceptor_(options, durable),
      proposer_(options, durable),
      learner_(options, durable),
      highest_seen_(std::max(durable.promised, durable.ballot_used)),
      now_(now),
      outbox_(options, durable),
      election_(options, now),
      peers_(options),
      log_(options, durable, learner_.log_bytes()),
      forwarded_reads_(options),
      passed_reads_(options),
      grants_(options, durable, now),
      upgrade_(options, durable),
      divergence_(options, durable) {
  FollowDivergence();
  if (durable.was_interrupted) doubt_ = detail::Doubt::AfterUncleanStop();  // [N2]
  if (durable.is_in_doubt) doubt_.emplace();
  peers_.OnMembersReplayed(view());
}

Delivery Replica::Replay(const ChosenEntry& chosen) {
  upgrade_.Note(*chosen.entry);
  log_.OnReplayed(*chosen.entry);
  const std::uint64_t version = configurations().newest().version;
  Delivery delivery = learner_.Replay(chosen);
  if (configurations().newest().version != version) peers_.OnMembersReplayed(view());
  return delivery;
}

void Replica::BeginHealing(Learner::Loss loss) {
  PAXOS_CHECK("H1", proposer_.IsIdle(), loss);
  learner_.OnLoss(loss);
  fetcher_.WantWhatIsLost(view());
}

void Replica::OnStoredEntries(std::span<const ChosenEntry> entries) {
  for (const ChosenEntry& chosen : entries) {
    const bool is_next =
        learner_.loss() == Learner::Loss::kEntry && chosen.slot == learner_.delivered().next();
    if (is_next) outbox_.Apply(Replay(chosen));
  }
}

// A message gets past Admit only if it is well formed, comes from a node that was not removed, and
// holds nothing that this program does not understand (of a ChosenRange, that part is cut off). So
// no handler has to ask that again.
void Replica::Receive(Instant now, const Envelope& envelope) {
  Advance(now);
  if (IsSavingForStop()) return;
  if (!peers_.Admit(view(), outbox_, envelope)) return;  // [N1] [U1]
  if (log_checks_.Ignores(view(), envelope)) return;     // [C3]
  const NodeId from = envelope.from;
  if (IsHealing() || (doubt_ && !everyone().Lists(from))) fetcher_.OnHeard(from);
  if (IsHealing() && !IsOfUseWhileHealing(envelope.message)) return;  // [H1]
  if (doubt_ && TakeInDoubt(from, envelope.message)) return;          // [N2]
  // [N2] A recovery needs this node's promise. Voters with shorter read leases may elect a leader
  // while it is held back, whose ballot would then rule it out, in every attempt.
  const std::optional<Ballot>& held_back = grants_.held_back();
  if (held_back && detail::IsForRecovery(*held_back) && detail::Doubt::Forbids(envelope.message))
    return;
  const MessageHandlers handlers{
      [&](const auto& message) { On(from, message); },
      [&](const HeartbeatAck& ack) { OnAck(from, ack, std::nullopt); },
      [&](const ReadLeaseAck& grant) { OnAck(from, grant.ack, grant.lease); },
      [&](const ChosenRange& range) {
        range.entries.empty() ? fetcher_.OnRefused(view(), from)
                              : OnFetched(from, upgrade_.UnderstoodPart(range));
      },
      [&](const FetchChosen& fetch) { log_.On(view(), outbox_, from, fetch); },
      [&](const SnapshotOffer& offer) {
        const auto wish = log_.WishInPlaceOf(view(), offer.snapshot);
        wish ? fetcher_.Wish(view(), outbox_, from, *wish)
             : fetcher_.On(view(), outbox_, from, offer);
      },
      [&](const SnapshotPart& part) { fetcher_.On(view(), outbox_, part); },
      [&](const MemberList& list) { peers_.On(list); },
      [&](const Dismissed& /*message*/) { Leave(); },
  };
  std::visit(handlers, envelope.message);
}

Output Replica::TakeOutput(const HasRoom& has_room) {
  if (IsSavingForStop()) {
    if (MaySaveState()) log_.SaveForStop(view(), outbox_);
    return outbox_.Take(now_, learner_.prefix());
  }
  if (!fetcher_.early().empty()) LearnEarlyEntries();
  if (doubt_) EndDoubtIfCaughtUp();
  if (IsLeading()) {
    OpenSlots(has_room);
    SendAccepts();
    if (!leadership_->reads.empty()) ServeReads();
  }
  if (!is_removed()) fetcher_.Fetch(view(), outbox_);
  if (log_.IsOfMachineOnDisk()) fetcher_.RemindSender(view(), outbox_);
  const detail::OwnReplies replies = divergence_.applied(view());
  if (peers_.AreMet(now_) && !is_removed())
    log_checks_.SendIfDue(view(), outbox_, log_.compared(), {replies.index, replies.digest});
  if (MaySaveState()) {
    OnForgotten(log_.CutDamageIfCovered(view(), outbox_));
    log_.TakeSnapshotIfDue(view(), outbox_);
  }
  return outbox_.Take(now_, learner_.prefix());
}

// ---- phase 2 --------------------------------------------------------------------------------
// With Learn, this is a command's whole path. The calls of `upgrade_`, `election_` and `log_` on
// the way only keep those parts informed, and decide nothing about the command.

void Replica::Propose(Instant now, ProposalId id, Command command, Urgency urgency) {
  Advance(now);
  if (IsReserved(command) && !detail::FirstIndexIn(command))
    return RefuseProposal(id, Refusal::kTooLarge);
  if (!IsLeading() || stopping_ != Stopping::kNo) return RefuseProposal(id, Refusal::kNotLeader);
  if (leadership_->PushesBack(view(), urgency)) return RefuseProposal(id, Refusal::kOverloaded);
  if (urgency == Urgency::kUser && HasLongQueue(command.size(), detail::Sender::kIdle))
    return RefuseProposal(id, Refusal::kOverloaded);
  const std::uint64_t reserve = urgency == Urgency::kUser ? 0 : options_.log_bytes_max / 16;
  const std::uint64_t bytes = learner_.log_bytes() + proposer_.bytes_held() + command.size();
  if (bytes > options_.log_bytes_max + reserve) return RefuseProposal(id, Refusal::kOverloaded);
  if (const auto refusal = proposer_.Propose(id, std::move(command), urgency))
    RefuseProposal(id, *refusal);
}

void Replica::RefuseProposal(ProposalId id, Refusal why) {
  outbox_.Report(NeverProposed{id, why, leader_hint()});
}

// Large commands are refused before small ones, and those of busy senders before those of idle
// ones. So room goes first to whoever asks for least. The queue stays short, so no command needs to
// overtake another, and no Tick can pass a renewal [T1].
bool Replica::HasLongQueue(std::size_t command_bytes, detail::Sender sender) const {
  const auto room = IsLeading() ? leadership_->RoomInQueue(view()) : std::nullopt;
  if (!room) return false;
  const std::uint64_t bytes = room->For(command_bytes);
  return proposer_.bytes_held() > (sender == detail::Sender::kBusy ? bytes - bytes / 4 : bytes);
}

// A burst gets into the queue before any vote has shown that the links are full.
void Replica::ShedBurst() {
  const auto room = leadership_->RoomInQueue(view());
  if (!room || proposer_.bytes_held() <= 3 * room->for_large) return;
  for (const ProposalId id : proposer_.Shed(*room)) RefuseProposal(id, Refusal::kOverloaded);
}

void Replica::OpenSlots(const HasRoom& has_room) {
  proposer_.LimitWindow(leadership_->LimitOfAccepts(view()));
  if (divergence_.IsKeeping(now_)) ProposeKeep();
  if (const auto nodes = std::exchange(leadership_->waiting_raise, std::nullopt))
    RaiseIfUnderstoodBy(*nodes);
  if (auto id = DueInstanceEntry(view()); id && !handover_.IsUnderWay())
    proposer_.ProposeAlone(now_, learner_.prefix(), *std::move(id));
  if (leadership_->wants_comparison && !handover_.IsUnderWay()) ProposeComparison();
  if (IsChangingLeaderOrMembers()) return OpenSlotsDuringChange(has_room);
  OpenSlotsIfLinksHaveRoom(has_room);
}

// Commands wait here and not on a link, where heartbeats would wait behind them. If that lasts,
// users' commands are refused, since renewals wait behind them.
void Replica::OpenSlotsIfLinksHaveRoom(const HasRoom& has_room) {
  const std::size_t bytes = has_room ? proposer_.NextSlotBytes(learner_.prefix()) : 0;
  const auto takes_it = [&](NodeId node) { return node == options_.self || has_room(node, bytes); };
  Instant& until = leadership_->awaits_room_until;
  if (bytes == 0 || voters().HasQuorum(takes_it)) {
    until = kNever;
    return proposer_.OpenSlots(now_, learner_.prefix());
  }
  until = std::min(until, now_ + options_.backlog_wait_max);
  if (now_ < until) return;
  until = kNever;
  for (const ProposalId id : proposer_.Shed(std::nullopt)) RefuseProposal(id, Refusal::kOverloaded);
}

void Replica::SendAccepts() {
  for (Proposer::Sending& sending : proposer_.TakeSendings()) {
    const Ballot ballot = proposer_.leading()->ballot;
    upgrade_.Note(*sending.entry);
    const Accept accept{ballot, sending.slot, learner_.prefix(), std::move(sending.entry)};
    if (sending.to == NodeId{}) leadership_->heartbeats.OnCommitTold();
    if (sending.to == NodeId{})
      outbox_.SendToAll(everyone(), accept);
    else
      outbox_.Send(sending.to, accept);
  }
}

// The others may be a quorum without this disk: what they choose meanwhile must not pile up here.
void Replica::On(NodeId from, const Accept& message) {
  if (machine_.IsFull(options_)) return;
  TakePostponedMark();
  if (is_removed() || outbox_.disk().IsFarBehind() || IgnoresBallot(message.ballot)) return;
  // [U2] Without further votes, it can learn each slot that was acknowledged with its help.
  if (stopping_ != Stopping::kNo && from != options_.self)
    return OnMark(message.ballot, message.chosen_prefix, from);
  Acceptor::Answer answer = acceptor_.OnAccept(message, learner_.prefix());
  if (std::holds_alternative<Accepted>(answer.reply)) upgrade_.Note(*message.entry);
  const bool is_refused = acceptor_.HasPromisedAbove(message.ballot);
  if (message.slot <= learner_.prefix()) outbox_.PersistMark(learner_.prefix());
  Answer(from, std::move(answer));
  if (is_refused) return;
  YieldTo(message.ballot);
  OnLeaderHeard(from);
  if (IsLongToApply(message.chosen_prefix))
    postponed_mark_.emplace(message.ballot, message.chosen_prefix);
  else
    OnMark(message.ballot, message.chosen_prefix, from);
  fetcher_.OnAccept(view(), message);
}

// A vote repeated while the disk stands still would only wait behind the first one, and the next
// behind it; the leader asks again.
void Replica::Answer(NodeId to, Acceptor::Answer answer) {
  const bool is_repeated_in_vain = !answer.record && outbox_.disk().IsStuck(now_);
  if (answer.record) outbox_.Persist(std::move(*answer.record));
  if (auto* promise = std::get_if<Promise>(&answer.reply)) {
    PAXOS_CHECK("L1", !grants_.Forbid(now_, promise->ballot), promise->ballot, grants_);
    outbox_.SendDurably(to, std::move(*promise));
  }
  if (auto* accepted = std::get_if<Accepted>(&answer.reply); accepted && !is_repeated_in_vain)
    outbox_.SendDurably(to, *accepted);
  if (auto* preempted = std::get_if<Preempted>(&answer.reply)) outbox_.Send(to, *preempted);
}

// On a slow link, acks of heartbeats wait behind the Accepts: whoever votes follows as well.
void Replica::On(NodeId from, const Accepted& message) {
  if (proposer_.Misses(from, message)) election_.OnAck(now_, from);
  if (IsLeading() && proposer_.ballot() == message.ballot)
    leadership_->reconfiguration.OnVote(from, message.slot);           // [M3]
  const Membership& voters = configurations().VotersOf(message.slot);  // [M1]
  const auto chosen = proposer_.OnAccepted(voters, from, message);
  if (!chosen) return;
  leadership_->OnChosen(view(), chosen->slot);
  ShedBurst();
  Learn(chosen->slot, chosen->entry);
}

// ---- learning -------------------------------------------------------------------------------

// `slot` is chosen. Each entry by which the prefix grows is stored, unless this node's vote has
// stored it already, and is then applied, and its callers are told.
bool Replica::Learn(Slot slot, const SharedEntry& entry) {
  upgrade_.Note(*entry);
  if (IsBarredBy(*entry)) {
    if (learner_.barrier() == slot) return false;
    learner_.BarAt(slot);
    FollowDivergence();
    fetcher_.Want(slot, entry->first_ballot.node);
    return false;
  }
  const std::uint64_t version = configurations().newest().version;
  for (const ChosenEntry& grown : learner_.OnChosen(slot, entry)) {
    const AcceptedEntry* accepted = acceptor_.Find(grown.slot);
    const bool is_stored = accepted != nullptr && accepted->entry == grown.entry;
    if (!is_stored) outbox_.Persist(LearnedRecord{grown.slot, grown.entry});
  }
  acceptor_.DropChosen(learner_.prefix());
  proposer_.StartClock(now_, learner_.prefix(), learner_.position().log_time);
  std::vector<SlotCallers> finished = proposer_.Finish(learner_.prefix());
  auto callers = finished.begin();
  for (Delivery& delivery : learner_.TakeDeliveries()) {
    if (callers != finished.end() && callers->slot == delivery.slot)
      detail::Outcomes::ReportChosen(outbox_, delivery, (callers++)->callers);
    outcomes_.OnDelivered(outbox_, delivery);
    log_.OnDelivered(delivery.slot, *delivery.entry);
    if (delivery.slot == learner_.comparison().mark)
      log_.OnComparison(view(), outbox_, MaySaveState() && !fetcher_.IsPulling());
    if (detail::IsKeep(*delivery.entry) && delivery.standing == EntryStanding::kInForce) {
      divergence_.OnKept(view(), delivery.entry->first_ballot.node);
      if (IsLeading()) leadership_->has_proposed_keep = false;
      log_checks_.SetOwnDifference(options_.self, false);
    }
    outbox_.Apply(std::move(delivery));
  }
  if (IsLeading()) {
    leadership_->reconfiguration.OnChosenUpTo(learner_.prefix());
    leadership_->heartbeats.OnChosen(now_, learner_.prefix());
  }
  if (configurations().newest().version != version) OnMembersChanged();
  AnswerReadsUpToPrefix();
  return true;
}

// [C5] A void entry bars nobody [V1].
bool Replica::IsBarredBy(const Entry& entry) const {
  return detail::IsKeep(entry) && entry.first_ballot >= learner_.position().last_first_ballot &&
         entry.first_ballot.node != options_.self && !divergence_.IsKeeping(now_);
}

// [C1] A mark speaks of the leader's own ballot: only what was accepted in that ballot is known to
// be what was chosen. The rest is fetched.
void Replica::OnMark(const Ballot& ballot, Slot mark, NodeId leader) {
  LearnOwnVotes(ballot, mark);
  if (learner_.prefix() >= mark) return;
  fetcher_.Want(mark, leader);
  if (!fetcher_.early().empty()) fetcher_.OnMark(ballot, mark);
}

void Replica::LearnOwnVotes(const Ballot& ballot, Slot mark) {
  while (learner_.prefix() < mark && !is_removed()) {
    const AcceptedEntry* accepted = acceptor_.Find(learner_.prefix().next());
    if (accepted == nullptr || accepted->ballot != ballot) break;
    if (!Learn(accepted->slot, SharedEntry(accepted->entry))) break;
  }
}

// Applying a large entry first would delay this node's vote for the next slot.
bool Replica::IsLongToApply(Slot mark) const {
  if (options_.vote_first_commands_min == 0 || mark <= learner_.prefix()) return false;
  const AcceptedEntry* next = acceptor_.Find(learner_.prefix().next());
  return next != nullptr && next->entry->commands.size() >= options_.vote_first_commands_min;
}

// [C1] It counts as a heartbeat that arrives now would, so not if a higher ballot came in between.
void Replica::TakePostponedMark() {
  if (!postponed_mark_) return;
  const auto [ballot, mark] = *std::exchange(postponed_mark_, std::nullopt);
  if (IgnoresBallot(ballot) || acceptor_.HasPromisedAbove(ballot)) return;
  OnMark(ballot, mark, ballot.node);
}

void Replica::OnFetched(NodeId from, std::span<const ChosenEntry> entries) {
  if (!fetcher_.OnEntries(view(), from, entries)) return;
  if (IsHealing()) {
    const Slot reached = learner_.reached();
    OnStoredEntries(entries);
    if (learner_.reached() > reached) fetcher_.OnDelivered(from);
    return;
  }
  if (!LearnFetched(entries)) return;
  fetcher_.OnDelivered(from);
  ResumeCampaign();
}

// [C1] A leader has none: it drops them when it begins to lead, and keeps no more.
void Replica::LearnEarlyEntries() {
  PAXOS_CHECK("C1", !IsLeading(), fetcher_.early().mark());
  if (!LearnFetched(fetcher_.TakeEarlyEntries(view(), outbox_))) return;
  LearnOwnVotes(Ballot(fetcher_.early().ballot()), fetcher_.early().mark());
  ResumeCampaign();
}

bool Replica::LearnFetched(std::span<const ChosenEntry> entries) {
  const Slot before = learner_.prefix();
  for (const ChosenEntry& chosen : entries) {
    if (chosen.slot != learner_.prefix().next()) continue;
    if (IsLeading()) StepDown();  // [C1] another ballot chose above where this one began
    Learn(chosen.slot, chosen.entry);
  }
  return learner_.prefix() != before;
}

void Replica::ResumeCampaign() {
  if (proposer_.preparing() != nullptr) election_.Rearm(now_);
  LeadIfReady();
}

// ---- phase 1 --------------------------------------------------------------------------------

void Replica::Campaign(Instant now) {
  Advance(now);
  if (!proposer_.IsIdle()) StepDown();
  if (!peers_.MayCampaign(view()) || IsHealing() || doubt_ || Differs()) return;  // [C5]
  if (stopping_ != Stopping::kNo) return;
  if (const Ballot next = proposer_.NextBallot(highest_seen_); detail::IsForRecovery(next))
    highest_seen_ = next;
  TakeBallot();
}

void Replica::TakeBallot() {
  const Configuration& current = configurations().current();
  PAXOS_CHECK("M2", !current.IsReadReplica(options_.self) || !view().IsReadReplica(), current);
  PAXOS_CHECK("A1", acceptor_.promised() <= highest_seen_, acceptor_.promised(), highest_seen_);
  outbox_.Persist(proposer_.StartCampaign(highest_seen_));
  outbox_.OnVote();
  election_.AwaitPromises(now_);
  AskForPromises();
}

// [M1] A leader asks anew for each configuration, in the ballot that it has.
void Replica::AskForPromises() {
  if (doubt_) return doubt_->AskForPromises(view(), outbox_);
  const Prepare prepare{*proposer_.ballot()};
  for (const NodeId voter : proposer_.AskForPromises(configurations(), now_))
    outbox_.SendDurably(voter, prepare);  // [P0]
}

// A vote of a disk that does not answer is worth nothing, and candidates go on asking for it: each
// Promise would wait here, with all that it reports.
bool Replica::MayVote() const {
  return peers_.AreMet(now_) && !IsHealing() && !outbox_.disk().IsStuck(now_) &&
         !outbox_.disk().IsFarBehind() && !machine_.IsFull(options_);
}

void Replica::On(NodeId from, const Prepare& message) {
  if (!MayVote()) return;
  // [N2] This promise must end every ballot of this node.
  if (detail::IsForRecovery(message.ballot) && proposer_.ballot() > message.ballot)
    return outbox_.Send(from, Preempted{message.ballot, *proposer_.ballot()});
  if (!acceptor_.HasPromisedAbove(message.ballot)) {
    YieldTo(message.ballot);
    if (proposer_.IsIdle()) election_.Rearm(now_);
    if (grants_.Forbid(now_, message.ballot)) return grants_.HoldBack(message.ballot);  // [L1]
    outbox_.OnVote();
  }
  Answer(from, acceptor_.OnPrepare(message, learner_.prefix()));
}

// As if it arrived only now. A promise to a campaign that this node has given up would only depose
// whoever leads.
void Replica::AnswerHeldBackPrepare() {
  const std::optional<Ballot> ballot = grants_.TakeDue(now_);
  if (!ballot || is_removed()) return;
  if (ballot->node == options_.self && proposer_.ballot() != ballot) return;
  if (proposer_.preparing() != nullptr) election_.AwaitPromises(now_);
  On(ballot->node, Prepare{*ballot});
}

void Replica::On(NodeId from, const Promise& message) {
  const Slot farthest = message.chosen_prefix + std::uint64_t{2} * options_.alpha;
  if (!message.accepted.empty() && message.accepted.back().slot > farthest) return;  // [P3]
  if (!IsLeading()) {
    proposer_.OnPromise(everyone(), from, message);
    return LeadIfReady();
  }
  // [M1] [P1] New voters may have followed an older ballot that this one has not heard of. A
  // campaign, in both configurations, finds out what that may have chosen.
  if (!proposer_.OnLatePromise(configurations(), learner_.prefix(), from, message))
    return Campaign(now_);
  leadership_->reads.AnswerConfirmed(view(), outbox_);
}

void Replica::LeadIfReady() {
  if (doubt_) return RecoverIfReady();
  if (!proposer_.HasPromiseQuorum(voters())) return;
  const Slot target = proposer_.PrefixToLearn();
  if (learner_.prefix() < target) {  // [P3] first learn what is chosen, then propose above it
    if (const auto source = proposer_.WhoKnowsBeyond(learner_.prefix()))
      fetcher_.Want(target, *source);
    return;
  }
  if (!proposer_.HasPromiseQuorum(configurations().newest_voters())) return;  // [M1]
  // New voters may never have heard of a higher ballot that the old ones followed. Behind its
  // entries, those of this one would be void [V1].
  const Ballot& last_first = learner_.position().last_first_ballot;
  if (configurations().newest().version > 0 && proposer_.ballot() < last_first) {
    highest_seen_ = std::max(highest_seen_, last_first);
    return Campaign(now_);
  }
  PAXOS_CHECK("C2", learner_.delivered() == learner_.prefix(), learner_.delivered());
  PAXOS_CHECK("C5", !Differs(), proposer_.ballot());
  proposer_.Lead(voters(), learner_.prefix(), learner_.position().log_time);
  leadership_.emplace(options_);
  election_.OnLeading(everyone(), now_);
  handover_ = {};
  fetcher_.Stop();  // what it lacks it proposes again; a late answer would depose it (C1)
  leadership_->Beat(view(), outbox_, peers_.heard_durable());
}

bool Replica::NeedsEntriesToLead() const {
  return proposer_.HasPromiseQuorum(voters()) && proposer_.PrefixToLearn() > learner_.prefix();
}

bool Replica::NeedsSnapshotToLead() const {
  return NeedsEntriesToLead() && !proposer_.WhoKnowsBeyond(learner_.prefix());
}

// ---- in doubt -------------------------------------------------------------------------------

// A leader's mark is true whatever this node has promised. Once it has caught up, its time-outs
// go on.
bool Replica::TakeInDoubt(NodeId from, const Message& message) {
  if (const auto* beat = std::get_if<Heartbeat>(&message)) {
    if (from == options_.self) return true;
    doubt_->OnLeaderHeard(view(), *beat);
    if (doubt_->is_limited()) YieldTo(beat->ballot);  // it needs no ballot beside a leader
    if (!proposer_.IsIdle()) return true;
    doubt_->OnHeartbeat(beat->chosen_prefix);
    if (!doubt_->HasCaughtUp(learner_.prefix())) election_.Rearm(now_);
    OnMark(beat->ballot, beat->chosen_prefix, from);
    doubt_->AskForReadIndex(view(), outbox_, from);
    return true;
  }
  if (const auto* index = std::get_if<ReadIndex>(&message)) {
    doubt_->On(view(), *index);
    if (doubt_->is_limited() && index->slot > learner_.prefix())
      fetcher_.WantOnly(*index->slot, from);
  }
  if (const auto* reply = std::get_if<PreVoteReply>(&message)) {
    highest_seen_ = std::max(highest_seen_, reply->promised);
    if (!proposer_.IsIdle() || !doubt_->OnReply(view(), from, *reply)) return true;
    highest_seen_.round = doubt_->RoundBeforeRecovery(proposer_.NextBallot(highest_seen_));
    TakeBallot();
    highest_seen_ = *proposer_.ballot();  // told the round before, release 0.3 would take this one
    return true;
  }
  return doubt_->Ignores(message);
}

void Replica::DropDoubtIfNeedless() {
  if (IsHealing() || !proposer_.IsIdle() || !doubt_->IsNeedless(view())) return;
  doubt_.reset();
  fetcher_.Stop();
}

// The lost record may have been the promise of the leader's ballot. A leader that rests would take
// a second for its next heartbeat, so the last heartbeat is answered.
void Replica::EndDoubtIfCaughtUp() {
  if (!proposer_.IsIdle() || is_removed() || !doubt_->IsEndedByRead(view())) return;
  const std::optional<Heartbeat> beat = doubt_->last_beat();
  if (beat) {
    auto promise = acceptor_.OnPrepare(Prepare{beat->ballot}, learner_.prefix()).record;
    if (promise) outbox_.Persist(*std::move(promise));
  }
  EndDoubt();
  if (beat && !log_checks_.HasForkedFrom(beat->ballot.node)) On(beat->ballot.node, *beat);
}

void Replica::RecoverIfReady() {
  const Preparing* campaign = proposer_.preparing();
  if (campaign == nullptr) return;
  const Slot prefix = learner_.prefix();
  if (prefix < proposer_.PrefixToLearn()) {  // [P3]
    doubt_->OnLacking(proposer_.PrefixToLearn());
    return fetcher_.WantOnly(proposer_.PrefixToLearn(), proposer_.WhoKnowsMost());
  }
  if (!doubt_->HasAllPromises(view())) return;
  for (const auto& [slot, reported] : campaign->recovered) {
    if (slot <= prefix) continue;
    auto vote = acceptor_.OnAccept({campaign->ballot, slot, prefix, reported.entry}, prefix).record;
    PAXOS_CHECK("N2", vote.has_value(), campaign->ballot, slot);
    upgrade_.Note(*reported.entry);
    outbox_.Persist(*std::move(vote));
  }
  EndDoubt();
}

void Replica::EndDoubt() {
  outbox_.PersistMark(learner_.prefix());
  recovered_in_ = outbox_.disk().issued() + (outbox_.output().persist.empty() ? 0U : 1U);
  doubt_.reset();
  fetcher_.Stop();
  StepDown();
}

// ---- leading and following ------------------------------------------------------------------

void Replica::OnHeartbeatDue() {
  detail::Leadership& leader = *leadership_;
  leader.Beat(view(), outbox_, peers_.heard_durable());
  proposer_.BeginIfIdle(now_, learner_.prefix());
  RaiseIfUnderstoodBy(AwaitedMembers());  // [M2]
  proposer_.RepeatDueAccepts(configurations(), now_);
  handover_.TellAgain();
  if (view().level() < kMembersLevel) return;
  if (proposer_.IsPromiseOverdue(now_)) AskForPromises();
  if (leader.reconfiguration.Settle(view(), leader.followers) && !handover_.IsUnderWay())
    handover_ = leader.succession.BeginIfDue(view(), leader.followers);
  if (detail::Leadership::MayRest(view()) && !handover_.IsUnderWay()) leader.heartbeats.Rest(now_);
}

void Replica::On(NodeId from, const Heartbeat& message) {
  if (IgnoresBallot(message.ballot)) return;
  if (acceptor_.HasPromisedAbove(message.ballot))
    return outbox_.Send(from, Preempted{message.ballot, acceptor_.promised()});
  YieldTo(message.ballot);
  OnLeaderHeard(from);
  for (const auto& [node, seq] : message.durable) peers_.NoteDurable(view(), node, seq);
  OnMark(message.ballot, message.chosen_prefix, from);
  const HeartbeatAck ack{message.ballot, message.round, PrefixToAcknowledge()};
  const auto lease =
      upgrade_.TakesReadLeases(from) ? grants_.Grant(now_, ack.ballot) : std::nullopt;  // [U1]
  if (lease) return outbox_.Send(from, ReadLeaseAck{ack, *lease});
  outbox_.Send(from, ack);
}

// A node whose disk stands still confirms reads, but must not be taken for one that can vote. One
// whose state machine is overworked says the same, so that it gets neither the lead nor more work.
Slot Replica::PrefixToAcknowledge() const {
  const Slot prefix = learner_.prefix();
  if (view().level() < kMembersLevel) return prefix;
  if (!MayVote() || machine_.IsOverworked(options_, now_)) return Slot{};
  return WouldLeadPoorly() ? std::min(prefix, detail::kPrefixOfHeldUp) : prefix;
}

bool Replica::WouldLeadPoorly() const {
  return machine_.IsHeldUp(options_, now_) || reach_ == detail::Reach::kClosed;
}

void Replica::OnLeaderHeard(NodeId leader) {
  PAXOS_CHECK("C3", !log_checks_.HasForkedFrom(leader), leader);
  election_.OnLeaderHeard(now_, leader);
  if (leader != options_.self) handover_ = {};
}

void Replica::OnAck(NodeId from, const HeartbeatAck& ack, std::optional<Duration> lease) {
  if (!IsLeading() || proposer_.ballot() != ack.ballot || !everyone().Lists(from)) return;
  const Instant sent = leadership_->heartbeats.WhenSent(ack.round);
  if (lease && options_.read_lease > Duration{}) leadership_->reads.OnGrant(from, sent, *lease);
  election_.OnAck(sent, from);
  const Slot reach = ack.chosen_prefix + std::uint64_t{2} * options_.alpha;
  if (proposer_.OnLinkDrained(configurations(), now_, {from, sent, reach})) EndRest();
  leadership_->OnAck(view(), outbox_, from, ack);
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
  if (!is_deposed) return;
  // [F1] The node that knows most may be unable to campaign. Candidates that all need its snapshot
  // would then depose each other for ever, each before its time-out.
  if (NeedsSnapshotToLead()) fetcher_.Want(proposer_.PrefixToLearn(), proposer_.WhoKnowsMost());
  StepDown();
}

// This node leads or prepares a higher ballot, or led this one itself and no longer does. Its own
// acceptor may not have heard of that yet; following the old leader's marks meanwhile would move
// the prefix under the new one's feet [C1].
bool Replica::IgnoresBallot(const Ballot& ballot) const {
  const Leading* leading = proposer_.leading();
  if (ballot.node == options_.self) return leading == nullptr || leading->ballot != ballot;
  return proposer_.ballot() > ballot;  // none is below all
}

bool Replica::MustGiveUpLeading() const {
  return election_.HasLostQuorum(voters(), now_) || outbox_.disk().IsStuck(now_);
}

void Replica::Resign(Instant now) {
  Advance(now);
  if (!proposer_.IsIdle()) StepDown();
}

void Replica::OnResume(Instant now) {
  Advance(now);
  grants_.OnResume(now_);
  if (IsLeading()) StepDown();  // [T1] [L1]
}

void Replica::StepDown() {
  Proposer::Remains remains = proposer_.StepDown();
  const Ballot ballot = remains.ballot;
  learner_.ForgetAbovePrefix();
  election_.OnResigned(now_);
  for (const ProposalId id : remains.queued) RefuseProposal(id, Refusal::kNotLeader);
  outcomes_.Follow(outbox_, std::move(remains), now_ + options_.election_timeout_max);
  if (leadership_) leadership_->reads.Abandon(view(), outbox_, ballot);
  leadership_.reset();
}

// ---- time, and when to campaign -------------------------------------------------------------

void Replica::OnTime(Instant now) {
  Advance(now);
  if (IsSavingForStop()) return;
  FollowDivergence();  // an operator may have given up
  if (IsPostponedMarkDue()) TakePostponedMark();
  if (now_ >= NextGiveUp()) {
    if (now_ >= handover_.until()) handover_ = {};
    outcomes_.GiveUp(outbox_, now_);
    forwarded_reads_.GiveUp(view(), outbox_);
    passed_reads_.GiveUp(now_);
  }
  AnswerHeldBackPrepare();
  if (IsLeading() && MustGiveUpLeading()) StepDown();
  if (IsLeading() && now_ >= leadership_->heartbeats.next()) OnHeartbeatDue();
  if (!IsLeading() && now_ >= NextElection()) AskForVotes();
}

Instant Replica::next_wakeup() const {
  if (IsSavingForStop()) return kNever;
  if (IsPostponedMarkDue()) return now_;
  Instant next = IsLeading() ? leadership_->heartbeats.next() : NextElection();
  next = std::min({next, NextGiveUp(), grants_.next_due()});
  if (IsLeading() && !handover_.IsUnderWay()) next = std::min(next, leadership_->awaits_room_until);
  // Commands whose wait is over lack a free slot, which time does not bring.
  if (proposer_.gathering_end() > now_) next = std::min(next, proposer_.gathering_end());
  if (outbox_.disk().IsFarBehind() || is_removed()) return next;  // nothing is fetched then
  return std::min(next, fetcher_.next_retry(view()));
}

Instant Replica::NextGiveUp() const {
  return std::min({outcomes_.next_give_up(), forwarded_reads_.next_give_up(),
                   passed_reads_.next_give_up(), handover_.until()});
}

// The disk may need longer for a vote than an election time-out. Until it is done, nothing that
// this node could start would get ahead of it: the time-out begins only then. The same holds for a
// vote that waits for a read lease to run out.
Instant Replica::NextElection() const {
  if (grants_.held_back()) return kNever;
  const Instant stuck = outbox_.disk().stuck_from();
  if (!outbox_.disk().IsVoteOnItsWay() || stuck == kNever) return election_.deadline();
  return std::max(election_.deadline(), stuck);
}

void Replica::OnDurable(Instant now, PersistSeq seq) {
  Advance(now);
  const bool was_vote = outbox_.OnDurable(now_, seq);
  if (!was_vote) return;
  if (proposer_.preparing() != nullptr) return election_.AwaitPromises(now_);
  if (!IsLeading()) election_.Rearm(now_);
}

void Replica::AskForVotes() {
  if (doubt_ && doubt_->MustWait(view())) return election_.Rearm(now_);  // [N2]
  if (!proposer_.IsIdle()) {
    if (doubt_) doubt_->OnTimedOut();
    const bool needs_snapshot = NeedsSnapshotToLead();  // [F1] others can lead meanwhile
    if (NeedsEntriesToLead()) fetcher_.Want(proposer_.PrefixToLearn(), proposer_.WhoKnowsMost());
    StepDown();
    election_.OnCampaignTimedOut();
    if (needs_snapshot) return election_.Rearm(now_);
  }
  if (doubt_ && MayVote() && !is_removed() && !fetcher_.IsStoringAPart(view())) {
    fetcher_.WantAll(view());  // there may be no leader to tell it that the members have changed
    return doubt_->Ask(view(), outbox_, election_.Ask(now_, proposer_.NextBallot(highest_seen_)));
  }
  // A pull that waits for its sender must not hold it back: that may be the leader who is gone.
  if (!peers_.MayCampaign(view()) || !MayVote() || fetcher_.IsStoringAPart(view()))
    return election_.Rearm(now_);
  const bool lets_others_first = WouldLeadPoorly() && !election_.IsOverdue(now_);
  if (lets_others_first || Differs() || stopping_ != Stopping::kNo) return election_.Rearm(now_);
  outbox_.SendToAll(voters(), election_.Ask(now_, proposer_.NextBallot(highest_seen_)));
}

void Replica::On(NodeId from, const PreVote& message) {
  EndRest();  // the sender misses its leader
  // If the sender was the leader, it has stepped down, which the pings of its host would hide.
  if (from != options_.self && election_.pings().IsHeard(from)) election_.OnLinkDown(now_, from);
  if (!election_.MissesLeader(now_)) log_checks_.SendSoon();  // the sender may learn from this node
  if (!MayVote()) return;  // [N2] a node in doubt would count on its promise
  const bool is_anothers_turn = grants_.held_back() && grants_.held_back()->node != from;
  const bool may_win = !doubt_ && !acceptor_.HasPromisedAbove(message.ballot) && !is_anothers_turn;
  const bool yes = may_win && election_.MissesLeader(now_);
  outbox_.Send(from, PreVoteReply{message.ballot, doubt_ ? highest_seen_ : acceptor_.promised(),
                                  yes ? PreVoteAnswer::kGranted : PreVoteAnswer::kRefused});
}

void Replica::On(NodeId from, const PreVoteReply& message) {
  highest_seen_ = std::max(highest_seen_, message.promised);
  if (!proposer_.IsIdle()) return;
  if (election_.OnPreVoteReply(voters(), from, message)) Campaign(now_);
}

void Replica::On(NodeId from, const TakeOver& message) {
  if (!proposer_.IsIdle() || acceptor_.HasPromisedAbove(message.ballot) || !MayVote()) return;
  YieldTo(message.ballot);
  OnMark(message.ballot, message.chosen_prefix, from);
  if (peers_.MayCampaign(view())) Campaign(now_);
}

// ---- links ----------------------------------------------------------------------------------

// A peer that is back may be behind, or may be a leader that waits for acks: its own messages say.
void Replica::OnLinkUp(Instant now, NodeId peer) {
  Advance(now);
  peers_.OnLinkUp(view(), outbox_, peer);
  if (doubt_) doubt_->OnSignOfLife(view(), peer);
  log_checks_.SendSoon();
  EndRest();
  if (IsHealing()) fetcher_.OnHeard(peer);  // [H1] it may be waiting to be asked too
  proposer_.SendAgainTo(configurations(), peer);
}

void Replica::OnLinkDown(Instant now, NodeId peer) {
  Advance(now);
  if (doubt_) doubt_->OnSignOfLife(view(), peer);
  upgrade_.OnPeerGone(peer);
  log_checks_.OnLinkDown(peer);
  fetcher_.OnLinkDown(peer);
  if (handover_.to() == peer) handover_ = {};
  election_.pings().OnLinkDown(now_, peer);
  if (!IsLeading()) return election_.OnLinkDown(now_, peer);
  leadership_->followers.OnGone(peer);
  leadership_->OnPings(view(), peer);
}

void Replica::OnPings(Instant now, NodeId peer, detail::Pings pings) {
  Advance(now);
  election_.pings().On(now_, peer, pings);
  // A leader also rests between the heartbeats to itself. Without their grace it would not count
  // for its own quorum, and would grant pre-votes.
  election_.pings().On(now_, options_.self, detail::Pings::kHeard);
  if (IsLeading()) leadership_->OnPings(view(), peer);
}

// ---- reads ----------------------------------------------------------------------------------

void Replica::Read(Instant now, ReadId id) {
  Advance(now);
  if (machine_.IsHalfFull(options_))
    return outbox_.Report(ReadRefused{id, Refusal::kOverloaded, leader_hint()});
  if (!IsLeading()) return forwarded_reads_.Ask(view(), outbox_, id);
  leadership_->reads.Ask(view(), outbox_, {options_.self, ReadTag{options_.life, id}});
}

// At the end of a leader's turn, when `now_` is no older than any read that waits [L1].
void Replica::ServeReads() {
  reads_by_lease_ += leadership_->reads.AnswerByLease(view(), outbox_);
  if (leadership_->reads.WantsRound(view())) leadership_->SendHeartbeat(view(), outbox_, {});
}

void Replica::AnswerReadsUpToPrefix() {
  forwarded_reads_.OnDelivered(outbox_, learner_.delivered());
  passed_reads_.OnDelivered(view(), outbox_, learner_.delivered());
  if (IsLeading()) leadership_->reads.AnswerConfirmed(view(), outbox_);
}

void Replica::On(NodeId from, const AskReadIndex& message) {
  const ReadAsked read{from, message.read};
  if (!IsLeading()) return passed_reads_.Pass(view(), outbox_, read);
  leadership_->reads.Ask(view(), outbox_, read);
}

void Replica::On(NodeId from, const ReadIndex& message) {
  const bool is_passed = passed_reads_.OnAnswer(view(), outbox_, message);
  if (!is_passed && message.read.life != options_.life) return;  // asked by an earlier life
  const Slot slot = message.slot.value_or(Slot{});
  if (slot > learner_.prefix()) TakePostponedMark();  // or it would fetch what it has
  if (is_removed() || !(is_passed || forwarded_reads_.OnAnswer(view(), outbox_, message))) return;
  if (slot > learner_.prefix() && !IsLeading()) fetcher_.Want(slot, from);
  forwarded_reads_.OnDelivered(outbox_, learner_.delivered());
  passed_reads_.OnDelivered(view(), outbox_, learner_.delivered());
}

void Replica::On(NodeId /*from*/, const ReadLeaseEnd& message) {
  grants_.OnEnded(message.ballot);
  AnswerHeldBackPrepare();
}

// ---- levels and members ---------------------------------------------------------------------

// [U1] In a slot of its own, since a state machine is not given it. Under load the window is full
// at every heartbeat, so the raise must go ahead of the commands, or the log would never be cut.
void Replica::RaiseIfUnderstoodBy(const Membership& nodes) {
  const Ballot ballot = proposer_.leading()->ballot;
  const auto to = upgrade_.Next(leadership_->reconfiguration.WithComingVoters(view(), nodes),
                                learner_.position().levels, ballot);
  if (!to) return;
  if (proposer_.ProposeAlone(now_, learner_.prefix(), RaiseCommand(*to)))
    upgrade_.OnRaised(*to, ballot);
  else
    leadership_->waiting_raise = nodes;
}

ChangeAnswer Replica::ChangeMembers(Instant now, const MemberChange& change) {
  Advance(now);
  if (!IsLeading()) return {ChangeState::kNotLeader, "this node does not lead"};
  EndRest();
  const auto progress = leadership_->reconfiguration.Ask(view(), leadership_->followers, change);
  if (progress.raise_with) RaiseIfUnderstoodBy(*progress.raise_with);
  if (progress.needs_slots && !handover_.IsUnderWay())
    proposer_.FillUpTo(now_, learner_.prefix(), configurations().FirstSlotToDropIn());
  return progress.answer;
}

ChangeAnswer Replica::HandOver(Instant now, NodeId to) {
  Advance(now);
  if (const auto answer = handover_.Answer(view(), to)) return *answer;
  detail::Leadership& leader = *leadership_;
  EndRest();
  if (const auto why_not = leader.succession.Objection(view(), leader.followers, to))
    return *why_not;
  handover_ = leader.succession.Begin(view(), leader.followers, to);
  return *handover_.Answer(view(), to);
}

// A change of members concerns the slots up to the one in which a leaving member may be dropped.
bool Replica::IsChangingLeaderOrMembers() const {
  if (handover_.IsUnderWay() || leadership_->reconfiguration.WantsSlot()) return true;
  if (proposer_.leading()->next_slot < leadership_->reconfiguration.EndOfProof()) return true;
  return configurations().newest().version != 0 &&
         proposer_.leading()->next_slot < configurations().FirstSlotToDropIn();
}

// Commands wait during a handover. A configuration goes ahead of them, and no-ops fill the slots
// that a change needs and that no command takes.
void Replica::OpenSlotsDuringChange(const HasRoom& has_room) {
  if (handover_.IsUnderWay()) return handover_.TellSuccessor(view(), outbox_);
  const Slot prefix = learner_.prefix();
  if (detail::Reconfiguration& change = leadership_->reconfiguration; change.WantsSlot()) {
    PAXOS_CHECK("M3", change.EndOfProof() == Slot{}, change.EndOfProof());
    const Slot slot = proposer_.leading()->next_slot;
    if (proposer_.ProposeAlone(now_, prefix, change.NextCommand())) change.OnProposed(slot);
  }
  OpenSlotsIfLinksHaveRoom(has_room);
  proposer_.FillUpTo(now_, prefix, leadership_->reconfiguration.EndOfProof());
  if (configurations().newest().version == 0) return;
  proposer_.FillUpTo(now_, prefix, detail::Reconfiguration::EndOfSlotsNeeded(configurations()));
}

// The prefix has moved over a configuration.
void Replica::OnMembersChanged() {
  if (configurations().WasRemoved(options_.self)) return Leave();
  peers_.OnMembersChanged(view(), outbox_);
  EndRest();
  if (IsLeading()) election_.Expect(everyone(), now_);
  if (IsLeading() && leadership_->waiting_raise)
    leadership_->waiting_raise = AwaitedMembers();  // [U1]
  if (!proposer_.IsIdle()) AskForPromises();
}

void Replica::Leave() {
  if (!proposer_.IsIdle()) StepDown();
  peers_.Leave();
  fetcher_.Stop();
  handover_ = {};
}

// ---- snapshots ------------------------------------------------------------------------------

// [N1] Peers tell a disk that was rolled back by how many batches it holds. It must not get new
// batches before they have seen it.
// [F1] The storage could not tell an own snapshot from a peer's with the same mark.
bool Replica::MaySaveState() const {
  return peers_.AreMet(now_) && !fetcher_.MayCompleteUpTo(learner_.delivered());
}

void Replica::OnSnapshotSaved(Instant now, const SnapshotInfo& snapshot) {
  Advance(now);
  PAXOS_CHECK("F1", outbox_.output().empty(), snapshot);
  fetcher_.OnSaved(snapshot);
  if (snapshot.mark > learner_.reached()) return Install(snapshot);
  OnForgotten(log_.OnSaved(view(), outbox_, snapshot).value_or(0));
  JudgeState(log_.compared().slot);
}

void Replica::OnForgotten(std::uint64_t bytes) {
  learner_.OnForgotten(bytes);
  acceptor_.OnForgotten(compaction().forgotten());
}

// [H1] Without a leader, only a wish tells this node how far it must come to be of help.
void Replica::On(NodeId from, const FetchSnapshot& message) {
  const bool is_at_rest = proposer_.IsIdle() && !fetcher_.WantsSlotsAbove(learner_.reached());
  if (IsWish(message) && is_at_rest) fetcher_.Want(message.snapshot.mark, from);
  log_.On(view(), outbox_, from, message);
}

// The log up to the mark is as if it had never been here: nothing of it is delivered, and callers
// that wait for it will not learn what became of their commands. Promises stay, and so does what
// was accepted behind the mark.
void Replica::Install(const SnapshotInfo& snapshot) {
  if (IsLeading()) return;  // it proposes all that again [P1]
  if (!proposer_.IsIdle()) StepDown();
  upgrade_.Require(snapshot.position.levels);
  const bool was_healing = IsHealing();
  const bool is_kept =
      learner_.AwaitsKeptState() || snapshot.position.kept_from != learner_.position().kept_from;
  learner_.Install(snapshot);
  if (is_kept) divergence_.OnKept(view(), NodeId{});  // [C5]
  FollowDivergence();
  OnMembersChanged();
  if (was_healing) peers_.OnMembersReplayed(view());
  acceptor_.DropChosen(snapshot.mark);
  acceptor_.OnForgotten(snapshot.mark);
  if (IsHealing())
    log_.compaction().OnInstalledBelow(snapshot, learner_.prefix());
  else
    log_.compaction().OnInstalled(snapshot);
  outbox_.Install(snapshot);
  outcomes_.OnSkipped(outbox_, snapshot.mark);
  forwarded_reads_.OnDelivered(outbox_, learner_.delivered());
}

void Replica::OnSnapshotReceived(Instant now, const SnapshotInfo& snapshot, std::uint64_t bytes) {
  Advance(now);
  fetcher_.OnStored(snapshot, bytes);
  // The sender is there and knows more, so it is the better candidate.
  if (fetcher_.IsPulling(snapshot) && proposer_.IsIdle()) election_.Rearm(now_);
}

void Replica::OnSnapshotLost(Instant now, Slot mark) {
  Advance(now);
  log_.OnLost(now_, mark);
  fetcher_.OnLost(view(), mark);
}

void Replica::SaveForStop(Instant now) {
  Resign(now);
  fetcher_.Stop();
  stopping_ = Stopping::kSaving;
}

bool Replica::IsSettled() const {
  if (acceptor_.Find(learner_.prefix().next()) != nullptr) return false;
  if (!IsLeading()) return true;
  const auto knows_all = [&](NodeId node) {
    const auto health = leadership_->followers.HealthOf(now_, node);
    return node == options_.self || !upgrade_.ToldBy(node) ||
           (health && health->chosen >= learner_.prefix());
  };
  return proposer_.leading()->window.empty() && std::ranges::all_of(everyone().voters(), knows_all);
}

bool Replica::HasSavedForStop() const {
  return IsSavingForStop() && !log_.HasUnsavedCommands(view());
}

// ---- comparing states and replies -----------------------------------------------------------

void Replica::CompareStates(Slot since) {
  if (IsLeading() && view().level() >= kComparingLevel && leadership_->last_comparison < since)
    leadership_->wants_comparison = true;
}

void Replica::ProposeComparison() {
  leadership_->last_comparison = proposer_.leading()->next_slot;
  leadership_->wants_comparison =
      !proposer_.ProposeAlone(now_, learner_.prefix(), detail::ComparisonCommand());
}

// Programs below the level do not know the message [U1]. A marked node has no say any more.
void Replica::OnReplies(const detail::OwnReplies& own) {
  if (view().level() < kSnapshotLevel) return;
  for (const NodeId member : everyone().voters())
    if (member != options_.self && !divergence_.is_marked())
      outbox_.Send(member, ReplyCheck{own.index, own.digest});
  divergence_.OnReplies(view(), outbox_, own);
  FollowDivergence();
}

void Replica::On(NodeId from, const ReplyCheck& message) {
  if (from != options_.self && !everyone().Lists(from)) return;
  if (message.index == CommandIndex{}) return On(from, message.log);
  divergence_.OnReplies(view(), log_checks_, outbox_, from, message);
  FollowDivergence();
}

void Replica::On(NodeId from, const detail::LogCheck& check) {
  log_checks_.On(view(), from, check);
  if (log_checks_.HasForkedFrom(from)) {
    fetcher_.DropEarlyEntries();
    forwarded_reads_.ForgetPeer();
    return election_.OnLinkDown(now_, from);
  }
  if (!doubt_ && !IsCutOffByFork()) {  // [C3] `from` may have joined the other side
    fetcher_.OnPrefixOfPeer(view(), from, check.prefix);
    forwarded_reads_.OnPeerHeard(view(), from);
  }
  // [C5] With few commands, nodes are mostly equally far, and so are compared each second.
  if (const detail::OwnReplies own = divergence_.applied(view());
      own.index == check.applied && own.index != CommandIndex{}) {
    divergence_.OnReplies(view(), log_checks_, outbox_, from, {check.applied, check.replies});
    divergence_.OnReplies(view(), outbox_, own);
  }
  JudgeState(check.state.slot);
}

void Replica::JudgeState(Slot compared) {
  if (const auto own = log_.SavedAt(compared)) divergence_.OnStates(view(), log_checks_, *own);
  FollowDivergence();
}

// [C5] A node in doubt takes a ballot to recover, and not to lead [N2].
void Replica::FollowDivergence() {
  const bool differs = divergence_.Differs(now_) || learner_.AwaitsKeptState();
  log_checks_.SetOwnDifference(options_.self, differs);
  if (differs && !proposer_.IsIdle() && !doubt_) StepDown();
}

ChangeAnswer Replica::KeepState(Instant now, std::uint64_t token) {
  Advance(now);
  if (view().level() < kTermsLevel)
    return detail::RefuseChange(
        "a state can be picked once all members have run this version together",
        ErrorReason::kOldServers);
  if (!peers_.MayCampaign(view()) || IsHealing())
    return detail::RefuseChange(
        "only a voter whose disk is whole can give its state to the others");
  divergence_.Keep(view(), token);
  if (divergence_.IsKeeping(now_)) {
    learner_.BarAt(Slot{});
    FollowDivergence();
    if (proposer_.IsIdle()) Campaign(now_);
    EndRest();
  }
  return divergence_.ProgressOfKeeping(view(), log_checks_);
}

void Replica::ProposeKeep() {
  if (leadership_->has_proposed_keep) return;
  leadership_->has_proposed_keep =
      proposer_.ProposeAlone(now_, learner_.prefix(), detail::KeepCommand());
}

// ---- what it is like ------------------------------------------------------------------------

std::optional<LogTime> Replica::LeaderLogTime(Instant now) const {
  if (!IsLeading()) return std::nullopt;
  return proposer_.StampAt(std::max(now, now_));
}

bool Replica::HoldsReadLease(Instant now) const {
  return IsLeading() && leadership_->reads.HoldsLease(view(now));
}

PersistSeq Replica::RememberedDurable(NodeId node) const {
  const auto found = peers_.heard_durable().find(node);
  return found == peers_.heard_durable().end() ? PersistSeq{} : found->second;
}

Membership Replica::AwaitedMembers() const {
  return detail::AwaitedMembers(view(), IsLeading() ? &leadership_->followers : nullptr);
}

StateComparison Replica::comparison() const {
  StateComparison last = log_checks_.Compare(view(), log_.compared());
  if (last.slot != Slot{} && last.slot < divergence_.kept_at() && !last.Has(Likeness::kForked))
    return {};
  return detail::AmongAwaited(std::move(last), AwaitedMembers());
}

MembersStatus Replica::members(Instant now) const {
  return detail::MembersOf(view(now), IsLeading() ? &leadership_->followers : nullptr);
}

NodeHealth Replica::health(Instant now) const { return Diagnose(now, {}).health; }

NodeStatus Replica::Diagnose(Instant now, const DamageStatus& damage) const {
  detail::Condition condition{
      .disk = outbox_.disk(),
      .followers = IsLeading() ? &leadership_->followers : nullptr,
      .replies_differ_at = reply_checks().WhereAnyDiffers(),
      .is_removed = is_removed(),
      .has_met_peers = peers_.AreMet(std::max(now, now_)),
      .fetches_snapshot = fetcher_.IsPulling(),
      .fetches_log = !doubt_ && fetcher_.WantsSlotsAbove(learner_.prefix() + options_.alpha),
      .hands_over = IsHandingOver(),
      .waits_for_read_lease = grants_.held_back().has_value(),
      .is_in_doubt = IsInDoubt(),
      .was_interrupted = doubt_ && doubt_->is_limited(),
      .follows_in_doubt = doubt_ && doubt_->FollowsLeader(view(now)),
      .is_cut_off_by_fork = IsCutOffByFork(),
      .differs = Differs() && !learner_.AwaitsKeptState(),
      .is_last_source = log_.IsLastSource(view(now)),
      .doubt_awaits = doubt_ ? doubt_->Awaited(view()) : std::vector<NodeId>{},
      .strangers = peers_.Strangers(view(now)),
      .comparison = comparison(),
      .damage = damage};
  return detail::Diagnose(view(now), std::move(condition));
}

}  // namespace paxos
