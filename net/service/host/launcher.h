// Makes, starts and removes the groups of a Host, for its program or for its Supervisor. It keeps
// their notes in HostGroups. Any thread may call it that may wait.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/service/host/groups.h"
#include "net/service/host/host_journal.h"
#include "net/service/host/host_network.h"
#include "storage/files/table_files.h"

namespace paxos::service::detail {

// kInvalidArgument in a callback or in a state machine.
Status CheckMayWait();

class Launcher {
 public:
  // All outlive the launcher's calls.
  struct Parts {
    const HostOptions& options;  // with a log and both addresses
    const MemberInfo& self;
    HostDirectory& directory;
    HostJournal& journal;
    HostNetwork& network;
    HostGroups& groups;
    storage::detail::TableFiles& tables;
    std::shared_ptr<HostThreads> threads;
  };
  enum class Use : std::uint8_t { kFiles, kServer };

  explicit Launcher(Parts parts) : host_(std::move(parts)) {}
  [[nodiscard]] const Parts& host() const { return host_; }

  // Completes `given`. The group is taken for as long as the result, or a service that was made of
  // it, exists.
  Result<ServiceOptions> Take(const std::string& group, const ServiceOptions& given, Use use) const;
  // Notes the group as its directory has it, or forgets it if it has none.
  void Note(const std::string& group, const ServerVerdict& verdict) const;

  // ---- as in Host, for a group that is taken
  Status Init(const ServiceOptions& taken, const std::vector<std::string>& servers) const;
  [[nodiscard]] Joining Complete(const ServiceOptions& taken, Joining joining) const;

  // ---- for a group that is not
  Status Delete(const std::string& group) const;
  Status SetAside(const std::string& group) const;

 private:
  [[nodiscard]] ServiceOptions OptionsOf(const std::string& group, ServiceOptions options) const;

  const Parts host_;
};

}  // namespace paxos::service::detail
