#include "sim/real/disasters.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <thread>

#include "quorate/admin.h"

namespace paxos::sim::real {
namespace {

using enum Disaster::Remedy;

// Numbers of a new instance begin at somebody's time of day, and some count whole seconds. So two
// clocks and a second must differ by less than an outage lasts.
constexpr Duration kClockErrorMax = seconds{1};
constexpr Duration kOutageMin = 2 * kClockErrorMax + seconds{1};

// A restore refuses an earlier epoch that is a minute ahead of the operator's clock.
constexpr Duration kAheadMax = seconds{55};

// Both instances are empty at first, or have the same backup.
bool BeginsAlike(const Disaster* last, const Disaster& next) {
  if (last == nullptr || last->remedy == kAnew) return next.remedy == kAnew;
  return next.remedy == kRestore && next.folder == last->folder;
}

Duration DayOf(const os::Machine& machine) {
  return machine.clock.Read(World::now()).time_since_epoch() + machine.epoch -
         World::now().time_since_epoch();
}

}  // namespace

Disasters::Disasters(World& world, const Deployment& deployment, Supervisor& supervisor,
                     Operator& the_operator, Injector& injector, const Availability& availability)
    : world_(world),
      deployment_(deployment),
      supervisor_(supervisor),
      operator_(the_operator),
      injector_(injector),
      availability_(availability),
      day_(DayOf(*world.servers.front().machine)) {
  Random random = world.plan.chance.Of(Subject::kSwarm, 108);
  const Duration noise = world.plan.noise;
  const Duration first = DurationBetween(random, noise / 8, noise / 2);
  const auto add = [&](bool is_disaster, Duration from, Duration to) {
    events_.push_back({Time{DurationBetween(random, from, to)}, is_disaster, random.Next()});
  };
  add(false, {}, first);
  add(true, first, first);
  for (std::uint64_t more = random.Below(3); more > 0; --more) add(false, {}, noise * 3 / 4);
  for (std::uint64_t more = random.Below(3); more > 0; --more) add(true, first, noise * 3 / 4);
  std::ranges::stable_sort(events_, {}, &Event::at);
  SetClocks(random);
}

bool Disasters::Advance(Time now) {
  if (events_.empty() || now < events_.front().at || !operator_.IsIdle()) return false;
  const Event event = events_.front();
  events_.pop_front();
  event.is_disaster ? Strike(Random(event.choice)) : BackUp();
  return event.is_disaster;
}

void Disasters::BackUp() {
  const std::string folder = "../tmp/backup" + std::to_string(backups_.size());
  backups_.push_back({folder, world_.instance(), World::now()});
  operator_.Add({"backup --to " + folder, [this, folder] {
                   MakeEmptyFolder(folder);
                   return deployment_.BackUpAll(folder);
                 }});
}

Disaster Disasters::Draw(Random& random) const {
  Disaster disaster{.remedy = std::array{kAnew, kRestore, kSalvage}.at(random.Below(3)),
                    .instance = world_.instance(),
                    .struck = World::now(),
                    .settled = availability_.settled_until(),
                    .backup = backups_.back()};
  // If an epoch is ahead of the clocks, only a host that knows of it can make the next one higher.
  const bool needs_survivor = std::ranges::any_of(
      world_.disasters, [](const Disaster& each) { return each.operator_ahead > Duration{}; });
  if (needs_survivor && random.Chance(1, 3)) disaster.remedy = kAnew;
  // Only a host that starts again salvages its replicas by itself.
  const bool keeps_one = needs_survivor || (disaster.remedy == kSalvage &&
                                            deployment_.CanKeepSurvivor() && random.Chance(1, 2));
  // Disks may also be left of a majority whose machines are gone.
  const std::size_t drawn = disaster.remedy == kSalvage ? random.Between(1, 3) : random.Below(2);
  const std::size_t survivors = keeps_one ? 1 : drawn;
  while (disaster.survivors.count() < survivors)
    disaster.survivors.set(random.Below(world_.servers.size()));
  disaster.keeps_survivor =
      survivors == 1 && deployment_.CanKeepSurvivor() && (keeps_one || random.Chance(2, 3));
  if (deployment_.CanKeepSurvivor() && !needs_survivor && random.Chance(1, 2))
    disaster.operator_ahead = DurationBetween(random, kAheadMax / 2, kAheadMax);
  disaster.is_hurried = disaster.remedy == kAnew && random.Chance(1, 2);
  if (disaster.remedy == kRestore) {
    const Disaster* const last = world_.origin();
    const bool repeats = last != nullptr && last->remedy == kRestore && random.Chance(1, 2);
    disaster.backup = repeats ? last->backup : backups_[random.Below(backups_.size())];
  }
  disaster.folder = disaster.remedy == kSalvage
                        ? "../tmp/salvaged" + std::to_string(disaster.instance)
                        : disaster.backup.folder;
  disaster.reuses_cluster_file = BeginsAlike(world_.origin(), disaster) && random.Chance(2, 3);
  return disaster;
}

// The faults before it decide who lags. There are none until the new instance is ready.
void Disasters::Strike(Random random) {
  const Disaster disaster = Draw(random);
  World::Say("a disaster ends instance " + std::to_string(disaster.instance));
  world_.is_in_disaster = true;
  for (std::size_t i = 0; i < world_.servers.size(); ++i) {
    Server& server = world_.servers[i];
    ++server.holds;
    if (!disaster.survivors.test(i)) {
      supervisor_.ReplaceDisk(server);
      continue;
    }
    World::Say(server.name() + " loses power, and keeps its disk");
    supervisor_.PowerOff(server, static_cast<os::Unsynced>(random.Below(4)), random.Next());
  }
  injector_.EndAll();
  SetClocks(random);
  if (disaster.operator_ahead > Duration{}) {
    World::Say("the operator's clock is ahead");
    operator_.machine().epoch += disaster.operator_ahead;
    world_.Hit(RealMark::kOperatorAhead);
  }
  const Time over = World::now() + DurationBetween(random, kOutageMin, 2 * kOutageMin);
  const auto rescue = [this, disaster, over] {
    std::this_thread::sleep_for(over - World::now());
    if (disaster.remedy == kSalvage) MakeEmptyFolder(disaster.folder);
    return deployment_.Rescue(disaster);
  };
  operator_.Add({disaster.remedy == kAnew      ? "give the data up"
                 : disaster.remedy == kRestore ? "choose " + disaster.folder
                                               : "salvage",
                 rescue});
  operator_.Add({.text = "prepare",
                 .run = [this, disaster] { return deployment_.PrepareAgain(disaster); },
                 .then = [this, disaster, draws = Random(random.Next())](
                             Supervisor& /*unused*/) { StartFounders(disaster, draws); }});
}

void Disasters::StartFounders(const Disaster& disaster, Random random) {
  world_.Hit(disaster.remedy == kAnew      ? RealMark::kMadeAnew
             : disaster.remedy == kRestore ? RealMark::kRestored
                                           : RealMark::kSalvaged);
  if (disaster.remedy == kRestore &&
      std::ranges::count(world_.disasters, disaster.folder, &Disaster::folder) > 0)
    world_.Hit(RealMark::kRestoredTwice);
  world_.disasters.push_back(disaster);
  for (std::size_t i = 0; i < world_.servers.size(); ++i) {
    Server& server = world_.servers[i];
    server.is_survivor = disaster.keeps_survivor && disaster.survivors.test(i);
    if (!server.is_survivor) {
      if (disaster.survivors.test(i)) supervisor_.ReplaceDisk(server);
      server.disk = Server::Disk::kFirst;
      server.new_disks = 0;
      server.may_be_in_doubt = server.may_find_damage = false;
    }
    --server.holds;
    const Duration late = random.Chance(1, 4) ? seconds{4} : milliseconds{500};
    server.starts_at = World::now() + DurationBetween(random, {}, late);
  }
  Command found{"found instance " + std::to_string(world_.instance()),
                [this] { return deployment_.FoundAgain(*world_.origin()); }};
  if (random.Chance(1, 3)) found.is_killed_after = LogUniform(random, milliseconds{20}, seconds{2});
  operator_.Add(std::move(found));
}

void Disasters::SetClocks(Random& random) const {
  for (os::Machine& machine : os::kernel().machines) {
    machine.clock.Change(World::now(), {});
    const Duration error = DurationBetween(random, {}, 2 * kClockErrorMax) - kClockErrorMax;
    machine.epoch += day_ + error - DayOf(machine);
  }
}

std::vector<std::string> Remains::SourcesWith(const std::string& backup) const {
  std::vector<std::string> sources = directories;
  if (has_own_backup || sources.empty()) sources.push_back(backup);
  return sources;
}

// Each call is on two of the three voters' disks when it is acknowledged.
Remains RemainsOf(const World& world, const Disaster& disaster, const std::string& directory) {
  Remains remains;
  if (disaster.remedy == kAnew) return remains;
  remains.has_own_backup = disaster.backup.instance == disaster.instance;
  if (remains.has_own_backup) remains.keeps_until = disaster.backup.begun;
  if (disaster.remedy == kRestore) return remains;
  std::size_t sound = 0;
  for (std::size_t i = 0; i < world.servers.size(); ++i) {
    const std::string path = "../" + world.servers[i].name() + "/" + directory;
    if (!disaster.survivors.test(i) || !std::filesystem::exists(path)) continue;
    remains.directories.push_back(path);
    if (!world.servers[i].may_find_damage) ++sound;
  }
  remains.may_be_damaged = sound < remains.directories.size();
  if (sound > 0)
    remains.keeps_until = std::max(remains.keeps_until, sound > 1 ? kEndOfTime : disaster.settled);
  return remains;
}

Status SaveState(const World& world, const std::string& path) {
  const auto saved = service::Backup({.servers = world.Endpoints()}, path);
  return saved ? Status::Ok() : saved.error();
}

void MakeEmptyFolder(const std::string& folder) {
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory(folder);
}

}  // namespace paxos::sim::real
