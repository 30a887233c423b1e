// How servers and clusters are named by people, and the ids that follow from the names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "paxos/core/configuration.h"
#include "quorate/result.h"

namespace paxos::service {

// "NAME=PEER_ADDRESS,CLIENT_ADDRESS". The member has no id yet.
Result<MemberInfo> ParseServer(std::string_view text);
// "HOST:PORT,HOST:PORT"
Result<std::vector<std::string>> ParseAddresses(std::string_view text);

// The same on each machine, so that founders agree without talking. They must never change.
ClusterId ClusterIdOf(std::string_view cluster);
NodeId FounderIdOf(std::string_view cluster, std::string_view name);
// For a server that joins.
NodeId DrawNodeId();

namespace detail {

// For the name of a server that is being made. ParseServer takes more, as earlier releases did.
Status CheckNewName(std::string_view name);

inline bool HaveSameAddresses(const MemberInfo& one, const MemberInfo& other) {
  return one.peer_address == other.peer_address && one.client_address == other.client_address;
}
// What ParseServer reads.
inline std::string ServerTextOf(const MemberInfo& member) {
  return member.name + "=" + member.peer_address + "," + member.client_address;
}

inline std::vector<std::string_view> SplitAtCommas(std::string_view text) {
  std::vector<std::string_view> words;
  for (std::size_t begin = 0; begin <= text.size(); begin += words.back().size() + 1)
    words.push_back(text.substr(begin, text.find(',', begin) - begin));
  return words;
}

// The parts of "NAME=PEER_ADDRESS,CLIENT_ADDRESS", unchecked. Without a '=', both are empty.
struct ServerWords {
  std::string_view name{};
  std::vector<std::string_view> addresses{};
};

inline ServerWords SplitServer(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return {};
  return {text.substr(0, equals), SplitAtCommas(text.substr(equals + 1))};
}

}  // namespace detail
}  // namespace paxos::service
