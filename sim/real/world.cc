#include "sim/real/world.h"

#include <thread>

#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

std::string AddressOf(const os::Machine& machine, const char* port) {
  return "10.0.0." + std::to_string(machine.address & 0xff) + port;
}

// It only asks, and does so soon after each call of another client.
constexpr std::size_t kWatcher = 2;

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
  violation = {std::string(tag), os::kernel().trace.WithoutFolder(what), now()};
  Say("FAILED: " + violation->what);
  os::kernel().scheduler.Wake(os::kernel().processes.director());
}

std::string World::InGroup(std::size_t group) const {
  return groups.size() > 1 ? "in group " + std::to_string(group) + ", " : "";
}

std::string World::Endpoints() const {
  std::string all;
  for (const Server& server : servers) all += (all.empty() ? "" : ",") + server.ClientAddress();
  return all;
}

bool World::DrawIsQuestion(std::size_t client, std::size_t group, Random& random) const {
  if (client == kWatcher) return true;
  const Waits& waits = clients[client].waits_since[group];
  return waits.call.has_value() == waits.question.has_value() ? random.Chance(1, 3)
                                                              : waits.question.has_value();
}

void World::OnAsking(std::size_t client, std::size_t group, bool is_question) {
  Waits& waits = clients[client].waits_since[group];
  std::optional<Time>& since = is_question ? waits.question : waits.call;
  if (!since) since = now();
}

void World::OnAnswer(std::size_t client, std::size_t group, bool is_question) {
  Waits& waits = clients[client].waits_since[group];
  (is_question ? waits.question : waits.call).reset();
}

void World::Rest(std::size_t client, std::size_t group, Random& random) const {
  if (client == kWatcher) {
    const Time seen = groups[group].called_at;
    do {
      std::this_thread::sleep_for(milliseconds{40});
    } while (groups[group].called_at == seen && !clients[client].waits_since[group].Longest() &&
             !have_faults_ended);
    return;
  }
  const Time end = now() + DrawRest(client, group, random);
  do {
    std::this_thread::sleep_for(std::min<Duration>(end - now(), milliseconds{500}));
  } while (now() < end && !is_rush && !have_faults_ended);
}

Duration World::DrawRest(std::size_t client, std::size_t group, Random& random) const {
  constexpr Duration kSpell = seconds{5};
  const auto spell = static_cast<std::uint64_t>(now().time_since_epoch() / kSpell);
  const std::uint64_t mood = plan.chance.KeyOf(Subject::kWorkload, spell) % 8;
  const Duration usual = milliseconds{80} * static_cast<int>(clients.size());
  if (is_rush) return Exponential(random.Next(), usual / 8);
  if (clients[client].waits_since[group].Longest()) return Exponential(random.Next(), usual);
  const bool is_slow_client =
      client > 0 && plan.chance.Of(Subject::kClient, 0, client).Chance(1, 2);
  // Only blocks that all groups have left behind may be damaged at will.
  const bool is_slow_group = group > 0 && !plan.classes.Has(FaultClass::kDamage) &&
                             plan.chance.Of(Subject::kClient, 1, group).Chance(1, 2);
  if (is_slow_group) return DurationBetween(random, {}, 3 * kSpell);
  if (is_slow_client) return DurationBetween(random, {}, kSpell / 2);
  const Duration rest = Exponential(random.Next(), mood == 0 ? usual / 6 : usual);
  return mood < 6 ? rest : rest + kSpell - now().time_since_epoch() % kSpell;
}

}  // namespace paxos::sim::real
