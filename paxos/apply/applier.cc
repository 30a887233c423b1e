#include "paxos/apply/applier.h"

#include <algorithm>
#include <span>
#include <utility>

#include "paxos/check.h"
#include "paxos/node.h"

namespace paxos::detail {
namespace {

ApplyContext ContextOf(const Delivery& delivery, std::size_t place) {
  return {delivery.first_index + place, delivery.log_time, delivery.levels};
}

}  // namespace

void Applier::GoOnBehind(const SnapshotInfo& snapshot) {
  applied_ = snapshot.mark;
  last_index_ = snapshot.position.last_index;
  leader_ = {};
  reply_digest_ = ReplyDigest(snapshot.replies);
  events_.OnRestored(snapshot);
}

void Applier::Replay(Replica& replica, const Delivery& delivery) {
  ApplyRestOf(replica, delivery, nullptr);
}

// Reads that the last slice has left come first, or a steady load of commands would starve them.
bool Applier::ApplyAndReport(Replica& replica, Backlog& backlog) {
  has_worked_ = false;
  while (!IsLent() && !has_reports_left_ && backlog.NextDelivery() != nullptr &&
         ApplyRestOf(replica, *backlog.NextDelivery(), &backlog)) {
    backlog.PopDelivery();
    has_worked_ = true;
  }
  if (!IsLent()) ReportWhatIsReady(backlog);
  for (const Done& outcome : backlog.TakeOutcomesWithoutState()) Report(outcome);
  return has_worked_;
}

bool Applier::ApplyRestOf(Replica& replica, const Delivery& delivery, Backlog* backlog) {
  if (HasFailed()) return false;
  PAXOS_CHECK("K3", delivery.slot == applied_.next(), delivery.slot, applied_);  // a failure stays
  // [C5] A leader's last replies are compared before those of the next one, which would count then.
  const NodeId leader = delivery.entry->first_ballot.node;
  if (leader != leader_ && leader_ != NodeId{} && delivery.standing == EntryStanding::kInForce) {
    if (has_replayed_ && delivery.levels.core >= kTermsLevel && compared_ != last_index_) {
      replica.OnReplies(replies());
      has_worked_ = true;  // the replica has output now, also if the slice is over
    }
    compared_ = last_index_;
  }
  for (const std::size_t count = CommandsOf(delivery).size(); begun_ < count; ++begun_) {
    Applied* const ready = owner_ != nullptr ? owner_->TakeApplied() : nullptr;
    if (owner_ != nullptr ? ready == nullptr : IsSliceOver()) return false;
    const ApplyContext context = ContextOf(delivery, begun_);
    Applied applied = ready != nullptr ? std::move(*ready) : ApplyCommand(delivery, begun_);
    has_worked_ = true;
    if (HasFailed()) return false;  // [K3]
    reply_digest_.Add(applied);
    last_index_ = context.index;
    leader_ = leader;
    has_other_replies_ = last_index_ == expected_.index && reply_digest_ != expected_.digest;
    if (has_other_replies_) return false;  // [U2]
    if (has_replayed_ && replica.reply_checks().IsCompared(context.index))
      replica.OnReplies(replies());
    events_.OnApplied(context, applied);
    if (backlog == nullptr || backlog->NextOutcome() == nullptr) continue;
    replies_.push_back(Reply{context.index, std::move(applied.reply)});
    if (replica.options().reports_while_applying) ReportReplied(*backlog);
  }
  begun_ = 0;
  applied_ = delivery.slot;  // [R1] only once all of its commands have run
  return true;
}

Applied Applier::ApplyCommand(const Delivery& delivery, std::size_t place) const {
  constexpr std::size_t kAhead = StateMachine::kPrefetchCommands;
  const std::span<const Command> commands = delivery.entry->commands;
  if (const std::size_t left = commands.size() - place; place % kAhead == 0 && left > 1)
    machine_.Prefetch(commands.subspan(place, std::min(left, kAhead)));
  return machine_.Apply(ContextOf(delivery, place), commands[place]);
}

void Applier::ApplyAhead(std::span<const Delivery> slots, const std::function<bool()>& is_over,
                         std::vector<Applied>& results) const {
  std::size_t place = begun_;
  for (const Delivery& delivery : slots) {
    for (const std::size_t count = CommandsOf(delivery).size(); place < count; ++place) {
      if (HasDatabaseFailed() || is_over()) return;  // [K3]
      results.push_back(ApplyCommand(delivery, place));
    }
    place = 0;
  }
}

// Reports the next outcome if it is that of the command just applied. A command without a reply is
// left to Report, with all after it: a later command of this slice may yet end its wait.
void Applier::ReportReplied(Backlog& backlog) {
  const auto* chosen = std::get_if<ProposalChosen>(backlog.NextOutcome());
  const Reply& reply = replies_.back();
  if (chosen == nullptr || chosen->index != reply.index || !reply.text) return;
  events_.OnProposal(backlog.PopOutcome(), reply.text);
}

// The owner answers a read from the state machine, so a read is work of the slice too.
void Applier::ReportWhatIsReady(Backlog& backlog) {
  while (backlog.NextOutcome() != nullptr && IsReady(*backlog.NextOutcome(), backlog)) {
    has_reports_left_ = std::holds_alternative<ReadReady>(*backlog.NextOutcome()) && IsSliceOver();
    if (has_reports_left_) return;
    Report(backlog.PopOutcome());
  }
  has_reports_left_ = false;
  replies_.clear();
}

// [H1] A node that has lost its state is at the slot of that state, until the restore brings it.
bool Applier::IsReady(const Done& done, const Backlog& backlog) const {
  if (const auto* read = std::get_if<ReadReady>(&done))
    return read->slot <= applied_ && !backlog.IsRestoring();
  const auto* chosen = std::get_if<ProposalChosen>(&done);
  if (chosen == nullptr || chosen->slot <= applied_) return true;
  return !replies_.empty() && chosen->index <= replies_.back().index;
}

Status Applier::failure() const {
  if (has_other_replies_) return expected_.refusal;
  if (!HasDatabaseFailed()) return Status::Ok();
  const Status why = disk_->failure();
  const char* const advice =
      why.code() == ErrorCode::kInternal
          ? "Mend the program: a call that has done this stays in the log, and does it at each "
            "start"
      : why.code() == ErrorCode::kDamaged
          ? "Check the disk and start the server again, which replaces a damaged database"
          : "Mend the cause and start the server again, which goes on from its last checkpoint";
  return why.WithMessage("the state machine's database has failed: " + why.message() +
                         ". No reply was given from it. " + advice);
}

void Applier::Report(const Done& done) {
  has_worked_ = true;
  if (HasFailed()) return;
  if (const auto* read = std::get_if<ReadReady>(&done)) {
    PAXOS_CHECK("R1", read->slot <= applied_, *read, applied_);
    return events_.OnRead(done);
  }
  if (std::holds_alternative<ReadRefused>(done)) return events_.OnRead(done);
  const auto* chosen = std::get_if<ProposalChosen>(&done);
  if (chosen == nullptr) return events_.OnProposal(done, std::nullopt);
  const CommandIndex first = replies_.empty() ? CommandIndex{} : replies_.front().index;
  const bool has_its_reply = chosen->index >= first && chosen->index - first < replies_.size();
  PAXOS_CHECK("C2", has_its_reply, done, first);
  const Reply& reply = replies_[chosen->index - first];
  events_.OnProposal(done, reply.text);
}

}  // namespace paxos::detail
