// What every port for clients understands, whichever protocol it carries
// (docs/internals/network.md#clients).
//
//   kLeaderNews  client: empty            "Who leads? Tell me again whenever that changes."
//                server: LeaderNews       at once, so the answer is also a sign of life
//   kRelay       client: RelayRequest     and then nothing, until the answer
//                server: empty            The conversation is over, and so is its TLS. The socket
//                                         leads to the leader, and the client greets it anew.
//
// A server that does not relay closes the connection.
#pragma once

#include <cstdint>
#include <string>

#include "net/wire/hello.h"
#include "paxos/codec/archive.h"
#include "paxos/codec/frame.h"
#include "paxos/session/leader_news.h"

namespace paxos::net::detail {

// The core level that a server of 0.6 or later says in its hello to a client. Older ones say 1.
inline constexpr std::uint32_t kLeaderNewsLevel = 9;

// What a client makes of a server that is older than 0.6.
inline Status ServerIsTooOld() {
  return Status(ErrorCode::kForeign,
                "the server runs a release older than 0.6, which this client does not work with. "
                "Upgrade the servers first, or use a client of their release")
      .WithReason(ErrorReason::kOldServers);
}

inline Status CheckRelease(const Hello& server) {
  return server.levels.core >= kLeaderNewsLevel ? Status::Ok() : ServerIsTooOld();
}

struct RelayRequest {
  // Where the client has been told that the leader is. A server only compares it with what it knows
  // itself, so no client chooses whom a server dials.
  std::string leader{};
  // Empty from a client. The server that relays says here where it sees the client.
  std::string client{};
  friend bool operator==(const RelayRequest&, const RelayRequest&) = default;
  friend PAXOS_SERIALIZE(RelayRequest, leader, client);
};

// Lets both frames through, in either direction.
inline void AllowPortFrames(FrameLimits& limits) {
  constexpr std::uint32_t kBytesMax = 1024;
  limits.SetCap(FrameType::kLeaderNews, kBytesMax).SetCap(FrameType::kRelay, kBytesMax);
}

// The payload of a frame that has none.
inline constexpr auto kNoPayload = [](std::string* /*out*/) {};

}  // namespace paxos::net::detail
