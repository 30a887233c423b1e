// Takes a change of the members or of the leader to its end: shows how far it is on stderr, and at
// last prints what is true then. If lockctl stops waiting, it says what goes on without it.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "lockservice/lockctl/lockctl.h"
#include "lockservice/protocol.h"

namespace lockservice {

struct Changing {
  const Settings& settings;
  MembersResult before{};                           // from the leader
  std::optional<std::chrono::milliseconds> wait{};  // -w
};

// Both return the exit code. `outcome` begins the last line: "n4 is added".
int CarryOutChange(const Changing& changing, const paxos::MemberChange& change,
                   const std::string& outcome);
// `to` 0: any other voter.
int CarryOutHandover(const Changing& changing, paxos::NodeId to);

}  // namespace lockservice
