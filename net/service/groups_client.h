// One client for all groups of some hosts (host.h), on one thread, and with one connection to each
// host.
//
//   auto groups = *GroupsClient::Make({.servers = "10.0.0.1:7201,10.0.0.2:7201,10.0.0.3:7201"});
//   auto shard = *groups->Of("shard-7");                      a Client
//   shard->Call("add one").get();
//   Backup(groups->OptionsOf("shard-7"), "shard-7.backup");
//
// It looks for a group on the given hosts, and on those that its other groups have told it of. It
// follows a group that moves. Any thread may call it.
#pragma once

#include <memory>
#include <string>

#include "net/service/client.h"

namespace paxos::service {

class GroupsClient {
 public:
  // `options.servers` are the hosts' own addresses for clients, and not a balancer's. `options.tls`
  // has a certificate with CertificateRequest::groups. `cluster` stays empty. So does `on_session`,
  // since each group has a session of its own: see OptionsOf.
  static Result<std::unique_ptr<GroupsClient>> Make(const ClientOptions& options);
  // Destroys the clients that Of has made. Not from a callback.
  ~GroupsClient();
  GroupsClient(const GroupsClient&) = delete;
  GroupsClient& operator=(const GroupsClient&) = delete;

  // The client of a group, also for a TypedClient or a Subscription. It is made at the first call,
  // and lives as long as this object. This does not wait, so a group that no host has shows only
  // when its calls time out. kInvalidArgument: that is no name of a group. kNotPermitted: the
  // certificate does not name it.
  Result<Client*> Of(const std::string& group);

  // Options that use this object's thread and connections, for Backup and Verify (admin.h). Or
  // give them to Client::Make, for a client with its own time-outs, `on_session` and lifetime.
  // Neither the options nor such a client may be used or kept beyond this object.
  [[nodiscard]] ClientOptions OptionsOf(const std::string& group) const;

 private:
  struct State;

  explicit GroupsClient(std::unique_ptr<State> state);

  const std::unique_ptr<State> state_;
};

}  // namespace paxos::service
