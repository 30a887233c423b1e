// A request that a server still has to answer, and who gets the answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "paxos/base/hash_index.h"
#include "paxos/session/protocol.h"
#include "paxos/session/server_options.h"
#include "paxos/time.h"

namespace paxos {

// A client's connection to this process. Whoever accepts them numbers them from 1 on, and a later
// one has a higher number: a client that comes back is answered on its newest connection.
using ConnectionId = StrongId<struct ConnectionTag>;

// Names a pending request of this process. One counter serves for all: towards the node the same
// number is a ProposalId or a ReadId, towards the keeper a KeepAliveTag.
using PendingId = StrongId<struct PendingTag>;

// Who gets the answer.
struct Asker {
  ConnectionId connection{};
  RequestId request{};
  friend bool operator==(const Asker&, const Asker&) = default;
};

// Names a call of the cluster (rule X1).
struct CallKey {
  SessionId session{};
  std::uint64_t seq = 0;
  friend auto operator<=>(const CallKey&, const CallKey&) = default;
  friend PAXOS_SERIALIZE(CallKey, session, seq);
};

constexpr std::uint64_t HashOf(std::uint64_t seed, const CallKey& key) {
  return random_internal::Scramble(HashOf(seed, key.session) + key.seq);
}

// Answers a read from the state as it is when this is called, which is when it may be read [R1].
using Look = std::function<void(const Asker&)>;
// The same for a local read. The state has everything that was acknowledged more than `age` before
// the server was asked [R2]. None: the server cannot tell.
using LocalLook = std::function<void(const Asker&, std::optional<Duration> age)>;

struct PendingRequest {
  Asker asker{};
  // A call or cancel; a read; or one that only its id names (open, close, keep-alive).
  std::variant<std::monostate, CallKey, Look> subject{};
  bool waiting = false;  // applied without a reply yet: it comes through another command
  Instant asked{};       // of a read

  [[nodiscard]] const CallKey* call() const { return std::get_if<CallKey>(&subject); }
  // Its connection closed, and its client has not come back for it.
  [[nodiscard]] bool IsOrphan() const { return asker.connection == ConnectionId{}; }
};

}  // namespace paxos
