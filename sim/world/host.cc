#include "sim/world/host.h"

#include <algorithm>
#include <string>
#include <utility>

#include "paxos/check.h"
#include "paxos/session/terms.h"
#include "sim/faults/program_versions.h"
#include "sim/faults/read_leases.h"
#include "sim/judges/upgrades.h"
#include "sim/judges/violation.h"
#include "sim/members/wishes.h"
#include "sim/world/host_outputs.h"

namespace paxos::sim {
namespace {

ReplicaOptions OptionsOf(const HostWorld& world, NodeId id) {
  ReplicaOptions options = world.swarm.replica;
  std::vector<NodeId> voters;
  for (std::uint64_t i = 1; i <= world.swarm.nodes; ++i) voters.push_back(NodeId{i});
  options.self = id;
  options.membership = Membership(std::move(voters));
  options.has_joined = id.value() > world.swarm.nodes;
  if (world.swarm.spares == 0) return options;
  for (const NodeId founder : options.membership.voters())
    options.known_members.push_back(SimulatedMember(founder));
  return options;
}

}  // namespace

Host::Host(const HostWorld& world, NodeId id)
    : world_(world),
      id_(id),
      turns_(world.chance.Of(Subject::kTurn, id.value())),
      clock_(world.swarm.clocks[id.value() - 1]),
      outputs_(std::make_unique<detail::HostOutputs>(world_, *this, id)),
      disk_(world.queue, world.chance.Of(Subject::kDisk, id.value()), world.swarm.disk, *outputs_,
            *this),
      options_(OptionsOf(world, id)) {
  options_.levels = Newest();                              // peers may look before it starts
  if (world.workload.IsOnDisk()) disk_.CheckAllAtStart();  // a replay begins later
}

Host::~Host() = default;

bool Host::IsLeading() const { return program_ && program_->node().replica().IsLeading(); }

bool Host::Dials(NodeId peer) const {
  const Configurations& known = program_->node().replica().configurations();
  if (known.everyone().Lists(peer)) return true;
  const auto& given = options_.known_members;
  return std::ranges::find(given, peer, &MemberInfo::node) != given.end() &&
         !known.WasRemoved(peer);
}

// ---- the process ----------------------------------------------------------------------------

void Host::Join(std::vector<MemberInfo> known_members) {
  is_absent_ = false;
  options_.known_members = std::move(known_members);
}

void Host::Start() {
  if (program_ != nullptr || is_retired_ || has_abstained_ || is_absent_ || has_left_) return;
  ++lives_;
  Note(EventKind::kStart, Number{lives_});
  clock_.StartProcess(world_.queue.now());
  TellTime();
  told_before_ = last_told_;  // what the process before was told was another time
  options_.seed = world_.chance.KeyOf(Subject::kElection, id_.value(), lives_);
  options_.life = Mix(options_.seed, lives_);
  ChooseProgram();
  world_.observer.OnStart(id_, disk_.image());
  program_ = world_.workload.Start(Seams{
      options_, disk_, *outputs_, *outputs_,
      [this](SocketId to, std::string bytes) { world_.sockets.SendToClient(to, std::move(bytes)); },
      runs_former_});
  const Status fit = OpenAndGreet();
  if (fit.code() == ErrorCode::kForeign) return StartNewest(fit);
  if (!fit.ok()) return Abstain(fit);
  if (world_.swarm.classes.Has(FaultClass::kSlowMachine)) {
    slow_machine_.emplace(world_.swarm, world_.queue,
                          world_.chance.Of(Subject::kSlice, id_.value(), lives_));
    if (!program_->LendMachine(*slow_machine_)) {
      program_->node().SliceBy(
          [this](Instant /*turn*/) { return slow_machine_->IsSliceOver(world_.queue.now()); });
    }
  }
  world_.network.OnStarted(id_);
  if (program_ != nullptr) EndTurn();  // its database may have failed at a first connection
}

// A disk is found unfit if it is, and only then: by what it holds, or by what peers remember. [N1]
// What a stream's peers remember is told when it connects (CastOut).
Status Host::OpenAndGreet() {
  Status opened;
  try {
    opened = program_->Start(TellTime());
  } catch (const paxos::detail::ShapesRefused& refused) {
    opened = {ErrorCode::kForeign, refused.what()};
  }
  const auto levels_on = opened.ok() && world_.workload.IsOnDisk() ? LevelsInForceOn : LevelsOn;
  // [H1] A node that heals has read only up to the damage. It ends where it understands no more.
  const bool heals = opened.ok() && program_->node().replica().IsHealing();
  const bool is_understood =
      !HasUpgrades(world_.swarm) || heals || options_.levels.Cover(levels_on(disk_.image()));
  PAXOS_CHECK("U1", !opened.ok() || is_understood, id_, options_.levels);
  if (world_.swarm.has_two_versions && opened.code() == ErrorCode::kForeign) return opened;
  // [K2] Its database is not rolled back with the log.
  const bool may_be_ahead = world_.workload.IsOnDisk() && disk_.IsRolledBack();
  if (may_be_ahead && opened.code() == ErrorCode::kDamaged) return opened;
  PAXOS_CHECK("INV-24", opened.ok() == (disk_.IsUsable() && is_understood), id_, opened);
  if (!opened.ok()) return opened;
  return world_.greeter.Greet(id_, lives_, program_->node().durable());
}

// In the end all run the newest.
void Host::ChooseProgram() {
  const bool heals = disk_.Heals() && !disk_.IsSound();  // which older programs do not
  const bool is_newest = !HasUpgrades(world_.swarm) || is_calm_ || needs_newest_ || heals;
  options_.levels = is_newest ? Newest() : DrawProgram(world_.chance, id_, lives_, Newest());
  if (world_.swarm.has_two_versions) {
    const auto former = is_calm_ ? std::nullopt : world_.workload.FormerLevelOn(id_);
    runs_former_ = former.has_value();
    options_.levels = {Newest().core, former.value_or(Newest().machine)};
  }
  if (options_.has_joined) options_.levels.core = Newest().core;  // no older program can join
  options_.floor = {};
  if (world_.swarm.classes.Has(FaultClass::kFloor) && options_.levels == Newest()) {
    // The machine level of a Service waits for its terms [U3].
    options_.floor = {.core = DrawCoreFloor(world_.chance, Newest().core),
                      .machine = world_.workload.TakesHigherLevel() ? Newest().machine : 1};
  }
  if (world_.swarm.classes.Has(FaultClass::kReadLeases))
    options_.read_lease = DrawReadLease(world_.chance, options_, id_, lives_);
}

// A workload without snapshots has only programs that keep the whole log.
Levels Host::Newest() const {
  std::uint32_t core = kNewestProgram.core;
  if (world_.workload.ChangesMembers()) core = NewestCore(world_.swarm.classes);
  if (!world_.workload.KeepsSnapshots()) core = 1;
  if (world_.swarm.has_two_versions) core = kCoreLevel;
  const bool is_raised = HasUpgrades(world_.swarm) && world_.workload.TakesHigherLevel();
  const std::uint32_t least = is_raised ? kNewestProgram.machine : 1;
  return {.core = core, .machine = std::max(least, world_.workload.MachineLevel())};
}

// The directory is too new for the program that was chosen.
void Host::StartNewest(const Status& why) {
  if (world_.swarm.has_two_versions) world_.workload.OnEnd(id_, why);
  Note(EventKind::kStop, Number{});
  Stop();
  LetGoOfAll();
  needs_newest_ = true;
  world_.queue.After(Duration{1}, [this] { Start(); });
}

// [INV-25] With an exit code that says why: damaged data (65) or no directory (66).
void Host::Abstain(const Status& why) {
  const bool is_listed = why.code() == ErrorCode::kDamaged || why.code() == ErrorCode::kNotFound;
  PAXOS_CHECK("INV-25", is_listed, id_, why);
  world_.workload.OnEnd(id_, why);
  Note(EventKind::kStop, Number{static_cast<std::uint64_t>(why.code())});
  Stop();
  has_abstained_ = true;
}

void Host::CastOut(const Status& why) {
  Abstain(why);
  LetGoOfAll();
}

void Host::LetGoOfAll() {
  disk_.Crash();
  world_.network.OnDied(id_, Death::kSocketsClosed);
  // [K3] Closing would lose what it has sent in the turn in which its database failed.
  const bool is_heard = world_.workload.IsOnDisk();
  world_.sockets.OnNodeDied(id_, is_heard ? Death::kSilent : Death::kSocketsClosed);
}

void Host::Stop() {
  world_.observer.OnStop(id_);
  program_.reset();
  slow_machine_.reset();
  held_.clear();
  heard_durable_.clear();
  is_paused_ = turn_ends_soon_ = false;
  outputs_->OnStop();
  if (clock_.IsSuspended()) clock_.Resume(world_.queue.now(), Duration{});
  DisarmTimer();
}

void Host::Crash(Death death) {
  if (program_ == nullptr) return;
  Note(EventKind::kCrash, Number{static_cast<std::uint64_t>(death)});
  Stop();
  disk_.Crash();
  world_.network.OnDied(id_, death);
  world_.sockets.OnNodeDied(id_, death);
}

void Host::Retire() {
  is_retired_ = true;
  Crash(Death::kSocketsClosed);
}

void Host::FailDisk(std::uint64_t calls, Duration repair) {
  repair_ = repair;
  disk_.FailLater(calls);
}

void Host::FillDisk(Duration lasts) {
  repair_ = lasts / 8;
  disk_.FillUntil(world_.queue.now() + lasts);
}

void Host::Pause() {
  if (program_ == nullptr || is_paused_) return;
  Note(EventKind::kPause, Number{});
  is_paused_ = true;
}

// Timers that fell due meanwhile fire before what arrived meanwhile, or after it.
void Host::Resume() {
  if (!is_paused_ || clock_.IsSuspended()) return;
  Note(EventKind::kResume, Number{});
  is_paused_ = false;
  const bool timers_first = turns_.Chance(1, 2);
  if (timers_first) program_->OnTime(TellTime());
  for (const auto& input : std::exchange(held_, {})) {
    if (program_ != nullptr) input(*program_);
  }
  EndTurnSoon();
}

void Host::Calm() {
  is_calm_ = true;
  WakeUp(Duration{});
  CorrectClock();
  if (clock_.IsSteered()) SteerClock(0);
  outputs_->Calm();
  disk_.Calm();
  Resume();
  if (!RunsNewest()) Crash(Death::kSocketsClosed);
}

// ---- inputs and turns -----------------------------------------------------------------------

template <class Act>
void Host::Input(Act input) {
  if (program_ == nullptr) return;
  if (is_paused_) return held_.push_back(std::move(input));
  input(*program_);
  EndTurnSoon();
}

void Host::InOneTurn(const std::function<void()>& inputs) {
  expects_more_inputs_ = true;
  inputs();
  expects_more_inputs_ = false;
  if (!is_paused_) EndTurnSoon();
}

// What comes in until the turn ends shares a slot, a batch and a flush.
void Host::EndTurnSoon() {
  if (turn_ends_soon_ || expects_more_inputs_ || program_ == nullptr) return;
  const Duration turn_max = is_calm_ ? Duration{} : world_.swarm.turn_max;
  if (turn_max == Duration{}) return EndTurn();
  turn_ends_soon_ = true;
  world_.queue.After(DurationBetween(turns_, Duration{0}, turn_max), [this, life = lives_] {
    if (life == lives_ && program_ != nullptr && turn_ends_soon_) EndTurn();
  });
}

void Host::EndTurn() {
  turn_ends_soon_ = false;
  if (is_paused_) return;  // it ends when the pause does
  try {
    program_->Drain(Clock());
  } catch (const paxos::detail::ShapesRefused& refused) {  // [U3]
    if (!world_.swarm.has_two_versions) throw;
    return StartNewest({ErrorCode::kForeign, refused.what()});
  }
  told_before_ = last_told_;
  world_.observer.OnTurnEnd(id_, program_->node());
  StopIfFailed();
  if (program_ != nullptr) StopIfRemoved();
  if (program_ != nullptr) ArmTimer();
}

// [D2] A process whose disk failed ends. What the disk holds then is found out at the next start.
void Host::StopIfFailed() {
  if (!program_->node().failed()) return;
  Note(EventKind::kStop, Number{});
  Stop();
  LetGoOfAll();
  world_.queue.After(repair_, [this] { Start(); });
}

// [M1] Now and then something starts it again. Its disk may not show the removal.
void Host::StopIfRemoved() {
  if (!program_->node().replica().is_removed()) return;
  Note(EventKind::kRemoved, Number{});
  world_.observer.OnRemoved(id_);
  Stop();
  LetGoOfAll();
  Random random = world_.chance.Of(Subject::kMembers, 1'000 + id_.value(), lives_);
  has_left_ = is_calm_ || disk_.IsRolledBack() || random.Chance(2, 3);
  world_.queue.After(LogUniform(random, milliseconds{10}, seconds{20}), [this] { Start(); });
}

void Host::OnTimer(std::uint64_t number) {
  if (number != timer_ || program_ == nullptr) return;
  armed_ = kEndOfTime;
  if (!is_paused_ && program_->next_wakeup() > Clock()) return ArmTimer();
  Note(EventKind::kWake, Number{});
  Input([this](Program& program) { program.OnTime(TellTime()); });
}

void Host::OnMessage(const Envelope& envelope) {
  if (unheard_.contains(envelope.from)) return;
  Note(EventKind::kDeliver, envelope);
  world_.observer.OnArrive(envelope);
  if (!is_paused_ && program_ != nullptr) {
    Receive(*program_, envelope);
    return EndTurnSoon();
  }
  Input([this, envelope](Program& program) { Receive(program, envelope); });
}

void Host::Receive(Program& program, const Envelope& envelope) {
  PAXOS_CHECK("U1", options_.levels.Cover(LevelsIn(envelope.message)), id_, options_.levels,
              envelope);
  // A process without leases may be one of a release that does not know them.
  const bool may_be_older = HasUpgrades(world_.swarm) && options_.read_lease == Duration{};
  PAXOS_CHECK("U1", !may_be_older || !IsAboutReadLeases(envelope.message), id_, envelope);
  if (program.node().replica().configurations().everyone().Lists(envelope.from)) {
    PersistSeq& heard = heard_durable_[envelope.from];
    heard = std::max(heard, envelope.durable);
  }
  program.node().Receive(TellTime(), envelope);
}

PersistSeq Host::HeardDurable(NodeId peer) const {
  const auto found = heard_durable_.find(peer);
  return found == heard_durable_.end() ? PersistSeq{} : found->second;
}

void Host::OnForged(const Envelope& envelope) {
  Note(EventKind::kForged, envelope);
  Input([this, envelope](Program& program) { program.node().Receive(TellTime(), envelope); });
}

void Host::OnLinkUp(NodeId peer, const Levels& levels, std::uint64_t version) {
  Note(EventKind::kLinkUp, Number{peer.value()});
  world_.observer.OnConnected(id_, peer);
  Input([this, peer, levels, version](Program& program) {
    program.node().OnPeerLevels(peer, levels);
    program.node().OnPeerVersion(version);
    program.node().OnLinkUp(TellTime(), peer);
  });
}

void Host::OnLinkDown(NodeId peer) {
  Note(EventKind::kLinkDown, Number{peer.value()});
  Input([this, peer](Program& program) { program.node().OnLinkDown(TellTime(), peer); });
}

void Host::OnBytes(SocketId socket, std::string_view bytes) {
  std::string kept(bytes);
  Note(EventKind::kSocket, Text{kept});
  Input([this, socket, kept = std::move(kept)](Program& program) {
    program.OnBytes(Clock(), socket, kept);
  });
}

void Host::OnClosed(SocketId socket) {
  Note(EventKind::kSocket, Number{socket.value()});
  Input([socket](Program& program) { program.OnClosed(socket); });
}

// [P0] What a rolled-back disk has forgotten are ballots of its own too, until a peer tells.
void Host::Campaign() {
  if (disk_.IsRolledBack()) return;
  Note(EventKind::kCampaign, Number{});
  Input([this](Program& program) { program.node().Campaign(TellTime()); });
}

void Host::Resign() {
  Note(EventKind::kResign, Number{});
  Input([this](Program& program) { program.node().Resign(TellTime()); });
}

void Host::Do(std::function<void(Program&, Instant)> act) {
  Input([this, act = std::move(act)](Program& program) { act(program, TellTime()); });
}

// ---- from the disk --------------------------------------------------------------------------

void Host::OnDurable(PersistSeq seq) {
  Note(EventKind::kDurable, Number{seq.value()});
  Input([seq](Program& program) { program.node().OnDurable(seq); });
}

void Host::OnWriteFailed(const Status& why) {
  Note(EventKind::kWriteFailed, Number{});
  Input([this, why](Program& program) {
    outputs_->OnToldOfFailure();
    program.node().OnWriteFailed(why);
  });
}

void Host::OnSnapshotSaved(const SnapshotInfo& snapshot) {
  Note(EventKind::kSnapshot, Text{ToText(snapshot)});
  Input([snapshot](Program& program) { program.node().OnSnapshotSaved(snapshot); });
}

void Host::OnSnapshotReceived(const SnapshotInfo& snapshot, std::uint64_t bytes) {
  Note(EventKind::kSnapshot, Number{bytes});
  Input(
      [snapshot, bytes](Program& program) { program.node().OnSnapshotReceived(snapshot, bytes); });
}

void Host::OnSnapshotLost(Slot mark, const Status& why) {
  Note(EventKind::kSnapshot, Text{"lost"});
  Input([mark, why](Program& program) {
    Node& node = program.node();
    node.OnSnapshotLost(mark, why);
    if (node.failed() || why.reason() == ErrorReason::kNotComparable) return;
    PAXOS_CHECK("F1",
                node.status().role == NodeRole::kStarting ||
                    node.status().verdict.Has(VerdictCause::kNoSnapshot),
                Verbatim{"the status hides a lost snapshot"}, mark, why);
  });
}

void Host::OnWorkDone() {
  Note(EventKind::kSnapshot, Text{"work done"});
  Input([](Program& program) { program.node().OnWorkDone(); });
}

void Host::OnEntriesDamaged(Slot last, const Status& why) {
  Note(EventKind::kSnapshot, Text{"entries damaged"});
  Input([last, why](Program& program) { program.node().OnEntriesDamaged(last, why); });
}

void Host::OnSnapshotDamaged(const SnapshotInfo& snapshot, const Status& why) {
  Note(EventKind::kSnapshot, Text{"damaged"});
  Input([snapshot, why](Program& program) { program.node().OnSnapshotDamaged(snapshot, why); });
}

// ---- the clock ------------------------------------------------------------------------------

Instant Host::Clock() const { return clock_.Read(world_.queue.now()); }
Instant Host::TellTime() {
  last_told_ = Told{Clock(), world_.queue.now()};
  return last_told_.local;
}

void Host::Suspend() {
  Pause();
  if (is_paused_ && !clock_.IsSuspended()) clock_.Suspend(world_.queue.now());
}

void Host::WakeUp(Duration error) {
  if (!clock_.IsSuspended()) return;
  clock_.Resume(world_.queue.now(), error);
  ArmTimerAnew();
  program_->OnResume(TellTime());  // [T1] [L1] as NodeLoop does
  Resume();
}

void Host::ChangeClock(const ClockChange& change) {
  Note(EventKind::kClock, Number{static_cast<std::uint64_t>(change.rate)});
  clock_.Change(world_.queue.now(), change);
  ArmTimerAnew();
}

void Host::CorrectClock() {
  ChangeClock(ClockChange{world_.swarm.clocks[id_.value() - 1].rate, Duration{}});
}

void Host::SteerClock(sim::Clock::PartsPerMillion rate) {
  Note(EventKind::kClock, Text{"steered by " + std::to_string(rate) + " ppm"});
  clock_.Steer(world_.queue.now(), rate);
  ArmTimerAnew();
}

// ---- the timer ------------------------------------------------------------------------------

// A timer that is set already is not set again for later: it looks when it fires.
void Host::ArmTimer() {
  const Instant wanted = program_->next_wakeup();
  if (wanted == kNever) return;
  Time when = clock_.WhenTimerFires(world_.queue.now(), wanted);
  if (slow_machine_) when = std::max(when, slow_machine_->NextTurn(world_.queue.now()));
  if (when >= armed_) return;
  armed_ = when;
  if (!is_calm_) when += DurationBetween(turns_, Duration{0}, world_.swarm.timer_late_max);
  world_.queue.At(when, [this, number = ++timer_] { OnTimer(number); });
}

void Host::ArmTimerAnew() {
  DisarmTimer();
  if (program_ != nullptr) ArmTimer();
}

void Host::DisarmTimer() {
  armed_ = kEndOfTime;
  ++timer_;
}

}  // namespace paxos::sim
