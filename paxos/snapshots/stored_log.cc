#include "paxos/snapshots/stored_log.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace paxos::detail {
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

// Programs below the level would ask for slots that nobody has any more [U1].
void StoredLog::TakeSnapshotIfDue(const ReplicaView& view, Outbox& outbox) {
  if (view.level() < kSnapshotLevel || !compaction_.IsDue(view.now)) return;
  compaction_.OnTaken(view.learner.delivered());
  outbox.snapshots().take = SnapshotInfo{view.learner.delivered(), view.learner.position()};
  outbox.snapshots().take->members = view.configurations().Save();
}

std::optional<std::uint64_t> StoredLog::OnSaved(const ReplicaView& view, Outbox& outbox,
                                                const SnapshotInfo& snapshot) {
  if (!compaction_.IsTaking(snapshot.mark)) return std::nullopt;  // a peer's; the log was faster
  if (snapshot == compaction_.newest()) {
    compaction_.OnRewritten();
    return std::nullopt;
  }
  outbox.PersistMark(view.prefix());  // that covers the snapshot's
  const std::uint64_t bytes = compaction_.OnSaved(snapshot);
  outbox.snapshots().name = SnapshotNaming{snapshot, compaction_.forgotten()};
  return bytes;
}

void StoredLog::OnLost(Instant now, Slot mark) {
  if (compaction_.IsTaking(mark)) compaction_.OnLost(now);
}

void StoredLog::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                   const FetchChosen& message) {
  if (message.first > view.prefix()) return;
  const Leading* leading = view.proposer.leading();
  const bool drops_accepts =
      leading != nullptr && view.learner.HasInTail(message.first) &&
      leading->next_slot - message.first > std::uint64_t{2} * view.options.alpha;
  if (drops_accepts && view.level() >= kMembersLevel) {
    for (Message& part : AllUpToTheNextAccept(message.first, view.learner, *leading))
      outbox.Send(from, std::move(part));
    return;
  }
  const Slot last = std::min(message.last, view.prefix());
  if (view.learner.HasInTail(message.first))
    return outbox.Send(from, ChosenRange{view.learner.Tail(message.first, last)});
  if (message.first <= compaction_.forgotten()) return OfferSnapshot(outbox, from);  // [F1]
  // The disk tells nothing above its mark, and an idle cluster has no batch to bring the mark.
  outbox.PersistMark(view.prefix());
  outbox.SendFromDisk(ServeChosen{from, message.first, last});
  compaction_.OnFetched(view.now);
}

void StoredLog::On(const ReplicaView& view, Outbox& outbox, NodeId from,
                   const FetchSnapshot& message) {
  compaction_.OnPulled(view.now);
  if (message.snapshot != compaction_.newest()) return OfferSnapshot(outbox, from);
  outbox.snapshots().serve.push_back(ServeSnapshot{from, message});
}

void StoredLog::OfferSnapshot(Outbox& outbox, NodeId to) const {
  if (compaction_.newest().mark != Slot{}) outbox.Send(to, SnapshotOffer{compaction_.newest()});
}

}  // namespace paxos::detail
