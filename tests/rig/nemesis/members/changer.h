// Changes the members of a cluster as an operator does, with `lockd join` and `lockctl`. A change
// goes on by a timer, so that the caller can strike servers meanwhile.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "tests/rig/cluster.h"
#include "tests/rig/load/watch.h"
#include "tests/rig/nemesis/members/scenario.h"
#include "tests/rig/nemesis/strikes.h"

namespace rig {

class Changer {
 public:
  // All must outlive it.
  Changer(paxos::net::Runtime& runtime, Cluster& cluster, ClusterWatch& watch, Striker& striker,
          std::uint64_t seed);

  // Runs the loop until the log of a new cluster is at the level for it [U1].
  paxos::Status WaitUntilMembersCanChange();
  // While no server is struck, and no other change is under way.
  paxos::Status Begin(Change change);
  // Runs the loop until the change is over; how long it took from its beginning.
  paxos::Result<paxos::Duration> Finish(const std::function<bool()>& is_interrupted);
  [[nodiscard]] bool is_busy() const { return !steps_.empty(); }

  // Most of the voters answer and are not struck, of those before the change and of those after it.
  [[nodiscard]] bool HasMajority() const;
  // The last change, in words: "replace n1".
  [[nodiscard]] const std::string& title() const { return title_; }

 private:
  // Asked again and again until it says that it is done.
  using Step = std::function<paxos::Result<bool>()>;

  paxos::Status Plan(Change change, std::size_t victim);
  std::size_t DrawOtherThan(std::size_t node);
  paxos::Status Join(std::optional<std::size_t> replaces);
  paxos::Status Wipe(std::size_t node);
  void Remove(std::size_t node);
  void HandOver(std::size_t to);
  void TakeDown(std::size_t node, int signal);
  void ThenBringBack(std::size_t node);
  void ThenSeeOff(std::size_t node);
  void ThenCommand(const std::vector<std::string>& words, const std::function<bool()>& is_done);

  void GoOn();
  paxos::Status KeepJoining(std::size_t node);
  [[nodiscard]] bool AreMembersAsPlanned() const;
  [[nodiscard]] bool WasDisturbed() const { return striker_.blows() != blows_before_; }
  [[nodiscard]] paxos::Status Failure(const std::string& what) const;
  [[nodiscard]] paxos::Status EndedWith(const std::string& who, int exit_code) const;

  paxos::net::Runtime& runtime_;
  Cluster& cluster_;
  ClusterWatch& watch_;
  Striker& striker_;
  paxos::Random random_;
  paxos::net::Timer timer_;
  std::set<std::size_t> voters_before_;
  std::set<std::size_t> voters_after_;
  std::deque<Step> steps_;
  Process lockctl_;
  std::string title_;
  std::uint64_t blows_before_ = 0;
  paxos::Instant begun_at_{};
  paxos::Instant ended_at_{};
  paxos::Status failure_;
};

}  // namespace rig
