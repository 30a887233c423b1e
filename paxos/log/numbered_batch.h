// What a storage is handed by Write or NameSnapshot.
#pragma once

#include <optional>
#include <vector>

#include "paxos/core/record.h"

namespace paxos::storage {

// A batch and its number.
struct NumberedBatch {
  PersistSeq seq{};
  std::vector<Record> records{};
  std::optional<SnapshotNaming> naming{};  // in place of records
};

}  // namespace paxos::storage
