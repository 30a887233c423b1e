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
  const bool is_quiet = verdict.state == ServerState::kServing;
  return {verdict.state, is_quiet ? "" : "the server tells the reason to an administrator", "",
          verdict.is_ready};
}

}  // namespace paxos
