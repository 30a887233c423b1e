#include "sim/real/upgrades.h"

#include <utility>

namespace paxos::sim::real {

using detail::ProgramVersion;

Upgrades::Upgrades(World& world, const Deployment& deployment, Supervisor& supervisor,
                   Operator& the_operator, Injector& injector)
    : world_(world),
      deployment_(deployment),
      supervisor_(supervisor),
      operator_(the_operator),
      injector_(injector),
      rollout_(detail::DrawRollout(world.plan.chance, world.servers.size(), world.plan.noise)),
      fine_at_(world.servers.size()) {
  for (Server& server : world.servers) server.installed = ProgramVersion::kFormer;
}

void Upgrades::Prepare() {
  is_prepared_ = !rollout_.holds_level_for;
  if (is_prepared_) return;
  operator_.Add({.text = "hold",
                 .run = [this] { return deployment_.HoldLevel(); },
                 .then =
                     [this](Supervisor& /*supervisor*/) {
                       is_prepared_ = true;
                       world_.is_level_held = rollout_.holds_level_for.has_value();
                     }});
}

void Upgrades::Advance() {
  if (!begun_ && is_prepared_ && world_.is_founded) begun_ = injector_.now();
  if (!begun_) return;
  const Duration passed = injector_.now() - *begun_;
  for (; done_ < rollout_.changes.size() && rollout_.changes[done_].after <= passed; ++done_)
    CarryOut(rollout_.changes[done_]);
  if (rollout_.holds_level_for && *rollout_.holds_level_for <= passed) ReleaseLevel();
}

void Upgrades::ReleaseLevel() {
  if (!std::exchange(rollout_.holds_level_for, std::nullopt)) return;
  world_.is_level_held = false;
  operator_.Add({"release", [this] { return deployment_.ReleaseLevel(); }});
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
  ReleaseLevel();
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
