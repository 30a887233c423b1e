// The backup that a host makes of its own replica of a lost group, for an administrator to restore
// the group with (SalvageReplica in host_protocol.h). A start of the host removes the file.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "service/host/launcher.h"

namespace paxos::service::detail {

class SalvagedReplica {
 public:
  using Factory = std::function<Result<std::unique_ptr<ServiceMachine>>()>;

  // `launcher` must outlive it.
  SalvagedReplica(std::string group, const Launcher& launcher)
      : group_(std::move(group)), launcher_(launcher) {}

  // The replica must not run. `facts` gets its encoded StateFacts.
  Status Write(const InstanceKey& instance, const ServiceOptions& options, const Factory& factory,
               std::string& facts) const;
  Status Read(std::uint64_t offset, std::string& part) const;
  void Erase() const;

 private:
  [[nodiscard]] std::string Path() const;
  [[nodiscard]] Result<std::string> DirectoryOf(const InstanceKey& instance) const;

  const std::string group_;
  const Launcher& launcher_;
};

}  // namespace paxos::service::detail
