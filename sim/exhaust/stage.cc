#include "sim/exhaust/stage.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"
#include "sim/exhaust/judge.h"

namespace paxos::sim {
namespace {

// Long enough for a heartbeat and for everything unanswered to be sent again; short enough for no
// election time-out to come within the few beats of a search.
constexpr Duration kBeat = std::chrono::milliseconds{100};

std::string KindOf(const Message& message) {
  return std::visit([](const auto& each) { return std::string(each.kName); }, message);
}

std::optional<Ballot> LedBy(const Process& process) {
  const Leading* leading = process.node->replica().proposer().leading();
  return leading == nullptr ? std::nullopt : std::optional(leading->ballot);
}

// What stands for the state: all that led to it.
struct SavedPast {
  std::vector<ChosenEntry> learned{};
  std::vector<Command> applied{};
  std::vector<LogTime> applied_at{};
  friend PAXOS_SERIALIZE(SavedPast, learned, applied, applied_at);
};

constexpr NodeId kStranger{9};

}  // namespace

std::string NameOf(NodeId node) { return "n" + std::to_string(node.value()); }

Membership Voters(std::size_t nodes) {
  std::vector<NodeId> voters;
  for (std::size_t i = 1; i <= nodes; ++i) voters.push_back(NodeId{i});
  return Membership(voters);
}

ExhaustStage::ExhaustStage(const ExhaustBounds& bounds, Doctored doctored, NodeId self,
                           ExhaustWire& wire)
    : bounds_(bounds), doctored_(doctored), wire_(wire) {
  options_.self = self;
  options_.membership = Voters(bounds.nodes - bounds.joiners);
  options_.has_joined = !options_.membership.Lists(self);
  options_.seed = self.value();
  options_.life = self.value();
  options_.introductions_max = Duration{};  // no disk forgets here
  options_.alpha = bounds.alpha();
  options_.gather_max = {};
  options_.vote_first_commands_min = 0;
  options_.covered_log_bytes = 0;  // nothing is kept for the sake of peers
  if (bounds.snapshots > 0) options_.levels.core = kSnapshotLevel;
  if (bounds.joiners > 0) options_.levels.core = kMembersLevel;
}

Process ExhaustStage::First() {
  Process process;
  on_ = &process;
  if (KeepsSnapshots()) BeginAtSnapshotLevel();
  Start();
  return process;
}

void ExhaustStage::Start() {
  Storage& disk = *this;
  Transport& wire = *this;
  StateMachine& machine = *this;
  NodeEvents& owner = *this;
  is_starting_ = true;
  on_->node = std::make_unique<Node>(options_, disk, wire, machine, owner);
  const Status started = on_->node->Start(on_->now);
  PAXOS_CHECK("INV-24", started.ok(), options_.self, started.ToString());
  is_starting_ = false;
  if (!KeepsSnapshots()) return;
  for (NodeId peer{1}; peer.value() <= bounds_.nodes; peer = NodeId{peer.value() + 1})
    if (peer != options_.self) on_->node->OnPeerLevels(peer, options_.levels);
}

// ---- steps ----------------------------------------------------------------------------------

bool ExhaustStage::Allows(const Process& process, Act act) const {
  const Proposer& proposer = process.node->replica().proposer();
  const Leading* leading = proposer.leading();
  switch (act) {
    case Act::kPropose:  // while the window is full, one command waits
      return leading != nullptr && leading->next_slot.value() <= bounds_.slots &&
             leading->recovered.empty() && proposer.bytes_held() == leading->window_bytes;
    case Act::kBeat:
      return leading != nullptr;
    case Act::kSync:
      return !process.disk.waiting.empty();
    // Ballots order by node, so who campaigns must not be renamed; but which nodes of a cluster do
    // may be: the first ones.
    case Act::kCampaign:
      return options_.self.value() <= bounds_.ballots;
    case Act::kSave: {
      const Replica& replica = process.node->replica();
      return bounds_.snapshots > 0 &&
             replica.learner().delivered() > replica.compaction().newest().mark;
    }
    case Act::kCrash:
    case Act::kDeliver:
      return true;
  }
  return false;
}

StepMarks ExhaustStage::Take(Process& process, const ExhaustStep& step, std::string* story) {
  on_ = &process;
  marks_ = StepMarks{};
  story_ = story;
  const std::optional<Ballot> led_before = LedBy(process);
  const bool was_idle = process.node->replica().proposer().IsIdle();
  Do(step);
  Finish(step);
  JudgeWindow(options_, process);
  LookAtRole(led_before, was_idle || step.act != Act::kDeliver);
  return marks_;
}

void ExhaustStage::Give(Process& process, const std::function<void(Node&)>& input,
                        std::string* story) {
  on_ = &process;
  story_ = story;
  input(*process.node);
  Finish({options_.self, Act::kBeat, {}});
  JudgeWindow(options_, process);
}

void ExhaustStage::Do(const ExhaustStep& step) {
  switch (step.act) {
    case Act::kDeliver:
      return Deliver(wire_.Find(step.message));
    case Act::kCampaign:
      ++on_->past.campaigns;
      return on_->node->Campaign(on_->now);
    case Act::kPropose:
      return Propose();
    case Act::kSync:
      return Sync();
    case Act::kCrash:
      return Crash();
    case Act::kBeat:
      ++on_->past.beaten;
      on_->now += kBeat;
      return on_->node->OnTime(on_->now);
    case Act::kSave:
      ++on_->past.saves;
      return on_->node->AskForSnapshot();
  }
}

void ExhaustStage::Finish(const ExhaustStep& step) {
  for (;;) {
    on_->node->Drain(on_->now);
    Learn(step);
    if (HearOfFiles()) continue;
    if (bounds_.disks != ExhaustDisks::kInstant || on_->disk.waiting.empty()) return;
    if (story_ != nullptr) *story_ += "> sync " + NameOf(options_.self) + " 1\n";
    Sync();
  }
}

void ExhaustStage::Deliver(const Envelope& envelope) {
  Say([&] { return " gets " + KindOf(envelope.message) + " from " + NameOf(envelope.from); });
  on_->node->Receive(on_->now, envelope);
}

void ExhaustStage::Propose() {
  const Leading& leading = *on_->node->replica().proposer().leading();
  const std::uint64_t id = leading.ballot.round << 8 | leading.next_slot.value();
  on_->node->Propose(on_->now, ProposalId{id}, CommandOf(options_.self, leading.next_slot));
}

void ExhaustStage::Sync() {
  ExhaustDisk& disk = on_->disk;
  const ExhaustDisk::Batch batch = std::move(disk.waiting.front());
  disk.waiting.pop_front();
  JudgeStore(options_.self, *on_, batch.records);
  if (doctored_ == Doctored::kForgetfulDisk) disk.before = disk.image;
  if (batch.naming) {
    disk.image.Apply(*batch.naming, batch.seq);
    KeepOnlyTheNamedSnapshot();
  } else {
    disk.image.Apply(batch.records, batch.seq);
  }
  for (const Record& record : batch.records) {
    const auto* accepted = std::get_if<AcceptedRecord>(&record);
    if (accepted == nullptr) continue;
    Past::Remember({accepted->slot, accepted->ballot, accepted->entry}, &on_->past.accepted);
  }
  on_->past.promised = std::max(on_->past.promised, disk.image.promised());
  JudgeMark(options_.self, *on_);
  Say([&] { return " disk holds #" + std::to_string(batch.seq.value()); });
  on_->node->OnDurable(batch.seq);
}

void ExhaustStage::Crash() {
  ExhaustDisk& disk = on_->disk;
  Past& past = on_->past;
  Say([&] { return " is down; batches lost: " + std::to_string(disk.waiting.size()); });
  if (!disk.waiting.empty()) marks_.Add(Sometimes::kWriteLost);
  disk.waiting.clear();
  KeepOnlyTheNamedSnapshot();
  if (disk.before) disk.image = *std::exchange(disk.before, std::nullopt);
  ++past.crashes;
  past.round_before = std::max(past.round_before, std::exchange(past.round_now, 0));
  past.applied.clear();
  past.applied_at.clear();
  if (disk.image.chosen_prefix() > Slot{}) marks_.Add(Sometimes::kReplayed);
  Start();
  Say([&] { return " is up again, promised " + ToText(disk.image.promised()); });
}

// ---- the disk -------------------------------------------------------------------------------

Result<DurableState> ExhaustStage::Recover() { return on_->disk.image.ToDurableState(); }

Result<std::vector<ChosenEntry>> ExhaustStage::ReadChosen(Slot first, Slot last,
                                                          std::size_t /*bytes_max*/) {
  const DiskImage& image = on_->disk.image;
  std::vector<ChosenEntry> found;
  for (Slot slot = first; slot <= std::min(last, image.chosen_prefix()); ++slot) {
    const DiskImage::Stored* stored = image.Find(slot);
    if (stored == nullptr) break;
    found.push_back(ChosenEntry{slot, stored->entry});
  }
  if (found.empty()) return Status(ErrorCode::kNotFound, "read: nothing chosen is stored there");
  return found;
}

void ExhaustStage::Write(std::vector<Record> batch, PersistSeq seq) {
  for (const Record& record : batch)
    Say([&] { return " writes #" + std::to_string(seq.value()) + " " + ToText(record); });
  on_->disk.waiting.push_back({std::move(batch), seq, {}});
}

// ---- the wire -------------------------------------------------------------------------------

void ExhaustStage::Send(Envelope envelope) {
  Say([&] { return "->" + NameOf(envelope.to) + " " + ToText(envelope.message); });
  JudgeSend(options_.self, *on_, envelope.message);
  Past& past = on_->past;
  if (std::holds_alternative<Prepare>(envelope.message) ||
      std::holds_alternative<Heartbeat>(envelope.message) ||
      std::holds_alternative<Accept>(envelope.message))
    past.round_now = std::max(past.round_now, on_->disk.image.ballot_used().round);
  if (const auto* accept = std::get_if<Accept>(&envelope.message))
    Past::Remember({accept->slot, accept->ballot, accept->entry}, &past.proposed);
  if (bounds_.joiners > 0) return sent_.push_back(wire_.Intern(WithoutDisks(std::move(envelope))));
  if (bounds_.traffic == ExhaustTraffic::kAll) return PutOnTheWire(envelope);
  if (const auto decisive = Decisive(std::move(envelope))) PutOnTheWire(*decisive);
}

void ExhaustStage::PutOnTheWire(const Envelope& envelope) {
  on_->sent.insert(wire_.Intern(envelope));
  if (doctored_ != Doctored::kEchoedVotes || !std::holds_alternative<Accepted>(envelope.message))
    return;
  Envelope echo = envelope;
  do {
    echo.from = NodeId{echo.from.value() % bounds_.nodes + 1};
  } while (echo.from == envelope.to);
  if (echo.from != envelope.from) on_->sent.insert(wire_.Intern(echo));
}

// ---- the owner ------------------------------------------------------------------------------

Applied ExhaustStage::Apply(const ApplyContext& context, std::string_view command) {
  Say([&] {
    return " applies " + std::to_string(context.index.value()) + " " + std::string(command) +
           ", log time " + ToText(context.log_time);
  });
  JudgeApply(options_.self, *on_, context);
  on_->past.applied.emplace_back(command);
  on_->past.applied_at.push_back(context.log_time);
  return {};
}

void ExhaustStage::OnProposal(const Done& outcome, const std::optional<std::string>& /*reply*/) {
  Say([&] { return " answers " + ToText(outcome); });
  if (const auto* chosen = std::get_if<ProposalChosen>(&outcome)) {
    marks_.Add(Sometimes::kAnswered);
    JudgeAnswer(options_.self, *on_, *chosen);
  }
  if (std::holds_alternative<Superseded>(outcome)) marks_.Add(Sometimes::kSuperseded);
}

void ExhaustStage::OnRead(const Done& outcome) {
  Say([&] { return " answers " + ToText(outcome); });
  if (const auto* ready = std::get_if<ReadReady>(&outcome)) JudgeRead(options_.self, *ready);
}

void ExhaustStage::OnRemoved() {
  Say([] { return std::string(" is removed"); });
}

void ExhaustStage::OnRole() {
  const auto ballot = LedBy(*on_);
  Say([&] { return (ballot ? " leads in " + ToText(*ballot) : " follows"); });
}

void ExhaustStage::OnFailed(const Status& why) {
  PAXOS_CHECK("INV-24", why.ok(), options_.self, why.ToString());
}

// ---- snapshots ------------------------------------------------------------------------------
// [F1] Files are there at once, and what makes one count is a
// batch like any other.

void ExhaustStage::BeginAtSnapshotLevel() {
  SnapshotNaming nothing;
  nothing.snapshot.position.levels = options_.levels;
  on_->disk.image.Apply(nothing, PersistSeq{1});
}

void ExhaustStage::KeepOnlyTheNamedSnapshot() {
  ExhaustDisk& disk = on_->disk;
  SnapshotsInMemory kept;
  if (disk.image.snapshot().mark != Slot{}) {
    const std::string* state = disk.snapshots.Find(disk.image.snapshot());
    PAXOS_CHECK("INV-26", state != nullptr, options_.self, disk.image.snapshot());
    kept.Save(disk.image.snapshot(), *state);
  }
  disk.snapshots = std::move(kept);
}

bool ExhaustStage::HearOfFiles() {
  if (files_.empty()) return false;
  const std::function<void(Node&)> tell = std::move(files_.front());
  files_.pop_front();
  tell(*on_->node);
  return true;
}

// ---- the disk -------------------------------------------------------------------------------

void ExhaustStage::SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState> state) {
  const Result<std::string> bytes = ReadAll(*state);
  const SnapshotInfo saved = Describe(snapshot, *bytes);
  Say([&] { return " saves " + ToText(saved); });
  on_->disk.snapshots.Save(saved, *bytes);
  files_.emplace_back([saved](Node& node) { node.OnSnapshotSaved(saved); });
}

void ExhaustStage::ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                   std::string part) {
  const Result<std::uint64_t> bytes = on_->disk.snapshots.Receive(snapshot, offset, part);
  PAXOS_CHECK("INV-26", bytes.has_value(), options_.self, snapshot);
  Say([&] { return " has " + std::to_string(*bytes) + " bytes of " + ToText(snapshot); });
  files_.emplace_back([snapshot, bytes = *bytes](Node& node) {
    if (bytes < snapshot.bytes)
      node.OnSnapshotReceived(snapshot, bytes);
    else
      node.OnSnapshotSaved(snapshot);
  });
}

void ExhaustStage::NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) {
  Say([&] { return " writes #" + std::to_string(seq.value()) + " " + ToText(naming); });
  on_->disk.waiting.push_back({{}, seq, naming});
}

Result<std::string> ExhaustStage::ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                               std::size_t bytes_max) {
  return on_->disk.snapshots.Read(snapshot, offset, bytes_max);
}

// ---- the state machine ----------------------------------------------------------------------

std::string ExhaustStage::Snapshot() const {
  NoteLearned();
  const Past& past = on_->past;
  const std::uint64_t delivered = on_->node->replica().learner().delivered().value();
  const auto end = past.learned.begin() + static_cast<std::ptrdiff_t>(delivered);
  return Encode(SavedPast{{past.learned.begin(), end}, past.applied, past.applied_at});
}

Status ExhaustStage::Restore(std::string_view snapshot) {
  const auto saved = Decode<SavedPast>(snapshot);
  PAXOS_CHECK("INV-26", saved.has_value(), options_.self);
  std::vector<ChosenEntry>& learned = on_->past.learned;
  for (const ChosenEntry& chosen : saved->learned) {
    if (chosen.slot.value() > learned.size()) learned.push_back(chosen);
    const ChosenEntry& known = learned[chosen.slot.value() - 1];
    PAXOS_CHECK("INV-7", known == chosen, options_.self, known, chosen);
  }
  on_->past.applied = saved->applied;
  on_->past.applied_at = saved->applied_at;
  marks_.Add(is_starting_ ? Sometimes::kRestored : Sometimes::kInstalled);
  Say([&] {
    return " goes on with a state of " + std::to_string(saved->learned.size()) + " slots";
  });
  return Status::Ok();
}

// ---- after a step ---------------------------------------------------------------------------

void ExhaustStage::NoteLearned() const {
  const Learner& learner = on_->node->replica().learner();
  std::vector<ChosenEntry>& learned = on_->past.learned;
  for (Slot slot{1}; slot <= learner.prefix(); ++slot) {
    if (!learner.HasInTail(slot)) continue;  // replayed
    const ChosenEntry chosen = learner.Tail(slot, slot).front();
    if (slot.value() > learned.size()) learned.push_back(chosen);
    const ChosenEntry& before = learned[slot.value() - 1];
    PAXOS_CHECK("INV-7", before == chosen, options_.self, before, chosen);
  }
}

void ExhaustStage::Learn(const ExhaustStep& step) {
  const std::vector<ChosenEntry>& learned = on_->past.learned;
  const std::size_t known = learned.size();
  NoteLearned();
  if (learned.size() == known || step.act != Act::kDeliver) return;
  const Message& message = wire_.Find(step.message).message;
  if (std::holds_alternative<ChosenRange>(message)) marks_.Add(Sometimes::kFetched);
  if (std::holds_alternative<Accept>(message) || std::holds_alternative<Heartbeat>(message))
    marks_.Add(Sometimes::kMarked);
  for (std::size_t i = std::max<std::size_t>(known, 1); i < learned.size(); ++i)
    if (learned[i].entry->first_ballot < learned[i - 1].entry->first_ballot)
      marks_.Add(Sometimes::kVoid);
}

void ExhaustStage::LookAtRole(const std::optional<Ballot>& led_before, bool was_idle) {
  const Proposer& proposer = on_->node->replica().proposer();
  if (!was_idle && proposer.IsIdle()) marks_.Add(Sometimes::kPreempted);
  const Leading* leading = proposer.leading();
  if (leading == nullptr || led_before == leading->ballot) return;
  marks_.Add(Sometimes::kElected);
  if (on_->past.crashes > 0) marks_.Add(Sometimes::kElectedAfterItsOwn);
  for (const auto& [slot, flight] : leading->window) {
    const bool is_own = flight.entry->first_ballot == leading->ballot;
    marks_.Add(is_own ? Sometimes::kGapFilled : Sometimes::kRecovered);
  }
}

void ExhaustStage::JudgeStranger(const Process& process) {
  const Proposer& proposer = process.node->replica().proposer();
  std::vector<Message> said;
  if (const Preparing* preparing = proposer.preparing())
    said.emplace_back(Promise{preparing->ballot, {}, {}, {}});
  if (const Leading* leading = proposer.leading())
    for (const auto& [slot, flight] : leading->window)
      said.emplace_back(Accepted{leading->ballot, slot});
  const auto fingerprint = [&](const Process& p) {
    return p.Fingerprint(options_.self, Relabelling({}), options_.membership, Campaigns::kToCome);
  };
  for (const Message& message : said) {
    Process told(process);
    on_ = &told;
    told.node->Receive(told.now, Envelope{kStranger, options_.self, {}, message});
    told.node->Drain(told.now);
    const bool is_same = told.sent == process.sent && fingerprint(told) == fingerprint(process);
    PAXOS_CHECK("INV-21", is_same, options_.self, kStranger, message);
  }
}

}  // namespace paxos::sim
