// What a run under faults does to the servers, and how it is undone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/runtime.h"
#include "quorate/result.h"
#include "tests/rig/cluster.h"
#include "tests/rig/load/watch.h"
#include "tests/rig/nemesis/peer_proxy.h"

namespace rig {

enum class Blow : std::uint8_t {
  kKill,      // SIGKILL, and a restart
  kPause,     // SIGSTOP, and SIGCONT
  kRestart,   // SIGTERM and a restart, one server after the other
  kCut,       // it and the others do not hear each other
  kMute,      // the others do not hear it
  kDeafen,    // it does not hear the others
  kFillDisk,  // no space is left: it ends, and is started again when there is some
  kFailDisk,  // a sync fails: it ends, and is started again
  kSlowDisk,  // each sync takes 200 ms longer
};

enum class Victims : std::uint8_t { kLeader, kFollower, kAll, kHolder };

struct StrikeKind {
  std::string_view name{};
  Blow blow{};
  Victims victims{};
};

// Those that `name` stands for: one, or all of them; none if it is unknown.
std::vector<StrikeKind> StrikesNamed(std::string_view name);
std::vector<std::string> StrikeNames();
// Whether the cluster must be one `with_faults`.
bool StrikesLinksOrDisks(const std::vector<StrikeKind>& kinds);

class Striker {
 public:
  // All must outlive it.
  Striker(paxos::net::Runtime& runtime, Cluster& cluster, ClusterWatch& watch)
      : runtime_(runtime), cluster_(cluster), watch_(watch) {}
  // Before a blow to a link. The cluster must be one `with_faults`.
  paxos::Status OpenProxy();
  // Lets the others reach a server that has come since, and has made its disk.
  paxos::Status Connect(std::size_t node);

  paxos::Status Hit(Blow blow, std::size_t victim);
  paxos::Status Mend(Blow blow, std::size_t victim);
  // Until the victim has caught up with the others, or is gone.
  paxos::Status WaitUntilServing(std::size_t victim);

  // From Hit to Mend.
  [[nodiscard]] bool IsStruck(std::size_t node) const { return struck_.contains(node); }
  [[nodiscard]] std::uint64_t blows() const { return blows_; }

 private:
  void CutOff(Blow blow, std::size_t victim);
  paxos::Status WaitForItsEnd(std::size_t victim, int exit_code);

  paxos::net::Runtime& runtime_;
  Cluster& cluster_;
  ClusterWatch& watch_;
  std::set<std::size_t> struck_{};
  std::uint64_t blows_ = 0;
  std::optional<PeerProxy> proxy_{};
};

}  // namespace rig
