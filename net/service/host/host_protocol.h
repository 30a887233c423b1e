// What an administrator says to a Host itself: at its port for clients, after a hello that asks for
// kHostCluster. A frame kClientRequest has one HostRequest, and is answered by one HostResponse
// when the host has done it. Each request can be repeated. New kinds go at the end of the variant.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "net/service/survey.h"
#include "net/trunk/trunk.h"
#include "paxos/codec/archive.h"

namespace paxos::service::detail {

// Gets HostResponse::host, with the replica of `group`, or if that is empty, with a page of all.
struct DescribeHost {
  std::string after{};  // the last group of the page before
  friend PAXOS_SERIALIZE(DescribeHost, after);
};
// A page that has fewer is the last.
inline constexpr std::size_t kReplicasPerPage = 256;

// ---- These need a host with a factory.
// Host::Init, unless it has the group.
struct FoundReplica {
  std::vector<std::string> servers{};
  friend PAXOS_SERIALIZE(FoundReplica, servers);
};

// Makes a joiner's directory, unless it has the group. The host does the rest by itself.
struct JoinReplica {
  std::string servers{};
  std::string replaces{};
  bool is_read_replica = false;
  friend PAXOS_SERIALIZE(JoinReplica, servers, replaces, is_read_replica);
};

// Stops the replica, if it is this node, and sets its directory aside. One that serves is refused.
struct SetReplicaAside {
  NodeId node{};
  bool is_member = false;  // then it must still be broken when the order has its turn
  friend PAXOS_SERIALIZE(SetReplicaAside, node, is_member);
};

// Erases what was set aside, and nothing else.
struct EraseSetAside {
  friend PAXOS_SERIALIZE(EraseSetAside);
};

struct HostRequest {
  std::string group{};
  std::variant<DescribeHost, FoundReplica, JoinReplica, SetReplicaAside, EraseSetAside> body{};
  friend PAXOS_SERIALIZE(HostRequest, group, body);
};

struct HostResponse {
  ErrorCode code = ErrorCode::kOk;
  std::string message{};
  HostInfo host{};
  friend PAXOS_SERIALIZE(HostResponse, code, message, host);
};

}  // namespace paxos::service::detail
