// Keeps a client's reads at a read replica [M2], if the first of ClientOptions::servers is one.
//
// A call takes the client's connection to the leader, which may be far away. So reads get a second
// Caller, whose home is the replica. Any other client has one connection for both.
#pragma once

#include <memory>
#include <string>

#include "service/client/caller.h"

namespace paxos::service::detail {

// It lives on the loop of `calls`. That and `runtime` must outlive it.
class ReadRoute {
 public:
  ReadRoute(net::Runtime& runtime, ClientOptions options, Caller& calls);
  ReadRoute(const ReadRoute&) = delete;
  ReadRoute& operator=(const ReadRoute&) = delete;

  // For the next read. It may add a turn handler, so this is not for the end of a turn.
  Caller& Choose();
  // Ends the reads of the second Caller.
  void Close();
  // A status arrives with its read replicas as learners (paxos/node_status.h).
  void CorrectRoles(NodeStatus& status) const;

 private:
  void OnMembers(const Caller* from, const MembersReport& report, const std::string& endpoint);

  net::Runtime& runtime_;
  const ClientOptions options_;
  Caller& calls_;
  std::unique_ptr<Caller> reads_;
  std::string first_;    // of the given addresses
  NodeId first_node_{};  // that has answered there, and may be listed with another address
  bool is_first_a_replica_ = false;
  ClusterId cluster_{};
  InstanceId instance_{};  // whose members these are
  Configuration members_;
};

}  // namespace paxos::service::detail
