// The cluster file: who the founders of a cluster are and where they are reached. Written once by
// `lockd genesis`, the same on each of them, read at each start. Later members stand in the log.
//
//   {
//     "format": 1,
//     "cluster": 184467440737,
//     "alpha": 64,
//     "nodes": [
//       {"name": "n1", "id": 70368744177, "peer": "10.0.0.1:7101", "client": "10.0.0.1:7201"},
//       ...
//     ]
//   }
//
// That of a cluster which was restored from a backup has format 2, and `"epoch": 3` behind alpha.
// If it keeps values or durable locks from there, `"backup": 4711` follows; older programs refuse
// it.
//
// A node may have a `"priority"`, which release 0.3 refuses.
//
// Ids stay below 2^53, so that every JSON reader keeps them. A field that is missing, unknown or
// makes no sense is an error that names it.
//
// People edit it: a byte-order mark, UTF-16, comments (/* */ and //) and trailing commas are read
// alike, and errors name line and column.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/address.h"
#include "paxos/core/quorum.h"
#include "paxos/members/genesis.h"
#include "paxos/options.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace lockservice {

// Commands and tokens of an epoch are numbered from epoch * 2^48 on, and stay below 2^53.
inline constexpr std::uint32_t kEpochMax = 31;
constexpr std::uint64_t FirstOfEpoch(std::uint32_t epoch) { return std::uint64_t{epoch} << 48; }
// Of a command's index, or of a token.
constexpr std::uint32_t EpochOf(std::uint64_t number) {
  return static_cast<std::uint32_t>(number >> 48);
}

struct ClusterNode {
  std::string name{};  // for people: 1..64 letters, digits, '-', '_' or '.'
  paxos::NodeId id{};
  paxos::net::Address peer{};    // other nodes reach it here
  paxos::net::Address client{};  // clients reach it here
  // As MemberInfo::priority, until the first change of members writes it into the log.
  std::uint32_t priority = 0;
  friend bool operator==(const ClusterNode&, const ClusterNode&) = default;
};

struct ClusterFile {
  paxos::ClusterId cluster{};
  std::uint32_t alpha = paxos::ReplicaOptions{}.alpha;  // rule M1
  std::vector<ClusterNode> nodes{};
  // Tells this cluster's commands and tokens from those of the clusters that it goes on from (S24);
  // 0: it was not restored.
  std::uint32_t epoch = 0;
  // Names the backup whose values and durable locks all nodes begin with; 0: they begin empty.
  std::uint64_t backup = 0;
  friend bool operator==(const ClusterFile&, const ClusterFile&) = default;

  [[nodiscard]] const ClusterNode* FindById(paxos::NodeId id) const;
  [[nodiscard]] const ClusterNode* FindByName(std::string_view name) const;
  [[nodiscard]] paxos::Membership membership() const;
  // What may not differ between its copies, nor change [M1].
  [[nodiscard]] paxos::GenesisDigest genesis() const;
};

bool IsNodeName(const std::string& name);
// kInvalidArgument names the field behind `path`.
paxos::Status ValidateNode(const ClusterNode& node, const std::string& path);

// kInvalidArgument names the field: "nodes[1].peer: ...".
paxos::Status Validate(const ClusterFile& file);
paxos::Result<ClusterFile> ParseClusterFile(std::string_view json);
std::string ToJson(const ClusterFile& file);

// kNotFound: no such file. kIo, kInvalidArgument with the path in front.
paxos::Result<ClusterFile> ReadClusterFile(const std::string& path);
// kConflict: there is one already; a cluster is made once.
paxos::Status WriteNewClusterFile(const std::string& path, const ClusterFile& file);

}  // namespace lockservice
