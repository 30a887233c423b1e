#include "lockservice/lockd/run_plan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/server/server_io.h"
#include "storage/data_directory.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Address;

namespace {

// For the log's tables, peers and strangers at their port, and whatever the libraries open. Clients
// get the rest: a disk that can open no file has failed.
constexpr std::size_t kFilesOfItsOwn = 512;

paxos::Result<Address> ListenAddress(const char* flag, const std::string& text,
                                     const Address& otherwise) {
  if (text.empty()) return otherwise;
  paxos::Result<Address> address = paxos::net::ParseAddress(text);
  if (!address.has_value()) return address.error().Annotate(flag);
  return address;
}

Status CheckExposure(const ServeFlags& flags, const Address& address) {
  if (flags.insecure || !flags.tls_directory.empty() || paxos::net::IsLoopback(address))
    return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "listen on " + ShortText(address) +
              ": other machines would be served without encryption or passwords; say --tls DIR "
              "(`lockd certs` makes one), or --insecure if the network is trusted"};
}

template <class Options>
Status PlanDoor(const ServeFlags& flags, const char* flag, const std::string& text,
                std::optional<Options>& door) {
  if (text.empty()) return Status::Ok();
  const auto address = ListenAddress(flag, text, {});
  if (!address.has_value()) return address.error();
  door.emplace().port.address = *address;
  return CheckExposure(flags, *address);
}

paxos::Result<DoorPlan> PlanDoors(const ServeFlags& flags) {
  DoorPlan plan;
  Status planned = PlanDoor(flags, "--redis", flags.redis, plan.redis);
  if (planned.ok()) planned = PlanDoor(flags, "--http", flags.http, plan.http);
  if (!planned.ok()) return planned;
  if (plan.redis) plan.redis->deletes_any = flags.redis_del == "any";
  return plan;
}

}  // namespace

paxos::Result<RunPlan> PlanRun(const ServeFlags& flags) {
  RunPlan plan;
  paxos::Result<ClusterFile> file = ReadClusterFile(flags.cluster_file);
  if (!file.has_value()) return file.error();
  plan.file = *std::move(file);
  const auto identity = paxos::storage::ReadIdentity(flags.directory);
  if (!identity.has_value()) return identity.error().Annotate("data directory " + flags.directory);
  const ClusterNode* self = plan.file.FindById(identity->node);
  if (identity->cluster != plan.file.cluster || self == nullptr) {
    return Status(ErrorCode::kForeign, flags.directory + " is the disk of " + ShortText(*identity) +
                                           ", which " + flags.cluster_file + " does not list");
  }
  if (identity->genesis != plan.file.genesis()) {
    return Status(
        ErrorCode::kForeign,
        flags.directory + " was made for other nodes or another alpha than " + flags.cluster_file +
            " lists: they are fixed when the cluster is made, and the nodes that still go "
            "by the old file could form a second quorum [M1]");
  }
  plan.self = *self;
  const auto peer = ListenAddress("--listen-peer", flags.listen_peer, self->peer);
  if (!peer.has_value()) return peer.error();
  const auto client = ListenAddress("--listen-client", flags.listen_client, self->client);
  if (!client.has_value()) return client.error();
  plan.listen_peer = *peer;
  plan.listen_client = *client;
  for (const Address& address : {*peer, *client}) {
    if (Status exposed = CheckExposure(flags, address); !exposed.ok()) return exposed;
  }
  const auto doors = PlanDoors(flags);
  if (!doors.has_value()) return doors.error();
  plan.doors = *doors;
  return plan;
}

Status ShareFiles(std::size_t files, RunPlan& plan) {
  const std::size_t ports = 1U + (plan.doors.redis ? 1U : 0U) + (plan.doors.http ? 1U : 0U);
  const std::size_t rest = files - std::min(files, kFilesOfItsOwn);
  plan.clients_max = std::min(rest / ports, ServerLoopOptions{}.connections_max);
  if (plan.doors.redis) plan.doors.redis->port.connections_max = plan.clients_max;
  if (plan.doors.http) plan.doors.http->port.connections_max = plan.clients_max;
  if (plan.clients_max > 0) return Status::Ok();
  return {
      ErrorCode::kInvalidArgument,
      "ulimit -n: at least " + std::to_string(kFilesOfItsOwn + ports) + " open files are needed"};
}

}  // namespace lockservice
