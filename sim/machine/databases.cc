#include "sim/machine/databases.h"

#include <algorithm>
#include <utility>

#include "sim/audit/mistakes.h"
#include "sim/world/hash.h"

namespace paxos::sim::detail {
namespace {

constexpr std::uint64_t kDatabaseDraws = 5;
// A difference stays, so a later commit shows it too.
constexpr std::uint64_t kCommitsPerComparison = 16;

Status InjectedFailure() { return {ErrorCode::kIo, "write: Input/output error"}; }

// The simulator's own disk never fails, so this is the machine's mistake.
void Expect(const char* function, const Status& status) {
  if (status.ok()) return;
  throw ViolationOf({Mistake::kDatabaseFails, EvidenceLine(function, status.ToString())});
}

std::string FolderOf(NodeId node) { return "node-" + ShortText(node); }
std::string CopyFolderOf(NodeId node) { return "copy-" + ShortText(node); }

// Opens it as a server does, and reads and checks all of it.
Result<std::string> CheckedNoteOf(DiskState& database, const std::string& folder,
                                  const std::function<void(const std::string&)>& on_state) {
  if (Status s = database.OpenToServe(folder, [](const std::string&) {}); !s.ok()) return s;
  Result<std::string> note = database.ReadNote();
  if (!note || note->empty()) return note;
  if (const Result<std::string> state = ReadAll(*database.FreezeCommitted())) on_state(*state);
  const std::function<Result<bool>()> step = database.BeginDatabaseCheck();
  while (step && step().value_or(false)) {
  }
  return database.failure().ok() ? note : database.failure();
}

class FailingLoad final : public LoadedState {
 public:
  FailingLoad(std::unique_ptr<LoadedState> real, bool fails_to_load, bool fails_to_commit)
      : real_(std::move(real)), fails_to_load_(fails_to_load), fails_to_commit_(fails_to_commit) {}

  Status Load(StateSource& snapshot) override {
    return fails_to_load_ ? InjectedFailure() : real_->Load(snapshot);
  }
  Status Commit(std::string_view note) override {
    PAXOS_CHECK("K1", !fails_to_load_);
    if (fails_to_commit_) return InjectedFailure();
    Expect("LoadedState::Commit", real_->Commit(note));
    note_ = note;
    return Status::Ok();
  }

  [[nodiscard]] LoadedState& real() const { return *real_; }
  // None: it is not committed.
  [[nodiscard]] const std::optional<std::string>& note() const { return note_; }

 private:
  const std::unique_ptr<LoadedState> real_;
  const bool fails_to_load_;
  const bool fails_to_commit_;
  std::optional<std::string> note_;
};

}  // namespace

// Stands between a node and the user's machine.
class Databases::Machine final : public ServiceMachine, private DiskState {
 public:
  Machine(Databases& all, NodeId node, std::unique_ptr<ServiceMachine> real)
      : all_(all), node_(node), real_(std::move(real)), database_(*real_->disk_state()) {
    own().machine = this;
  }
  ~Machine() override { own().machine = nullptr; }

  [[nodiscard]] DiskState& database() const { return database_; }
  [[nodiscard]] bool has_failed() const { return !failure_.ok(); }

  // ---- ServiceMachine
  void BeforeCommand(const ApplyContext& context) override {
    PAXOS_CHECK("K3", !has_failed(), node_, context.index);
    real_->BeforeCommand(context);
  }
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    CallOutcome outcome = real_->Apply(context, call);
    return Fails(1000, MachineMark::kDatabaseFails) ? CallOutcome{"wrong"} : outcome;
  }
  [[nodiscard]] std::string Answer(std::string_view question) const override {
    return real_->Answer(question);
  }
  [[nodiscard]] std::string AnswerAtLevels(const Levels& levels,
                                           std::string_view question) const override {
    if (has_failed() || Fails(500, MachineMark::kDatabaseFails)) return "wrong";
    return real_->AnswerAtLevels(levels, question);
  }
  [[nodiscard]] bool NeedsUsers(const Levels& levels) const override {
    return real_->NeedsUsers(levels);
  }
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override {
    return real_->OnCancel(context, target);
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                       const std::vector<SessionId>& ended) override {
    return real_->OnSessionsEnd(context, ended);
  }
  std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                          const std::vector<SessionId>& ended) override {
    return real_->OnSessionsExpire(context, ended);
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override { return real_->NextTickDue(); }
  std::vector<LateReply> OnTick(const ApplyContext& context) override {
    return real_->OnTick(context);
  }
  [[nodiscard]] bool IsRevoked(SessionId id) const override { return real_->IsRevoked(id); }
  [[nodiscard]] bool MayRevoke() const override { return real_->MayRevoke(); }
  [[nodiscard]] std::size_t WeightOf(SessionId id) const override { return real_->WeightOf(id); }
  [[nodiscard]] std::string Shapes() const override { return real_->Shapes(); }
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    return real_->CheckShapes(agreed);
  }
  void UseShapes(std::string_view agreed) override { real_->UseShapes(agreed); }
  void OnNewShapes(std::string_view agreed) override { real_->OnNewShapes(agreed); }
  [[nodiscard]] bool HasEqualSnapshots() const override { return real_->HasEqualSnapshots(); }
  void TakeEvents(std::vector<EmittedEvent>& events) override {
    real_->TakeEvents(events);
    if (!events.empty()) Fails(200, MachineMark::kDatabaseFails);
    if (has_failed()) std::ranges::for_each(events, [](auto& event) { event.data = "wrong"; });
  }
  // It cannot be had without a commit, so the other judges compare only the session tables.
  [[nodiscard]] std::string Snapshot() const override { return {}; }
  Status Restore(std::string_view /*snapshot*/) override {
    return {ErrorCode::kInternal, "a node has called Restore on a machine on disk"};
  }
  [[nodiscard]] DiskState* disk_state() override { return this; }

 private:
  [[nodiscard]] OfNode& own() const { return all_.nodes_[node_]; }

  bool Fails(std::uint64_t one_in, MachineMark mark) const {
    if (!all_.Strikes(node_, one_in)) return false;
    all_.plain_.Hit(mark);
    failure_ = InjectedFailure();
    return true;
  }

  // ---- DiskState
  Status Open(const std::string& directory) override { return database_.Open(directory); }
  Result<std::string> ReadNote() override { return database_.ReadNote(); }
  Status WriteNote(std::string_view note) override {
    PAXOS_CHECK("K3", !has_failed(), node_);
    if (Fails(400, MachineMark::kCheckpointFails)) return failure_;
    note_ = note;
    Expect("WriteNote", database_.WriteNote(note));
    return Status::Ok();
  }
  Status Commit() override {
    PAXOS_CHECK("K3", !has_failed(), node_);
    if (Fails(200, MachineMark::kCheckpointFails)) return failure_;
    Expect("Commit", database_.Commit());
    all_.OnCommitted(node_, note_, database_);
    return Fails(200, MachineMark::kCheckpointFails) ? failure_ : Status::Ok();
  }
  [[nodiscard]] Status failure() const override {
    Expect("failure", database_.failure());
    return failure_;
  }
  [[nodiscard]] std::uint32_t MigratedLevel() const override { return database_.MigratedLevel(); }
  std::unique_ptr<FrozenState> FreezeCommitted() override {
    all_.plain_.Hit(MachineMark::kStateWrittenOnDemand);
    return database_.FreezeCommitted();
  }
  std::unique_ptr<LoadedState> PrepareLoad() override {
    if (!own().has_started) all_.plain_.Hit(MachineMark::kLoadedAtStart);
    const bool fails_to_load = all_.Strikes(node_, 12);
    const bool fails_to_commit = all_.Strikes(node_, 12);
    return std::make_unique<FailingLoad>(database_.PrepareLoad(), fails_to_load, fails_to_commit);
  }
  Status SwitchTo(LoadedState& state) override {
    const auto& loaded = dynamic_cast<const FailingLoad&>(state);
    PAXOS_CHECK("K1", loaded.note().has_value(), node_);
    if (Fails(8, MachineMark::kSwitchFails)) return failure_;
    Expect("SwitchTo", database_.SwitchTo(loaded.real()));
    // A snapshot that is not named yet has another note, which shows at the next start.
    const SnapshotInfo& named = all_.cluster_->host(node_).disk().image().snapshot();
    own().committed = {*loaded.note(), named.mark, named.position.last_index};
    return Fails(8, MachineMark::kSwitchFails) ? failure_ : Status::Ok();
  }

  Databases& all_;
  const NodeId node_;
  const std::unique_ptr<ServiceMachine> real_;
  DiskState& database_;
  std::string note_;
  mutable Status failure_;
};

Databases::Databases(const Swarm& swarm, MachineJudge& plain, bool compares_states)
    : plain_(plain),
      compares_states_(compares_states),
      random_(Chance(swarm.seed).Of(Subject::kWorkload, kDatabaseDraws)),
      checkpoint_commands_(LogUniform(random_, 2, 300)),
      checkpoint_bytes_(LogUniform(random_, 500, 100'000)),
      has_faults_(swarm.classes.Has(FaultClass::kCrash) && random_.Chance(2, 3)) {}

void Databases::Tune(ReplicaOptions& options) const {
  options.checkpoint_commands = checkpoint_commands_;
  options.checkpoint_bytes = checkpoint_bytes_;
}

// A start that fails would be taken for one on an unfit disk.
bool Databases::Strikes(NodeId node, std::uint64_t one_in) {
  return has_faults_ && nodes_[node].has_started && random_.Chance(1, one_in);
}

std::unique_ptr<ServiceMachine> Databases::Start(NodeId node, const MakeMachine& make) {
  OfNode& own = nodes_[node];
  own.has_started = false;
  own.applied = {};
  MayPutBack(node);
  MayDamage(node, make);
  auto machine = std::make_unique<Machine>(*this, node, make());
  DiskState& database = machine->database();
  Expect("Open", database.Open(folders_.Named(FolderOf(node))));
  const Result<std::string> note = database.ReadNote();
  if (!note) Expect("ReadNote", note.error());
  if (*note != own.committed.note) {
    throw ViolationOf({Mistake::kNotAtCheckpoint,
                       EvidenceLine("ReadNote returns", WhereItDiffers(*note, own.committed.note)) +
                           EvidenceLine("Commit had", WhereItDiffers(own.committed.note, *note))});
  }
  CompareState(node, own.committed.index, database, Mistake::kNotAtCheckpoint);
  return machine;
}

bool Databases::CanGoOnFrom(NodeId node, const Committed& old) const {
  const Disk& disk = cluster_->host(node).disk();
  const bool may_need_peers = disk.IsSnapshotDamaged();  // [K4]
  return old.slot >= disk.image().forgotten() || disk.image().snapshot().bytes > 0 ||
         may_need_peers;
}

// Damage that a start does not meet ends the process later, and is replaced at the next start. If
// the machine does not do that itself, an operator removes the database.
void Databases::MayDamage(NodeId node, const MakeMachine& make) {
  Committed& committed = nodes_[node].committed;
  if (!has_faults_ || committed.note.empty() || !random_.Chance(1, 8) || !CanGoOnFrom(node, {}))
    return;
  const std::string folder = folders_.Named(FolderOf(node));
  std::string whole;
  {
    const auto machine = make();
    const auto note = CheckedNoteOf(*machine->disk_state(), folder,
                                    [&](const std::string& state) { whole = state; });
    if (!note) Expect("a check of the database", note.error());
    if (*note != committed.note || !machine->disk_state()->BeginDatabaseCheck()) return;
  }
  folders_.Copy(FolderOf(node), "undamaged");
  folders_.FlipBit(FolderOf(node), random_.Next());
  const auto start = [&] {
    return CheckedNoteOf(*make()->disk_state(), folder, [&](const std::string& state) {
      PAXOS_CHECK("K4", !compares_states_ || state == whole, node);
    });
  };
  Result<std::string> note = start();
  if (!note) note = start();
  // The bit is where the state does not need it, as in a free page. Shrinking the file may yet read
  // that page and rightly end the server, which Expect would take for the machine's mistake.
  if (note && !note->empty()) return folders_.Copy("undamaged", FolderOf(node));
  PAXOS_CHECK("K4", note || note.error().code() == ErrorCode::kDamaged, node, note.error());
  if (!note) folders_.Emptied(FolderOf(node));
  committed = {};
  plain_.Hit(MachineMark::kDamagedDatabase);
}

void Databases::MayPutBack(NodeId node) {
  if (!has_faults_ || cluster_ == nullptr || !random_.Chance(1, 4)) return;
  OfNode& own = nodes_[node];
  const bool is_copy = own.copy && random_.Chance(3, 4);
  const Committed old = is_copy ? *own.copy : Committed{};
  if (!CanGoOnFrom(node, old)) return;
  if (old.slot < own.committed.slot) plain_.Hit(MachineMark::kOldDatabase);
  own.committed = old;
  if (is_copy) return folders_.Copy(CopyFolderOf(node), FolderOf(node));
  folders_.Emptied(FolderOf(node));
}

void Databases::OnCommitted(NodeId node, std::string note, DiskState& database) {
  OfNode& own = nodes_[node];
  const Slot slot = cluster_->host(node).program()->node().status().applied;
  CheckLogReaches(node, slot);
  own.committed = {std::move(note), slot, own.applied};
  if (random_.Chance(1, kCommitsPerComparison))
    CompareState(node, own.applied, database, Mistake::kNodesDiffer);
  if (!Strikes(node, 10)) return;
  own.copy = own.committed;
  folders_.Copy(FolderOf(node), CopyFolderOf(node));
}

void Databases::CheckLogReaches(NodeId node, Slot slot) const {
  const Slot durably_chosen = cluster_->host(node).disk().image().chosen_prefix();
  PAXOS_CHECK("K2", slot <= durably_chosen, node, slot, durably_chosen);
}

void Databases::CompareState(NodeId node, CommandIndex index, DiskState& database,
                             Mistake mistake) {
  if (!compares_states_) return;
  if (!states_.contains(index) && plain_.applied() == index)
    states_[index] = HashOf(plain_.machine().Snapshot());
  const Result<std::string> state = ReadAll(*database.FreezeCommitted());
  if (!state) Expect("FreezeCommitted", state.error());
  if (states_.emplace(index, HashOf(*state)).first->second == HashOf(*state)) return;
  throw ViolationOf({mistake, EvidenceLine("the database", "of node=" + ToText(node) +
                                                               " at index=" + ToText(index) +
                                                               " is not what it was elsewhere")});
}

void Databases::OnNaming(NodeId node, const SnapshotNaming& naming) {
  if (naming.snapshot.bytes > 0) return;
  const Slot committed = nodes_[node].committed.slot;
  PAXOS_CHECK("K1", naming.snapshot.mark <= committed, node, naming, committed);
  plain_.Hit(MachineMark::kHollowSnapshot);
}

void Databases::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  OfNode& own = nodes_[node];
  CheckLogReaches(node, snapshot.mark);
  PAXOS_CHECK("K1", snapshot.mark == own.committed.slot, node, snapshot, own.committed.slot);
  own.applied = snapshot.position.last_index;
  if (snapshot.bytes == 0) return plain_.Hit(MachineMark::kStartsAtCheckpoint);
  CompareState(node, own.applied, own.machine->database(), Mistake::kRestoredNodeDiffers);
}

void Databases::OnApply(NodeId node, const ApplyContext& context, const Applied& /*applied*/) {
  OfNode& own = nodes_[node];
  PAXOS_CHECK("K3", !own.machine->has_failed(), node, context.index);
  own.applied = context.index;
}

void Databases::OnTurnEnd(NodeId id, const Node& node) {
  OfNode& own = nodes_[id];
  own.has_started = true;
  PAXOS_CHECK("K3", !own.machine->has_failed() || node.failed() || node.IsMachineLent(), id);
  const bool is_behind = node.status().applied < node.replica().learner().delivered();
  if (is_behind && !node.failed()) plain_.Hit(MachineMark::kMachinePaused);
}

std::string Databases::WhyNotSettled() const {
  for (const auto& [node, own] : nodes_) {
    const Host* leader = cluster_->Leader();
    if (leader == nullptr || leader->id() != node) continue;
    if (own.applied - own.committed.index >= checkpoint_commands_)
      return "node " + ShortText(node) + " makes no checkpoint";
  }
  return {};
}

}  // namespace paxos::sim::detail
