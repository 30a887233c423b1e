// The operator's backups and the disasters of a run, for any deployment. In a disaster all servers
// stop, and most or all disks are lost. Then the operator restores the cluster or makes it anew, at
// the same addresses, while the clients live on. instance_judge.h says what must hold then.
//
// FORGOT: a restore keeps each call that was acknowledged before its backup began. A salvage of two
// sound directories keeps all acknowledged calls, and a salvage of one keeps those that all voters
// had for seconds. Calls of the second after the disaster may be forgotten too.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "sim/real/availability.h"
#include "sim/real/injector.h"
#include "sim/real/operator.h"

namespace paxos::sim::real {

class Disasters {
 public:
  // Sets the clocks of the first founders.
  Disasters(World& world, const Deployment& deployment, Supervisor& supervisor,
            Operator& the_operator, Injector& injector, const Availability& availability);

  // Begins what is due at that time of the injector, once the operator is idle. True: a disaster
  // has struck, and the new instance is founded when the operator is idle again.
  bool Advance(Time now);
  [[nodiscard]] bool IsOver() const { return events_.empty(); }

 private:
  struct Event {
    Time at{};
    bool is_disaster = false;  // otherwise a backup
    std::uint64_t choice = 0;
  };

  void BackUp();
  [[nodiscard]] Disaster Draw(Random& random) const;
  void Strike(Random random);
  void StartFounders(const Disaster& disaster, Random random);
  void SetClocks(Random& random) const;

  World& world_;
  const Deployment& deployment_;
  Supervisor& supervisor_;
  Operator& operator_;
  Injector& injector_;
  const Availability& availability_;
  const Duration day_;  // the true time of day, less the time of the run
  std::deque<Event> events_;
  std::vector<BackupTaken> backups_;
};

// What is left of one group's data.
struct Remains {
  // What the operator salvages. `backup` is the group's file in Disaster::backup.
  [[nodiscard]] std::vector<std::string> SourcesWith(const std::string& backup) const;

  std::vector<std::string> directories{};  // that are to be salvaged, as the operator sees them
  bool may_be_damaged = false;             // one of them, so that the operator accepts a loss
  bool has_own_backup = false;             // Disaster::backup is of the instance that is lost
  // The new instance must have each call that was acknowledged before.
  Time keeps_until{};
};
// `directory` is the group's, on a server's disk.
Remains RemainsOf(const World& world, const Disaster& disaster, const std::string& directory);

// Of servers without TLS that have one group, whichever program they are.
Status SaveState(const World& world, const std::string& path);
// Makes `folder`, without what an earlier attempt has left in it.
void MakeEmptyFolder(const std::string& folder);

}  // namespace paxos::sim::real
