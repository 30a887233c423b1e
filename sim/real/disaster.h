// One loss of the whole cluster, and what the operator makes in its place. Each cluster that has
// the name in turn is an *instance*, and the first has the number 0.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>

#include "sim/world/true_time.h"

namespace paxos::sim::real {

struct BackupTaken {
  std::string folder{};  // which all machines can read, and no fault reaches
  std::size_t instance = 0;
  Time begun{};
};

struct Disaster {
  enum class Remedy : std::uint8_t {
    kAnew,     // an empty cluster
    kRestore,  // from `backup`
    kSalvage,  // from the newest of `backup` and the survivors' directories, by way of `folder`
  };

  Remedy remedy = Remedy::kAnew;
  std::size_t instance = 0;  // that is lost
  Time struck{};
  Time settled{};              // all voters have what was acknowledged before
  std::bitset<8> survivors{};  // the servers whose disks are left
  // The only survivor starts again with its disk. Otherwise all disks are emptied.
  bool keeps_survivor = false;
  BackupTaken backup{};
  std::string folder{};  // with the files that are restored
  // The operator makes an empty cluster without waiting for the sessions of the old one to end.
  bool is_hurried = false;
  // The new instance begins as the lost one did, so lockd's operator uses its cluster file again.
  bool reuses_cluster_file = false;
  // By how much the operator's clock is ahead, from which hosts get a group's epoch.
  Duration operator_ahead{};
};

}  // namespace paxos::sim::real
