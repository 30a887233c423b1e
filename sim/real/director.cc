#include "sim/real/director.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <thread>

#include "sim/real/damage.h"
#include "sim/real/verdict_judge.h"

namespace paxos::sim::real {
namespace {

constexpr Duration kStep = milliseconds{25};
// For whatever the operator waits for, without a fault.
constexpr Duration kStuck = seconds{120};
// How long the operator gives a damaged server to get ready by itself.
constexpr Duration kPatience = seconds{10};
// After all are ready, for the first leader to read its clock.
constexpr Duration kSettlesIn = seconds{1};
// For a client to hear that its cluster was made anew.
constexpr Duration kQuickError = seconds{5};
// Far more than any load here takes.
constexpr std::uint64_t kTurnsInAStepMax = 200'000;

bool WaitsSince(const ClientUnit& client, Time time) {
  return std::ranges::any_of(client.waits_since, [time](const Waits& waits) {
    return waits.Longest().value_or(kEndOfTime) <= time;
  });
}

// These faults need a second server. A sole voter's disk is damaged only at the end of its run.
bool NeedsPeers(FaultClass what) {
  using enum FaultClass;
  return std::ranges::contains(
      std::array{kPartition, kOneWay, kStrangers, kMembers, kHandover, kDamage, kLostDisk}, what);
}

}  // namespace

Director::Director(World& world, Deployment& deployment)
    : world_(world),
      deployment_(deployment),
      supervisor_(world, deployment),
      operator_(world, supervisor_),
      injector_(world, supervisor_),
      availability_(world) {
  if (world.has_two_versions)
    upgrades_.emplace(world, deployment, supervisor_, operator_, injector_);
  if (world.has_disasters)
    disasters_.emplace(world, deployment, supervisor_, operator_, injector_, availability_);
}

void Director::Run() {
  operator_.Add({"prepare", [this] { return deployment_.Prepare(); }});
  AwaitOperator();
  has_prepared_ = true;
  operator_.Add({"create", [this] { return deployment_.Found(); }});
  operator_.Add({"status --all-ready", [this] {
                   Status ready = deployment_.CheckReady();
                   if (ready.ok() && upgrades_ &&
                       !std::ranges::all_of(world_.groups, &Group::has_shapes))
                     ready = {ErrorCode::kUnavailable, "a new log does not have its shapes"};
                   world_.is_founded = ready.ok();
                   return ready;
                 }});
  if (upgrades_) upgrades_->Prepare();
  if (disasters_) {
    AwaitOperator();
    Pass(kSettlesIn);
  }
  RunFaults();
  World::Say("the faults end");
  injector_.EndAll();
  while (disasters_ && !disasters_->IsOver() && !world_.violation) {
    AwaitOperator();
    if (disasters_->Advance(kEndOfTime)) Outlive();
  }
  world_.have_faults_ended = true;
  if (upgrades_) upgrades_->Finish();
  Recover();
  if (upgrades_) AwaitUpgrade();
  if (world_.has_sole_voter && world_.plan.classes.Has(FaultClass::kDamage))
    return DamageSoleVoter();
  Close();
  if (!world_.difference.empty()) JudgeDifference();
}

void Director::Step() {
  os::Scheduler& scheduler = os::kernel().scheduler;
  operator_.Tend();
  if (has_prepared_) supervisor_.Tend();
  const std::uint64_t turns = scheduler.turns();
  if (!world_.violation) scheduler.Block(World::now() + kStep);
  if (scheduler.turns() - turns > kTurnsInAStepMax)
    world_.Fail("BUSY", "threads wake each other without a rest");
  injector_.Tend();
  if (upgrades_) upgrades_->Tend();
  availability_.Check();
}

void Director::Pass(Duration span) {
  for (const Time until = World::now() + span; !world_.violation && World::now() < until;) Step();
}

void Director::Await(const std::function<bool()>& is_done,
                     const std::function<std::string()>& what) {
  for (const Time until = World::now() + kStuck; !world_.violation && !is_done(); Step()) {
    if (World::now() >= until)
      world_.Fail("STUCK",
                  fmt::format("after {} s without a fault, {}", kStuck / seconds{1}, what()));
  }
}

void Director::AwaitOperator() {
  Await([this] { return operator_.IsIdle(); },
        [this] { return "the operator is still at " + operator_.Describe(); });
}

// ---- faults -------------------------------------------------------------------------------------

void Director::RunFaults() {
  const Plan& plan = world_.plan;
  auto next = plan.faults.begin();
  while (!world_.violation && (injector_.now() < Time{plan.noise} || availability_.IsOverdue())) {
    const Time before = World::now();
    Step();
    world_.is_rush = false;
    if (world_.is_in_disaster && operator_.IsIdle()) {
      injector_.EndAll();
      Recover();
      continue;
    }
    if (availability_.IsOverdue()) continue;
    injector_.Advance(World::now() - before);
    if (upgrades_) upgrades_->Advance();
    if (disasters_ && !world_.violation && disasters_->Advance(injector_.now())) Outlive();
    for (; !world_.violation && next != plan.faults.end() && next->at <= injector_.now(); ++next)
      Begin(*next);
    // So that the last blocks have votes that no anchor or peer has noted yet.
    world_.is_rush = next != plan.faults.end() && next->at < Time{plan.noise} &&
                     next->what == FaultClass::kDamage && next->at < injector_.now() + seconds{1};
  }
}

void Director::Begin(const Fault& fault) {
  if (world_.has_sole_voter && NeedsPeers(fault.what)) return;
  faults_begun_.push_back(fault);
  switch (fault.what) {
    case FaultClass::kMembers:
    case FaultClass::kHandover:
    case FaultClass::kSnapshots:
      return Operate(fault);
    case FaultClass::kDamage:
    case FaultClass::kLostDisk:
      return Damage(fault);
    default:
      return injector_.Begin(fault);
  }
}

void Director::Operate(const Fault& fault) {
  if (!operator_.IsIdle()) return;
  for (Command& command : deployment_.CommandsOf(fault)) operator_.Add(std::move(command));
  if (fault.Pick(9, 3) == 0) operator_.InterruptAt(World::now() + fault.lasts / 8);
}

// The faults before it decide who lags. From then on there are none until the servers have
// recovered, since a vote may be lost for good if all who have it whole stay away.
void Director::Damage(const Fault& fault) {
  const auto is_in_doubt = [](const Server& each) { return each.may_be_in_doubt; };
  if (!operator_.IsIdle() || std::ranges::any_of(world_.servers, is_in_doubt)) return;
  Random random(fault.choice);
  std::size_t first = VictimOf(fault, world_.servers.size());
  // The disk of a server that lags has nothing that the others lack.
  if (world_.servers[first].impairments > 0 && random.Chance(3, 4))
    first = (first + 1) % world_.servers.size();
  Server& victim = world_.servers[first];
  Server& second = world_.servers[(first + 1) % world_.servers.size()];
  const std::uint64_t kind = fault.what == FaultClass::kLostDisk ? 0 : random.Between(1, 5);
  const bool hits_all = random.Chance(2, 3);
  World::Say(hits_all ? "all servers lose power" : victim.name() + " loses power");
  for (Server& each : world_.servers) {
    if (!hits_all && &each != &victim) continue;
    supervisor_.PowerOff(each, random.Chance(1, 2) ? os::Unsynced::kLost : os::Unsynced::kKept,
                         random.Next());
    // Those that have the most often come last, but within the time that the others wait [N2].
    const bool is_late = &each != &victim && each.impairments == 0 && random.Chance(2, 3);
    each.starts_at = World::now() + DurationBetween(random, {}, seconds{is_late ? 4 : 1});
  }
  if (hits_all) world_.Hit(RealMark::kBlackout);
  injector_.EndAll();
  if (kind == 0) {
    supervisor_.ReplaceDisk(victim);
    victim.is_damaged = true;
  } else if (kind <= 2) {
    const Time settled = availability_.settled_until();
    if (LoseOldBlock(victim, settled, random)) world_.Hit(RealMark::kOldBlockLost);
    if (hits_all && random.Chance(1, 2)) LoseOldBlock(second, settled, random);
  } else {
    victim.is_damaged = kind <= 4 ? LoseLastBlock(victim, random) : LoseAnyBlock(victim, random);
    if (victim.is_damaged)
      world_.Hit(kind <= 4 ? RealMark::kLastBlockLost : RealMark::kAnyBlockLost);
  }
  Recover();
}

// A server may be ready before a peer has refused its disk, so the operator looks twice.
void Director::Recover() {
  AwaitOperator();
  BringOldHostsBack();
  const auto runbook = [this, repairs_at = World::now() + kPatience] {
    Status ready = deployment_.CheckReady();
    if (ready.ok() || World::now() < repairs_at) return ready;
    for (Server& server : world_.servers)
      if (server.is_damaged) ExitCodeOf(deployment_.Repair(server));
    return ready;
  };
  operator_.Add({"status --all-ready", runbook});
  if (std::ranges::any_of(world_.servers, &Server::is_damaged)) {
    operator_.Add({"status --all-ready, twice", [runbook] {
                     const Status ready = runbook();
                     std::this_thread::sleep_for(seconds{2});
                     return ready.ok() ? runbook() : ready;
                   }});
  }
  AwaitOperator();
  for (Server& server : world_.servers) {
    server.is_damaged = server.was_replaced = server.is_survivor = false;
    server.failed_starts = 0;
    server.disk = Server::Disk::kInUse;
  }
  if (std::exchange(world_.is_in_disaster, false)) world_.disturbed_at = World::now();
}

void Director::Outlive() {
  Recover();
  const Time ready = World::now();
  Pass(kSettlesIn);
  if (world_.violation || world_.origin()->remedy != Disaster::Remedy::kAnew) return;
  // A client that knows already may have made a call that the state machine lets wait.
  const auto is_unaware = [this, ready](const Waits& each) {
    return each.trusted && *each.trusted < world_.instance() &&
           each.Longest().value_or(kEndOfTime) <= ready;
  };
  const auto waits = [&](const ClientUnit& each) {
    return std::ranges::any_of(each.waits_since, is_unaware);
  };
  while (!world_.violation && std::ranges::any_of(world_.clients, waits)) {
    Step();
    if (World::now() <= ready + deployment_.TimeToNotice() + kQuickError) continue;
    for (const ClientUnit& each : world_.clients | std::views::filter(waits))
      world_.Fail("OUTLIVED",
                  "a cluster was made anew, and " + each.name() + " is slow to hear of that");
  }
}

// Once the others run and can connect. A restore requires that until then, they stay off.
void Director::BringOldHostsBack() {
  if (std::ranges::none_of(world_.servers, &Server::is_away)) return;
  Pass(kPatience);
  Random random = world_.plan.chance.Of(Subject::kSwarm, 106);
  for (Server& server : world_.servers) {
    if (!std::exchange(server.is_away, false)) continue;
    --server.holds;
    server.starts_at = World::now() + DurationBetween(random, {}, seconds{1});
  }
  world_.Hit(RealMark::kOldHostsBack);
}

// ---- the end ------------------------------------------------------------------------------------

// [U3] Then clients have some time for the new calls.
void Director::AwaitUpgrade() {
  const auto is_upgraded = [](const Group& each) {
    return each.upgraded_at && each.called_at > *each.upgraded_at + seconds{1};
  };
  Await([&] { return std::ranges::all_of(world_.groups, is_upgraded); },
        [] { return "all servers run the new version, but a log lacks its level or shapes"; });
}

// [N1] Its process is killed amid calls, and then the end of its log is damaged. It may refuse to
// start, which ends the run. If it serves without a call that it has answered, the judges see that.
void Director::DamageSoleVoter() {
  AwaitClients();
  Random random = world_.plan.chance.Of(Subject::kSwarm, 109);
  Server& server = world_.servers.front();
  world_.is_rush = true;
  Pass(DurationBetween(random, milliseconds{200}, seconds{2}));
  world_.is_rush = false;
  if (world_.violation) return;
  World::Say(server.name() + " is killed");
  supervisor_.PowerOff(server, os::Unsynced::kKept, random.Next());
  server.is_damaged = LoseLastBlock(server, random);
  if (server.is_damaged) world_.Hit(RealMark::kLastBlockLost);
  Pass(kPatience);
  if (server.failed_starts > 0 || !server.is_ready) world_.Hit(RealMark::kSoleVoterRefused);
  world_.is_closing = true;
  ++server.holds;
  supervisor_.Kill(server);
  for (ClientUnit& client : world_.clients) supervisor_.Kill(client);
  JudgeHistory();
}

void Director::AwaitClients() {
  const Time healed = World::now();
  const auto has_served = [healed](const Group& each) { return each.called_at > healed; };
  const auto is_served = [healed](const ClientUnit& each) { return !WaitsSince(each, healed); };
  Await(
      [&] {
        return std::ranges::all_of(world_.groups, has_served) &&
               std::ranges::all_of(world_.clients, is_served);
      },
      [] { return "some group has acknowledged no call"; });
  Await([&] { return deployment_.HaveAllHeardSince(healed); },
        [] { return "a subscriber gets neither events nor an error"; });
}

void Director::Close() {
  AwaitClients();
  world_.is_closing = true;
  const auto has_ended = [](const Unit& each) { return each.process == nullptr; };
  Await([&] { return std::ranges::all_of(world_.clients, has_ended); },
        [] { return "a client has not ended"; });
  operator_.Add({"verify", [this] { return deployment_.Verify(); }});
  operator_.Add({"bar a server", [this] { return JudgeVerdict(world_, deployment_); }});
  operator_.Add({"status --all-ready", [this] { return deployment_.CheckReady(); }});
  AwaitOperator();
  if (world_.violation) return;
  for (Server& server : world_.servers) {
    ++server.holds;
    Supervisor::Stop(server);
  }
  Await([&] { return std::ranges::all_of(world_.servers, has_ended); },
        [] { return "a server has not stopped at SIGTERM"; });
  JudgeHistory();
}

void Director::JudgeHistory() {
  operator_.Add({"judge", [this] {
                   deployment_.Judge();
                   return Status::Ok();
                 }});
  // A machine that sleeps in its calls makes this take any time.
  while (!world_.violation && !operator_.IsIdle()) Step();
}

// [U3] The versions do not fit together, so the run fails in any case. It remains to be said
// whether the servers have kept the difference from their clients.
void Director::JudgeDifference() {
  std::string what = "the two versions cannot share a cluster: " + world_.difference;
  if (world_.violation && world_.violation->what.find(world_.difference) == std::string::npos)
    what += "\n  Then [" + world_.violation->tag + "] " + world_.violation->what;
  world_.Fail("UPGRADE", what);
  for (Server& server : world_.servers) supervisor_.Kill(server);
  for (ClientUnit& client : world_.clients) supervisor_.Kill(client);
  const os::Process& judge =
      os::kernel().processes.Start(os::kernel().AddMachine("judge"), "judge",
                                   [this] { return ExitCodeOf(deployment_.FindContradiction()); });
  while (!judge.status) os::kernel().scheduler.Block(World::now() + kStep);
  world_.violation->tag = judge.status == 0 ? "UPGRADE" : "U3";
  world_.violation->what =
      what + "\n  " +
      (judge.status == 0 ? "No client was told anything that contradicts another"
                         : judge.last_line);
}

}  // namespace paxos::sim::real
