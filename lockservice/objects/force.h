// Force: a client ends a hold that another client has taken. From kForceLevel on, the event of such
// an end says who did it, and the leader writes it to the audit log. Force is never refused.
//
// Redis, etcd and Consul have one command for releasing one's own lock and for removing another's,
// and their clients use many connections. So servers send such a call as a Traced, and the table
// compares its origin with the holder's. A follower could not, since its state may lag.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lockservice/objects/lease.h"

namespace lockservice::detail {

// The program in the origin of a call that is force whoever holds the lock.
inline constexpr std::string_view kForcingProgram = "(force)";

// The call can end a hold without showing its token or its value.
bool MayBeForce(const LeaseCall& call);

// The caller is known to be on another host than the holder, or to be another program.
bool IsAnotherClient(const Origin& caller, const Origin& holder);

// The server that admits a Break appends who has sent it to the reason, so the log and the history
// have it: "it hangs [by ops at 10.0.0.9:40312]". The longest reasons lose their end to that.
void SignReason(std::string& reason, Origin breaker);

struct SignedReason {
  std::string_view reason{};
  std::string_view breaker{};  // "ops at 10.0.0.9:40312"; empty if the reason is not signed
};
SignedReason SplitReason(std::string_view text);

// One call for which MayBeForce holds, while it is applied.
struct Force {
  struct Ended {
    std::string name{};
    paxos::SessionId session{};
    Token token{};
  };

  static Force Of(const LeaseCall& call, Origin caller);
  [[nodiscard]] bool IsAgainst(paxos::SessionId session, const Origin& holder) const;
  // "by force: ops at 10.0.0.9:40312"
  [[nodiscard]] std::string Reason() const;

  Origin caller{};
  Door door = Door::kNative;
  LeaseId own{};  // the caller's session, which only ZooKeeper's requests name
  std::vector<Ended> ended{};
};

}  // namespace lockservice::detail
