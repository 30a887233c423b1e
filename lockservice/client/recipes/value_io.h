// Bytes under a name, with a version that never repeats (S27).
//
//   Value config(*session, "config");
//   auto seen = config.Get();
//   if (config.Set("new", seen->version).IsDenied(Denial::kVersionDiffers)) look_again();
//
// While somebody holds the lock of the same name exclusively, writes get Denial::kWriteLocked. The
// holder writes with a Transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/client/recipes/transaction_io.h"

namespace lockservice {

// Any thread may call it.
class Value {
 public:
  static constexpr int kOptimisticTries = 3;
  // The new bytes for a value, or an error that ends the update.
  using Edit = std::function<paxos::Result<std::string>(const ValueView&)>;

  // `session` must outlive it. `lifetime` is that of what Set and Update write.
  Value(Session& session, std::string name, ValueLifetime lifetime = ValueLifetime::kUntilDeleted)
      : session_(session), name_(std::move(name)), lifetime_(lifetime) {}

  // Its version is 0 if there is no such value.
  paxos::Result<Indexed<ValueView>> Get();

  // These return the index of their command, which is the new version. An `if_version` of 0 asks
  // that there is no such value.
  Deniable<Version> Set(std::string bytes, std::optional<Version> if_version = std::nullopt);
  Deniable<Version> Delete(std::optional<Version> if_version = std::nullopt);
  // Returns the sum. The value is a decimal number, and a missing one counts as 0.
  Deniable<std::int64_t> Add(std::int64_t amount, std::optional<Version> if_version = std::nullopt);

  // S29: reads, edits, and writes if the value is still the same. After kOptimisticTries it waits
  // in line for the lock of the name and edits under it, so every writer finishes. `wait` is for
  // that lock, which the caller must not hold.
  Deniable<Version> Update(const Edit& edit, const WaitOptions& wait = {});

 private:
  Deniable<Committed> Write(ValueWrite write, std::optional<Version> if_version);
  Deniable<Version> EditIn(Transaction& transaction, const Edit& edit);

  Session& session_;
  const std::string name_;
  const ValueLifetime lifetime_;
};

}  // namespace lockservice
