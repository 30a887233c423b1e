// Watches the servers of a run: who leads, how far each has come, and who the members are.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/protocol.h"
#include "net/runtime.h"
#include "paxos/time.h"
#include "tests/rig/load/connections.h"

namespace rig {

// What a server said of itself, and when.
struct Sighting {
  paxos::Instant at{};
  lockservice::StatusResult status{};
  bool is_away = false;  // its connection has ended since
};

class ClusterWatch {
 public:
  using OnServers = std::function<void(const std::vector<std::string>& client_addresses)>;

  // Asks each of the servers every few milliseconds from now on.
  ClusterWatch(paxos::net::Runtime& runtime, const std::vector<std::string>& endpoints);
  ~ClusterWatch();
  ClusterWatch(const ClusterWatch&) = delete;
  ClusterWatch& operator=(const ClusterWatch&) = delete;

  // A further node, with the next number; and one that is gone.
  void Add(const std::string& endpoint);
  void Drop(std::size_t node);
  // Asks for the members, too, which older servers do not understand.
  void AskForMembers() { asks_for_members_ = true; }
  // `listener` is called whenever the members have changed, and must live as long as the loop runs.
  void Tell(OnServers listener) { listeners_.push_back(std::move(listener)); }

  // Run the loop until it is so, at most for `at_most`.
  std::optional<std::size_t> WaitForLeader(paxos::Duration at_most);
  bool WaitUntilCaughtUp(std::size_t node, paxos::Duration at_most);
  // All have applied the same.
  bool WaitUntilEqual(paxos::Duration at_most);

  // Says whether `node` has applied everything that the cluster had chosen when this was called,
  // or is gone.
  [[nodiscard]] std::function<bool()> CatchingUp(std::size_t node) const;
  // What the server said last.
  [[nodiscard]] const lockservice::StatusResult& status(std::size_t node) const {
    return sightings_[node].status;
  }
  // It has answered before, has stopped, and has not answered since.
  [[nodiscard]] bool IsAway(std::size_t node) const { return sightings_[node].is_away; }
  // As the server with the longest log has listed them.
  [[nodiscard]] const paxos::MembersStatus& members() const { return members_; }

 private:
  class Asker;

  void OnMembers(const paxos::MembersStatus& members);
  [[nodiscard]] std::optional<std::size_t> LeaderSeenSince(paxos::Instant since) const;

  paxos::net::Runtime& runtime_;
  SharedConnections connections_;
  std::vector<Sighting> sightings_;
  bool asks_for_members_ = false;
  paxos::MembersStatus members_;
  std::vector<OnServers> listeners_;
  std::vector<std::unique_ptr<Asker>> askers_;  // null: the node is gone
};

}  // namespace rig
