// What a SessionClient expects of its server, for an owner that watches over the connection.
#pragma once

#include <cstdint>

#include "paxos/time.h"

namespace paxos::detail {

struct Expectation {
  enum class Owed : std::uint8_t {
    kNothing,
    kLateReply,  // only the replies to calls that wait, which may take any time
    kKeepAlive,  // the answer to a keep-alive, and to no other request
    kAnswers,
  };

  Owed owed = Owed::kNothing;
  // A server may hold its answer back for so long, to gather keep-alives.
  Duration gathering{};
  // The client may leave the server then, unless that has said that it is busy.
  Instant times_out_at = kNever;
  // How long a server may take for a sign of life.
  Duration patience{};
  // Some call or question waits, and the server will say nothing until that wait ends.
  bool waits = false;
  // The client has a session, wants one, or was sent to the leader. Otherwise a follower may do.
  bool needs_leader = false;
};

}  // namespace paxos::detail
