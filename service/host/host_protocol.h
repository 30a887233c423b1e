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
#include "service/common/epoch.h"

namespace paxos::service::detail {

// Gets HostResponse::host, with the replica of `group`, or if that is empty, with a page of all.
struct DescribeHost {
  std::string after{};  // the last group of the page before
  friend PAXOS_SERIALIZE(DescribeHost, after);
};
// A page that has fewer is the last.
inline constexpr std::size_t kReplicasPerPage = 256;

// ---- These need a host with a factory.
// Only tools older than 0.6 send it, so it is refused. It keeps the numbers of the later requests.
struct FoundReplica {
  std::vector<std::string> servers{};
  friend PAXOS_SERIALIZE(FoundReplica, servers);
};

// Makes a joiner's directory, unless it has the group. The host does the rest by itself.
// That includes removing a lost read replica of its own, which hosts of release 0.6 refuse.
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

// ---- These are about the register.
// Gets HostInfo::register_digest, and on request HostResponse::known. A host may send only this
// request to another, which then takes and tells nothing unless the two are of the same fleet
// (kForeign). An administrator is answered when `news` is durable.
struct ExchangeRegisters {
  bool is_from_host = false;
  bool wants_register = false;
  std::string news{};  // an encoded Register, or empty
  friend PAXOS_SERIALIZE(ExchangeRegisters, is_from_host, wants_register, news);
};

// A command claims a host for as long as its connection lasts, and for kClaimTime at most unless it
// says so again. One command at a time may found or end groups, and its orders carry its token. Any
// number may drain the host, which gets no new replica meanwhile.
struct ClaimHost {
  std::uint64_t token = 0;
  bool drains = false;
  bool is_renewal = false;
  friend PAXOS_SERIALIZE(ClaimHost, token, drains, is_renewal);
};
inline constexpr Duration kClaimTime = std::chrono::seconds{5};

// A part of a backup file. After the last one, the host checks that its program can load it.
struct SendBackup {
  std::uint64_t token = 0;
  std::uint64_t offset = 0;
  std::string bytes{};
  bool is_last = false;
  friend PAXOS_SERIALIZE(SendBackup, token, offset, bytes, is_last);
};

// Host::Init, unless it has the group, with the backup that was sent if `origin` names one.
struct FoundInstance {
  std::uint64_t token = 0;
  std::vector<std::string> servers{};
  Origin origin{};
  friend PAXOS_SERIALIZE(FoundInstance, token, servers, origin);
};

// Erases the backup that was sent, and the directory of that founder if it has never taken part.
struct UndoFounding {
  std::uint64_t token = 0;
  NodeId node{};
  friend PAXOS_SERIALIZE(UndoFounding, token, node);
};

// Restarts the replica with these as ServiceOptions::moved, which hold until the host stops.
struct Readdress {
  std::vector<std::string> moved{};
  friend PAXOS_SERIALIZE(Readdress, moved);
};

// ---- Hosts of release 0.6 refuse these, with kInvalidArgument.
// kNotFound: since its start, the host has seen no certificate with that name.
struct HasSeenName {
  std::string name{};
  bool is_host = false;  // otherwise a user
  friend PAXOS_SERIALIZE(HasSeenName, name, is_host);
};

// Writes the state of its replica of that instance as a backup, and gets its encoded StateFacts.
// A replica that runs is restarted for that, and one that serves is refused. If the host has none,
// it takes the last one that it has set aside. kNotFound: there is no state.
struct SalvageReplica {
  std::uint64_t token = 0;
  InstanceKey instance{};
  friend PAXOS_SERIALIZE(SalvageReplica, token, instance);
};

// Gets kBackupPartBytes of that backup, or fewer at its end.
struct ReadSalvaged {
  std::uint64_t token = 0;
  std::uint64_t offset = 0;
  friend PAXOS_SERIALIZE(ReadSalvaged, token, offset);
};
inline constexpr std::size_t kBackupPartBytes = std::size_t{1} << 20;

struct EraseSalvaged {
  std::uint64_t token = 0;
  friend PAXOS_SERIALIZE(EraseSalvaged, token);
};

struct HostRequest {
  std::string group{};
  std::variant<DescribeHost, FoundReplica, JoinReplica, SetReplicaAside, EraseSetAside,
               ExchangeRegisters, ClaimHost, SendBackup, FoundInstance, UndoFounding, Readdress,
               HasSeenName, SalvageReplica, ReadSalvaged, EraseSalvaged>
      body{};
  friend PAXOS_SERIALIZE(HostRequest, group, body);
};

struct HostResponse {
  ErrorCode code = ErrorCode::kOk;
  std::string message{};
  HostInfo host{};
  std::string known{};  // an encoded Register, or what else the request gets
  template <class Archive>
  friend void serialize(Archive& ar, HostResponse& r, unsigned version) {
    ar& Named("code", r.code) & Named("message", r.message) & Named("host", r.host);
    if (version >= paxos::detail::kReasonsVersion) ar& Named("known", r.known);
  }
};

}  // namespace paxos::service::detail
