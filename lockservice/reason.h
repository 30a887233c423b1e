// Why something was refused, where the error's code does not tell. The wire and paxos::Status carry
// such a reason only as fixed words in a message, and released servers send these words.
// ReasonIn reads them for lockd and lockctl.
#pragma once

#include <cstdint>
#include <string_view>

namespace lockservice::detail {

enum class Reason : std::uint8_t {
  kOther,
  kOldServers,       // not all servers know the request [U1]
  kNoLeader,         // servers answer, but none leads
  kEarlierChange,    // another change of the members is under way
  kOtherProtocol,    // whatever listens at the port is no lock server
  kUnusableSession,  // the caller may not use its session any more
  kNoPermission,
};

Reason ReasonIn(std::string_view message);

}  // namespace lockservice::detail
