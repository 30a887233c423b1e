#include "sim/locks/world.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/first_index.h"
#include "service/program/exit_code.h"
#include "sim/judges/violation.h"
#include "sim/locks/doors/doors.h"
#include "sim/locks/greeting.h"
#include "sim/locks/marks_table.h"
#include "sim/locks/objects/user.h"
#include "sim/locks/spec/limits.h"
#include "sim/locks/transcript.h"
#include "sim/locks/two_clusters.h"
#include "sim/locks/words.h"

namespace paxos::sim {
namespace {

LockJudgeOptions JudgeOptionsOf(const Swarm& swarm, const LockSwarm& world) {
  const lockservice::ServerOptions& server = world.server;
  LockJudgeOptions options{LimitsOf(server.sessions), server.locks};
  // All may be due at once, and a Tick ends only so many.
  auto ticks = static_cast<int>(1 + world.clients / server.sessions.ends_per_tick_max);
  if (world.HasLeases() && swarm.classes.Has(FaultClass::kTinyKnobs))
    ticks += static_cast<int>(server.locks.leases_max * 5 / 4);  // with the reserve
  options.tick_max = ticks * (server.keeper.tick_interval + world.command_time) +
                     swarm.timer_late_max + 20 * world.command_time;
  // A follower takes no Accept while its queue for the disk is full.
  if (swarm.classes.Has(FaultClass::kTinyKnobs))
    options.tick_max += TimeToRepeat(swarm.replica) + RestMax(swarm);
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

LockWorld::LockWorld(const Swarm& swarm, LockSwarm options)
    : options_(std::move(options)),
      judge_(JudgeOptionsOf(swarm, options_)),
      safe_(AnswerTime(swarm, options_),
            [this](SessionId session) { return judge_.spec().locks().IsRevoked(session); }),
      store_(judge_) {
  judge_.AddSpectator(safe_);
  judge_.AddSpectator(marks_);
}

LockWorld::~LockWorld() = default;

LockWorld::Seat::Seat(LockWorld& world, ClientId id)
    : writer(world.cluster_->queue(), world.UsesObjects(id) ? world.unjudged_ : world.history_, id),
      user(world.MakeUser(id, writer)),
      client(*world.cluster_, world.judge_, id, world.options_.client, writer, *user,
             world.batch_marks_) {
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
  if (options_.first_index != CommandIndex{})
    options.first_index = [first = options_.first_index + seams.options.self.value()] {
      return first;
    };
  if (doors_) return doors_->Start(seams, std::move(options), options_.client);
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
    AddClient(cluster, seat.client);
  }
  if (options_.has_doors) {
    const Duration slack = JudgeOptionsOf(cluster.swarm(), options_).clock_slack;
    doors_ = std::make_unique<DoorWorld>(cluster, judge_, slack, ClientId{options_.clients});
    for (ClientHost* client : doors_->clients()) AddClient(cluster, *client);
  }
  detail::MarkSharedReads(cluster, doors_ ? doors_->batch_marks() : batch_marks_);
  MeasureIdleness(0);
  snapshots_.Begin(cluster);
}

void LockWorld::MeasureIdleness(std::uint64_t calls_before) {
  const bool is_anyone_waiting = std::any_of(
      seats_.begin(), seats_.end(), [](const Seat& seat) { return seat.user->IsWaiting(); });
  if (calls() == calls_before && !is_anyone_waiting) idle_ += seconds{1};
  cluster_->queue().After(seconds{1}, [this, now = calls()] { MeasureIdleness(now); });
}

// ---- faults ---------------------------------------------------------------------------------

Status LockWorld::Greet(const Greeting& greeting) const { return JudgeGreeting(greeting); }

// The end of a session that never was.
std::optional<Command> LockWorld::ProbeCommand(std::uint64_t number) const {
  constexpr std::uint64_t kNoSession = std::uint64_t{1} << 62;
  return EncodeCommand(CloseSession{SessionId{kNoSession + number}});
}

// [INV-25] What lockd would end with: its disk failed, holds less than it said, or is gone.
void LockWorld::OnEnd(NodeId node, const Status& why) {
  using paxos::cli::ExitCode;
  const ExitCode code = paxos::cli::ExitCodeOf(why);
  const bool is_listed =
      code == ExitCode::kDisk || code == ExitCode::kDamaged || code == ExitCode::kNoInput;
  PAXOS_CHECK("INV-25", is_listed, node, why, static_cast<int>(code));
}

// ---- the end --------------------------------------------------------------------------------

void LockWorld::OnHeal() {
  if (doors_) doors_->OnHeal();
  for (Seat& seat : seats_) {
    seat.client.Calm();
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
  const Duration doors = doors_ ? DoorWorld::kSettleTime : Duration{};
  return ttl + ttl / 20 + terms + lease + doors + seconds{5} +
         pollers * options_.client.wait_check_interval;
}

std::string LockWorld::WhyNotSettled() const {
  for (const Seat& seat : seats_) {
    const std::string why = seat.client.IsUp() ? seat.user->WhyNotDone() : "";
    if (!why.empty()) return "client " + std::to_string(seat.client.id().value()) + why;
  }
  if (std::string why = doors_ ? doors_->WhyNotSettled() : ""; !why.empty()) return why;
  const std::size_t sessions = judge_.spec().size();
  if (sessions > 0) return std::to_string(sessions) + " sessions that nobody keeps alive";
  for (const LockSpec::Hold& hold : judge_.spec().locks().holds()) {
    if (LockSpec::DueOf(hold)) return hold.claim.name + " waits for a Tick";
  }
  for (const auto& [id, lease] : judge_.spec().locks().leases()) {
    if (lease.deadline) return "lease " + ShortText(id) + " has not ended";
  }
  return WhoOwesAnswers();
}

bool LockWorld::IsEndless(SessionId session) const {
  const auto& leases = judge_.spec().locks().leases();
  const auto lease = leases.find(session);
  return lease != leases.end() && lease->second.ttl == lockservice::kEndless;
}

void LockWorld::Conclude() {
  // [S24] Only a probe, which passes by the server, may come before the opening.
  const GlobalLog& log = cluster_->invariants().log();
  if (options_.first_index != CommandIndex{} && log.last_index() >= log.first_index()) {
    const auto first = Decode<SessionCommand>(log.Find(log.first_index()).command());
    const bool is_probe = first && std::holds_alternative<CloseSession>(*first);
    PAXOS_CHECK("S24", is_probe || log.first_index() > options_.first_index, log.first_index());
  }
  // [S08] Nobody waits, nobody holds: whoever could release has done so. The claim of an endless
  // lease needs no client, and so may wait behind a hold that stays.
  for (const LockSpec::Wait& wait : judge_.spec().locks().waits()) {
    const std::string& name = wait.take.claims.front().name;
    PAXOS_CHECK("INV-22", wait.is_claim && IsEndless(wait.call.session), name);
    PAXOS_CHECK("INV-22", !judge_.spec().locks().HoldsOn(name).empty(), name);
  }
  for (const LockSpec::Hold& hold : judge_.spec().locks().holds())
    PAXOS_CHECK("INV-22",
                hold.state == lockservice::HoldState::kLeft || IsEndless(hold.holder.session),
                hold.claim);
  for (Seat& seat : seats_) seat.writer.OnDied();
  JudgeTheHistory();
  if (cluster_->swarm().classes.Has(FaultClass::kStrangers))
    detail::RunTwoClusters(cluster_->swarm());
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
  detail::AddLockBatchMarks(kind.marks);
  kind.text_of_command = TextOfLockCommand;
  kind.transcript = [](Transcript::Sink sink) {
    return std::make_unique<LockTranscript>(std::move(sink));
  };
  return kind;
}

WorkloadKind DoorKind() {
  WorkloadKind kind = LockKind();
  kind.name = "doors";
  kind.make = [](const Swarm& swarm) {
    return std::make_unique<LockWorld>(swarm, DrawLockSwarmForDoors(swarm));
  };
  kind.percent = 22;
  kind.figures = {{"requests", "requests at doors"},
                  {"beliefs", "times to trust", 50},
                  {"grants", "grants", 20}};
  for (const ProbeKind& probe : kProbeKinds) kind.figures.push_back({probe.key, probe.text});
  return kind;
}

// With doors, only the gateways' batches count, so that native clients cannot stand in for them.
MarkSet LockWorld::marks() const {
  MarkSet all = marks_.hits();
  all.AddBehind(LockMarkTable().size(), doors_ ? doors_->batch_marks() : batch_marks_);
  return all;
}

std::vector<std::uint64_t> LockWorld::figures() const {
  const LockJudge::Totals& totals = judge_.totals();
  if (options_.has_doors) {
    std::vector<std::uint64_t> all =
        doors_ ? doors_->judged() : std::vector<std::uint64_t>(kProbeKinds.size());
    all.insert(all.begin(),
               {doors_ ? doors_->requests() : 0, doors_ ? doors_->beliefs() : 0, totals.grants});
    return all;
  }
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
