#include "sim/groups/groups_world.h"

#include <utility>

#include "sim/world/chance.h"

namespace paxos::sim::detail {
namespace {

// A full frame takes a few milliseconds, and a window up to half a second.
WireOptions DrawTrunkWire(Random& random) {
  WireOptions wire{.limits = {.window_bytes = LogUniform(random, 512, 32 * 1024),
                              .turn_bytes = LogUniform(random, 32, 512),
                              .channels_max = random.Between(8, 16)},
                   .latency = LogUniform(random, std::chrono::microseconds{100}, milliseconds{2})};
  wire.byte_time = DurationBetween(random, milliseconds{3}, milliseconds{6}) /
                   static_cast<int>(wire.limits.frame_bytes_max());
  return wire;
}

}  // namespace

GroupsWorld::GroupsWorld(std::uint64_t seed, JournalRunCounts& counts)
    : random_(seed), wire_(DrawTrunkWire(random_)) {
  for (NodeId id{1}; id <= NodeId{3}; ++id) machines_.emplace_back(id, random_, counts);
  for (std::size_t group = 0; group < kGroups; ++group) AddGroup(group);
}

void GroupsWorld::AddGroup(std::size_t group) {
  ReplicaOptions options;
  options.cluster = ClusterId{group + 1};
  options.membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}});
  options.levels.core = kCoreLevel;
  options.introductions_max = milliseconds{200};
  options.fetch_bytes_max = 1024;
  options.tail_bytes_max = LogUniform(random_, 256, 8192);
  options.aligns_heartbeats = random_.Chance(3, 4);
  NodeId direct{};
  if (group == kRestlessGroup && random_.Chance(1, 2))
    direct = AnyMachine().site.id;
  else if (group == kRestlessGroup)
    options.read_lease = options.election_timeout_min;
  for (Machine& each : machines_) {
    SharedJournal::Group& disk = each.journal.groups().at(group);
    const auto write = [this, &each, &disk](storage::NumberedBatch batch) {
      each.journal.Add(disk, std::move(batch));
      SyncSoon(each);
    };
    const auto trunk_to = [this, &each](NodeId peer) { return TrunkBetween(each, machine(peer)); };
    options.self = each.site.id;
    each.members.emplace_back(
        options, GroupMember::Surroundings{queue_, random_, judge(group), each.site, disk, write,
                                           trunk_to, direct});
  }
}

void GroupsWorld::Pass(Duration time) {
  const Time end = queue_.now() + time;
  while (queue_.RunNext(end)) {
  }
}

GroupsWorld::Machine& GroupsWorld::AnyMachineBut(const Machine& one) {
  return machines_.at((one.site.id.value() + random_.Below(2)) % 3);
}

GroupMember* GroupsWorld::Leader(std::size_t group) {
  for (Machine& each : machines_)
    if (each.members.at(group).IsLeading()) return &each.members.at(group);
  return nullptr;
}

// ---- processes ------------------------------------------------------------------------------

void GroupsWorld::Start(Machine& machine) {
  if (std::exchange(machine.is_up, true)) return;
  machine.site.is_frozen = false;
  ResetTrunks(machine);
  machine.journal.Start();
  for (GroupMember& member : machine.members) member.Start();
}

void GroupsWorld::Crash(Machine& machine) {
  if (!std::exchange(machine.is_up, false)) return;
  for (TrunkEnd& end : ends_)
    if (&end.site() == &machine.site) end.Break();
  for (GroupMember& member : machine.members) member.Stop();
  for (const SharedJournal::Group& disk : machine.journal.groups()) machine.journal.Judge(disk);
  machine.journal.Crash();
}

void GroupsWorld::Thaw(Machine& machine) {
  machine.site.is_frozen = false;
  for (GroupMember& member : machine.members) member.Wake();
  SyncSoon(machine);
}

void GroupsWorld::StartMember(Machine& machine, std::size_t group) {
  if (!machine.is_up || machine.members.at(group).IsUp()) return;
  machine.journal.Reattach(machine.journal.groups().at(group));
  machine.members.at(group).Start();
  SyncSoon(machine);
}

// ---- disks ----------------------------------------------------------------------------------

void GroupsWorld::SyncSoon(Machine& machine) {
  if (std::exchange(machine.syncs_soon, true)) return;
  queue_.After(DurationBetween(random_, {}, milliseconds{2}), [this, &machine] { Sync(machine); });
}

void GroupsWorld::Sync(Machine& machine) {
  machine.syncs_soon = false;
  if (!machine.is_up || machine.site.is_frozen) return;
  machine.journal.StepJournal();
  for (SharedJournal::Group& disk : machine.journal.groups())
    if (random_.Chance(2, 3)) machine.journal.SyncDatabase(disk);
  for (GroupMember& member : machine.members) member.OnSync();
  if (machine.journal.IsBusy()) SyncSoon(machine);
}

// ---- trunks ---------------------------------------------------------------------------------

TrunkEnd* GroupsWorld::TrunkBetween(Machine& dialer, Machine& listener) {
  TrunkEnd*& dialed = dialer.dialed[listener.site.id];
  if (dialed != nullptr && !dialed->is_broken()) return dialed;
  const auto hears = [](const Machine& one, const Machine& other) {
    return one.is_up && !one.site.is_frozen && !one.site.unheard.contains(other.site.id);
  };
  if (!hears(dialer, listener) || !hears(listener, dialer)) return nullptr;
  dialed = &ends_.emplace_back(queue_, wire_, Multiplexer::Side::kDialer, dialer.site);
  TrunkEnd& accepted =
      ends_.emplace_back(queue_, wire_, Multiplexer::Side::kListener, listener.site);
  dialed->Connect(accepted, DurationBetween(random_, {}, kPingInterval));
  accepted.Connect(*dialed, DurationBetween(random_, {}, kPingInterval));
  return dialed;
}

void GroupsWorld::ResetTrunks(const Machine& machine) {
  for (TrunkEnd& end : ends_)
    if (&end.site() == &machine.site || &end.other().site() == &machine.site) end.Break();
}

BulkTransfer* GroupsWorld::BeginBulk(Machine& dialer, Machine& listener,
                                     BulkTransfer::Options options) {
  TrunkEnd* const trunk = TrunkBetween(dialer, listener);
  if (trunk == nullptr) return nullptr;
  options.cluster = ClusterId{kGroups + 1 + transfers_.size()};
  options.write_bytes = wire_.limits.window_bytes * random_.Between(2, 4);
  return &transfers_.emplace_back(queue_, options, *trunk, listener.site);
}

std::size_t GroupsWorld::CountChannels() const {
  std::size_t channels = 0;
  for (const TrunkEnd& end : ends_) channels += end.is_broken() ? 0 : end.channels();
  return channels;
}

}  // namespace paxos::sim::detail
