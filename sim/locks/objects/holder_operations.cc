#include "sim/locks/objects/holder_operations.h"

#include <iterator>

namespace paxos::sim {
namespace {

using lockservice::Mode;

struct HolderDraw {
  Random& random;
  const LockSpec& spec;
  ObjectOperations& operations;

  std::string Note() { return "h" + std::to_string(random.Below(4)); }

  HolderSpec::Named Somebody() {
    const std::list<HolderSpec::Named>& all = spec.holders().all();
    if (!all.empty() && random.Chance(2, 3))
      return *std::next(all.begin(), static_cast<std::ptrdiff_t>(random.Below(all.size())));
    HolderSpec::Named named{{lockservice::Door::kRedis, random.Chance(1, 8) ? "u" : ""}};
    named.lock = operations.Name();
    named.note = Note();
    named.owner = lockservice::OwnerId{random.Chance(1, 8) ? 1U : 0U};
    return named;
  }

  // Mostly the one that its lock is held in.
  Mode ModeFor(const HolderSpec::Named& named) {
    const auto holds = spec.HoldsOn(named.lock);
    const Mode held = holds.empty() ? Mode::kIntentShared : holds[random.Below(holds.size())]->mode;
    constexpr std::array kOwn{Mode::kExclusive, Mode::kShared, Mode::kPermits};
    if (std::ranges::count(kOwn, held) > 0 && random.Chance(2, 3)) return held;
    return kOwn.at(random.Below(kOwn.size()));
  }

  lockservice::EnterHold Enter(const HolderSpec::Named& named) {
    lockservice::EnterHold enter{{named.lock, ModeFor(named)}, named.owner, {named.note}};
    enter.ttl = random.Chance(1, 16) ? lockservice::kEndless : operations.Ttl();
    enter.reentry = static_cast<lockservice::Reentry>(random.Below(5) % 3);
    enter.queues = enter.claim.mode == Mode::kExclusive && random.Chance(1, 2);
    if (random.Chance(3, 4)) enter.as_of = spec.index();
    if (enter.claim.mode != Mode::kPermits) return enter;
    enter.reentry = lockservice::Reentry::kReplaces;
    enter.claim.permits = random.Chance(1, 4) ? 2 : 1;
    enter.claim.limit = random.Chance(1, 3) ? 0 : static_cast<std::uint32_t>(random.Between(2, 5));
    if (random.Chance(1, 2)) enter.notes = {"p" + Note()};
    if (random.Chance(1, 3)) enter.notes.push_back("q" + Note());
    return enter;
  }

  lockservice::LeaveHold Leave(const HolderSpec::Named& named) {
    lockservice::LeaveHold leave{named.lock, named.owner, named.note, ModeFor(named)};
    leave.request = random.Chance(1, 2) ? 0 : spec.index().value() / 64 * 4 + random.Below(4);
    leave.gives_up = random.Chance(1, named.is_queued ? 2 : 16);
    if (random.Chance(1, 2)) leave.lease = named.lease;
    return leave;
  }

  // It expects the locks as they are, which they may no longer be when it is applied.
  lockservice::ActTogether Together() {
    lockservice::ActTogether together;
    for (std::uint64_t left = random.Between(1, 3); left > 0; --left) {
      const std::string name = operations.Name();
      if (random.Chance(2, 3)) together.expected.push_back(spec.StandingOf(name));
      const std::optional<lockservice::Holder> holder = spec.OldestOn(name);
      const lockservice::Proof proof{.lease = holder ? holder->session : SessionId{}};
      const std::uint64_t dice = holder ? random.Below(4) : 3;
      if (dice == 0) together.steps.emplace_back(lockservice::RenewLease{proof.lease});
      if (dice == 1)
        together.steps.emplace_back(
            lockservice::RetimeHeld{{{name}, proof, operations.Ttl()}, spec.index()});
      if (dice > 1 && holder) together.steps.emplace_back(lockservice::FreeHeld{{name}, proof});
      const lockservice::Take take{{{name}}, kFirstTakeOwner, lockservice::Queueing::kTry, "t"};
      if (dice == 3)
        together.steps.emplace_back(lockservice::OpenLease{operations.Ttl(), "", take});
    }
    return together;
  }

  lockservice::detail::ScriptCommit Script(const HolderSpec::Named& named) {
    lockservice::detail::ScriptCommit commit;
    if (random.Chance(1, 2)) commit.together = Together();
    if (random.Chance(1, 2)) {
      const auto& expected = commit.together.expected;
      commit.notes.push_back({expected.empty() ? named.lock : expected.front().name,
                              random.Chance(3, 4) ? named.note : Note(),
                              static_cast<std::uint32_t>(random.Below(3))});
    }
    const std::set<std::string> names{random.Chance(1, 4) ? operations.Name() : "fence", "meta"};
    for (const std::string& name : names) {
      const KeySpec::Key* key = spec.keys().Find(lockservice::KeySpace::kFlat, name);
      if (random.Chance(1, 2))
        commit.versions.push_back({name, key != nullptr ? key->version : CommandIndex{}});
      lockservice::detail::CompanionWrite write{name};
      if (random.Chance(3, 4)) write.bytes = std::string(random.Below(20), '1');
      if (random.Chance(2, 3))
        write.ttl = random.Chance(1, 4) ? lockservice::kEndless : operations.Ttl();
      if (random.Chance(2, 3)) commit.companions.push_back(write);
    }
    if (spec.KnowsTakeovers() && random.Chance(1, 2)) commit.new_tokens = {named.lock};
    if (spec.KnowsTakeovers() && random.Chance(1, 4)) commit.counters = {named.lock};
    return commit;
  }
};

}  // namespace

lockservice::LeaseCall DrawHolderCall(Random& random, const LockSpec& spec,
                                      ObjectOperations& operations) {
  HolderDraw draw{random, spec, operations};
  const HolderSpec::Named named = draw.Somebody();
  const std::uint64_t dice = random.Below(20);
  if (dice >= 16) return {named.tenant, ActionFor(draw.Script(named))};
  if (dice < 8) return {named.tenant, draw.Enter(named)};
  if (dice < 12) return {named.tenant, draw.Leave(named)};
  if (dice < 14) return {named.tenant, draw.Together()};
  const auto permits = static_cast<std::uint32_t>(random.Below(5));
  if (dice < 15) return {named.tenant, lockservice::DrawPermits{named.lock, permits / 2}};
  const lockservice::PutKey put{.name = lockservice::CounterOf(named.lock),
                                .bytes = permits == 0 ? "none" : std::to_string(permits),
                                .lease = SessionId{}};
  return {named.tenant, lockservice::EditKeys{.steps = {put}}};
}

}  // namespace paxos::sim
