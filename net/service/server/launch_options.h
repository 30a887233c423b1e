// What a server is made and started with: the program's options, and its place on a host.
#pragma once

#include <memory>
#include <utility>

#include "quorate/options.h"

namespace paxos::service::detail {

class HostedGroup;

// Whatever takes only the ServiceOptions treats the server as a lone one.
struct LaunchOptions : ServiceOptions {
  explicit LaunchOptions(ServiceOptions given) : ServiceOptions(std::move(given)) {}

  std::shared_ptr<HostedGroup> hosted;  // null for a lone Service
};

}  // namespace paxos::service::detail
