#pragma once

#include <leveldb/db.h>

#include <utility>
#include <vector>

#include "paxos/core/record.h"
#include "paxos/log/log_state.h"
#include "quorate/result.h"
#include "storage/seal.h"
#include "storage/storage_options.h"

namespace paxos::storage {

struct RecoveredLog {
  LogState state{};                           // with the base that the log has
  Seal seal = 0;                              // of the meta record
  std::vector<AcceptedEntry> accepted{};      // above the prefix, ascending
  std::vector<std::pair<Slot, Slot>> lost{};  // the first and last slots of gaps in the chosen ones
};

// Reads the whole log of a group and checks that it is exactly what was written: the meta record is
// there, every slot up to the prefix too, each value is sealed under its own key, the sums agree,
// and no accepted ballot is above the promise. kDamaged names the first thing that is wrong.
Result<RecoveredLog> RecoverLog(leveldb::DB& db, GroupId group,
                                const CheckProgress* progress = nullptr);
// The same, but chosen slots may be missing if the sums were made without them (mending.h).
Result<RecoveredLog> RecoverMendedLog(leveldb::DB& db, GroupId group,
                                      const CheckProgress* progress);

}  // namespace paxos::storage
