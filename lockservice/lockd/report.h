// What lockd tells its operator while it serves: who leads, which peers and clients are in trouble,
// how full the log is, and what keeps the loop from its work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/server/log_share.h"
#include "lockservice/server/server_io.h"
#include "net/runtime.h"
#include "net/turn_watch.h"

namespace lockservice {

class OperatorReport final : private paxos::net::TurnHandler {
 public:
  // All must outlive it.
  OperatorReport(paxos::net::Runtime& runtime, const Server& server, std::uint64_t log_bytes_max);
  ~OperatorReport() override;

  // Also tells what the loop says of its connections.
  void Follow(ServerLoop& loop);

 private:
  paxos::Instant OnTurn(paxos::Instant now) override;
  void TellLeader();
  void TellLogShare();
  void TellOfRepair();
  void TellSlowTurn(const paxos::net::SlowTurn& turn);
  [[nodiscard]] std::string NameOf(paxos::NodeId node) const;

  paxos::net::Runtime& runtime_;
  const Server& server_;
  LogShareWatch log_share_;
  std::optional<paxos::NodeId> told_leader_{};
  bool told_leading_ = false;
  bool was_snapshot_damaged_ = false;
  paxos::CommandIndex applied_{};         // at the end of this turn
  paxos::CommandIndex applied_before_{};  // at its beginning
  paxos::Instant next_slow_line_{};
  std::uint64_t slow_untold_ = 0;
};

}  // namespace lockservice
