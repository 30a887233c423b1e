// Who asks, and what somebody may be permitted.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/objects/lease.h"
#include "net/tls/certified.h"

namespace lockservice {

// The first three are given for a prefix of names. kTake and kBreak include kRead.
enum class Right : std::uint8_t { kRead, kTake, kBreak, kAdminister };

// The prefixes for which somebody has each right. Each list is sorted, and none of its prefixes
// begins with another one. "" stands for all names. `read` includes the other two lists, and an
// administrator has "" in all three.
struct Rights {
  std::vector<std::string> read{};
  std::vector<std::string> take{};
  std::vector<std::string> breaks{};
  bool administers = false;

  static Rights All() { return {{""}, {""}, {""}, true}; }
  friend bool operator==(const Rights&, const Rights&) = default;
};

// What a client has shown.
struct Credentials {
  Door door = Door::kNative;
  std::string remote{};  // "10.0.0.9:40312"
  std::string user{};    // empty: the token says who it is
  std::string token{};   // empty: none. It is a secret: never log it
  std::optional<paxos::net::Certified> certificate{};
};

namespace detail {
struct EarlierLogins;
}  // namespace detail

// Credentials that were accepted. What the caller may do is looked up at each request, so new rules
// also hold for open connections.
struct Caller {
  Door door = Door::kNative;
  std::string remote{};
  std::string user{};          // empty: anonymous
  bool is_server = false;      // it has the certificate of a member, and may do everything
  std::string token_digest{};  // empty: it showed no token
  // What it has said of itself in the protocol of its door, as in Origin.
  std::string name{};
  std::string program{};
  // Null unless it has logged in as several users. See detail::AddLogin.
  std::shared_ptr<detail::EarlierLogins> earlier{};
  // The member that its certificate names. 0 with `is_server`: a door acts for this server itself.
  paxos::NodeId node{};

  // A ZooKeeper client logs in after it has got its session, so all its leases are anonymous.
  [[nodiscard]] Tenant tenant() const { return {door, door == Door::kZooKeeper ? "" : user}; }
};

}  // namespace lockservice
