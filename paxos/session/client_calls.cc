#include "paxos/session/client_calls.h"

#include <algorithm>
#include <cstddef>

namespace paxos {

std::uint64_t ClientCall::seq() const {
  if (const auto* call = std::get_if<SessionCall>(&body)) return call->seq;
  if (const auto* cancel = std::get_if<CancelCall>(&body)) return cancel->seq;
  return 0;
}

int ClientCall::length() const {
  constexpr std::size_t kUnitBytes = 16 * 1024;
  const auto* const call = std::get_if<SessionCall>(&body);
  if (call == nullptr) return 0;
  return static_cast<int>(std::min<std::size_t>(call->payload.size() / kUnitBytes, 4));
}

}  // namespace paxos
