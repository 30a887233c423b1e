// Where a server listens: "10.0.0.7:7400", "[::1]:7400" or "db1.example:7400".
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"

namespace paxos::net {

struct Address {
  std::string host{};      // a numeric address or a name, without brackets
  std::uint16_t port = 0;  // 0, when listening: any free port

  friend auto operator<=>(const Address&, const Address&) = default;
};

// kInvalidArgument says what is wrong with `text`. A name is not looked up here.
Result<Address> ParseAddress(std::string_view text);

// What ParseAddress reads.
std::string ShortText(const Address& address);

// Its host is written in numbers: no name has to be looked up.
bool IsNumeric(const Address& address);
// A numeric loopback address or "localhost": what may be served without encryption unasked.
bool IsLoopback(const Address& address);
// 0.0.0.0 or ::, on which a server listens at all of its addresses.
bool IsWildcard(const Address& address);
// The numeric addresses that the name stands for on this machine, in the order to try them: one at
// least. kNotFound: nobody knows it. Blocks, perhaps for long.
Result<std::vector<Address>> Resolve(const Address& address);

}  // namespace paxos::net
