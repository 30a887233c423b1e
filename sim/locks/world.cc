#include "sim/locks/world.h"

#include <algorithm>
#include <utility>

#include "lockservice/exit_code.h"
#include "paxos/check.h"
#include "sim/judges/violation.h"
#include "sim/locks/greeting.h"
#include "sim/locks/marks_table.h"
#include "sim/locks/objects/user.h"
#include "sim/locks/spec/limits.h"
#include "sim/locks/transcript.h"
#include "sim/locks/words.h"

namespace paxos::sim {
namespace {

LockJudgeOptions JudgeOptionsOf(const Swarm& swarm, const LockSwarm& world) {
  const lockservice::ServerOptions& server = world.server;
  LockJudgeOptions options{LimitsOf(server.sessions), server.locks};
  // All may be due at once, and a Tick ends only so many.
  auto ticks = static_cast<int>(1 + world.clients / server.sessions.ends_per_tick_max);
  if (world.HasLeases() && swarm.classes.Has(FaultClass::kTinyKnobs))
    ticks += static_cast<int>(server.locks.leases_max);
  options.tick_max = ticks * (server.keeper.tick_interval + world.command_time) +
                     swarm.timer_late_max + 20 * world.command_time;
  // A follower takes no Accept while its queue for the disk is full, and is asked ever more rarely.
  if (swarm.classes.Has(FaultClass::kTinyKnobs))
    options.tick_max += 4 * swarm.replica.election_timeout_max;
  if (swarm.classes.Has(FaultClass::kCoarse)) options.clock_slack = 10 * kGranuleMax;
  if (swarm.classes.Has(FaultClass::kSuspend)) options.suspend_slack = seconds{3};
  options.clocks_are_bounded = !swarm.classes.Has(FaultClass::kBadClock);
  return options;
}

// From a client and back to it.
Duration AnswerTime(const Swarm& swarm, const LockSwarm& world) {
  return world.command_time + 2 * (swarm.sockets.latency_min + swarm.sockets.latency_mean);
}

}  // namespace

LockWorld::LockWorld(const Swarm& swarm)
    : options_(DrawLockSwarm(swarm)),
      judge_(JudgeOptionsOf(swarm, options_)),
      safe_(AnswerTime(swarm, options_)),
      store_(judge_) {
  judge_.AddSpectator(safe_);
  judge_.AddSpectator(marks_);
}

namespace {

ClockOptions ClockOf(const Cluster& cluster, ClientId id) {
  const Swarm& swarm = cluster.swarm();
  return DrawClock(cluster.chance().Of(Subject::kClock, 1'000 + id.value()), swarm.drift,
                   swarm.classes);
}

lockservice::ClientOptions OptionsOf(const Cluster& cluster, ClientId id,
                                     lockservice::ClientOptions options) {
  options.seed = cluster.chance().KeyOf(Subject::kClient, id.value(), 1);
  return options;
}

}  // namespace

LockWorld::Seat::Seat(LockWorld& world, ClientId id)
    : writer(world.cluster_->queue(), world.UsesObjects(id) ? world.unjudged_ : world.history_, id),
      user(world.MakeUser(id, writer)),
      client({world.cluster_->queue(), world.cluster_->trace(), world.cluster_->sockets(),
              world.judge_,
              [&world, id](const std::string& endpoint) { return world.Resolve(id, endpoint); }},
             id, ClockOf(*world.cluster_, id),
             OptionsOf(*world.cluster_, id, world.options_.client), writer, *user) {
  user->Attach(client);
}

std::unique_ptr<ClientUser> LockWorld::MakeUser(ClientId id, HistoryWriter& writer) {
  const Random random = cluster_->chance().Of(Subject::kClient, id.value());
  if (!UsesObjects(id))
    return std::make_unique<LockUser>(cluster_->queue(), cluster_->trace(), store_, writer, random,
                                      options_.user);
  auto user = std::make_unique<ObjectUser>(cluster_->queue(), judge_, random, options_.object_user,
                                           options_.client, cluster_->swarm().seed);
  judge_.AddBeliever(*user);
  return user;
}

std::unique_ptr<Program> LockWorld::Start(const Seams& seams) {
  lockservice::ServerOptions options = options_.server;
  options.replica = seams.options;
  return std::make_unique<LockProgram>(seams, std::move(options), cluster_->queue(), judge_);
}

void LockWorld::Begin(Cluster& cluster) {
  cluster_ = &cluster;
  judge_.Attach(cluster.invariants().log(), cluster.queue());
  safe_.Attach(cluster.quiet());
  cluster.AddObserver(judge_);
  cluster.AddObserver(snapshots_);
  for (std::uint64_t i = 1; i <= options_.clients; ++i) {
    Seat& seat = seats_.emplace_back(*this, ClientId{i});
    judge_.AddBeliever(seat.client);
    cluster.queue().At(Time{}, [&seat] { seat.client.Start(); });
  }
  MeasureIdleness(0);
  snapshots_.Begin(cluster);
}

NodeId LockWorld::Resolve(ClientId client, const std::string& endpoint) {
  if (endpoint != kAnyEndpoint) return NodeAt(endpoint);
  const std::vector<NodeId> nodes = cluster_->Present();
  return nodes[(client.value() + lookups_[client]++) % nodes.size()];
}

void LockWorld::MeasureIdleness(std::uint64_t calls_before) {
  const bool is_anyone_waiting = std::any_of(
      seats_.begin(), seats_.end(), [](const Seat& seat) { return seat.user->IsWaiting(); });
  if (calls() == calls_before && !is_anyone_waiting) idle_ += seconds{1};
  cluster_->queue().After(seconds{1}, [this, now = calls()] { MeasureIdleness(now); });
}

// ---- faults ---------------------------------------------------------------------------------

void LockWorld::CutFor(ClientId client, NodeId node, Duration lasts) {
  cluster_->sockets().Cut(client, node);
  cluster_->queue().After(lasts, [this, client, node] { cluster_->sockets().Mend(client, node); });
}

Status LockWorld::Greet(const Greeting& greeting) const { return JudgeGreeting(greeting); }

// The end of a session that never was.
std::optional<Command> LockWorld::ProbeCommand(std::uint64_t number) const {
  constexpr std::uint64_t kNoSession = std::uint64_t{1} << 62;
  return EncodeCommand(CloseSession{SessionId{kNoSession + number}});
}

// [INV-25] What lockd would end with: its disk failed, holds less than it said, or is gone.
void LockWorld::OnEnd(NodeId node, const Status& why) {
  using lockservice::ExitCode;
  const ExitCode code = lockservice::ExitCodeOf(why);
  const bool is_listed =
      code == ExitCode::kDisk || code == ExitCode::kDamaged || code == ExitCode::kNoInput;
  PAXOS_CHECK("INV-25", is_listed, node, why, static_cast<int>(code));
}

void LockWorld::CutFromAllFor(ClientId client, Duration lasts) {
  for (std::uint64_t i = 1; i <= cluster_->size(); ++i) CutFor(client, NodeId{i}, lasts);
}

void LockWorld::OnClientClock(std::uint64_t choice, const ClockChange& change, Duration lasts) {
  LockClient& client = seats_[Mix(choice, 1) % seats_.size()].client;
  client.ChangeClock(change);
  // A virtual machine that is paused stands still together with its clock.
  const bool is_paused = change.rate == Clock::kFrozen && Mix(choice, 2) % 2 == 0;
  if (is_paused) client.Pause();
  cluster_->queue().After(lasts, [&client, is_paused] {
    client.CorrectClock();
    if (is_paused) client.Resume();
  });
}

void LockWorld::OnClientSteered(std::uint64_t choice, Clock::PartsPerMillion rate, Duration lasts) {
  LockClient& client = seats_[Mix(choice, 1) % seats_.size()].client;
  client.SteerClock(rate);
  cluster_->queue().After(lasts, [&client] { client.SteerClock(0); });
}

void LockWorld::OnClientFault(std::uint64_t choice, Duration lasts) {
  enum class Kind : std::uint8_t {
    kDie,
    kDieForGood,
    kPause,
    kSuspend,
    kReset,
    kCutOne,
    kCutAll,
    kStall
  };
  Seat& seat = seats_[Mix(choice, 1) % seats_.size()];
  LockClient& client = seat.client;
  const ClientId id = client.id();
  const std::vector<NodeId> nodes = cluster_->Present();
  switch (static_cast<Kind>(Mix(choice, 2) % 8)) {
    case Kind::kDieForGood:
      // Not the last ones: somebody has to do something.
      if (Mix(choice, 3) % 4 == 0 && id.value() > 2) return client.Die();
      [[fallthrough]];
    case Kind::kDie:
      client.Die();
      return cluster_->queue().After(lasts, [&client] { client.Start(); });
    case Kind::kSuspend:
      CutFromAllFor(id, lasts);
      client.Suspend();
      return cluster_->queue().After(
          lasts,
          [&client, error = DrawResumeError({{}, {}, choice, lasts})] { client.WakeUp(error); });
    case Kind::kPause:
      client.Pause();
      return cluster_->queue().After(lasts, [&client] { client.Resume(); });
    case Kind::kReset:
      return cluster_->sockets().Reset(id);
    case Kind::kCutOne:
      return CutFor(id, nodes[Mix(choice, 4) % nodes.size()], lasts);
    case Kind::kCutAll:
      return CutFromAllFor(id, lasts);
    case Kind::kStall:
      // Long enough for it to ask elsewhere meanwhile.
      return cluster_->sockets().Stall(id, options_.client.answer_timeout + lasts);
  }
}

// From one node (often the leader), from all, or each client from all but one.
void LockWorld::OnClientsCut(std::uint64_t choice, Duration lasts) {
  enum class Shape : std::uint8_t { kFromOne, kFromAll, kFromAllButOne };
  const auto shape = static_cast<Shape>(Mix(choice, 1) % 3);
  const Host* leader = cluster_->Leader();
  const bool is_leader = leader != nullptr && Mix(choice, 2) % 2 == 0;
  const std::vector<NodeId> nodes = cluster_->Present();
  const NodeId one = is_leader ? leader->id() : nodes[Mix(choice, 3) % nodes.size()];
  for (const Seat& seat : seats_) {
    const ClientId client = seat.client.id();
    const NodeId reached = nodes[Mix(choice, 3 + client.value()) % nodes.size()];
    for (std::uint64_t i = 1; i <= cluster_->size(); ++i) {
      const NodeId node{i};
      const bool is_cut = shape == Shape::kFromAll || (shape == Shape::kFromOne && node == one) ||
                          (shape == Shape::kFromAllButOne && node != reached);
      if (is_cut) CutFor(client, node, lasts);
    }
  }
}

// ---- the end --------------------------------------------------------------------------------

void LockWorld::OnHeal() {
  for (Seat& seat : seats_) {
    seat.client.WakeUp(Duration{});
    seat.client.CorrectClock();
    seat.client.SteerClock(0);
    seat.client.Resume();
    seat.user->WindDown();
  }
}

// [INV-17] A session that nobody keeps alive is gone by then: TTL (1 + rho) of the log's time, on a
// clock that may be slow, and a Tick. A client that polls learns of its grant late, and so holds up
// all who wait behind it.
Duration LockWorld::SettleTime() const {
  const auto& sessions = options_.server.sessions;
  const Duration ttl = std::max<Duration>(options_.user.ttl_max, sessions.ttl_min);
  const auto pollers = std::count_if(seats_.begin(), seats_.end(),
                                     [](const Seat& seat) { return seat.client.has_polled(); });
  // A dead client can be granted a lock, which lingers behind its session.
  const Duration terms = options_.object_users > 0 ? 2 * kTermMax : Duration{};
  // So can a lease for which it has asked.
  const Duration lease = options_.HasLeases() ? kLeaseTimeMax : Duration{};
  return ttl + ttl / 20 + terms + lease + seconds{5} +
         pollers * options_.client.wait_check_interval;
}

std::string LockWorld::WhyNotSettled() const {
  for (const Seat& seat : seats_) {
    const std::string why = seat.client.IsUp() ? seat.user->WhyNotDone() : "";
    if (!why.empty()) return "client " + std::to_string(seat.client.id().value()) + why;
  }
  const std::size_t sessions = judge_.spec().size();
  if (sessions > 0) return std::to_string(sessions) + " sessions that nobody keeps alive";
  for (const LockSpec::Hold& hold : judge_.spec().locks().holds()) {
    if (LockSpec::DueOf(hold)) return hold.claim.name + " waits for a Tick";
  }
  for (const auto& [id, lease] : judge_.spec().locks().leases()) {
    if (lease.deadline) return "lease " + ShortText(id) + " has not ended";
  }
  for (std::uint64_t node = 1; node <= cluster_->size(); ++node) {
    const Program* program = cluster_->host(NodeId{node}).program();
    if (program != nullptr && program->owed() > 0)
      return "node " + std::to_string(node) + " owes " + std::to_string(program->owed()) +
             " answers";
  }
  return "";
}

bool LockWorld::IsEndless(const LockSpec::Hold& hold) const {
  const auto& leases = judge_.spec().locks().leases();
  const auto lease = leases.find(hold.holder.session);
  return lease != leases.end() && lease->second.ttl == lockservice::kEndless;
}

void LockWorld::Conclude() {
  // [S08] Nobody waits, nobody holds: whoever could release has done so.
  PAXOS_CHECK("INV-22", judge_.spec().locks().waits().empty());
  for (const LockSpec::Hold& hold : judge_.spec().locks().holds())
    PAXOS_CHECK("INV-22", hold.state == lockservice::HoldState::kLeft || IsEndless(hold),
                hold.claim);
  for (Seat& seat : seats_) seat.writer.OnDied();
  JudgeTheHistory();
}

void LockWorld::JudgeTheHistory() {
  std::optional<Finding> finding = JudgeHistory(history_);
  // Beliefs are worth nothing where clocks keep no bound; what clients were told still is.
  const History told{history_.deals, {}};
  const bool is_bounded = judge_.clocks_are_bounded();
  if (finding && !is_bounded) {
    judge_.OnConditionalBreach();
    finding = JudgeHistory(told);
  }
  if (finding) PAXOS_CHECK(finding->tag, false, Verbatim{finding->what});
  order_ = JudgeOrder(is_bounded ? history_ : told);
  if (order_.finding) PAXOS_CHECK(order_.finding->tag, false, Verbatim{order_.finding->what});
  PAXOS_CHECK("ORDER", order_.owed == 0, order_.owed);
}

std::uint64_t LockWorld::calls() const {
  std::uint64_t calls = 0;
  for (const Seat& seat : seats_) calls += seat.user->calls();
  return calls;
}

// ---- for the commands -----------------------------------------------------------------------

WorkloadKind LockKind() {
  WorkloadKind kind;
  kind.name = "locks";
  kind.make = [](const Swarm& swarm) { return std::make_unique<LockWorld>(swarm); };
  kind.figures = {{"idle_ms", "idle milliseconds"},
                  {"calls", "client calls"},
                  {"reads", "reads"},
                  {"grants", "grants", 50},
                  {"expiries", "expiries", 1},
                  {"ordered", "calls ordered"},
                  {"given_up", "locks too busy"},
                  {"conditional", "conditional"}};  // clock-conditional breaches, without a bound
  kind.marks = LockMarkTable();
  kind.text_of_command = TextOfLockCommand;
  kind.transcript = [](Transcript::Sink sink) {
    return std::make_unique<LockTranscript>(std::move(sink));
  };
  return kind;
}

std::vector<std::uint64_t> LockWorld::figures() const {
  const LockJudge::Totals& totals = judge_.totals();
  return {static_cast<std::uint64_t>(idle_ / milliseconds{1}),
          calls(),
          totals.reads,
          totals.grants,
          totals.expiries,
          order_.operations,
          order_.given_up,
          totals.conditional};
}

}  // namespace paxos::sim
