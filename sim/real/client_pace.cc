#include "sim/real/client_pace.h"

#include <thread>

namespace paxos::sim::real {
namespace {

// It only asks, and does so soon after each call of another client.
constexpr std::size_t kWatcher = 2;

}  // namespace

bool ClientPace::DrawIsQuestion(Random& random) const {
  if (client == kWatcher) return true;
  return waits().call.has_value() == waits().question.has_value() ? random.Chance(1, 3)
                                                                  : waits().question.has_value();
}

void ClientPace::OnAsking(bool is_question) const {
  std::optional<Time>& since = is_question ? waits().question : waits().call;
  if (!since) since = World::now();
}

void ClientPace::OnAnswer(bool is_question) const {
  (is_question ? waits().question : waits().call).reset();
  waits().trusted = world.instance();
}

void ClientPace::OnToldOfAnother(bool is_question) const {
  OnAnswer(is_question);
  waits().trusted.reset();
}

void ClientPace::Rest(Random& random) const {
  if (client == kWatcher) {
    const Time seen = world.groups[group].called_at;
    do {
      std::this_thread::sleep_for(milliseconds{40});
    } while (world.groups[group].called_at == seen && !waits().Longest() &&
             !world.have_faults_ended);
    return;
  }
  const Time end = World::now() + DrawRest(random);
  do {
    std::this_thread::sleep_for(std::min<Duration>(end - World::now(), milliseconds{500}));
  } while (World::now() < end && !world.is_rush && !world.have_faults_ended);
}

Duration ClientPace::DrawRest(Random& random) const {
  constexpr Duration kSpell = seconds{5};
  const auto spell = static_cast<std::uint64_t>(World::now().time_since_epoch() / kSpell);
  const std::uint64_t mood = world.plan.chance.KeyOf(Subject::kWorkload, spell) % 8;
  const Duration usual = milliseconds{80} * static_cast<int>(world.clients.size());
  if (world.is_rush) return Exponential(random.Next(), usual / 8);
  if (waits().Longest()) return Exponential(random.Next(), usual);
  const bool is_slow_client =
      client > 0 && world.plan.chance.Of(Subject::kClient, 0, client).Chance(1, 2);
  // Only blocks that all groups have left behind may be damaged at will.
  const bool is_slow_group = group > 0 && !world.plan.classes.Has(FaultClass::kDamage) &&
                             world.plan.chance.Of(Subject::kClient, 1, group).Chance(1, 2);
  if (is_slow_group) return DurationBetween(random, {}, 3 * kSpell);
  if (is_slow_client) return DurationBetween(random, {}, kSpell / 2);
  const Duration rest = Exponential(random.Next(), mood == 0 ? usual / 6 : usual);
  return mood < 6 ? rest : rest + kSpell - World::now().time_since_epoch() % kSpell;
}

}  // namespace paxos::sim::real
