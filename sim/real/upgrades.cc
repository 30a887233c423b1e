#include "sim/real/upgrades.h"

#include <utility>

namespace paxos::sim::real {

using detail::ProgramVersion;

Upgrades::Upgrades(World& world, Supervisor& supervisor, Injector& injector)
    : world_(world),
      supervisor_(supervisor),
      injector_(injector),
      rollout_(detail::DrawRollout(world.plan.chance, world.servers.size(), world.plan.noise)),
      fine_at_(world.servers.size()) {
  for (Server& server : world.servers) server.installed = ProgramVersion::kFormer;
}

void Upgrades::Advance() {
  for (; done_ < rollout_.size() && rollout_[done_].at <= injector_.now(); ++done_)
    CarryOut(rollout_[done_]);
}

// Its peers may shun a server of the former version, which then runs, but does not get ready.
void Upgrades::Tend() {
  constexpr Duration kReadyWithin = seconds{5};
  for (std::size_t i = 0; i < world_.servers.size(); ++i) {
    Server& server = world_.servers[i];
    if (server.installed == ProgramVersion::kNew || server.is_ready || !world_.MayRefuseFormer())
      fine_at_[i] = World::now();
    if (server.is_ready && server.has_run_new && server.runs == ProgramVersion::kFormer)
      world_.Hit(RealMark::kWentBack);
    if (std::exchange(server.was_refused, false) || World::now() > fine_at_[i] + kReadyWithin)
      UpgradeAtOnce(server);
  }
}

void Upgrades::Finish() {
  for (Server& server : world_.servers) {
    if (server.installed == ProgramVersion::kFormer || server.runs == ProgramVersion::kFormer)
      UpgradeAtOnce(server);
  }
}

// The injector's time may stand still, so it could not end an outage.
void Upgrades::UpgradeAtOnce(Server& server) {
  server.installed = ProgramVersion::kNew;
  World::Say(server.name() + " is killed, and gets the new version");
  supervisor_.Kill(server);
}

void Upgrades::CarryOut(const detail::VersionChange& change) {
  Server& server = world_.servers[change.server];
  server.installed = change.to;
  World::Say(server.name() + " gets the " +
             (change.to == ProgramVersion::kNew ? "new version" : "former version"));
  injector_.Restart(server, change);
}

}  // namespace paxos::sim::real
