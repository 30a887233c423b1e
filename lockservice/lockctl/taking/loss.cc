#include "lockservice/lockctl/taking/loss.h"

#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/take_lock.h"

namespace lockservice {
namespace {

// A grant is broken on all of its names, and the events do not say which one the break has named.
std::string BrokenPhrase(const Breakage& breakage) { return "it " + WasBroken(breakage); }

int FailAsLost(const RunFlags& flags, const std::string& cause, const std::string& fate) {
  return Fail(ExitCode::kTryLater, "lost " + Printable(flags.acquire.name) + ": " + cause + "; " +
                                       flags.command.front() + ' ' + fate);
}

constexpr const char* kEndedByServers = "the servers have ended its session";

// Only a break or `lockctl session end` ends a session that is still valid.
bool WasEndedEarly(Cluster& cluster) {
  const paxos::Instant now = paxos::net::Now();
  return cluster.client().state(now) == SessionState::kLost && now < cluster.client().valid_until();
}

}  // namespace

// A session that was broken, or confirmed again too late, would keep the lock for nobody. A break
// at once may follow the one that is known, so the history is read in any case.
int ExplainLoss(Cluster& cluster, const RunFlags& flags, const Supervised& run) {
  const paxos::Instant now = paxos::net::Now();
  const paxos::SessionId session = *cluster.client().session();
  const bool is_early = WasEndedEarly(cluster);
  const bool is_told = run.breakage || cluster.client().state(now) == SessionState::kLost;
  if (is_told || cluster.client().valid_until() > run.ending.lost_at()) CloseSession(cluster);
  std::optional<Breakage> breakage;
  if (is_told) breakage = AskForBreakage(cluster, session, NamesOf(flags.acquire)).found;
  if (!breakage) breakage = run.breakage;
  if (is_early && !breakage)
    return FailAsLost(flags, kEndedByServers,
                      "may have RUN ON when it could be granted to somebody else");
  const bool may_have_passed_on =
      run.ended_at >= run.ending.lost_at() || (breakage && breakage->is_at_once);
  const std::string in_time = breakage ? "had ended before" : "was ended before";
  const char* const unrenewed = run.has_stalled
                                    ? "lockctl was stopped or hung, and did not renew its session"
                                    : "no server confirmed its session in time";
  return FailAsLost(
      flags, breakage ? BrokenPhrase(*breakage) : unrenewed,
      (may_have_passed_on ? "RAN ON when" : in_time) + " it could be granted to somebody else");
}

std::optional<int> ExplainLateLoss(Cluster& cluster, const RunFlags& flags, int status) {
  if (cluster.client().state(paxos::net::Now()) != SessionState::kLost) return std::nullopt;
  const paxos::SessionId session = *cluster.client().session();
  const bool is_early = WasEndedEarly(cluster);
  CloseSession(cluster);
  const auto [breakage, is_unsure] = AskForBreakage(cluster, session, NamesOf(flags.acquire));
  const std::string ended = "ended with " + std::to_string(status);
  if (is_unsure || (breakage ? breakage->is_at_once : is_early))
    return FailAsLost(flags, breakage ? BrokenPhrase(*breakage) : kEndedByServers,
                      ended + ", but may have RUN ON when it could be granted to somebody else");
  if (!breakage) return std::nullopt;
  Say(Printable(flags.acquire.name) + ' ' + WasBroken(*breakage) + ", but was held until " +
      flags.command.front() + ' ' + ended);
  return status;
}

}  // namespace lockservice
