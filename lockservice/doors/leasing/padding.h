// The clients of etcd, Consul and ZooKeeper count a TTL (time to live) from the answer that they
// get. So their leases last longer than they ask for.
#pragma once

#include <chrono>

#include "lockservice/objects/lease.h"

namespace lockservice::doors::leasing {

// The TTL of the lease behind one that a client has asked for, and the way back.
constexpr std::chrono::milliseconds Padded(std::chrono::milliseconds asked) {
  return asked == kEndless ? kEndless : asked + asked / 10 + std::chrono::seconds{1};
}
constexpr std::chrono::milliseconds Unpadded(std::chrono::milliseconds padded) {
  return padded <= std::chrono::seconds{1} ? kEndless
                                           : (padded - std::chrono::seconds{1}) * 10 / 11;
}

}  // namespace lockservice::doors::leasing
