// How a seed shapes the lock service and its load.
#include "sim/faults/program_versions.h"
#include "sim/faults/read_leases.h"
#include "sim/locks/world.h"

namespace paxos::sim {
namespace {

void DrawTinyTables(Random& random, LockSwarm& world) {
  SessionTableOptions& sessions = world.server.sessions;
  sessions.sessions_max = LogUniform(random, 2, 64);
  sessions.calls_per_session_max = LogUniform(random, 2, 64);
  sessions.ends_per_tick_max = LogUniform(random, 1, 4);
  world.client.window = random.Between(1, sessions.calls_per_session_max);
  world.client.calls_max = LogUniform(random, 8, 64);
  world.server.locks.locks_max = LogUniform(random, 1, 64);
  world.server.locks.locks_per_session_max = LogUniform(random, 1, 8);
  world.server.locks.waiters_per_lock_max = LogUniform(random, 1, 16);
  world.server.locks.waits_per_session_max = LogUniform(random, 1, 8);
  world.server.requests.requests_max = LogUniform(random, 2 * world.clients, 8 * world.clients);
  world.server.requests.requests_per_connection_max = LogUniform(random, 2, 32);
  world.server.keeper.sessions_per_renew_max = LogUniform(random, 1, 8);
  world.server.keeper.keep_alives_max = LogUniform(random, 2, 64);
  sessions.ttl_max = std::chrono::duration_cast<milliseconds>(
      LogUniform(random, Duration{sessions.ttl_min}, seconds{12}));
  sessions.weight_per_tick_max = LogUniform(random, 1, 16);
  sessions.reply_bytes_per_session_max = LogUniform(random, 256, 8192);
  sessions.reply_bytes_max = LogUniform(random, 2048, 65536);
  world.server.locks.waiters_max = LogUniform(random, 2, 64);
  world.server.locks.note_bytes_max = LogUniform(random, 16, 4096);
  world.server.locks.origin_bytes_max = world.server.locks.note_bytes_max / 4;
}

void DrawLoad(Random load, const Swarm& swarm, LockSwarm& world) {
  world.clients = LogUniform(load, 2, swarm.classes.Has(FaultClass::kTinyKnobs) ? 12 : 32);
  world.user.hot_locks = load.Between(1, 4);
  world.user.cold_locks = LogUniform(load, 1, 10'000);
  // The more clients, the less each does: about eighteen a second in all.
  world.user.think_mean = milliseconds{55} * static_cast<int>(world.clients);
  const Duration election = swarm.replica.election_timeout_max;
  world.user.ttl_min = election;
  world.user.ttl_max = std::min<Duration>(20 * election, seconds{12});
}

void DrawTimes(Random times, const Swarm& swarm, LockSwarm& world) {
  const Duration election = swarm.replica.election_timeout_max;
  world.server.sessions.ttl_min =
      std::chrono::duration_cast<milliseconds>(LogUniform(times, election / 2, 2 * election));
  world.server.keeper.renew_period_max = LogUniform(times, milliseconds{50}, seconds{1});
  world.server.keeper.tick_interval = LogUniform(times, milliseconds{1}, milliseconds{50});
  // Simulated clocks are read exactly, unless they are coarse.
  world.client.epsilon = swarm.classes.Has(FaultClass::kCoarse) ? 10 * kGranuleMax : Duration{};
  world.client.connect_timeout = LogUniform(times, milliseconds{50}, seconds{2});
  world.command_time = CommandTime(swarm);
  world.client.answer_timeout =
      4 * world.command_time + LogUniform(times, milliseconds{100}, seconds{3});
  world.client.backoff_min = LogUniform(times, milliseconds{10}, milliseconds{100});
  world.client.backoff_max = LogUniform(times, milliseconds{200}, seconds{2});
}

// What only some seeds have.
void DrawOddities(Random more, const Swarm& swarm, LockSwarm& world) {
  // A client that waits for much names no longer every wait in each call.
  if (more.Chance(1, 4)) world.user.pending_max = LogUniform(more, 5, 24);
  if (swarm.classes.Has(FaultClass::kBatches))
    world.user.burst_max = std::min<std::size_t>(world.user.pending_max, 8);
  // Sessions that may end during an election: few seeds, since they live on keep-alives.
  if (more.Chance(1, 4)) world.user.ttl_min = swarm.replica.election_timeout_max / 2;
  // The servers may lower a TTL as well as raise it (S17).
  if (more.Chance(1, 4))
    world.server.sessions.ttl_max = std::chrono::duration_cast<milliseconds>(
        LogUniform(more, world.server.sessions.ttl_min, 2 * world.user.ttl_max));
}

// In two seeds of three, some clients use every kind of lock, and make more than half of the calls.
// Few events are kept, so that watchers fall behind them and snapshots stay small.
void DrawObjects(Random random, const Swarm& swarm, LockSwarm& world) {
  lockservice::LockTableOptions& table = world.server.locks;
  table.events_max = LogUniform(random, 2, 200);
  table.event_bytes_max = LogUniform(random, 256, 8192);
  if (random.Chance(1, 3)) return;
  world.object_users = random.Between(3, 6);
  world.clients = std::max<std::size_t>(2, world.clients / 2);
  world.object_user = world.user;
  world.object_user.think_mean = milliseconds{90} * static_cast<int>(world.object_users);
  world.user.think_mean = milliseconds{140} * static_cast<int>(world.clients);
  world.clients += world.object_users;
  if (!swarm.classes.Has(FaultClass::kTinyKnobs)) return;
  table.serves_per_command_max = LogUniform(random, 1, 8);
  table.values_max = LogUniform(random, 1, 8);
  table.values_per_session_max = LogUniform(random, 1, 4);
  table.value_bytes_max = LogUniform(random, 16, 128);
}

// Two of three seeds that use every kind of lock also use leases, in place of other calls.
void DrawLeases(Random random, const Swarm& swarm, LockSwarm& world) {
  world.server.locks.drift = swarm.drift;
  if (random.Chance(2, 3)) world.object_user.lease_eighths = random.Between(1, 6);
  if (!swarm.classes.Has(FaultClass::kTinyKnobs)) return;
  world.server.locks.leases_max = LogUniform(random, 1, 16);
  world.server.locks.leaves_max = world.server.locks.leases_max;
  world.server.locks.expiry_marks_max = LogUniform(random, 1, 4);
}

// Three of four seeds with leases also edit keys. Few of their changes are kept, as with events.
void DrawKeys(Random random, const Swarm& swarm, LockSwarm& world) {
  lockservice::LockTableOptions& table = world.server.locks;
  table.key_events_max = LogUniform(random, 2, 40);
  table.key_event_bytes_max = LogUniform(random, 256, 4096);
  table.container_delay = milliseconds{100} * static_cast<int>(random.Between(1, 20));
  if (random.Chance(3, 4)) world.object_user.key_eighths = random.Between(2, 6);
  if (!swarm.classes.Has(FaultClass::kTinyKnobs)) return;
  table.keys_per_edit_max = LogUniform(random, 2, 32);
  table.edit_answer_bytes_max = LogUniform(random, 100, 1000);
}

// In one seed of three, servers check the age of their state by themselves, as lockd does.
void DrawAgeChecks(Random random, LockSwarm& world) {
  if (random.Chance(1, 3))
    world.server.age_check_interval = LogUniform(random, milliseconds{500}, seconds{5});
}

// [S24] As in a new cluster of lockd, whose founders' clocks differ. No older program runs there.
// Half of these begin just before the end of an epoch.
void DrawOpening(Random random, const Swarm& swarm, LockSwarm& world) {
  FaultClasses classes = swarm.classes;
  if (MayReadStale(swarm)) classes.Remove(FaultClass::kReadLeases);  // as the run will
  if (HasUpgrades(swarm) || NewestCore(classes) < kTermsLevel || random.Chance(1, 4)) return;
  const std::uint64_t end = random.Between(7, 31) * lockservice::kTokensPerEpoch;
  const std::uint64_t before = random.Chance(1, 2) ? 200 : lockservice::kTokensPerEpoch;
  world.first_index = CommandIndex{end - random.Between(20, before)};
}

}  // namespace

LockSwarm DrawLockSwarm(const Swarm& swarm) {
  const Chance chance(swarm.seed);
  LockSwarm world;
  DrawLoad(chance.Of(Subject::kWorkload, 1), swarm, world);
  DrawTimes(chance.Of(Subject::kWorkload, 2), swarm, world);
  DrawOddities(chance.Of(Subject::kWorkload, 4), swarm, world);
  DrawObjects(chance.Of(Subject::kWorkload, 5), swarm, world);
  DrawLeases(chance.Of(Subject::kWorkload, 6), swarm, world);
  DrawKeys(chance.Of(Subject::kWorkload, 41), swarm, world);
  DrawAgeChecks(chance.Of(Subject::kWorkload, 23), world);
  DrawOpening(chance.Of(Subject::kWorkload, 155), swarm, world);
  Random tiny = chance.Of(Subject::kWorkload, 3);
  if (swarm.classes.Has(FaultClass::kTinyKnobs)) DrawTinyTables(tiny, world);
  for (std::uint64_t i = 1; i <= swarm.machines(); ++i)
    world.server.nodes[NodeId{i}] = {EndpointOf(NodeId{i}), EndpointOf(NodeId{i})};
  world.client.endpoints = EndpointsOf(swarm);
  return world;
}

LockSwarm DrawLockSwarmForDoors(const Swarm& swarm) {
  Swarm roomy = swarm;
  roomy.classes.Remove(FaultClass::kTinyKnobs);
  LockSwarm world = DrawLockSwarm(roomy);
  world.has_doors = true;
  world.clients = Chance(swarm.seed).Of(Subject::kWorkload, 31).Below(3);
  world.object_users = 0;
  world.server.age_check_interval = seconds{1};  // as in lockd, whose doors go by it
  world.user.think_mean = seconds{1};
  return world;
}

}  // namespace paxos::sim
