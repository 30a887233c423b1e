#include "lockservice/lockctl/taking/loss.h"

#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/take_lock.h"
#include "lockservice/lockctl/text.h"

namespace lockservice {
namespace {

constexpr std::chrono::seconds kHistoryPatience{2};

struct LossCause {
  std::string text = "no server confirmed its session in time";
  bool may_have_passed_on = false;
};

// S19: a break looks like an expiry to its victim, so the history has to tell them apart. A session
// is numbered by the command that opened it.
void LookForBreak(Cluster& cluster, const std::string& name, paxos::SessionId session,
                  LossCause& cause) {
  ReadEvents read{.name = name, .after = EndOf(paxos::CommandIndex(session.value()))};
  for (bool more = true; more;) {
    const auto result = cluster.Peek(read, kHistoryPatience);
    if (!result || !std::holds_alternative<ReadResult>(*result)) return;
    const auto& page = std::get<EventPage>(std::get<ReadResult>(*result).reply);
    for (const Event& event : page.events) {
      if (event.session != session) continue;
      if (event.change == Change::kBroken)
        cause.text = "it was broken (" + Printable(event.data) + ")";
      cause.may_have_passed_on |= event.change == Change::kRemoved;
    }
    read.after = page.through;
    more = page.more;
  }
}

}  // namespace

// A session that was broken, or confirmed again too late, would keep the lock for nobody.
int ExplainLoss(Cluster& cluster, const RunFlags& flags, const Ending& ending) {
  const paxos::Instant now = paxos::net::Now();
  const paxos::SessionId session = *cluster.client().session();
  const bool is_told = cluster.client().state(now) == SessionState::kLost;
  LossCause cause{.may_have_passed_on = now >= ending.lost_at()};
  if (is_told || cluster.client().valid_until() > ending.lost_at()) CloseSession(cluster);
  if (is_told)
    for (const Claim& claim : ClaimsOf(flags.acquire))
      LookForBreak(cluster, claim.name, session, cause);
  return Fail(
      ExitCode::kTryLater,
      "lost " + Printable(flags.acquire.name) + ": " + cause.text + "; " + flags.command.front() +
          (cause.may_have_passed_on ? " RAN ON when it could be granted to somebody else"
                                    : " was ended before it could be granted to somebody else"));
}

}  // namespace lockservice
