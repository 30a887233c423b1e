#include "sim/real/injector.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/real/os/socket.h"

namespace paxos::sim::real {
namespace {

void Tell(const Unit& unit, std::string_view what, Duration span) {
  World::Say(fmt::format("{} {}, for {} ms", unit.name(), what, span / milliseconds{1}));
}

bool IsClogForGood(const Fault& fault) {
  return fault.what == FaultClass::kClog && fault.Pick(0, 2) == 0;
}

bool ImpairsOneServer(const Fault& fault) {
  using enum FaultClass;
  constexpr std::array kOthers = {kHarshCrash, kSuspend, kClients, kDrift, kLoss};
  return std::ranges::count(kOthers, fault.what) == 0 && !IsClogForGood(fault);
}

}  // namespace

void Injector::Advance(Duration span) {
  for (now_ += span; !ends_.empty() && ends_.begin()->first <= now_;) {
    ends_.extract(ends_.begin()).mapped()();
    world_.disturbed_at = World::now();
  }
}

void Injector::EndAll() {
  crashes_due_.clear();
  while (!ends_.empty()) ends_.extract(ends_.begin()).mapped()();
  world_.disturbed_at = World::now();
}

void Injector::Tend() {
  for (const std::function<void()>& crash : std::exchange(crashes_due_, {})) crash();
  if (std::exchange(leads_seen_, world_.counts.leads) != world_.counts.leads) OnNewLeader();
}

// A client that starts anew finds the new leader, while others may still talk to the old one. It
// must not have waited for long, or an outage would be forgotten.
void Injector::OnNewLeader() {
  if (!world_.plan.classes.Has(FaultClass::kClients) || world_.have_faults_ended) return;
  ClientUnit& client = world_.clients[leads_seen_ % 2];
  const auto has_waited = [](const Waits& waits) {
    return waits.Longest().value_or(kEndOfTime) < World::now() - seconds{1};
  };
  if (client.process == nullptr || std::ranges::any_of(client.waits_since, has_waited)) return;
  World::Say(client.name() + " is killed");
  supervisor_.Kill(client);
}

void Injector::After(Duration span, std::function<void()> end) {
  world_.disturbed_at = World::now();
  ends_.emplace(now_ + span, std::move(end));
}

void Injector::Impair(Server& server, Duration span, Harm harm, std::function<void()> end) {
  ++server.impairments;
  if (harm == Harm::kPutsOut && server.outages++ == 0) server.out_since = World::now();
  After(span, [&server, harm, end = std::move(end)] {
    --server.impairments;
    if (harm == Harm::kPutsOut && --server.outages == 0) server.out_since.reset();
    end();
    if (server.impairments == 0) World::Say(server.name() + " has no fault any more");
  });
}

void Injector::Begin(const Fault& fault) {
  const bool hits_leader = world_.last_leader != nullptr && fault.Pick(8, 3) == 0;
  Server& server =
      hits_leader ? *world_.last_leader : world_.servers[VictimOf(fault, world_.servers.size())];
  os::Machine& machine = *server.machine;
  const auto is_another = [&](const Server& each) {
    return &each != &server && each.impairments > 0;
  };
  if (world_.plan.spares_a_majority && ImpairsOneServer(fault) &&
      std::ranges::any_of(world_.servers, is_another))
    return;
  switch (fault.what) {
    case FaultClass::kCrash:
      if (fault.Pick(0, 3) == 0) return CrashAtDiskCall(server, fault);
      return fault.Pick(0, 3) == 1 ? CrashTwice(server, fault) : Crash(server, fault);
    case FaultClass::kHarshCrash:
      world_.Hit(RealMark::kBlackout);
      for (Server& each : world_.servers) {
        Fault own = fault;
        own.lasts = &each == &server ? fault.lasts : fault.lasts / 8;
        Crash(each, own);
      }
      return;
    case FaultClass::kPause:
      Freeze(server, fault.lasts);
      return Impair(server, fault.lasts, Harm::kPutsOut, [] {});
    case FaultClass::kSuspend:
      return FreezeAll();
    case FaultClass::kSlowTurns:
      Tell(server, "has a busy processor", fault.lasts);
      machine.stall_max = milliseconds{20 + fault.Pick(0, 600)};
      return Impair(server, fault.lasts, Harm::kHampers, [&machine] { machine.stall_max = {}; });
    case FaultClass::kClients:
      return DisturbClient(fault);
    case FaultClass::kDrift:
      return ChangeClock(server, fault);
    case FaultClass::kPartition:
    case FaultClass::kOneWay:
      return fault.Pick(7, 4) == 0 ? HideFromClients(server, fault) : ChangeLinks(server, fault);
    case FaultClass::kTails:
      return ChangeLinks(server, fault);
    case FaultClass::kLoss:
      World::Say("connections of " + server.name() + " are reset");
      for (Random random(fault.choice);
           const auto& socket : os::kernel().network.ConnectionsOf(machine))
        if (random.Chance(1, 3)) socket->Reset();
      return After({}, [] {});
    case FaultClass::kClog:
      return IsClogForGood(fault) ? Silence(server, fault) : Clog(server, fault);
    case FaultClass::kStrangers:
      return PassAddressOn(server, fault);
    case FaultClass::kDiskStall:
      Tell(server, "has a disk that hangs", fault.lasts);
      ++machine.disk->hangs;
      return Impair(server, fault.lasts, Harm::kPutsOut, [&machine] { --machine.disk->hangs; });
    case FaultClass::kSlowDisk:
      Tell(server, "has a slow disk", fault.lasts);
      machine.disk->sync_delay = milliseconds{10 + fault.Pick(0, 500)};
      return Impair(server, fault.lasts, Harm::kHampers,
                    [&machine] { machine.disk->sync_delay = {}; });
    case FaultClass::kDiskFull:
      return FillDisk(server, fault);
    case FaultClass::kDiskFailure:
      return FailDisk(server, fault);
    default:
      return;
  }
}

// ---- processes ----------------------------------------------------------------------------------

void Injector::Restart(Server& server, const detail::VersionChange& change) {
  const Fault fault{.choice = static_cast<std::uint64_t>(change.down_for.count()),
                    .lasts = change.down_for};
  Crash(server, fault, change.is_clean_stop ? 0 : 1 + fault.Pick(1, 7));
}

void Injector::Crash(Server& server, const Fault& fault) { Crash(server, fault, fault.Pick(1, 8)); }

void Injector::Crash(Server& server, const Fault& fault, std::uint64_t how) {
  const bool is_frozen = server.process != nullptr && server.process->is_frozen;
  if (how == 0 && !is_frozen) {
    Tell(server, "is stopped", fault.lasts);
    Supervisor::Stop(server);
  } else if (how < 4) {
    Tell(server, "is killed", fault.lasts);
    supervisor_.Kill(server);
  } else {
    Tell(server, "loses power", fault.lasts);
    const std::uint64_t draw = Mix(fault.choice, server.machine->address);
    supervisor_.PowerOff(server, static_cast<os::Unsynced>(draw % 4), draw);
  }
  ++server.holds;
  Impair(server, fault.lasts, how == 0 ? Harm::kHampers : Harm::kPutsOut, [this, &server] {
    --server.holds;
    if (server.is_stopping) supervisor_.Kill(server);
  });
}

// Most of the time a disk has nothing under way, and seldom a change of names.
void Injector::CrashAtDiskCall(Server& server, const Fault& fault) {
  os::Disk& disk = *server.machine->disk;
  if (disk.before_step) return;
  Random random(fault.choice);
  const bool waits_for_names = random.Chance(1, 2);
  const auto left = std::make_shared<std::uint64_t>(LogUniform(random, 1, 40));
  disk.before_step = [this, &server, fault, left,
                      counts = !waits_for_names](os::Disk::Step step) mutable {
    counts = counts || step == os::Disk::Step::kNaming;
    if (!counts || *left == 0 || --*left > 0 || server.process == nullptr) return 0;
    CrashWhenItBlocks(server, fault);
    world_.Hit(RealMark::kCrashAtDiskCall);
    return 0;
  };
  After(seconds{4}, [&disk] { disk.before_step = nullptr; });
}

// The second time it has just begun to greet others. Its last bytes may come after it is back.
void Injector::CrashTwice(Server& server, Fault fault) {
  fault.lasts /= 8;
  Crash(server, fault);
  os::Machine& machine = *server.machine;
  if (machine.before_send) return;
  Random random(fault.choice);
  const auto left = std::make_shared<std::uint64_t>(LogUniform(random, 2, 40));
  const Duration late = DurationBetween(random, fault.lasts, fault.lasts + seconds{3});
  machine.before_send = [this, &server, fault, left, late] {
    if (*left == 0 || --*left > 0 || server.process == nullptr) return;
    if (world_.plan.classes.Has(FaultClass::kClog)) HoldOutput(server, late);
    CrashWhenItBlocks(server, fault);
    world_.Hit(RealMark::kCrashAtStart);
  };
  After(fault.lasts + seconds{2}, [&machine] { machine.before_send = nullptr; });
}

// For the server's own thread, amid a call.
void Injector::CrashWhenItBlocks(Server& server, const Fault& fault) {
  os::kernel().scheduler.Freeze(*server.process);
  os::kernel().scheduler.Wake(os::kernel().processes.director());
  crashes_due_.emplace_back([this, &server, fault] { Crash(server, fault); });
}

void Injector::Freeze(Unit& unit, Duration span) {
  if (span > Duration{}) Tell(unit, "freezes", span);
  ++unit.freezes;
  if (unit.process != nullptr) os::kernel().scheduler.Freeze(*unit.process);
  After(span, [&unit] {
    if (--unit.freezes == 0 && unit.process != nullptr) os::kernel().scheduler.Thaw(*unit.process);
  });
}

// It costs no CPU, and makes all due that happens only every ten minutes, such as a new generation
// of a journal.
void Injector::FreezeAll() {
  constexpr Duration kLong = std::chrono::minutes{10};
  for (Server& server : world_.servers) Freeze(server, {});
  for (ClientUnit& client : world_.clients) Freeze(client, {});
  World::Say("all servers and clients freeze for ten minutes");
  os::kernel().scheduler.SleepUntil(World::now() + kLong);
  world_.counts.frozen += kLong;
  for (Server& server : world_.servers) server.disk_troubled_at += kLong;
  Advance({});
}

void Injector::DisturbClient(const Fault& fault) {
  ClientUnit& client = world_.clients[fault.Pick(0, world_.clients.size())];
  if (fault.Pick(1, 2) == 0) {
    Freeze(client, fault.lasts);
  } else {
    World::Say(client.name() + " is killed");
    supervisor_.Kill(client);
  }
  ++client.impairments;
  After(fault.lasts, [&client] { --client.impairments; });
}

// The hardware's share of ClockDrift. The clock of the day may do anything that certificates bear.
void Injector::ChangeClock(Server& server, const Fault& fault) {
  constexpr std::int64_t kRateMax = 9000;
  os::Machine& machine =
      fault.Pick(0, 3) == 0 ? *world_.clients[fault.Pick(1, 2)].machine : *server.machine;
  const std::int64_t rate = (static_cast<std::int64_t>(fault.Pick(2, 3)) - 1) * kRateMax;
  const seconds step{static_cast<std::int64_t>(fault.Pick(3, 1200)) - 600};
  World::Say(fmt::format("the clock of {} runs {} ppm fast, and its time of day steps by {} s",
                         machine.name, rate, step.count()));
  machine.clock.Change(World::now(), {.rate = rate});
  machine.epoch += step;
}

// ---- networks -----------------------------------------------------------------------------------

void Injector::ChangeLinks(Server& server, const Fault& fault) {
  os::Network& network = os::kernel().network;
  const Server& other = world_.servers[fault.Pick(0, world_.servers.size())];
  const std::uint64_t reach = &other == &server ? fault.Pick(1, 2) : fault.Pick(1, 3);
  const bool hits_all = reach == 0;
  const bool hits_one = reach == 2;
  const bool is_one_way = fault.what == FaultClass::kOneWay;
  const bool hits_output = !is_one_way || fault.Pick(2, 2) == 0;
  const bool hits_input = !is_one_way || !hits_output;
  std::vector<os::Link*> links;
  for (const os::Machine& each : os::kernel().machines) {
    const bool is_server = std::ranges::count(world_.servers, &each, &Server::machine) > 0;
    const bool is_hit = hits_all || (hits_one ? &each == other.machine : is_server);
    if (&each == server.machine || !is_hit) continue;
    if (hits_output) links.push_back(&network.LinkOf(*server.machine, each));
    if (hits_input) links.push_back(&network.LinkOf(each, *server.machine));
  }
  const std::string whom = hits_one ? other.name() : hits_all ? "all" : "the other servers";
  if (fault.what != FaultClass::kTails) {
    const char* how = !is_one_way   ? "is cut off from "
                      : hits_output ? "cannot send to "
                                    : "cannot hear ";
    Tell(server, how + whom, fault.lasts);
    for (os::Link* link : links) ++link->cuts;
    return Impair(server, fault.lasts, hits_one ? Harm::kHampers : Harm::kPutsOut, [links] {
      for (os::Link* link : links) --link->cuts;
    });
  }
  Random random(fault.choice);
  const Duration delay = LogUniform(random, milliseconds{10}, milliseconds{400});
  const std::uint64_t rate = LogUniform(random, 128 << 10, 64 << 20);
  Tell(server,
       fmt::format("is {} ms and {} KiB/s away from {}", delay / milliseconds{1}, rate >> 10, whom),
       fault.lasts);
  for (os::Link* link : links) {
    link->extra_delay = delay;
    link->bytes_per_second = rate;
  }
  Impair(server, fault.lasts, Harm::kHampers, [links] {
    for (os::Link* link : links) {
      link->extra_delay = {};
      link->bytes_per_second = 0;
    }
  });
}

// The servers go on reaching each other, so this impairs none of them.
void Injector::HideFromClients(const Server& server, const Fault& fault) {
  os::Network& network = os::kernel().network;
  const bool hides_others = fault.Pick(1, 2) == 0;
  const bool is_one_way = fault.what == FaultClass::kOneWay;
  const bool hits_output = !is_one_way || fault.Pick(2, 2) == 0;
  const bool hits_input = !is_one_way || !hits_output;
  std::vector<os::Link*> links;
  for (const Server& each : world_.servers) {
    if ((&each == &server) == hides_others) continue;
    for (const ClientUnit& client : world_.clients) {
      if (hits_output) links.push_back(&network.LinkOf(*each.machine, *client.machine));
      if (hits_input) links.push_back(&network.LinkOf(*client.machine, *each.machine));
    }
  }
  Tell(server, hides_others ? "is the only one that clients reach" : "is hidden from the clients",
       fault.lasts);
  world_.Hit(RealMark::kHiddenFromClients);
  ++world_.hidings;
  if (hides_others) world_.only_reached = &server;
  for (os::Link* link : links) link->rejects = fault.Pick(3, 2) == 0;
  for (os::Link* link : links) ++link->cuts;
  After(fault.lasts, [this, links] {
    if (--world_.hidings == 0) world_.only_reached = nullptr;
    for (os::Link* link : links) --link->cuts;
  });
}

// A proxy takes all that the server's connections carry in one direction, and never passes it on.
// Later connections work, so this impairs nobody.
void Injector::Silence(const Server& server, const Fault& fault) {
  const bool hits_input = fault.Pick(1, 3) > 0;
  World::Say("connections " + std::string(hits_input ? "to " : "from ") + server.name() +
             " go silent");
  for (const auto& socket : os::kernel().network.ConnectionsOf(*server.machine))
    if ((&socket->machine() == server.machine) == hits_input) socket->Hold();
  world_.Hit(RealMark::kSilentConnection);
  After({}, [] {});
}

// A proxy stalls some connections for a while, each in one direction.
void Injector::Clog(Server& server, const Fault& fault) {
  os::Network& network = os::kernel().network;
  const auto random = std::make_shared<Random>(fault.choice);
  const auto stall = [this, random](const std::shared_ptr<os::Socket>& socket) {
    if (random->Chance(1, 2)) return;
    socket->Hold();
    After(LogUniform(*random, milliseconds{200}, seconds{12}), [socket] { socket->Release(); });
  };
  world_.Hit(RealMark::kLateBytes);
  World::Say("connections of " + server.name() + " are held up");
  const bool resets = fault.Pick(1, 2) == 0;  // so that there are new ones
  for (const auto& socket : network.ConnectionsOf(*server.machine))
    resets ? socket->Reset() : stall(socket);
  After({}, [] {});
  if (network.on_connection) return;
  // For a while, new connections are held up too, at once or after their first bytes.
  network.on_connection = [&server, stall, random](const std::shared_ptr<os::Socket>& socket) {
    if (!socket->Touches(*server.machine)) return;
    const Duration works_for = LogUniform(*random, Duration{10'000}, milliseconds{200});
    os::kernel().scheduler.At(World::now() + works_for, [stall, socket] { stall(socket); });
  };
  Impair(server, fault.lasts, Harm::kHampers, [&network] { network.on_connection = nullptr; });
}

void Injector::HoldOutput(const Server& server, Duration span) {
  Tell(server, "has its last bytes held up", span);
  for (const auto& socket : os::kernel().network.ConnectionsOf(*server.machine)) {
    if (&socket->machine() == server.machine) continue;
    socket->Hold();
    After(span, [socket] { socket->Release(); });
  }
}

void Injector::PassAddressOn(Server& server, const Fault& fault) {
  os::Network& network = os::kernel().network;
  const Server& other = world_.servers[fault.Pick(0, world_.servers.size())];
  Tell(server, "loses power, and " + other.name() + " gets its address", fault.lasts);
  supervisor_.PowerOff(server, os::Unsynced::kLost, fault.choice);
  network.Assign(server.machine->address, *other.machine);
  if (&other != &server) world_.Hit(RealMark::kAddressTaken);
  ++server.holds;
  Impair(server, fault.lasts, Harm::kPutsOut, [&server, &network] {
    --server.holds;
    network.Assign(server.machine->address, *server.machine);
  });
}

// ---- disks --------------------------------------------------------------------------------------

// A write that fails can leave a part of its record behind.
void Injector::TroubleDisk(Server& server, Duration span, std::function<void()> end) {
  ++server.disk_troubles;
  server.may_end = server.had_disk_trouble = server.may_be_in_doubt = true;
  Impair(server, span, Harm::kHampers, [&server, end = std::move(end)] {
    --server.disk_troubles;
    server.disk_troubled_at = World::now();
    end();
  });
}

void Injector::FillDisk(Server& server, const Fault& fault) {
  os::Disk& disk = *server.machine->disk;
  Random random(fault.choice);
  disk.free_bytes = random.Chance(1, 3) ? 0 : LogUniform(random, 4 << 10, 8 << 20);
  Tell(server, fmt::format("has {} KiB free", *disk.free_bytes >> 10), fault.lasts);
  TroubleDisk(server, fault.lasts, [&disk] { disk.free_bytes.reset(); });
}

void Injector::FailDisk(Server& server, const Fault& fault) {
  os::Machine& machine = *server.machine;
  Random random(fault.choice);
  if (random.Chance(1, 3) || machine.disk->before_step) {
    machine.descriptors_max = static_cast<int>(random.Between(8, 80));
    Tell(server, fmt::format("may have {} descriptors", machine.descriptors_max), fault.lasts);
    return TroubleDisk(server, fault.lasts,
                       [&machine] { machine.descriptors_max = std::numeric_limits<int>::max(); });
  }
  const std::uint64_t one_in = LogUniform(random, 2, 200);
  Tell(server, fmt::format("has a disk that fails one call in {}", one_in), fault.lasts);
  server.may_find_damage = true;
  machine.disk->before_step = [random, one_in](os::Disk::Step /*step*/) mutable {
    return random.Chance(1, one_in) ? EIO : 0;
  };
  TroubleDisk(server, fault.lasts, [&machine] { machine.disk->before_step = nullptr; });
}

}  // namespace paxos::sim::real
