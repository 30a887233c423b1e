#include "net/trunk/channel_routes.h"

#include <utility>

#include "net/streams/listening_socket.h"

namespace paxos::net::detail {
namespace {

constexpr std::size_t kChannelsPerConnection = 64;
// If a group's loop hangs, redials would else take the room of the others.
constexpr std::size_t kWaitingChannelsMax = 64;

std::size_t HoldersOf(const std::shared_ptr<int>& count) {
  return static_cast<std::size_t>(count.use_count() - 1);
}

}  // namespace

void ChannelRoutes::Add(ClusterId cluster, Runtime& runtime, std::shared_ptr<const Tls> tls,
                        OnChannel take) {
  const paxos::detail::MutexLock lock(mutex_);
  routes_[cluster] = {&runtime, std::move(tls), std::move(take)};
}

void ChannelRoutes::Remove(ClusterId cluster) {
  const paxos::detail::MutexLock lock(mutex_);
  routes_.erase(cluster);
}

void ChannelRoutes::Pass(ClusterId cluster, std::shared_ptr<ChannelHandle> channel) {
  const paxos::detail::MutexLock lock(mutex_);
  const auto found = routes_.find(cluster);
  if (found == routes_.end()) {
    if (!starting_.Hold(cluster, channel)) channel->SetEnd(ChannelEnd::kNoSuchGroup);
    return;
  }
  const Route& route = found->second;
  const bool is_named =
      route.tls == nullptr ||
      route.tls->InGroup(channel->other_side().certified).value_or(Certified{}).cluster == cluster;
  if (!route.take || !is_named) return channel->SetEnd(ChannelEnd::kDialDirectly);
  if (!HasRoom(route)) {
    CountTurnedAway();
    return channel->SetEnd(ChannelEnd::kOverloaded);
  }
  for (const Count& count : {open_, route.open}) channel->KeepUntilEnd(count);
  route.runtime->Post(
      [take = route.take, waiting = route.waiting, passed = std::move(channel)] { take(passed); });
}

bool ChannelRoutes::IsFull(ClusterId cluster) {
  const paxos::detail::MutexLock lock(mutex_);
  const auto found = routes_.find(cluster);
  return found != routes_.end() && !HasRoom(found->second);
}

bool ChannelRoutes::HasRoom(const Route& route) const {
  const std::size_t open = HoldersOf(route.open);
  if (open < limits_.reserved) return true;
  return open < limits_.connections_max && HoldersOf(route.waiting) < kWaitingChannelsMax &&
         HoldersOf(open_) < kChannelsPerConnection * limits_.connections_max;
}

}  // namespace paxos::net::detail
