#include "sim/real/availability.h"

#include <fmt/format.h>

#include <algorithm>

namespace paxos::sim::real {
namespace {

constexpr Duration kOverdue = seconds{3};
// After so long without a fault, each voter has been heard, and has what the others have.
constexpr Duration kEndsDoubt = seconds{10};
constexpr Duration kRemoves = seconds{1};  // a voter, unless the group refuses
constexpr Duration kSettles = seconds{2};

bool IsImpaired(const Server& server) { return server.impairments > 0 || server.is_damaged; }

std::string LastLinesOf(const World& world) {
  std::string lines;
  for (const Server& each : world.servers) {
    if (each.process != nullptr)
      lines += "\n    " + each.name() + " said last: " + each.process->last_line;
  }
  return lines;
}

}  // namespace

void Availability::Check() {
  FollowCalm();
  is_overdue_ = false;
  for (const ClientUnit& client : world_.clients)
    if (client.impairments == 0 && client.process != nullptr) CheckClient(client);
}

bool Availability::MustServe(const Group& group) const {
  if (world_.is_in_disaster) return false;
  const auto count = std::ranges::count_if(world_.servers, IsImpaired);
  // With another fault, the servers that clients reach may all be out, or not reach the leader.
  if (world_.hidings > 0) return world_.hidings == 1 && count == 0;
  if (count != 1 || world_.has_sole_voter) return count == 0;
  const Server& impaired = *std::ranges::find_if(world_.servers, IsImpaired);
  // A torn write cannot be told from a vote that was synced and then damaged. Such a server waits
  // for all voters, since it may not trade a vote for progress [N2].
  const auto waits_for_it = [&](const Server& each) {
    return &each != &impaired && each.may_be_in_doubt;
  };
  if (std::ranges::any_of(world_.servers, waits_for_it)) return false;
  // Two voters bear no fault. But the removal of the third must not count on a server that is out.
  return !group.shrunk_since || (impaired.out_since && *impaired.out_since < *group.shrunk_since);
}

void Availability::CheckClient(const ClientUnit& client) {
  for (std::size_t i = 0; i < world_.groups.size(); ++i) {
    const Group& group = world_.groups[i];
    if (!MustServe(group)) continue;
    // A host relays only for its own groups.
    if (world_.only_reached != nullptr && world_.only_reached->lacks.test(i)) continue;
    const bool is_shrinking =
        group.shrunk_since && group.called_at < *group.shrunk_since + kRemoves;
    is_overdue_ = is_overdue_ || (is_shrinking && std::ranges::any_of(world_.servers, IsImpaired));
    const Waits& waits = client.waits_since[i];
    if (!waits.Longest()) continue;
    const Duration waited = World::now() - std::max(*waits.Longest(), world_.disturbed_at);
    is_overdue_ = is_overdue_ || waited > kOverdue;
    if (waited <= kAnswerMax) continue;
    world_.Fail("NO-SERVICE",
                fmt::format("{}{} has had no answer to its {} for {} s, although a majority is "
                            "whole and can connect{}",
                            world_.InGroup(i), client.name(),
                            waits.Longest() == waits.call ? "calls" : "questions",
                            kAnswerMax / seconds{1}, LastLinesOf(world_)));
  }
}

void Availability::FollowCalm() {
  const Time now = World::now();
  const auto is_calm = [](const Server& each) { return !IsImpaired(each) && each.is_ready; };
  if (!std::ranges::all_of(world_.servers, is_calm)) calm_since_ = settles_ = now;
  for (Server& server : world_.servers) {
    if (now >= calm_since_ + kEndsDoubt) server.may_be_in_doubt = false;
    // A server that is held up shows late that its disk has failed.
    if (server.impairments > 0) server.disk_troubled_at = now;
    if (server.is_ready && now >= server.disk_troubled_at + kEndsDoubt) server.may_end = false;
  }
  const auto has_gone_on = [&](const Group& each) { return each.called_at > settles_ + kSettles; };
  if (std::ranges::all_of(world_.groups, has_gone_on))
    settled_until_ = std::exchange(settles_, now);
}

}  // namespace paxos::sim::real
