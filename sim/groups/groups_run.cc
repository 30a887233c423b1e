#include "sim/groups/groups_run.h"

#include <algorithm>
#include <array>

#include "sim/groups/groups_noise.h"
#include "sim/judges/violation.h"
#include "sim/world/chance.h"

namespace paxos::sim::detail {
namespace {

class GroupsRun {
 public:
  GroupsRun(std::uint64_t seed, GroupsRunCounts& counts)
      : world_(seed, counts.journal), counts_(counts) {}

  void Run() {
    for (Machine& each : world_.machines()) world_.Start(each);
    DisturbGroups(world_);
    for (const std::size_t group : kAll) {
      counts_.acknowledged += world_.judge(group).counts().acknowledged;
      counts_.reads += world_.judge(group).counts().reads;
    }
    world_.Pass(kRest + 2 * kTimeout);  // the last fault may yet depose a leader
    Settle();
    TryIdleness();
    TryCommits();
    TryIsolation();
    Settle();
    random_.Chance(1, 2) ? TryLossOfAMachine() : TryLossOfALeader();
    TryLossOfPower();
    TryCleanStop();
  }

 private:
  using Machine = GroupsWorld::Machine;
  static constexpr std::array<std::size_t, GroupsWorld::kGroups> kAll = {0, 1, 2, 3};
  // What is promised is said again here, so that a change in the product shows.
  static constexpr Duration kBeat = milliseconds{50};
  static constexpr Duration kTimeout = milliseconds{500};
  static constexpr Duration kRest = milliseconds{1000};
  static constexpr Duration kSilence = milliseconds{300};  // until pings are missed
  static constexpr Duration kTransit = milliseconds{60};   // a few messages and syncs

  template <class Condition>
  void Await(const char* what, Duration time, Condition holds) {
    for (const Time end = world_.queue().now() + time; !std::ranges::all_of(kAll, holds);) {
      PAXOS_CHECK("INV-46", world_.queue().now() < end, Verbatim{what}, time, end);
      world_.Pass(milliseconds{5});
    }
  }
  void AwaitLeaders(const char* what, Duration time) {
    Await(what, time, [&](std::size_t group) { return world_.Leader(group) != nullptr; });
  }
  void AwaitFollowers(Duration time) {
    Await("a member lacks commands", time, [&](std::size_t group) {
      return std::ranges::all_of(world_.machines(), [&](const Machine& each) {
        return each.members.at(group).applied() == world_.judge(group).commands();
      });
    });
  }
  GroupMember& LeaderOf(std::size_t group) {
    GroupMember* const leader = world_.Leader(group);
    PAXOS_CHECK("INV-46", leader != nullptr, group);
    return *leader;
  }
  void ResetCounts() {
    for (const std::size_t group : kAll) world_.judge(group).ResetCounts();
  }
  void Commit(Duration time) {
    ResetCounts();
    for (const std::size_t group : kAll) LeaderOf(group).Propose(0);
    Await("a command is not chosen", time,
          [&](std::size_t group) { return world_.judge(group).counts().acknowledged > 0; });
  }
  void ExpectNoUnrest(const char* when) {
    for (const std::size_t group : kAll)
      PAXOS_CHECK("INV-46", world_.judge(group).counts().unrest == 0, Verbatim{when}, group);
  }

  // It ends at any moment of a rest.
  void Settle() {
    AwaitLeaders("no leader after the faults", 4 * kTimeout);
    world_.Pass(kTimeout);
    AwaitFollowers(2 * kRest);
    // Each group has three links with two ends.
    Await("a channel is missing or has leaked", 4 * kRest,
          [&](std::size_t /*group*/) { return world_.CountChannels() == 6 * kAll.size(); });
    world_.Pass(4 * kBeat + DurationBetween(random_, {}, kRest));
    ResetCounts();
  }

  void TryIdleness() {
    constexpr Duration kIdle = 3 * kRest;
    world_.Pass(kIdle);
    ExpectNoUnrest("while idle");
    for (const std::size_t group : kAll) {
      const auto expected = kIdle / (group == GroupsWorld::kRestlessGroup ? kBeat : kRest);
      const int beats = world_.judge(group).counts().heartbeats / 2;
      PAXOS_CHECK("INV-46", beats >= expected - 1 && beats <= expected + 1, group, beats);
    }
  }

  void TryCommits() {
    for (std::uint64_t left = random_.Between(1, 3); left > 0; --left) Commit(kTransit);
    AwaitFollowers(2 * kBeat);
  }

  // Three bulk writers fill one wire, while the reader of a fourth hangs, and so does a follower.
  void TryIsolation() {
    Machine& dialer = world_.AnyMachine();
    Machine& listener = world_.AnyMachineBut(dialer);
    const auto writer =
        random_.Chance(1, 2) ? Multiplexer::Side::kDialer : Multiplexer::Side::kListener;
    BulkTransfer* const stuck =
        world_.BeginBulk(dialer, listener, {.writer = writer, .reader_hangs = true});
    std::array<BulkTransfer*, 3> bulks{};
    for (BulkTransfer*& bulk : bulks) bulk = world_.BeginBulk(dialer, listener, {.writer = writer});
    const std::size_t group = random_.Below(kAll.size());
    GroupMember& hung =
        world_.AnyMachineBut(world_.machine(LeaderOf(group).id())).members.at(group);
    hung.Hang();
    world_.Pass(kBeat);
    Commit(2 * kTransit);
    LoadGroups(world_, kRest + kTimeout + kBeat);
    ExpectNoUnrest("beside bulk and hung channels");
    const auto [least, most] =
        std::minmax({bulks[0]->received(), bulks[1]->received(), bulks[2]->received()});
    PAXOS_CHECK("INV-45", least >= most - most / 8, least, most);
    // Either the wire is the limit, or a window for each round trip.
    const WireOptions& wire = world_.wire();
    const auto share = static_cast<std::size_t>(kRest / wire.byte_time / 6);
    PAXOS_CHECK("INV-45", least >= std::min(share, 20 * wire.limits.window_bytes), least, share);
    for (BulkTransfer* bulk : bulks) bulk->Finish();
    stuck->Finish();
    hung.Resume();
  }

  void TryLossOfAMachine() {
    Machine& victim = world_.machine(LeaderOf(random_.Below(kAll.size())).id());
    if (random_.Chance(1, 3)) {
      world_.Crash(victim);
      world_.ResetTrunks(victim);
      AwaitLeaders("no leader after a kill", kTimeout + kTransit);
    } else {
      victim.site.is_frozen = true;
      if (random_.Chance(1, 2)) world_.Crash(victim);
      AwaitLeaders("no leader after a machine fell silent", kSilence + kTimeout + kTransit);
    }
    ExpectLeadersToLast();
  }

  void TryLossOfALeader() {
    GroupMember& leader = LeaderOf(random_.Below(kAll.size()));
    if (random_.Chance(1, 2)) {
      leader.Hang();
      AwaitLeaders("no leader after a hang", kRest + kTimeout + kTransit);
    } else {
      leader.Resign();  // its own pre-vote tells the followers
      world_.Pass({});
      AwaitLeaders("no leader after a resignation", kTimeout + kTransit);
    }
    ExpectLeadersToLast();
  }

  void ExpectLeadersToLast() {
    world_.Pass(kTimeout);  // two candidates may have won in turn
    Commit(kTransit);
    world_.Pass(2 * kRest + kTimeout);
    ExpectNoUnrest("after a failover");
  }

  // [D1] Every member must come to apply the commands that were just acknowledged.
  void TryLossOfPower() {
    Commit(kTransit);
    for (Machine& each : world_.machines()) world_.Crash(each);
    for (Machine& each : world_.machines()) world_.Start(each);
    AwaitFollowers(4 * kTimeout);
  }

  void TryCleanStop() {
    for (Machine& each : world_.machines())
      for (GroupMember& member : each.members) member.Stop();
    world_.Pass(kTimeout);
    PAXOS_CHECK("INV-44", world_.CountChannels() == 0, world_.CountChannels());
  }

  GroupsWorld world_;
  Random& random_ = world_.random();
  GroupsRunCounts& counts_;
};

}  // namespace

void RunGroups(std::uint64_t seed, GroupsRunCounts& counts) { GroupsRun(seed, counts).Run(); }

}  // namespace paxos::sim::detail
