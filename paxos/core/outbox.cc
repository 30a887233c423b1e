#include "paxos/core/outbox.h"

#include <algorithm>

namespace paxos::detail {

// The mark is lazy: it rides on whatever batch comes next. It has to be in *this* batch, or in one
// of its own, where something relies on it: a vote for a slot that is chosen here (which attests
// the mark in place of the entry), a read from the disk, and an entry that was learned, which is
// always in one batch with a mark that covers it.
void Outbox::PersistMark(Slot prefix) {
  if (prefix == marked_) return;
  marked_ = prefix;
  Persist(ChosenMarkRecord{marked_});
}

void Outbox::Send(NodeId to, Message message) {
  output_.send.push_back(Outgoing{to, PersistSeq{}, std::move(message)});
}

// Peers first: their disks work while this node's does.
void Outbox::SendToAll(const Membership& nodes, const Message& message) {
  for (const NodeId node : nodes.voters())
    if (node != self_) Send(node, message);
  if (nodes.Lists(self_)) Send(self_, message);
}

void Outbox::SendDurably(NodeId to, Message message) {
  output_.send.push_back(Outgoing{to, OwnDisk::kThisTurn, std::move(message)});
}

void Outbox::Install(const SnapshotInfo& snapshot) {
  marked_ = std::max(marked_, snapshot.mark);  // the naming says it
  output_.snapshots.name = SnapshotNaming{snapshot, snapshot.mark};
  output_.snapshots.restore = snapshot;
}

// Numbers the batch and the messages that wait for it. OwnDisk writes nothing: it counts the
// batches that are not empty, and returns the newest number. [D1] A repeated answer has no record
// of its own; it waits for the newest batch, since the one that recorded it may still be on its
// way.
Output Outbox::Take(Instant now, Slot prefix) {
  if (!output_.persist.empty()) PersistMark(prefix);
  const PersistSeq newest = disk_.Write(now, output_.persist);
  if (!output_.persist.empty()) output_.persist_seq = newest;
  SnapshotWork& snapshots = output_.snapshots;
  if (snapshots.name) snapshots.name_seq = disk_.WriteNaming(now);
  const PersistSeq last = snapshots.name ? snapshots.name_seq : newest;
  for (Outgoing& outgoing : output_.send)
    if (outgoing.after == OwnDisk::kThisTurn) outgoing.after = last;
  return std::exchange(output_, {});
}

}  // namespace paxos::detail
