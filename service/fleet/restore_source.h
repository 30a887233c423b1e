// The state with which one lost group is restored: its backup, or what a host has salvaged of a
// replica that is left. A salvaged state goes from its host to the founders in parts, so it takes
// no room where the command runs. Each call waits, and one thread at a time may make one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "service/fleet/restore_plan.h"
#include "service/fleet/surveyor.h"

namespace paxos::service::detail {

class RestoreSource {
 public:
  // `surveyor` and `survey` must outlive it. `token` is that of the claims on the hosts.
  RestoreSource(const Surveyor& surveyor, const FleetSurvey& survey, std::uint64_t token,
                std::string group, const BackupToRestore& backup);

  // Goes by admin/newest_state.h, and logs what it takes and why. Without it, the backup is taken.
  Status Choose(const Restoration& wish);
  [[nodiscard]] const StateFacts& facts() const { return taken_.facts; }
  [[nodiscard]] Status SendTo(const HostInfo& founder) const;
  // Has the hosts erase what they have salvaged.
  void Release();

 private:
  [[nodiscard]] Result<StateFacts> AskToSalvage(const Survivor& survivor) const;
  Status Add(const Survivor& survivor);
  [[nodiscard]] bool IsKnownToBeOlder(const Survivor& survivor) const;
  void WarnOfWhatIsPassedOver() const;

  const Surveyor& surveyor_;
  const FleetSurvey& survey_;
  const std::uint64_t token_;
  const std::string group_;
  const BackupToRestore backup_;
  std::vector<StateCandidate> candidates_;
  std::vector<const HostInfo*> holders_;  // of each candidate; null: it is the backup
  StateCandidate taken_;
  const HostInfo* holder_ = nullptr;  // of `taken_`
};

}  // namespace paxos::service::detail
