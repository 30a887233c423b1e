// Hands each channel that comes to a host's port to the loop of its group, as a SharedPort does
// with sockets. Any thread may call it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "net/streams/starting.h"
#include "net/tls/tls.h"
#include "net/trunk/trunk.h"

namespace paxos::net::detail {

class ChannelRoutes {
 public:
  using OnChannel = std::function<void(std::shared_ptr<ChannelHandle> channel)>;

  // A group may have as many channels as the port may have connections, and all groups together 64
  // times as many. Beyond that, each may still have `reserved`.
  struct Limits {
    std::size_t connections_max = 0;
    std::size_t reserved = 0;
  };
  explicit ChannelRoutes(const Limits& limits) : limits_(limits) {}

  // `runtime` must last until Remove, and `take` may be called there even afterwards. Without
  // `take`, dialers are told to connect directly. So are those whose certificate does not name the
  // group of `tls`: they are told why there, and take no room here.
  void Add(ClusterId cluster, Runtime& runtime, std::shared_ptr<const Tls> tls, OnChannel take);
  void Remove(ClusterId cluster);
  void Pass(ClusterId cluster, std::shared_ptr<ChannelHandle> channel);
  [[nodiscard]] bool IsFull(ClusterId cluster);
  [[nodiscard]] StartingGroups& starting() { return starting_; }

 private:
  // Each open channel holds a copy.
  using Count = std::shared_ptr<int>;
  struct Route {
    Runtime* runtime = nullptr;
    std::shared_ptr<const Tls> tls{};
    OnChannel take{};
    Count open = std::make_shared<int>();
    Count waiting = std::make_shared<int>();  // for its loop
  };

  [[nodiscard]] bool HasRoom(const Route& route) const;

  const Limits limits_;
  const Count open_ = std::make_shared<int>();
  StartingGroups starting_{SIZE_MAX};  // a channel takes no file descriptor
  paxos::detail::Mutex mutex_;
  std::map<ClusterId, Route> routes_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::net::detail
