#include "paxos/verdict.h"

#include <array>
#include <utility>

namespace paxos {

bool IsKnown(ServerState state) { return state <= ServerState::kStopped; }

std::string ShortText(ServerState state) {
  constexpr std::array kWords{"serving", "waiting", "catching_up", "in_doubt",
                              "healing", "forked",  "differing",   "out_of_space",
                              "removed", "failed",  "stopped"};
  return kWords.at(static_cast<std::size_t>(state));
}

std::string ShortText(VerdictCause cause) {
  constexpr std::array kWords{
      "program",           "starting",    "founding",       "upgrade",
      "no_leader",         "no_majority", "unconfirmed",    "handover",
      "joining",           "leaving",     "behind",         "slow_disk",
      "slow_machine",      "doubt",       "damage",         "fork",
      "difference",        "strangers",   "wrong_address",  "no_snapshot",
      "log_full",          "disk_full",   "removed",        "failure",
      "stopped",           "no_room",     "no_certificate", "certificate_expiry",
      "certificate_files", "only_barred"};
  static_assert(kWords.size() == static_cast<std::size_t>(VerdictCause::kOnlyBarred) + 1);
  const auto number = static_cast<std::size_t>(cause);
  return number < kWords.size() ? kWords.at(number) : std::to_string(number);
}

ServerVerdict detail::VerdictFor(ServerState state, VerdictCause cause, std::string reason,
                                 std::string next_step) {
  return {state, std::move(reason), std::move(next_step), false, {cause}};
}

std::string Describe(const ServerVerdict& verdict) {
  return ShortText(verdict.state) +
         (verdict.reason.empty() ? "" : ": " + detail::ReasonAndStep(verdict));
}

std::string detail::ReasonAndStep(const ServerVerdict& verdict) {
  return verdict.next_step.empty() ? verdict.reason : verdict.reason + ". " + verdict.next_step;
}

ServerVerdict detail::WithoutDetails(const ServerVerdict& verdict) {
  constexpr std::array kReasons{"",
                                "this server waits for a leader, its peers, an upgrade or its disk",
                                "this server has not caught up yet",
                                "this server's log ended in a bad record",
                                "this server's disk is damaged",
                                "the log has forked",
                                "this server's state differs from that of a majority",
                                "this server's log or disk is full",
                                "the cluster has removed this server",
                                "this server has failed",
                                "this server was stopped"};
  const char* reason = kReasons.at(static_cast<std::size_t>(verdict.state));
  // The progress of a replay is only two numbers.
  if (verdict.state == ServerState::kCatchingUp &&
      verdict.causes == std::set{VerdictCause::kStarting})
    reason = verdict.reason.c_str();
  if (verdict.Has(VerdictCause::kNoRoom)) reason = "this server has no room for another client";
  if (verdict.Has(VerdictCause::kNoCertificate)) reason = "this server has no working certificate";
  return {verdict.state, reason, "", verdict.is_ready, verdict.causes};
}

}  // namespace paxos
