// Carries out one fault on a cluster: picks its victim, and schedules its end.
#pragma once

#include <cstdint>

#include "sim/world/unfit_disks.h"

namespace paxos::sim::detail {

class FaultInjector {
 public:
  // All must outlive it. It adds to `crashes`.
  FaultInjector(Cluster& cluster, Network& network, Partitions& partitions, Workload& workload,
                Operator& the_operator, UnfitDisks& disks, std::uint64_t& crashes)
      : cluster_(cluster),
        network_(network),
        partitions_(partitions),
        workload_(workload),
        operator_(the_operator),
        disks_(disks),
        crashes_(crashes) {}

  // Without a `target`, the fault picks its victim.
  void Inject(const Fault& fault, Host* target = nullptr);

 private:
  void ArrangeForPartitions(const Fault& fault);
  Host& PickVictim(const Fault& fault);
  void CrashAndRestart(Host& victim, const Fault& fault);
  void Damage(Host& victim, const Fault& fault);
  void DamageChosen(Host& victim, const Fault& fault);
  void LoseDisk(Host& victim, const Fault& fault);
  void Suspend(Host& victim, const Fault& fault);
  void ChangeClock(Host& victim, const Fault& fault);
  void SteerClock(Host& victim, const Fault& fault);
  void Replay(const Fault& fault);

  Cluster& cluster_;
  Network& network_;
  Partitions& partitions_;
  Workload& workload_;
  Operator& operator_;
  UnfitDisks& disks_;
  std::uint64_t& crashes_;
};

}  // namespace paxos::sim::detail
