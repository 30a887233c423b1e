// What a server is made and started with: the program's options, and its place on a host.
#pragma once

#include <memory>
#include <utility>

#include "net/loop/paths.h"
#include "quorate/options.h"
#include "service/program/error_lines.h"

namespace paxos::service::detail {

struct HostedGroup;

// It is made before anything is opened, and frees the server from the program's working directory.
// Whatever takes only the ServiceOptions treats the server as a lone one.
struct LaunchOptions : ServiceOptions {
  explicit LaunchOptions(ServiceOptions given) : ServiceOptions(std::move(given)) {
    directory = net::detail::AbsolutePath(directory);
    tls = net::detail::AbsolutePath(tls);
    cli::OpenStandardFiles();
  }

  std::shared_ptr<HostedGroup> hosted;  // null for a lone Service
};

}  // namespace paxos::service::detail
