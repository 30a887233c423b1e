#include "sim/locks/two_clusters.h"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "net/wire/hello.h"
#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

// One end of a connection.
class GreetingSide {
 public:
  explicit GreetingSide(const Host& host)
      : replica_(*host.replica()),
        instance_(paxos::detail::InstanceToTell(replica_.options(), replica_.learner())),
        hello_{.role = net::Role::kPeer,
               .node = host.id(),
               .durable = host.program()->node().durable(),
               .levels = host.announced_levels(),
               .version = 0,
               .instance = instance_} {}

  [[nodiscard]] net::Hello Say(const Levels& reader) const {
    const std::string bytes = net::PayloadOf(hello_, reader);
    return *net::ReadHello({FrameType::kHello, net::ToGroup(hello_.levels), bytes});
  }

  [[nodiscard]] Status Check(const net::Hello& theirs) const {
    const net::KnownNode known{.durable = replica_.RememberedDurable(theirs.node)};
    const Status fit = net::CheckHello(
        theirs, {.self = hello_.node, .members = {{{theirs.node, known}}}, .instance = instance_});
    return fit.ok() ? net::detail::CheckInstance(theirs, instance_) : fit;
  }

  [[nodiscard]] bool IsEndedBy(const GreetingSide& other, const Status& why) const {
    const net::HelloRefused refusal{why.code(), why.message(), other.hello_,
                                    other.replica_.RememberedDurable(hello_.node)};
    const std::string bytes = net::PayloadOf(refusal, hello_.levels);
    const auto read =
        net::ReadRefusal({FrameType::kHelloRefused, net::ToGroup(other.hello_.levels), bytes});
    return net::detail::JudgeRefusalOf(hello_, *read).code() == ErrorCode::kDamaged;
  }

 private:
  const Replica& replica_;
  paxos::detail::Instance instance_;
  net::Hello hello_;
};

struct DialOutcome {
  bool is_linked = false;
  const Host* ended = nullptr;
};

DialOutcome DialAcross(const Host& from, const Host& to) {
  const GreetingSide dialer(from);
  const GreetingSide listener(to);
  if (const Status why = listener.Check(dialer.Say({})); !why.ok())
    return {.ended = dialer.IsEndedBy(listener, why) ? &from : nullptr};
  if (const Status why = dialer.Check(listener.Say(from.announced_levels())); !why.ok())
    return {.ended = listener.IsEndedBy(dialer, why) ? &to : nullptr};
  return {.is_linked = true};
}

// Each node that runs has then passed the slots of both clusters' ids, and has that on its disk.
void FoundAt(SmallWorld& world, const std::string& place) {
  std::vector<MemberInfo> founders;
  for (const Host& each : world.hosts())
    founders.push_back({.node = each.id(), .peer_address = place + ShortText(each.id())});
  for (Host& each : world.hosts()) {
    each.Join(founders);
    each.Start();
  }
  world.Pass(seconds{4});
  world.Choose(world.hosts().front(), 20);
}

}  // namespace

int RunTwoClusters(const Swarm& swarm) {
  Swarm second = WithoutOtherFaults(swarm);
  second.seed = Mix(swarm.seed, 2);
  std::array worlds{SmallWorld(WithoutOtherFaults(swarm)), SmallWorld(second)};
  Random& random = worlds[0].random();
  const bool is_made_again = random.Chance(1, 4);
  if (!is_made_again && random.Chance(1, 3)) worlds[1].hosts().back().Retire();
  FoundAt(worlds[0], "live:");
  FoundAt(worlds[1], is_made_again ? "live:" : "test:");

  int suspects = 0;
  for (std::size_t round = 0; round < 6; ++round) {
    SmallWorld& busy = worlds.at(random.Below(2));
    if (random.Chance(1, 3)) busy.RestartSome();
    busy.Choose(busy.hosts().front(), LogUniform(random, 1, 50));
    for (const Host& from : worlds.at(round % 2).hosts()) {
      for (const Host& to : worlds.at(1 - round % 2).hosts()) {
        if (!from.IsUp() || !to.IsUp() || from.id() == to.id()) continue;
        const bool looks_old =
            from.program()->node().durable() < to.replica()->RememberedDurable(from.id());
        suspects += looks_old ? 1 : 0;
        const DialOutcome outcome = DialAcross(from, to);
        const bool is_harmed =
            outcome.ended != nullptr && outcome.ended->replica()->instance() != InstanceId{};
        PAXOS_CHECK("N1", !is_made_again || !looks_old || outcome.ended == &from, from.id(),
                    to.id());
        PAXOS_CHECK("N3", is_made_again || (!outcome.is_linked && !is_harmed), from.id(), to.id(),
                    outcome.is_linked);
      }
    }
  }
  return suspects;
}

}  // namespace paxos::sim::detail
