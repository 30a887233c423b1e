#include "lockservice/lockd/run_plan.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/contact.h"
#include "lockservice/server/server_io.h"
#include "net/streams/client_budget.h"
#include "service/common/names.h"
#include "storage/data_directory.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Address;
using paxos::storage::Identity;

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

// A browser leaves the default port out of an Origin.
Status PlanHttpHosts(const ServeFlags& flags, doors::HttpOptions& http) {
  for (const std::string& host : flags.http_hosts) {
    if (host.empty() || host.find_first_of("/*@, ") != std::string::npos) {
      return {ErrorCode::kInvalidArgument,
              "--http-host: \"" + host + "\" is not like locks.example or locks.example:8080"};
    }
    http.hosts.push_back(host.ends_with(":80") ? host.substr(0, host.size() - 3) : host);
  }
  return Status::Ok();
}

Status PlanRedis(const ServeFlags& flags, doors::RedisOptions& redis) {
  if (flags.redis_del == "own") redis.del_rule = doors::redis::DelRule::kOwn;
  if (flags.redis_del == "any") redis.del_rule = doors::redis::DelRule::kAny;
  redis.allows_flush = flags.redis_flush;
  redis.has_one_master = flags.redis_one_master;
  redis.runs_lua = !flags.redis_no_lua;
  redis.master_name = flags.redis_master;
  if (flags.redis_master.empty() ||
      flags.redis_master.find_first_of(" \t\r\n") != std::string::npos)
    return {ErrorCode::kInvalidArgument, "--redis-master: a name is one word"};
  if (flags.redis_announce.empty()) return Status::Ok();
  const auto announced = paxos::net::ParseAddress(flags.redis_announce);
  if (!announced.has_value()) return announced.error().Annotate("--redis-announce");
  if (announced->port == 0 || IsWildcard(*announced))
    return {ErrorCode::kInvalidArgument,
            "--redis-announce: clients cannot connect to " + flags.redis_announce};
  redis.announced = ShortText(*announced);
  return Status::Ok();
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
  DoorPlan plan{.only_warns_of_disputes = flags.disputes == "warn"};
  Status planned = PlanDoor(flags, "--redis", flags.redis, plan.redis);
  if (planned.ok()) planned = PlanDoor(flags, "--http", flags.http, plan.http);
  if (planned.ok()) planned = PlanDoor(flags, "--zookeeper", flags.zookeeper, plan.zookeeper);
  if (planned.ok() && plan.http) planned = PlanHttpHosts(flags, *plan.http);
  if (planned.ok() && plan.redis) planned = PlanRedis(flags, *plan.redis);
  if (!planned.ok()) return planned;
  return plan;
}

Status NoteMoved(const std::string& text, RunPlan& plan) {
  const auto [name, addresses] = paxos::service::detail::SplitServer(text);
  std::uint64_t id = 0;
  const char* const id_end = std::from_chars(text.data(), text.data() + text.size(), id).ptr;
  if (addresses.size() != 2 || id == 0 || id_end != text.data() + name.size()) {
    return {ErrorCode::kInvalidArgument,
            "must be NODE_ID=PEER_ADDRESS,CLIENT_ADDRESS; `lockd doctor DIR` shows the ids"};
  }
  const auto peer = paxos::net::ParseAddress(addresses[0]);
  if (!peer.has_value()) return peer.error();
  const auto client = paxos::net::ParseAddress(addresses[1]);
  if (!client.has_value()) return client.error();
  const auto move = [&](ClusterNode& node) {
    if (node.id == paxos::NodeId{id})
      node = ClusterNode{node.name, node.id, *peer, *client, node.priority};
  };
  move(plan.self);
  std::ranges::for_each(plan.nodes, move);
  plan.moved.push_back({.node = paxos::NodeId{id},
                        .peer_address = ShortText(*peer),
                        .client_address = ShortText(*client),
                        .has_moved = true});
  return Status::Ok();
}

paxos::Result<RunPlan> WithPorts(const ServeFlags& flags, RunPlan plan) {
  for (const std::string& text : flags.moved) {
    if (Status noted = NoteMoved(text, plan); !noted.ok()) return noted.Annotate("--moved " + text);
  }
  const auto peer = ListenAddress("--listen-peer", flags.listen_peer, plan.self.peer);
  if (!peer.has_value()) return peer.error();
  const auto client = ListenAddress("--listen-client", flags.listen_client, plan.self.client);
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

RunPlan PlanOfJoiner(const ServeFlags& flags, const JoinFile& joiner) {
  RunPlan plan{.directory = flags.directory,
               .cluster = joiner.cluster,
               .genesis = joiner.genesis,
               .has_joined = true,
               .nodes = joiner.others,
               .self = joiner.self};
  plan.nodes.push_back(joiner.self);
  return plan;
}

Status CheckFileFits(const ServeFlags& flags, const ClusterFile& file, const Identity& identity) {
  if (identity.cluster != file.cluster) {
    return {ErrorCode::kForeign, flags.directory + " is the disk of " + ShortText(identity) +
                                     ", which " + flags.cluster_file + " does not list"};
  }
  if (identity.genesis == file.genesis()) return Status::Ok();
  return {ErrorCode::kForeign,
          flags.directory + " was made for other nodes or another alpha than " +
              flags.cluster_file +
              " lists. The file names the founders for ever, since nodes that go by different ones "
              "could form a second quorum [M1]. Put the old file back, and change members with "
              "`lockd join` and `lockctl member`"};
}

Patient PatientOf(const ServeFlags& flags, const std::optional<ClusterFile>& file,
                  const Identity& identity) {
  Patient patient{flags.directory};
  if (!identity.name.empty()) patient.name = identity.name;
  if (file) patient.endpoints = EndpointsOf(file->nodes, identity.node);
  return patient;
}

paxos::Result<RunPlan> PlanOfDisk(const ServeFlags& flags, const std::optional<ClusterFile>& file,
                                  const Identity& identity) {
  if (file) {
    if (Status fits = CheckFileFits(flags, *file, identity); !fits.ok()) return fits;
    if (const ClusterNode* founder = file->FindById(identity.node)) {
      return RunPlan{.directory = flags.directory,
                     .cluster = file->cluster,
                     .genesis = {file->alpha, file->membership()},
                     .founding = file,
                     .nodes = file->nodes,
                     .self = *founder};
    }
  }
  const paxos::Result<JoinFile> joiner = ReadJoinFile(JoinedPath(flags.directory));
  if (!joiner.has_value()) return joiner.error();
  if (joiner->self.id != identity.node || joiner->cluster != identity.cluster)
    return Status(ErrorCode::kDamaged, JoinedPath(flags.directory) + " is that of another disk");
  RunPlan plan = PlanOfJoiner(flags, *joiner);
  for (ClusterNode& node : plan.nodes) {  // the file may have newer addresses of the founders
    if (const ClusterNode* founder = file ? file->FindById(node.id) : nullptr) node = *founder;
  }
  return plan;
}

bool HasFile(const std::string& path) { return paxos::storage::Exists(path).value_or(false); }

Status ExplainNoPlan(const Status& why, const Patient& patient) {
  if (!HasFile(PendingPath(patient.directory))) return WithAdvice(why, patient);
  return {ErrorCode::kNotFound, "`lockd join` has not finished making " + patient.directory +
                                    ": run it again, or see `lockd doctor " +
                                    ShellWord(patient.directory) + "`"};
}

}  // namespace

bool LacksClusterFile(const ServeFlags& flags) {
  const std::string& directory = flags.directory;
  return flags.cluster_file.empty() && HasFile(directory + "/identity") &&
         !HasFile(JoinedPath(directory)) && !HasFile(PendingPath(directory));
}

paxos::Result<RunPlan> PlanRun(const ServeFlags& flags) {
  const auto file = ReadClusterFileIfNamed(flags.cluster_file);
  if (!file.has_value()) return file.error();
  const auto identity = paxos::storage::ReadIdentity(flags.directory);
  if (!identity.has_value()) {
    return ExplainNoPlan(identity.error().Annotate("data directory " + flags.directory),
                         PatientOf(flags, *file, {}));
  }
  paxos::Result<RunPlan> plan = PlanOfDisk(flags, *file, *identity);
  if (!plan.has_value()) return ExplainNoPlan(plan.error(), PatientOf(flags, *file, *identity));
  plan->self = WithNotedAddresses(flags.directory, plan->self);
  return WithPorts(flags, *std::move(plan));
}

paxos::Result<RunPlan> PlanRunOfJoiner(const ServeFlags& flags, const JoinFile& joiner) {
  return WithPorts(flags, PlanOfJoiner(flags, joiner));
}

Status ShareFiles(const ServeFlags& flags, std::size_t files, RunPlan& plan) {
  const std::size_t ports = 1 + plan.doors.ports().size();
  const std::size_t needed = kFilesOfItsOwn + ports * std::max<std::size_t>(flags.clients_max, 1);
  if (files < needed) {
    return {ErrorCode::kInvalidArgument,
            "ulimit -n: at least " + std::to_string(needed) + " open files are needed" +
                (flags.clients_max > 0 ? "; raise that limit, or lower --clients-max" : "")};
  }
  const ServerLoopOptions usual;
  // Each port has its share, so a crowd at a door keeps nobody from the native port.
  const std::size_t all = std::min(files - kFilesOfItsOwn, paxos::net::detail::ReadClientsMax());
  const std::size_t share = std::min(all / ports, usual.connections_max);
  plan.clients_max = flags.clients_max > 0 ? flags.clients_max : share;
  plan.clients_per_address_max = flags.clients_per_address_max > 0
                                     ? flags.clients_per_address_max
                                     : usual.connections_per_address_max;
  for (paxos::net::StreamPortOptions* port : plan.doors.ports()) {
    port->connections_max = plan.clients_max;
    port->connections_per_address_max = plan.clients_per_address_max;
  }
  return Status::Ok();
}

}  // namespace lockservice
