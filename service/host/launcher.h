// Makes, starts and removes the groups of a Host, for its program or for its Supervisor. It keeps
// their notes in HostGroups. Any thread may call it that may wait.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "service/common/epoch.h"
#include "service/group/launch_options.h"
#include "service/host/groups.h"
#include "service/host/host_journal.h"
#include "service/host/host_network.h"
#include "service/host/host_register.h"
#include "storage/files/table_files.h"

namespace paxos::service::detail {

// kInvalidArgument in a callback or in a state machine.
Status CheckMayWait();
// It is a founder's directory, and has not been admitted (first_start.h).
bool WaitsForFounders(const std::string& directory);

class Launcher {
 public:
  // All outlive the launcher's calls.
  struct Parts {
    const HostOptions& options;  // with a log and both addresses
    const MemberInfo& self;
    HostDirectory& directory;
    HostRegister& known;
    HostJournal& journal;
    HostNetwork& network;
    HostGroups& groups;
    storage::detail::TableFiles& tables;
    std::shared_ptr<Environment> environment;
  };
  enum class Use : std::uint8_t { kFiles, kServer };

  explicit Launcher(Parts parts) : host_(std::move(parts)) {}
  [[nodiscard]] const Parts& host() const { return host_; }

  // Completes `given`. The group is taken for as long as the result, or a service that was made of
  // it, exists.
  Result<LaunchOptions> Take(const std::string& group, const ServiceOptions& given, Use use) const;
  // Notes the group as its directory has it, or forgets it if it has none.
  void Note(const std::string& group, const ServerVerdict& verdict) const;
  // The register says that the instance which this host has was replaced or deleted. It does not
  // wait.
  [[nodiscard]] bool HasEnded(const std::string& group) const;

  // ---- as in Host, for a group that is taken
  Status Init(const LaunchOptions& taken, const std::vector<std::string>& servers) const;
  // With an epoch. `machine` is used up if `origin` names a backup, which `path` is then.
  Status InitIn(const Origin& origin, const LaunchOptions& taken,
                const std::vector<std::string>& servers, const std::string& path,
                std::unique_ptr<ServiceMachine> machine) const;
  [[nodiscard]] Joining Complete(const LaunchOptions& taken, Joining joining) const;

  // ---- for a group that is not
  Status Delete(const std::string& group) const;
  Status SetAside(const std::string& group) const;
  // kConflict if its founder may have taken part.
  Status Discard(const std::string& group) const;

 private:
  [[nodiscard]] Status CheckListsThisHost(const std::vector<std::string>& servers) const;
  [[nodiscard]] Status CheckIsNewName(const std::string& group) const;
  void NoteDeletion(const ReplicaInfo& replica) const;
  [[nodiscard]] ServiceOptions OptionsOf(const std::string& group, ServiceOptions options) const;

  const Parts host_;
};

}  // namespace paxos::service::detail
