// A Consul session is a lease, whose label keeps what the client said when it created the session.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/objects/lease.h"
#include "quorate/result.h"

namespace lockservice::doors::consul {

// The same at every server, since a client may reach another one with each call.
inline constexpr std::string_view kNodeName = "quorate";

// A UUID. Its first half is drawn at random, so that the id of a session of another cluster finds
// no session here. Holders that are not Consul's sessions are shown with 0 there.
struct SessionUuid {
  std::uint64_t nonce = 0;
  LeaseId lease{};

  static std::optional<SessionUuid> Parse(std::string_view text);
  [[nodiscard]] std::string Text() const;
  friend bool operator==(const SessionUuid&, const SessionUuid&) = default;
};

// Labels are in the log and in snapshots, so this layout is a data format.
struct Session {
  std::uint64_t nonce = 0;
  std::string name{};
  std::string node{kNodeName};
  std::string ttl{};  // as it was written: "15s"
  std::uint64_t lock_delay_ns = 15'000'000'000;
  std::string behavior = "release";

  friend PAXOS_SERIALIZE(Session, nonce, name, node, ttl, lock_delay_ns, behavior);

  // The one in force: Consul too cuts it to a minute.
  [[nodiscard]] std::chrono::milliseconds LockDelay() const;
};

// None: it is no lease of this door.
std::optional<Session> SessionOf(const LeaseFacts& lease);

struct NewSession {
  Session session{};
  std::chrono::milliseconds ttl = kEndless;
};

// The body of session/create, whose keys may be in any case. kInvalidArgument: it cannot be
// decoded. kConflict: it asks for what cannot be had, which Consul answers with status 500.
paxos::Result<NewSession> ParseNewSession(std::string_view body);

// Whether the body of catalog/register has neither a service nor a check. kInvalidArgument: it
// cannot be decoded.
paxos::Result<bool> IsBareNode(std::string_view body);

// As Go writes them: "15s", "1m30.5s", "0". None: it is malformed, negative or above 100 years.
std::optional<paxos::Duration> ParseGoDuration(std::string_view text);

}  // namespace lockservice::doors::consul
