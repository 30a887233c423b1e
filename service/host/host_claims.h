// What a host remembers of the commands that are under way (ClaimHost in host_protocol.h). It is
// not stored, and is used on one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "paxos/session/requests.h"
#include "service/host/host_protocol.h"

namespace paxos::service::detail {

class HostClaims {
 public:
  Status Take(Instant now, ConnectionId from, const ClaimHost& claim) {
    if (claim.drains) {
      drainers_[from] = now + kClaimTime;
      return Status::Ok();
    }
    if (claim.is_renewal || claim.token == token_) {
      if (Status held = CheckHeldBy(claim.token); !held.ok()) return held;
    } else if (now < held_until_) {
      return {ErrorCode::kUnavailable, "another command creates, restores or deletes groups"};
    }
    token_ = claim.token;
    holder_ = from;
    held_until_ = now + kClaimTime;
    return Status::Ok();
  }
  void OnGone(ConnectionId connection) {
    drainers_.erase(connection);
    if (connection == holder_) held_until_ = {};
  }

  // A claim that has run out still counts, until another command takes the host.
  [[nodiscard]] Status CheckHeldBy(std::uint64_t token) const {
    if (token == token_ && token != 0) return Status::Ok();
    return {ErrorCode::kUnavailable,
            "the host has restarted, or another command has taken over: repeat this one"};
  }
  [[nodiscard]] bool IsDraining(Instant now) const {
    return std::ranges::any_of(drainers_, [now](const auto& each) { return now < each.second; });
  }

 private:
  std::uint64_t token_ = 0;
  ConnectionId holder_{};
  Instant held_until_{};
  std::map<ConnectionId, Instant> drainers_;
};

}  // namespace paxos::service::detail
