// Where a session or a lease comes from, so that an operator can find who holds a lock. The table
// keeps one origin for each (locks/origin_set.h), and shows it with every hold and waiter to those
// who may read the lock. An origin decides nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "lockservice/objects/levels.h"
#include "paxos/codec/archive.h"
#include "quorate/result.h"

namespace lockservice {

inline constexpr std::size_t kOriginTextBytesMax = 128;  // of each text

// What is empty or 0 is not known.
struct Origin {
  // ---- what the server saw
  std::string address{};  // "10.0.0.9:40312"; behind a proxy, the proxy's
  std::string user{};
  // ---- what the client said of itself, which nobody checks
  std::string name{};     // of a Redis connection or a Consul session
  std::string program{};  // "backup", or a library: "curl/7.88.1". Never a program's arguments
  std::string host{};
  std::uint32_t pid = 0;

  [[nodiscard]] std::size_t text_bytes() const {
    return address.size() + user.size() + name.size() + program.size() + host.size();
  }
  [[nodiscard]] bool empty() const { return text_bytes() == 0 && pid == 0; }
  // Cuts each text to kOriginTextBytesMax, but not inside a character of UTF-8.
  void Shorten();

  friend bool operator==(const Origin&, const Origin&) = default;
  friend PAXOS_SERIALIZE(Origin, address, user, name, program, host, pid);
};

// kInvalidArgument: a text is too long.
paxos::Status Validate(const Origin& origin);

}  // namespace lockservice
