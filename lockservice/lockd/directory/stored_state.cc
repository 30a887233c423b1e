#include "lockservice/lockd/directory/stored_state.h"

#include <algorithm>
#include <utility>

#include "lockservice/lockd/directory/scratch_copy.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/objects/lock_table.h"
#include "paxos/node.h"
#include "paxos/session/table.h"
#include "storage/data_directory.h"

namespace lockservice {

using paxos::ChosenEntry;
using paxos::DurableState;
using paxos::Slot;
using paxos::SnapshotInfo;
using paxos::Status;

namespace {

// All that a node needs around it to replay a log. It is given no input, so it asks for no write.
class Replayer final : private paxos::Storage, private paxos::Transport, private paxos::NodeEvents {
 public:
  Replayer(paxos::Storage& disk, Reading reading) : disk_(disk), reading_(reading) {}

  paxos::Result<StoredState> Replay(const paxos::ReplicaOptions& options) {
    LockTable locks(LockTableOptions{});
    paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
    paxos::Node node(options, *this, *this, sessions, *this);
    if (Status started = node.Start(paxos::Instant{}); !started.ok()) return started;
    const paxos::Replica& replica = node.replica();
    found_.end = {.mark = replica.learner().prefix(), .position = replica.learner().position()};
    found_.ballot = std::max(found_.ballot, found_.end.position.last_first_ballot);
    found_.members = replica.KnownMembers();
    found_.is_removed = replica.is_removed();
    if (reading_ == Reading::kSalvage) {
      found_.bytes = sessions.Snapshot();
      found_.end = Describe(found_.end, found_.bytes);
    }
    return std::move(found_);
  }

 private:
  paxos::Result<DurableState> Recover() override {
    paxos::Result<DurableState> durable = disk_.Recover();
    if (!durable.has_value()) return durable;
    found_.snapshot = durable->snapshot;
    found_.forgotten = durable->forgotten;
    found_.log_bytes = durable->log_bytes;
    found_.chosen = durable->chosen_prefix;
    for (const paxos::AcceptedEntry& accepted : durable->accepted)
      found_.ballot = std::max({found_.ballot, accepted.ballot, accepted.entry->first_ballot});
    if (reading_ == Reading::kSalvage) TakeAcceptedAsChosen(*durable);
    return durable;
  }

  // Up to the first gap, and as one leader proposed them.
  void TakeAcceptedAsChosen(DurableState& durable) {
    paxos::Ballot ballot;
    for (const paxos::AcceptedEntry& accepted : std::exchange(durable.accepted, {})) {
      if (ballot == paxos::Ballot{}) ballot = accepted.ballot;
      const bool is_learned = accepted.ballot == paxos::Ballot{};
      if (accepted.slot != durable.chosen_prefix.next()) return;
      if (accepted.ballot != ballot && !is_learned) return;
      tail_.push_back({accepted.slot, accepted.entry});
      durable.chosen_prefix = accepted.slot;
    }
  }

  paxos::Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                                     std::size_t bytes_max) override {
    if (first > found_.chosen) return tail_;
    return disk_.ReadChosen(first, std::min(last, found_.chosen), bytes_max);
  }
  paxos::Result<std::string> ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                          std::size_t bytes_max) override {
    return disk_.ReadSnapshot(snapshot, offset, bytes_max);
  }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  void Write(std::vector<paxos::Record> /*batch*/, paxos::PersistSeq /*seq*/) override {}
  void Send(paxos::Envelope /*envelope*/) override {}
  void OnProposal(const paxos::Done& /*outcome*/,
                  const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& /*why*/) override {}

  paxos::Storage& disk_;
  const Reading reading_;
  StoredState found_;
  std::vector<ChosenEntry> tail_;
};

// The state does not depend on who the members are.
paxos::ReplicaOptions ReplayOptionsOf(const StoredDisk& disk) {
  paxos::ReplicaOptions options;
  options.self = disk.identity.node;
  options.life = 1;  // it sends nothing, so any will do
  options.levels = {paxos::kCoreLevel, kLockTableLevel};
  options.membership = paxos::Membership(std::vector{options.self});
  if (!disk.genesis) return options;
  options.membership = disk.genesis->membership;
  options.alpha = disk.genesis->alpha;
  options.has_joined = !options.membership.Lists(options.self);
  options.known_members = MembersOf(disk.nodes);
  return options;
}

paxos::Result<StoredState> ReadCopy(ScratchCopy& copy, const StoredDisk& disk, Reading reading) {
  if (Status made = copy.Make(disk.directory); !made.ok()) return made;
  const auto storage = paxos::storage::OpenStorage(
      copy.path(), disk.identity.cluster, disk.identity.node, paxos::GroupId{},
      {.free_bytes_min = 0}, [](const std::function<void()>& /*news*/) {}, copy);
  if (!storage.has_value()) return storage.error();
  return Replayer(**storage, reading).Replay(ReplayOptionsOf(disk));
}

}  // namespace

paxos::Result<StoredState> ReadStoredState(const StoredDisk& disk, Reading reading) {
  ScratchCopy copy;
  paxos::Result<StoredState> state = ReadCopy(copy, disk, reading);
  if (!state.has_value()) return copy.OfOriginal(state.error());
  if (!disk.genesis) state->members.reset();
  return state;
}

}  // namespace lockservice
