// The cluster file: who the founders of a cluster are and where they are reached. Written once by
// `lockd genesis`, the same on each of them, read at each start. Later members stand in the log.
//
//   {
//     "format": 3,
//     "cluster": 184467440737,
//     "alpha": 64,
//     "made": 1798761600000000,
//     "nodes": [
//       {"name": "n1", "id": 70368744177, "peer": "10.0.0.1:7101", "client": "10.0.0.1:7201"},
//       ...
//     ]
//   }
//
// That of a cluster which takes the place of a lost one also has `"above"`, `"epoch"`, or both. If
// it keeps values or durable locks from a backup, `"backup": 4711` follows.
//
// Releases up to 0.6 wrote format 1, which has none of these four, and for a restored cluster
// format 2, which has `"epoch"` and perhaps `"backup"`. They refuse format 3.
//
// A node may have a `"priority"`, which release 0.3 refuses.
//
// Ids stay below 2^53, so that every JSON reader keeps them. A field that is missing, unknown or
// makes no sense is an error that names it.
//
// People edit it: it is UTF-8, may have a byte-order mark, comments (/* */ and //) and trailing
// commas, and errors name line and column.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/loop/address.h"
#include "paxos/core/genesis.h"
#include "paxos/core/quorum.h"
#include "paxos/options.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace lockservice {

// Commands and tokens of an epoch are not below epoch * 2^48, and stay below 2^53.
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
  // The cluster begins in this epoch or a later one; in format 2, exactly at it. 0: none was named.
  std::uint32_t epoch = 0;
  // Names the backup whose values and durable locks all nodes begin with; 0: they begin empty.
  std::uint64_t backup = 0;
  // When the file was made, in microseconds since 1970. 0: it has format 1 or 2.
  std::uint64_t made = 0;
  // The highest number of a token or a command in the backup. 0: there is no backup.
  std::uint64_t above = 0;
  friend bool operator==(const ClusterFile&, const ClusterFile&) = default;

  [[nodiscard]] const ClusterNode* FindById(paxos::NodeId id) const;
  [[nodiscard]] const ClusterNode* FindByName(std::string_view name) const;
  [[nodiscard]] paxos::Membership membership() const;
  // Its directories must be made by `lockd restore`.
  [[nodiscard]] bool IsForRestore() const { return epoch != 0 || above != 0; }
  // Format 2: all founders begin with a state at FirstOfEpoch, so no leader chooses a number.
  [[nodiscard]] bool BeginsAtItsEpoch() const { return made == 0 && epoch != 0; }
  [[nodiscard]] bool BeginsWithSnapshot() const { return BeginsAtItsEpoch() || backup != 0; }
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
