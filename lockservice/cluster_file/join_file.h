// What a server that has joined its cluster goes by, in place of the cluster file. `lockd join`
// writes it into the data directory, and people have no reason to edit it.
//
//   {
//     "format": 1,
//     "cluster": 184467440737,
//     "alpha": 64,
//     "founders": [70368744177, 80211734090, 91370022816],
//     "self": {"name": "n3", "id": 5121700, "peer": "10.0.0.4:7101", "client": "10.0.0.4:7201"},
//     "priority": 0,
//     "replaces": 91370022816,
//     "is_added": true,
//     "others": [
//       {"name": "n1", "id": 70368744177, "peer": "10.0.0.1:7101", "client": "10.0.0.1:7201"},
//       ...
//     ]
//   }
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/cluster_file/cluster_file.h"
#include "paxos/core/genesis.h"

namespace lockservice {

struct JoinFile {
  paxos::ClusterId cluster{};
  paxos::Genesis genesis{};
  ClusterNode self{};
  std::uint32_t priority = 0;
  paxos::NodeId replaces{};  // 0: nobody
  // `lockd join` has the cluster add the node before it makes the disk. False after --no-add.
  bool is_added = false;
  // The members at the time of joining. The log tells of later ones.
  std::vector<ClusterNode> others{};
  // It has joined as one, and may have been promoted since. The field is written only if true.
  bool is_read_replica = false;
  friend bool operator==(const JoinFile&, const JoinFile&) = default;
};

std::string ToJson(const JoinFile& file);
// kInvalidArgument names the field.
paxos::Result<JoinFile> ParseJoinFile(std::string_view json);
// kNotFound: there is no such file. kDamaged: it makes no sense.
paxos::Result<JoinFile> ReadJoinFile(const std::string& path);

}  // namespace lockservice
