// What lockd looks after in each turn, beyond what the shell does, since it needs lockd's own files
// and commands: it notes where to listen if the log moves this server, and says how a server that
// finds no leader can find out whether it was removed.
#pragma once

#include <cstdint>
#include <optional>

#include "lockservice/lockd/run_plan.h"
#include "net/runtime.h"
#include "paxos/node.h"

namespace lockservice {

class Upkeep final : private paxos::net::TurnHandler {
 public:
  // All must outlive it. The node is started before the first turn.
  Upkeep(paxos::net::Runtime& runtime, const paxos::Node& node, const RunPlan& plan);
  ~Upkeep() override;
  Upkeep(const Upkeep&) = delete;
  Upkeep& operator=(const Upkeep&) = delete;

 private:
  paxos::Instant OnTurn(paxos::Instant now) override;
  void FollowMove(const paxos::MemberInfo& self);
  paxos::Instant TellIfLeftAlone(paxos::Instant now);

  paxos::net::Runtime& runtime_;
  const paxos::Node& node_;
  const RunPlan& plan_;
  std::optional<std::uint64_t> members_version_;  // that were looked at
  ClusterNode noted_;  // the addresses in the directory's note; none without a note
  std::optional<paxos::Instant> next_hint_;  // while there is no leader
};

}  // namespace lockservice
