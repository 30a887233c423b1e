// What a node tells its peers about the program that it runs, from kTermsLevel on.
#pragma once

#include <cstdint>

#include "paxos/base/named.h"

namespace paxos::detail {

// Each field is a checksum. With 0, the program does not say.
struct ProgramId {
  std::uint32_t build = 0;     // of its code [C5]
  std::uint32_t shapes = 0;    // of its types [U3]
  std::uint32_t sessions = 0;  // of its options for sessions [U3]
  friend bool operator==(const ProgramId&, const ProgramId&) = default;
  friend PAXOS_SERIALIZE(ProgramId, build, shapes, sessions);
};

}  // namespace paxos::detail
