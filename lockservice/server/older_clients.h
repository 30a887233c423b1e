// A client cannot read an answer that has a mode or a door which came after its version.
#pragma once

#include <cstdint>
#include <optional>

#include "lockservice/protocol.h"

namespace lockservice::detail {

// The answer for a client that understands `level`, or none if it can read this one. Below
// kKeysClientLevel, R shows as S, and ZooKeeper's door as the native one.
std::optional<ResponseBody> ForOlderClient(const ResponseBody& body, std::uint32_t level);

}  // namespace lockservice::detail
