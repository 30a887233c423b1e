#include "sim/real/world.h"

#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

std::string AddressOf(const os::Machine& machine, const char* port) {
  return "10.0.0." + std::to_string(machine.address & 0xff) + port;
}

}  // namespace

std::string Server::PeerAddress() const { return AddressOf(*machine, ":7101"); }
std::string Server::ClientAddress() const { return AddressOf(*machine, ":7201"); }
std::string Server::Description() const {
  return name() + "=" + PeerAddress() + "," + ClientAddress();
}

void World::Say(std::string_view text) {
  const os::InKernel in_kernel;
  os::kernel().Say(*os::kernel().scheduler.running().process, text);
}

void World::Fail(std::string_view tag, std::string_view what) {
  const os::InKernel in_kernel;
  if (violation) return;
  Say("FAILED: " + std::string(what));
  violation = {std::string(tag), os::kernel().trace.WithoutFolder(what), now()};
  os::kernel().scheduler.Wake(os::kernel().processes.director());
}

std::string World::Endpoints() const {
  std::string all;
  for (const Server& server : servers) all += (all.empty() ? "" : ",") + server.ClientAddress();
  return all;
}

void World::OnAsking(std::size_t client, std::size_t group) {
  std::optional<Time>& since = clients[client].waits_since[group];
  if (!since) since = now();
}

void World::OnAnswer(std::size_t client, std::size_t group) {
  clients[client].waits_since[group].reset();
}

Duration World::DrawRest(Random& random) const {
  constexpr Duration kSpell = seconds{5};
  const auto spell = static_cast<std::uint64_t>(now().time_since_epoch() / kSpell);
  const std::uint64_t mood = plan.chance.KeyOf(Subject::kWorkload, spell) % 8;
  const Duration usual = milliseconds{80} * static_cast<int>(clients.size() * groups.size());
  const Duration rest = Exponential(random.Next(), mood == 0 ? usual / 6 : usual);
  return mood < 6 ? rest : rest + kSpell - now().time_since_epoch() % kSpell;
}

}  // namespace paxos::sim::real
