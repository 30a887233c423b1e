// What a server tells its operator while it runs: who leads, how the members change, how far it has
// caught up after joining, how full its log is, and what keeps it from its work.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "net/runtime.h"
#include "net/service/log.h"
#include "net/turn_watch.h"
#include "paxos/session/server.h"
#include "paxos/status/log_fill.h"

namespace paxos::service::detail {

// How a log line about a verdict ends: " [verdict: in_doubt]".
std::string LogTagOf(const ServerVerdict& verdict);

class OperatorReport final : private net::TurnHandler {
 public:
  // `sessions` is started before the first turn.
  OperatorReport(net::Runtime& runtime, const SessionServer& sessions, Log log,
                 std::string log_limit_name, std::function<NodeStatus()> status);
  ~OperatorReport() override;
  OperatorReport(const OperatorReport&) = delete;
  OperatorReport& operator=(const OperatorReport&) = delete;

  void LogSlowTurns();
  [[nodiscard]] std::string NameOf(NodeId node) const;

 private:
  Instant OnTurn(Instant now) override;
  void TellLeader();
  void TellOfRepair();
  void TellOfDoubt();
  void TellOfFillingLog();
  void TellMembers();
  void TellTerms(const paxos::detail::TermsKeeper& terms);
  Instant TellCatchingUp(Instant now);
  void TellTrouble();
  void TellSlowTurn(const net::SlowTurn& turn);
  [[nodiscard]] const Replica& replica() const { return sessions_.node().replica(); }

  net::Runtime& runtime_;
  const SessionServer& sessions_;
  const Log log_;
  const std::function<NodeStatus()> status_;
  const std::string log_limit_name_;
  std::optional<paxos::detail::LogFill> log_fill_;  // from the first turn on

  std::optional<NodeId> told_leader_{};
  bool told_leading_ = false;
  DamageStatus told_damage_;
  bool told_doubt_ = false;
  bool was_snapshot_damaged_ = false;
  std::optional<Configuration> told_members_;
  std::pair<std::uint32_t, bool> told_level_{0, false};  // and whether it is held
  bool told_other_options_ = false;

  bool has_voted_ = false;
  std::string progress_;  // the last line about catching up
  Instant next_progress_{};

  Instant next_look_;
  ServerVerdict last_verdict_;  // as of the last look
  ServerVerdict told_verdict_{.state = ServerState::kServing, .is_ready = true};
  bool is_difference_told_ = false;
  std::string told_complaint_;  // about logs or states

  bool logs_slow_turns_ = false;
  CommandIndex applied_{};         // at the end of this turn
  CommandIndex applied_before_{};  // at its beginning
  Instant next_slow_line_{};
  std::uint64_t slow_untold_ = 0;
};

}  // namespace paxos::service::detail
