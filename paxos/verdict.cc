#include "paxos/verdict.h"

#include <array>

namespace paxos {

bool IsKnown(ServerState state) { return state <= ServerState::kStopped; }

std::string ShortText(ServerState state) {
  constexpr std::array kWords{"serving", "waiting", "catching_up", "in_doubt",
                              "healing", "forked",  "differing",   "out_of_space",
                              "removed", "failed",  "stopped"};
  return kWords.at(static_cast<std::size_t>(state));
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
  return {verdict.state, kReasons.at(static_cast<std::size_t>(verdict.state)), "",
          verdict.is_ready};
}

}  // namespace paxos
