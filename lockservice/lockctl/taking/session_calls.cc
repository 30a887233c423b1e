#include "lockservice/lockctl/taking/session_calls.h"

#include <chrono>
#include <string>

namespace lockservice {
namespace {

// Its TTL is not known here, and nothing is believed on its validity; but with the least there is,
// a confirmation that servers gather for a second could come too late to count.
constexpr std::chrono::milliseconds kAssumedTtl{60'000};

}  // namespace

void Adopt(Cluster& cluster, std::uint64_t session, std::optional<std::uint64_t> first_seq) {
  cluster.client().Adopt(paxos::net::Now(), paxos::SessionId(session), kAssumedTtl, first_seq);
}

int ExplainInSession(Cluster& cluster, const CallError& error, std::uint64_t session) {
  if (error.why != CallFailure::kSessionLost || IsForbidden(error)) return cluster.Explain(error);
  return Fail(ExitCode::kTryLater,
              "session " + std::to_string(session) +
                  " has ended, and its locks with it unless they are durable: acquire "
                  "again, which takes a durable lock over for the same --owner");
}

}  // namespace lockservice
