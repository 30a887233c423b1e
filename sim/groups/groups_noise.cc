#include "sim/groups/groups_noise.h"

#include <algorithm>

#include "sim/world/chance.h"

namespace paxos::sim::detail {
namespace {

enum class GroupsFault : std::uint8_t {
  kKill,
  kPowerLoss,
  kPowerLossOfAll,
  kFreeze,
  kCut,
  kOneWayCut,
  kIsolation,
  kReset,
  kHungGroup,
  kStoppedGroup,
  kHungDatabase,
  kResignation,
  kBulk,
};

// Returns what ends the fault, if anything has to.
EventQueue::Action InjectIntoGroups(GroupsWorld& world, GroupsFault fault) {
  GroupsWorld::Machine& victim = world.AnyMachine();
  GroupsWorld::Machine& peer = world.AnyMachineBut(victim);
  const std::size_t group = world.random().Below(GroupsWorld::kGroups);
  GroupMember& member = victim.members.at(group);
  const auto reconnect = [&world, &victim] {
    victim.site.unheard.clear();
    for (auto& each : world.machines()) each.site.unheard.erase(victim.site.id);
  };
  switch (fault) {
    case GroupsFault::kKill:
      world.ResetTrunks(victim);
      [[fallthrough]];
    case GroupsFault::kPowerLoss:
      world.Crash(victim);
      return [&] { world.Start(victim); };
    case GroupsFault::kPowerLossOfAll:
      for (auto& each : world.machines()) world.Crash(each);
      for (auto& each : world.machines()) world.Start(each);
      return {};
    case GroupsFault::kFreeze:
      victim.site.is_frozen = true;
      return [&] { world.Thaw(victim); };
    case GroupsFault::kCut:
      peer.site.unheard.insert(victim.site.id);
      [[fallthrough]];
    case GroupsFault::kOneWayCut:
      victim.site.unheard.insert(peer.site.id);
      return reconnect;
    case GroupsFault::kIsolation:
      for (auto& each : world.machines()) {
        each.site.unheard.insert(victim.site.id);
        victim.site.unheard.insert(each.site.id);
      }
      return reconnect;
    case GroupsFault::kReset:  // one end notices it late
      if (TrunkEnd* end = world.TrunkBetween(victim, peer)) {
        if (world.random().Chance(1, 2)) end = &end->other();
        end->Break();
        return [end] { end->other().Break(); };
      }
      return {};
    case GroupsFault::kHungGroup:
      member.Hang();
      return [&] { member.Resume(); };
    case GroupsFault::kStoppedGroup:
      member.Stop();
      return [&, group] { world.StartMember(victim, group); };
    case GroupsFault::kHungDatabase:
      victim.journal.groups().at(group).hangs = true;
      return [&, group] {
        victim.journal.groups().at(group).hangs = false;
        world.SyncSoon(victim);
      };
    case GroupsFault::kResignation:
      member.Resign();
      return {};
    case GroupsFault::kBulk:
      if (BulkTransfer* bulk = world.BeginBulk(victim, peer, {})) return [bulk] { bulk->Finish(); };
  }
  return {};
}

}  // namespace

void LoadGroups(GroupsWorld& world, Duration time) {
  Random& random = world.random();
  for (const Time end = world.queue().now() + time; world.queue().now() < end;) {
    world.Pass(Exponential(random.Next(), milliseconds{20}));
    const std::size_t group = random.Below(random.Between(1, GroupsWorld::kGroups));
    GroupMember& any = world.AnyMachine().members.at(group);
    GroupMember* const leader = any.IsLeading() ? &any : world.Leader(group);
    if (leader == nullptr || random.Chance(1, 2))
      any.Read();
    else
      leader->Propose(random.Chance(1, 20) ? SharedJournal::kBatchBytesMax : 0);
  }
}

void DisturbGroups(GroupsWorld& world) {
  Random& random = world.random();
  Time end = world.queue().now();
  for (std::uint64_t faults = random.Between(4, 16); faults > 0; --faults) {
    LoadGroups(world, DurationBetween(random, {}, milliseconds{1000}));
    const auto fault =
        static_cast<GroupsFault>(random.Between(0, static_cast<std::uint64_t>(GroupsFault::kBulk)));
    const Time until =
        world.queue().now() + LogUniform(random, milliseconds{50}, milliseconds{3200});
    if (auto repair = InjectIntoGroups(world, fault)) world.queue().At(until, std::move(repair));
    end = std::max(end, until);
  }
  LoadGroups(world, end - world.queue().now());
}

}  // namespace paxos::sim::detail
