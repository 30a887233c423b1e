// What `lockctl member` is told, and its actions. Each returns the exit code.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/lockctl/members/changing.h"

namespace lockservice {

struct MemberFlags {
  std::string action{};
  std::string name{};      // for `replace`, that of the old member
  std::string new_name{};  // for `replace`; for `promote`, the voter that leaves
  std::optional<paxos::NodeId> node{};
  std::optional<std::string> peer{};
  std::optional<std::string> client{};
  std::optional<std::uint32_t> priority{};
  std::optional<std::chrono::milliseconds> wait{};
  bool read_replica = false;
  bool despite_fork = false;

  // The server that `add` or `replace` brings in, with node 0 if that is not given.
  [[nodiscard]] paxos::MemberInfo newcomer() const {
    return {node.value_or(paxos::NodeId{}),
            new_name.empty() ? name : new_name,
            peer.value_or(""),
            client.value_or(""),
            priority.value_or(0),
            read_replica ? paxos::MemberRole::kReadReplica : paxos::MemberRole::kVoter};
  }
};

int AddServer(const Changing& changing, const MemberFlags& flags);
int ReplaceServer(const Changing& changing, const MemberFlags& flags);
int PromoteServer(const Changing& changing, const MemberFlags& flags);
int RemoveServer(const Changing& changing, const MemberFlags& flags);
int UpdateServer(const Changing& changing, const MemberFlags& flags);

}  // namespace lockservice
