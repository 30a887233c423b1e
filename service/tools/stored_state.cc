#include "service/tools/stored_state.h"

#include <algorithm>
#include <utility>

#include "net/runtime.h"
#include "paxos/node.h"
#include "service/common/shortage.h"
#include "service/files/journal_share.h"
#include "service/tools/scratch_copy.h"
#include "storage/data_directory.h"

namespace paxos::service::detail {

namespace {

// All that a node needs around it to replay a log. It is given no input, so it asks for no write.
class Replayer final : private Storage, private Transport, private NodeEvents {
 public:
  Replayer(Storage& disk, Reading reading) : disk_(disk), reading_(reading) {}

  Result<StoredState> Replay(const ReplicaOptions& options, StateMachine& machine) {
    Node node(options, *this, *this, machine, *this);
    if (Status started = node.Start(Instant{}); !started.ok()) return started;
    const Replica& replica = node.replica();
    found_.end = {.mark = replica.learner().delivered(), .position = replica.learner().position()};
    found_.ballot = std::max(found_.ballot, found_.end.position.last_first_ballot);
    found_.members = replica.KnownMembers();
    found_.is_removed = replica.is_removed();
    if (reading_ == Reading::kSalvage && replica.learner().loss() == Learner::Loss::kState)
      return Status(ErrorCode::kDamaged, node.damage().last);
    return std::move(found_);
  }

 private:
  Result<DurableState> Recover() override {
    Result<DurableState> durable = disk_.Recover();
    if (!durable.has_value()) return durable;
    found_.is_in_doubt = disk_.IsInDoubt();
    found_.snapshot = durable->snapshot;
    found_.forgotten = durable->forgotten;
    found_.log_bytes = durable->log_bytes;
    found_.chosen = found_.last = durable->chosen_prefix;
    for (const AcceptedEntry& accepted : durable->accepted) {
      found_.last = std::max(found_.last, accepted.slot);
      found_.ballot = std::max({found_.ballot, accepted.ballot, accepted.entry->first_ballot});
    }
    if (reading_ != Reading::kSalvage) return durable;
    if (Status chosen = ChooseBeginning(*durable); !chosen.ok()) return chosen;
    TakeAcceptedAsChosen(*durable);
    return durable;
  }

  // A whole snapshot spares the entries that it covers, which may have a gap.
  Status ChooseBeginning(DurableState& durable) {
    if (durable.snapshot.bytes == 0) return Status::Ok();
    Status read = SnapshotLoader::Check(durable.snapshot, disk_);
    if (read.ok())
      durable.forgotten = durable.snapshot.mark;
    else if (read.RetryCanHelp())
      return read;
    else if (durable.forgotten == Slot{})
      durable.snapshot = {};
    return Status::Ok();
  }

  // Up to the first gap, and as one leader proposed them.
  void TakeAcceptedAsChosen(DurableState& durable) {
    Ballot ballot;
    for (const AcceptedEntry& accepted : std::exchange(durable.accepted, {})) {
      if (ballot == Ballot{}) ballot = accepted.ballot;
      const bool is_learned = accepted.ballot == Ballot{};
      if (accepted.slot != durable.chosen_prefix.next()) return;
      if (accepted.ballot != ballot && !is_learned) return;
      tail_.push_back({accepted.slot, accepted.entry});
      durable.chosen_prefix = accepted.slot;
    }
  }

  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                              std::size_t bytes_max) override {
    if (first <= found_.chosen)
      return disk_.ReadChosen(first, std::min(last, found_.chosen), bytes_max);
    std::vector<ChosenEntry> wanted = tail_;
    std::erase_if(wanted, [&](const auto& each) { return each.slot < first || each.slot > last; });
    return wanted;
  }
  Result<std::string> ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                   std::size_t bytes_max) override {
    return disk_.ReadSnapshot(snapshot, offset, bytes_max);
  }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  [[nodiscard]] bool Heals() const override { return disk_.Heals(); }
  void Write(std::vector<Record> /*batch*/, PersistSeq /*seq*/) override {}
  void Send(Envelope /*envelope*/) override {}
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& /*why*/) override {}

  Storage& disk_;
  const Reading reading_;
  StoredState found_;
  std::vector<ChosenEntry> tail_;
};

// The state does not depend on who the members are.
ReplicaOptions ReplayOptionsOf(const StoredDisk& disk) {
  ReplicaOptions options;
  options.self = disk.identity.node;
  options.cluster = disk.identity.cluster;
  options.life = 1;  // it sends nothing, so any will do
  options.levels = {kCoreLevel, disk.machine_level};
  options.membership = Membership(std::vector{options.self});
  if (!disk.genesis) return options;
  options.membership = disk.genesis->membership;
  options.alpha = disk.genesis->alpha;
  options.has_joined = !options.membership.Lists(options.self);
  options.known_members = disk.members;
  return options;
}

// Puts a snapshot into a new directory, as if a peer had sent it.
class Installer final : private StorageEvents {
 public:
  explicit Installer(net::Runtime& runtime) : runtime_(runtime) {}

  Status Install(storage::LevelDbStorage& disk, const SnapshotInfo& snapshot, StateSource& state) {
    constexpr std::size_t kPartBytes = 4 * 1024 * 1024;
    disk.Start(*this);
    while (!is_saved_ && failure_.ok()) {
      const std::uint64_t offset = snapshot.bytes - state.remaining();
      Result<std::string> part = state.Read(kPartBytes);
      if (!part) return part.error();
      is_part_stored_ = false;
      disk.ReceiveSnapshot(snapshot, offset, *std::move(part));
      Await([this] { return is_saved_ || is_part_stored_; });
    }
    if (!failure_.ok()) return failure_;
    disk.NameSnapshot({snapshot, snapshot.mark}, PersistSeq{1});
    Await([this] { return is_durable_; });
    return failure_;
  }

 private:
  void Await(const std::function<bool()>& is_done) {
    runtime_.RunUntil([&] { return is_done() || !failure_.ok(); }, std::chrono::hours{24});
  }

  void OnDurable(PersistSeq /*seq*/) override { is_durable_ = true; }
  void OnWriteFailed(const Status& why) override { failure_ = why; }
  void OnSnapshotSaved(const SnapshotInfo& /*snapshot*/) override { is_saved_ = true; }
  void OnSnapshotReceived(const SnapshotInfo& /*snapshot*/, std::uint64_t /*bytes*/) override {
    is_part_stored_ = true;
  }
  void OnSnapshotLost(Slot /*mark*/, const Status& why) override { failure_ = why; }

  net::Runtime& runtime_;
  bool is_part_stored_ = false;
  bool is_saved_ = false;
  bool is_durable_ = false;
  Status failure_{};
};

}  // namespace

Result<StoredState> ReadScratchCopy(ScratchCopy& copy, const StoredDisk& disk, Reading reading,
                                    StateMachine& machine) {
  const auto storage = storage::OpenStorage(
      copy.path(), disk.identity.cluster, disk.identity.node, GroupId{},
      {.free_bytes_min = 0, .heals = reading != Reading::kCheck},
      [](const std::function<void()>& /*news*/) {}, copy,
      {.journal_share = disk.journal_share, .refuses_journal_gaps = reading == Reading::kSalvage});
  if (!storage.has_value()) return storage.error();
  return Replayer(**storage, reading).Replay(ReplayOptionsOf(disk), machine);
}

Result<StoredState> ReadStoredState(const StoredDisk& disk, Reading reading,
                                    StateMachine& machine) {
  ScratchCopy copy;
  if (Status made = copy.Make(disk.directory); !made.ok()) return copy.OfOriginal(made);
  const auto share = ReadJournalShare(disk.directory);
  if (!share) return share.error();
  StoredDisk whole = disk;
  if (*share) whole.journal_share = &**share;
  Result<StoredState> state = ReadScratchCopy(copy, whole, reading, machine);
  if (!state.has_value()) return copy.OfOriginal(state.error());
  if (!disk.genesis) state->members.reset();
  return state;
}

Status StoreFirstState(const std::string& directory, const storage::Identity& identity,
                       const SnapshotInfo& snapshot, StateSource state,
                       const storage::StorageOptions& options) try {
  net::Runtime runtime;
  auto disk = storage::OpenStorage(
      directory, identity.cluster, identity.node, GroupId{}, options,
      [&runtime](std::function<void()> function) { runtime.Post(std::move(function)); });
  if (!disk.has_value()) return disk.error();
  return Installer(runtime).Install(**disk, snapshot, state).Annotate(directory);
} catch (const std::system_error& error) {
  return StatusOfShortage("store the state", error);
}

}  // namespace paxos::service::detail
