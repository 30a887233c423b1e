// Keeps requests from a server that is too old to decode them [U1]. It would close the connection,
// and the client would ask the next server for ever. One gate serves one connection.
//
// Every response shows its server's level. Until that is known to be high enough, a newer request
// and all behind it are held, and the server is asked for its status. If it is too old, the gate
// answers in its place: with kNotUpgraded if it leads, else with NotLeader. A server that knows
// no greatest age is asked a linearizable read, which is young enough for any.
#pragma once

#include <cstdint>
#include <vector>

#include "lockservice/protocol.h"

namespace lockservice {

class LevelGate {
 public:
  // Of `requests`, those to be sent now.
  [[nodiscard]] std::vector<Request> Admit(std::vector<Request> requests);

  struct Opened {
    std::vector<Request> send{};
    std::vector<Response> answers{};  // for the client, as if the server had sent them
  };
  // For every response. The client ignores the one that the gate has asked for.
  [[nodiscard]] Opened OnResponse(const Response& response, std::uint32_t level);

 private:
  std::uint32_t level_ = 0;  // of the server, as far as it is known
  std::vector<Request> held_;
};

// Servers below kLocalReadsClientLevel say the age that their clock shows. This adds what a slow
// one may have missed [R2].
void AllowForSlowClock(Response& response, std::uint32_t level);

}  // namespace lockservice
