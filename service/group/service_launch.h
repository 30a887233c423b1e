// Service::Init, Start and Join, also for a group of a host.
#pragma once

#include <memory>

#include "quorate/service.h"
#include "service/group/launch_options.h"

namespace paxos::service::detail {

struct ServiceLaunch {
  static Status Init(const LaunchOptions& options, const Founding& founding);
  static Result<std::unique_ptr<Service>> Start(const LaunchOptions& options,
                                                std::unique_ptr<ServiceMachine> machine);
  static Result<std::unique_ptr<Service>> Join(const LaunchOptions& options, const Joining& joining,
                                               std::unique_ptr<ServiceMachine> machine);
};

}  // namespace paxos::service::detail
