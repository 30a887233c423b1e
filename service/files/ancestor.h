// The file `ancestor` in the directory of a restored founder: which backup the cluster has begun
// with. It shows that the cluster is newer than all states of the one that it has replaced
// (newest_state.h), and makes the server a stranger to other restores of that backup [N3]. It is
// sealed as storage/seal.h describes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "paxos/core/snapshot.h"
#include "quorate/result.h"

namespace paxos::service::detail {

struct Ancestor {
  InstanceId instance{};     // 0: the backup does not say
  std::uint32_t backup = 0;  // its ChecksumOf
  CommandIndex last_index{};

  friend bool operator==(const Ancestor&, const Ancestor&) = default;
  friend PAXOS_SERIALIZE(Ancestor, instance, backup, last_index);
};

Status NoteAncestor(const std::string& directory, const SnapshotInfo& backup);
// None if the file is missing or damaged.
std::optional<Ancestor> ReadAncestor(const std::string& directory);

}  // namespace paxos::service::detail
