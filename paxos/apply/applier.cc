#include "paxos/apply/applier.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/node.h"

namespace paxos::detail {

void Applier::GoOnBehind(const SnapshotInfo& snapshot) {
  applied_ = snapshot.mark;
  reply_digest_ = ReplyDigest(snapshot.replies);
  events_.OnRestored(snapshot);
}

void Applier::Replay(Replica& replica, const Delivery& delivery) {
  std::span<const Done> no_outcomes;
  ApplyDelivery(replica, delivery, no_outcomes);
}

std::span<const Done> Applier::Apply(Replica& replica, const Output& output,
                                     const std::function<void()>& save) {
  replies_.clear();
  std::span<const Done> unreported = output.done;
  const std::optional<SnapshotInfo>& take = output.snapshots.take;
  auto next = output.apply.begin();
  for (; take && next != output.apply.end() && next->slot <= take->mark; ++next)
    ApplyDelivery(replica, *next, unreported);
  if (take) save();
  for (; next != output.apply.end(); ++next) ApplyDelivery(replica, *next, unreported);
  return unreported;
}

void Applier::ApplyDelivery(Replica& replica, const Delivery& delivery,
                            std::span<const Done>& unreported) {
  if (HasFailed()) return;
  PAXOS_CHECK("K3", delivery.slot == applied_.next(), delivery.slot, applied_);  // a failure stays
  applied_ = delivery.slot;
  if (delivery.standing == EntryStanding::kVoid) return;  // [V1]
  if (!IsForStateMachine(*delivery.entry)) return;        // [U1] [M1]
  const std::span<const Command> commands = delivery.entry->commands;
  std::uint64_t nth = 0;
  for (const Command& command : commands) {
    constexpr std::size_t kAhead = StateMachine::kPrefetchCommands;
    if (const std::size_t left = commands.size() - nth; nth % kAhead == 0 && left > 1)
      machine_.Prefetch(commands.subspan(nth, std::min(left, kAhead)));
    const ApplyContext context{delivery.first_index + nth++, delivery.log_time, delivery.levels};
    Applied applied = machine_.Apply(context, command);
    if (HasFailed()) return;  // [K3]
    reply_digest_.Add(applied);
    if (has_replayed_ && replica.reply_checks().IsCompared(context.index))
      replica.OnReplies(ReplyCheck{context.index, reply_digest_.value()});
    events_.OnApplied(context, applied);
    if (unreported.empty()) continue;
    replies_.push_back(Reply{context.index, std::move(applied.reply)});
    if (replica.options().reports_while_applying) ReportReplied(unreported);
  }
}

// Reports the next outcome if it is that of the command just applied. A command without a reply is
// left to Report, with all behind it: a later command of this turn may yet end its wait.
void Applier::ReportReplied(std::span<const Done>& unreported) {
  const auto* chosen = std::get_if<ProposalChosen>(&unreported.front());
  const Reply& reply = replies_.back();
  if (chosen == nullptr || chosen->index != reply.index || !reply.text) return;
  events_.OnProposal(unreported.front(), reply.text);
  unreported = unreported.subspan(1);
}

Status Applier::failure() const {
  if (!HasFailed()) return Status::Ok();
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
  if (HasFailed()) return;
  if (const auto* read = std::get_if<ReadReady>(&done)) {
    PAXOS_CHECK("R1", read->slot <= applied_, *read, applied_);
    return events_.OnRead(done);
  }
  if (std::holds_alternative<ReadRefused>(done)) return events_.OnRead(done);
  const auto* chosen = std::get_if<ProposalChosen>(&done);
  if (chosen == nullptr) return events_.OnProposal(done, std::nullopt);
  const CommandIndex first = replies_.empty() ? CommandIndex{} : replies_.front().index;
  const bool is_of_this_turn = chosen->index >= first && chosen->index - first < replies_.size();
  PAXOS_CHECK("C2", is_of_this_turn, done, first);
  const Reply& reply = replies_[chosen->index - first];
  events_.OnProposal(done, reply.text);
}

}  // namespace paxos::detail
